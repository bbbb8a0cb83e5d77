/** Reads from the headers of a message what has happened to it. */

export interface Trace {
  readonly messageId: string;
  /** The id that Postfix gave the message when it accepted it from the client, before any filter. */
  readonly queueId: string;
  readonly isSigned: boolean;
  readonly isFiltered: boolean;
}

/** Returns undefined for a message that has no Message-ID, or did not arrive by SMTP. */
export function traceOf(message: string): Trace | undefined {
  const headers = message.split("\n\n")[0]!.replace(/\n[ \t]+/g, " ");
  const messageId = /^Message-ID: (<\S+>)/im.exec(headers)?.[1];
  // Each hop puts its Received header above the earlier ones.
  const queueId = [...headers.matchAll(/^Received: .* with E?SMTP[A-Z]* id (\w+)/gm)].at(-1)?.[1];
  if (messageId === undefined || queueId === undefined) return undefined;
  return {
    messageId,
    queueId,
    isSigned: /^DKIM-Signature: /m.test(headers),
    isFiltered: /^Received: .*\(amavis\S*, port \d+\)/m.test(headers),
  };
}
