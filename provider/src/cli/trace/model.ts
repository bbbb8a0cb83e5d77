/** What a node reports to `trace` (node/pulumi_pacemaker/trace/report.py). Times are in epoch seconds. */

/** A message must meet all conditions. An address that begins with "@" stands for all of that domain. */
export interface Query {
  readonly sender?: string | undefined;
  readonly recipient?: string | undefined;
  readonly messageId?: string | undefined;
  readonly queueIds?: readonly string[] | undefined;
  readonly since?: number | undefined;
  readonly until?: number | undefined;
  readonly limit: number;
}

/** The texts that an event can have. A client or a server has chosen most of them. */
export const eventTexts = [
  "client",
  "login",
  "uid",
  "helo",
  "from",
  "to",
  "originalTo",
  "relay",
  "dsn",
  "status",
  "stage",
  "reply",
  "text",
  "formerId",
  "noticeId",
] as const;

/** A line of the log. */
export interface TraceEvent extends Readonly<Partial<Record<(typeof eventTexts)[number], string>>> {
  readonly time: number;
  readonly kind:
    | "received"
    | "attempt"
    | "refused"
    | "discarded"
    | "held"
    | "released"
    | "expired"
    | "notice"
    | "requeued"
    | "deleted"
    | "removed"
    | "note";
}

/** What has happened to a message under one queue id on one node. */
export interface Leg {
  /** It is missing if the client was refused before a queue file was made. */
  readonly queueId?: string;
  readonly messageId?: string;
  readonly from?: string;
  readonly size?: number;
  /** The queue that has the message now. */
  readonly queue?: string;
  readonly first: number;
  readonly last: number;
  /** Whether the log has the message's arrival. */
  readonly hasBeginning: boolean;
  /** Whether the log says that the queue file is gone. */
  readonly hasEnd: boolean;
  /** How many recipients have each status, by their last attempt or their refusal. */
  readonly results: Readonly<Record<string, number>>;
  readonly events: readonly TraceEvent[];
  readonly omittedEvents: number;
}

export interface NodeTrace {
  /** The newest messages, each as its legs. */
  readonly messages: readonly (readonly Leg[])[];
  readonly hasMore: boolean;
  readonly isOutOfTime: boolean;
  /** The paths of the files that have lines, and "journal". */
  readonly sources: readonly string[];
  /** The time of the oldest line. */
  readonly logsSince?: number;
  readonly unreadable: readonly { readonly source: string; readonly reason: string }[];
}

export interface NodeLeg extends Leg {
  readonly node: string;
}

/** A node or a host whose logs are missing from the answer. */
export interface UnknownNode {
  readonly host?: string;
  readonly node?: string;
  readonly reason: string;
}

export interface Trace {
  /** The oldest message comes first. */
  readonly messages: readonly (readonly NodeLeg[])[];
  /** Whether older messages match too. */
  readonly hasMore: boolean;
  readonly nodes: ReadonlyMap<string, Omit<NodeTrace, "messages" | "hasMore">>;
  readonly unknown: readonly UnknownNode[];
}
