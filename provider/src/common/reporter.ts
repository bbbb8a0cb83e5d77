/** Messages for the user that are not errors: warnings, preview lines and progress. */
import { formatFinding, type Finding } from "./finding";

export interface Message {
  readonly isWarning: boolean;
  /** The text names the resource, because stderr is not shown under one. */
  readonly text: string;
  /** The URN under which Pulumi shows the message, if it is known. */
  readonly urn?: string | undefined;
  /** Whether Pulumi shows the message only when it arrives, and does not repeat it at the end of the run. */
  readonly isEphemeral?: boolean;
}

/** Delivers a message to Pulumi's engine. It rejects if the engine does not take it. */
export type MessageSink = (message: Message) => Promise<void>;

/** Reports a text about the resource with the given CIB id. */
export type Warn = (resource: string, text: string) => void;

/** Discards a warning. A preflight check uses it for warnings that the change itself will report. */
export const ignoreWarning: Warn = () => undefined;

/** The output of one deployment. Messages go to the sink, or to stderr if there is none or it fails. */
export class MessageLog {
  /** URNs by CIB id. An id that is used in several clusters maps to undefined. */
  private readonly urns = new Map<string, string | undefined>();
  private readonly notices = new Set<string>();
  private readonly pending = new Set<Promise<void>>();

  constructor(private readonly sink?: MessageSink) {}

  registerUrn(id: string, urn: string): void {
    const isAmbiguous = this.urns.has(id) && this.urns.get(id) !== urn;
    this.urns.set(id, isAmbiguous ? undefined : urn);
  }

  urnOf(id: string): string | undefined {
    return this.urns.get(id);
  }

  send(message: Message): void {
    const { isWarning, text } = message;
    const write = (): void => {
      process.stderr.write(`${isWarning ? "warning: " : ""}${text}\n`);
    };
    if (!this.sink) return write();
    const delivery = this.sink(message)
      .catch(write)
      .finally(() => this.pending.delete(delivery));
    this.pending.add(delivery);
  }

  /**
   * Drops a text that this run has sent already. Several steps may find the same thing, and they may have different
   * sessions, because each connection to a cluster has its own.
   */
  sendOnce(message: Message): void {
    if (this.notices.has(message.text)) return;
    this.notices.add(message.text);
    this.send(message);
  }

  /** Waits until every message is delivered. Pulumi may end the process as soon as a handler returns. */
  async flush(): Promise<void> {
    while (this.pending.size > 0) await Promise.all(this.pending);
  }
}

/** Formats the messages of one cluster session. Only progress is repeated in a run. */
export class Reporter {
  private readonly reported = new Set<string>();

  /** @param log the destination. Without one, the reporter is muted, as it is in a dry run. */
  constructor(private readonly log?: MessageLog) {}

  /** Returns true the first time that it is called with a key, so that the caller reports something only once. */
  isFirst(...key: readonly string[]): boolean {
    const text = JSON.stringify(key);
    if (this.reported.has(text)) return false;
    this.reported.add(text);
    return true;
  }

  readonly warn: Warn = (resource, text) => this.send(true, resource, `${resource}: ${text}`);

  /** Reports a fact that is not a problem. */
  note(resource: string, text: string): void {
    this.send(false, resource, `${resource}: ${text}`);
  }

  /** Reports what a change will do to the cluster, before it is made. */
  preview(resource: string, text: string): void {
    this.send(false, resource, `expected: ${resource}: ${text}`);
  }

  /** Reports a lint finding. docs/reference/cli.md lists the names of the rules. */
  finding(finding: Finding): void {
    const { code, subject } = finding;
    this.send(false, subject, `lint: ${subject}: ${formatFinding(finding)} (${code})`);
  }

  /** Reports that a long wait continues, with the current state of what is awaited. */
  progress(awaited: string, elapsedSeconds: number, timeoutSeconds: number, state: string): void {
    const text = `still waiting for ${awaited} (${Math.round(elapsedSeconds)} s of at most ${timeoutSeconds} s): ${state}`;
    this.log?.send({ isWarning: false, isEphemeral: true, text });
  }

  /** @param resources one CIB id, or several separated by ", ". The message is shown under the first. */
  private send(isWarning: boolean, resources: string, text: string): void {
    const urn = this.log?.urnOf(resources.split(", ")[0]!);
    this.log?.sendOnce({ isWarning, text, urn });
  }
}

/** Indents a tool's output, to set it apart from the message that quotes it. */
export function indent(text: string, columns = 4): string {
  return text
    .trimEnd()
    .split("\n")
    .map((line) => " ".repeat(columns) + line)
    .join("\n");
}
