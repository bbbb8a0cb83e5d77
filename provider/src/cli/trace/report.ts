/** Formats a trace as text and as JSON. */
import { printableName } from "../../common/toolOutput";
import { formatTimestamp } from "../format/time";
import type { NodeLeg, Trace, TraceEvent } from "./model";
import { maxLimit } from "./options";

const outcomeTexts = {
  queued: "still queued",
  sent: "sent",
  bounced: "bounced",
  expired: "expired and returned to the sender",
  deleted: "deleted from the queue",
  discarded: "discarded",
  refused: "refused",
  incomplete: "not received completely",
  unknown: "not in the queue, and the log does not say where it went",
};

type Outcome = keyof typeof outcomeTexts;

/** What has become of a message. There are several outcomes if its recipients have had different ones. */
export function outcomesOf(legs: readonly NodeLeg[]): Outcome[] {
  const outcomes = new Set(legs.flatMap((leg) => outcomesOfLeg(leg, legs)));
  return (Object.keys(outcomeTexts) as Outcome[]).filter((outcome) => outcomes.has(outcome));
}

function outcomesOfLeg(leg: NodeLeg, legs: readonly NodeLeg[]): Outcome[] {
  const { events, results, queue, hasEnd, queueId } = leg;
  const has = (kind: TraceEvent["kind"]): boolean => events.some((event) => event.kind === kind);
  const others = legs.filter((other) => other !== leg);
  const later = legs.slice(legs.indexOf(leg) + 1).filter((other) => other.queueId !== queueId);
  // What a filter has taken is not sent yet. The next leg says what has become of it.
  const isHandedOver = ({ reply = "", relay = "" }: TraceEvent): boolean =>
    later.some((next) => reply.includes(` as ${next.queueId}`) || (next.events[0]?.uid && !/^local$|\[/.test(relay)));
  const sent = events.filter(({ status }) => status === "sent");
  const hasLeft = sent.length > 0 ? !sent.every(isHandedOver) : Boolean(results.sent);
  const isGone = !hasEnd && !queue && !others.some((one) => one.queueId === queueId && (one.hasEnd || one.queue));
  const wasQueued = !leg.hasBeginning || leg.size !== undefined || leg.messageId !== undefined || has("held");
  const conditions: Record<Outcome, unknown> = {
    queued: queue,
    sent: hasLeft || results.deliverable,
    bounced: results.bounced ?? results.undeliverable,
    expired: has("expired"),
    deleted: has("deleted"),
    discarded: has("discarded"),
    refused: results.refused,
    incomplete: isGone && !wasQueued && !results.refused,
    unknown: (isGone && wasQueued) || (later.length === 0 && (has("requeued") || (!queueId && has("held")))),
  };
  return (Object.keys(conditions) as Outcome[]).filter((outcome) => conditions[outcome]);
}

const firstOf = (legs: readonly NodeLeg[], name: "from" | "messageId"): string | undefined =>
  legs.find((leg) => leg[name] !== undefined)?.[name];

export function traceToJson({ messages, hasMore, nodes, unknown }: Trace): object {
  const iso = (seconds: number): string => new Date(seconds * 1000).toISOString().replace(".000", "");
  return {
    messages: messages.map((legs) => ({
      from: firstOf(legs, "from"),
      messageId: firstOf(legs, "messageId"),
      outcomes: outcomesOf(legs),
      legs: legs.map(({ node, queueId, size, queue, hasBeginning, events, omittedEvents }) => ({
        node,
        queueId,
        size,
        queue,
        hasBeginning,
        omittedEvents,
        events: events.map((event) => ({ ...event, time: iso(event.time) })),
      })),
    })),
    hasMore,
    nodes: Object.fromEntries(
      [...nodes].map(([node, { sources, logsSince, isOutOfTime, unreadable }]) => [
        node,
        { sources, logsSince: logsSince === undefined ? undefined : iso(logsSince), isOutOfTime, unreadable },
      ]),
    ),
    unknown,
  };
}

/** Always with the date, because the lines of one message may be days apart. */
const formatTime = (seconds: number): string => formatTimestamp(seconds * 1000, Infinity);

const words = (...parts: readonly (string | false | undefined)[]): string => parts.filter(Boolean).join(" ");

function describeEvent(event: TraceEvent): string {
  const { client, login, uid, helo, to, originalTo, relay, status, stage, reply, text, formerId, noticeId } = event;
  const recipient = to !== undefined && words(`to <${to}>`, originalTo !== undefined && `(for <${originalTo}>)`);
  const decision = (verb: string): string =>
    `${words(verb, stage && `at ${stage}`, client && `from ${client}`, helo && `with HELO ${helo}`, recipient)}: ${reply}`;
  switch (event.kind) {
    case "received":
      return words(
        client ? `received from ${client}` : `picked up from the local user ${uid}`,
        login && `with the login ${login}`,
        formerId && `(was ${formerId})`,
      );
    case "attempt":
      return `${words(status, recipient, relay !== "none" && `via ${relay}`)}: ${reply}`;
    case "refused":
    case "discarded":
      return decision(event.kind);
    case "held":
      return reply === undefined ? "put on hold" : decision("put on hold");
    case "released":
      return "released from hold";
    case "expired":
    case "deleted":
      return outcomeTexts[event.kind];
    case "notice":
      return `${text} queued as ${noticeId}`;
    case "requeued":
      return "requeued";
    case "removed":
      return "left the queue";
    case "note":
      return `logged: ${text}`;
  }
}

function describeMessage(legs: readonly NodeLeg[]): string[] {
  const [from, messageId] = [firstOf(legs, "from"), firstOf(legs, "messageId")];
  const outcomes = outcomesOf(legs).map((outcome) => outcomeTexts[outcome]);
  const title = words(
    from === undefined ? "From an unknown sender" : `From <${from}>`,
    messageId && `with the message id <${messageId}>`,
  );
  return [
    outcomes.length > 0 ? `${title}: ${outcomes.join(", ")}` : title,
    ...legs.flatMap(({ node, queueId, size, queue, hasBeginning, events, omittedEvents }) => [
      `  ${node}, ${queueId ? `queue id ${queueId}` : "no queue id"}${size === undefined ? "" : `, ${size} bytes`}`,
      ...(hasBeginning ? [] : ["    Its arrival is not in this node's logs."]),
      ...events.map((event) => `    ${formatTime(event.time)}  ${describeEvent(event)}`),
      ...(omittedEvents > 0 ? [`    ${omittedEvents} more lines are left out.`] : []),
      ...(queue ? [`    It is in the ${queue} queue now.`] : []),
    ]),
  ];
}

export function formatTrace(trace: Trace): string {
  const { messages, hasMore, nodes } = trace;
  const where = describeGaps(trace).length > 0 ? " in the logs that could be read" : "";
  const count = messages.length === 1 ? "1 message" : `${messages.length} messages`;
  const more = messages.length < maxLimit ? "raise --limit, or narrow the search" : "narrow the search";
  const summary = hasMore
    ? `More messages match than the newest ${count} shown: ${more}, for example with --until.`
    : `${messages.length > 0 ? count : "No message"} found${where}.`;
  const searched = [...nodes].map(([node, { sources, logsSince }]) =>
    logsSince === undefined
      ? `${node} has no log lines of mail.`
      : `The logs of ${node} begin at ${formatTime(logsSince)} (${describeSources(sources)}).`,
  );
  const lines = [...messages.flatMap((legs) => [...describeMessage(legs), ""]), summary, ...searched];
  return lines.map((line) => `${printableName(line)}\n`).join("");
}

const describeSources = (sources: readonly string[]): string =>
  sources.length > 3 ? `${sources[0]}, ${sources.length - 2} more, ${sources.at(-1)}` : sources.join(", ");

/** Says what is missing from the answer, one sentence for each gap. */
export function describeGaps({ nodes, unknown }: Trace): string[] {
  return [
    ...unknown.map(({ host, node, reason }) => {
      const name = node && host ? `${node} (${host})` : (node ?? host);
      return `The logs of ${name} are missing from this answer: ${reason}`;
    }),
    ...[...nodes].flatMap(([node, { unreadable, isOutOfTime }]) => [
      ...unreadable.map(({ source, reason }) => `${source} on ${node} is missing from this answer: ${reason}`),
      ...(isOutOfTime
        ? [`The search on ${node} reached its time limit, so lines are missing. Raise --seconds, or add --since.`]
        : []),
    ]),
  ];
}
