/** The shell scripts of a drain, which delivers the mail queue of a stopped Postfix, and the parser of their output. */
import { debian } from "../../../common/distributions";
import { runPython } from "../../../common/python";
import { programOf, shellLibrary } from "../../../node/program";
import { quoteArgv } from "../../../common/quote";
import { scaleLimit, type TimeoutScale } from "../../../common/timeoutFactor";
import { handicapKinds, type Handicap } from "./drainHandicaps";
import { drainUnit, postfixServiceNames } from "../../model/instance";

/** How long the copy of a service may take to start, and then to listen. */
export const serviceStartSeconds = 60;

/** After this time, an automatic drain ends even if it is still delivering. The next one goes on. */
const automaticDrainSeconds = 3600;

type Variables = Record<string, string | number | boolean>;

/** Returns the shell's settings and the variables that drain.sh needs. */
function preambleOf(instance: string, own: Variables): string {
  const variables = {
    INSTANCE: instance,
    POSTFIX_NAMES: postfixServiceNames(instance).join(" "),
    DRAIN: drainUnit(instance),
    MASTER: `${drainUnit(instance)}:master.service`,
    FOLDER: `/run/${drainUnit(instance)}`,
    JAIL_SCRIPT: debian.jailScript!,
    ...own,
  };
  return [
    "set -eu; umask 022; export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C",
    ...Object.entries(variables).map(([name, value]) => `${name}=${quoteArgv([String(value)])}`),
  ].join("\n");
}

/** Returns a shell script that defines the functions of drain.sh, and then runs the command line `step`. */
function scriptOf(instance: string, step: string, own: Variables): string {
  const library = ["instance.sh", "idleMail.sh", "drainUnits.sh", "drainConfig.sh", "drain.sh"].map(shellLibrary);
  return [preambleOf(instance, own), ...library, `${step}\n`].join("\n");
}

export interface DrainPlan {
  /** The units that Postfix needs, in start order. */
  readonly services?: readonly string[];
  /** Whether the messages on hold are delivered too. */
  readonly releasesHold?: boolean | undefined;
  /** Those that the CIB shows. The script looks for further ones. With any handicap, no mail is returned. */
  readonly handicaps?: readonly Handicap[];
}

/**
 * Returns the script that starts a drain. The drain runs Postfix on its usual queue, with a copy of its configuration.
 * systemd stops it after `seconds`, even if this process dies.
 *
 * The script prints "started" on success. Otherwise it leaves nothing running, and prints "busy" if another drain is
 * running, "runs" if Postfix does, or an obstacle.
 */
export function startDrainScript(
  instance: string,
  seconds: number,
  { services = [], releasesHold = false, handicaps = [] }: DrainPlan = {},
  scale: TimeoutScale = {},
): string {
  const subjectsOf = (kind: Handicap["kind"]): string =>
    handicaps.flatMap((one) => (one.kind === kind ? one.subject : [])).join(" ");
  return scriptOf(instance, quoteArgv(["startByHand", ...services]), {
    LIMIT_SECONDS: seconds,
    START_SECONDS: scaleLimit(scale, serviceStartSeconds),
    RELEASES_HOLD: releasesHold,
    STORAGE: subjectsOf("storage"),
    ROUTES: subjectsOf("route"),
  });
}

/** Returns the beginning of the script with which tasks/drain.py starts a drain. */
export function automaticDrainPreamble(instance: string): string {
  return preambleOf(instance, { LIMIT_SECONDS: automaticDrainSeconds, START_SECONDS: serviceStartSeconds });
}

/** Where the drain's part of Postfix's log begins. */
export interface LogPosition {
  /** The node's time, in seconds since the epoch. */
  readonly since: number;
  /** The size of `maillog_file`, in bytes. */
  readonly offset: number;
}

/** Returns a script like that of `scriptOf`, for a step that reads the log. */
function logScriptOf(instance: string, step: string, { since, offset }: LogPosition): string {
  const printFrom = `printFrom() { ${runPython} -c ${quoteArgv([programOf("postfix.logtail")])} "$@"; }`;
  return scriptOf(instance, `${printFrom}\n${step}`, { SINCE: since.toFixed(6), OFFSET: offset });
}

/** Returns the script that prints "ended" if the drain has stopped, and the number of `postponed` messages. */
export function drainProgressScript(instance: string, position: LogPosition): string {
  return logScriptOf(instance, "reportProgress", position);
}

/**
 * Returns the script that stops a drain, removes its temporary files, and lists the remaining and the bounced messages.
 * The script prints "ended" if the drain had already stopped, and "runs" if the cluster's units have taken its place.
 *
 * @param copies The units of which the drain has started a copy.
 */
export function endDrainScript(instance: string, position: LogPosition, copies: readonly string[] = []): string {
  return logScriptOf(instance, quoteArgv(["endDrain", ...copies]), position);
}

const obstacleKinds = ["bus", "needs", "failed", "ancient"] as const;

/** The parsed output of a script of a drain. */
export interface DrainOutput {
  /** The queue ids of the messages in the queue. */
  readonly ids: ReadonlySet<string>;
  /** The queue ids of the messages that bounced or expired. */
  readonly bounced: ReadonlySet<string>;
  /** The queue ids of the notifications that Postfix has created. */
  readonly notices: ReadonlySet<string>;
  /** The output lines that consist of one word, such as "started", "runs", "busy" or "ended". */
  readonly words: ReadonlySet<string>;
  readonly position: LogPosition;
  /** The units of which the drain runs a copy. */
  readonly copies: readonly string[];
  /** The unit or the queue that kept the drain from starting. See `startParts` and `refuseAncientMail` in the scripts. */
  readonly obstacle: { readonly kind: (typeof obstacleKinds)[number]; readonly subject: string } | undefined;
  readonly handicaps: readonly Handicap[];
  /** How often a milter has postponed a message from sendmail. Such a message stays in the maildrop queue. */
  readonly postponed: number;
  /** Why messages were deferred, from Postfix's log. */
  readonly reasons: readonly string[];
  /** The failed connections to milters, from Postfix's log. */
  readonly milterErrors: readonly string[];
}

export function parseDrainOutput(text: string): DrainOutput {
  const lines = text.split("\n");
  const valuesOf = (name: string): string[] =>
    lines.flatMap((line) => (line.startsWith(`${name} `) ? line.slice(name.length + 1) : []));
  const numberOf = (name: string): number => Number(valuesOf(name)[0] ?? 0);
  return {
    ids: new Set(valuesOf("id")),
    bounced: new Set(valuesOf("bounced")),
    notices: new Set(valuesOf("notice")),
    words: new Set(lines.filter((line) => !line.includes(" "))),
    position: { since: numberOf("since"), offset: numberOf("offset") },
    copies: valuesOf("copy"),
    obstacle: obstacleKinds.flatMap((kind) => valuesOf(kind).map((subject) => ({ kind, subject })))[0],
    handicaps: handicapKinds.flatMap((kind) => valuesOf(kind).map((subject) => ({ kind, subject }))),
    postponed: numberOf("postponed"),
    reasons: valuesOf("reason"),
    milterErrors: valuesOf("milter"),
  };
}

/** The outcome of a drain, as counts of messages. */
export interface DrainCount {
  /** Messages that left the queue and did not bounce. */
  readonly delivered: number;
  /** Messages that left the queue as undeliverable. Their senders were notified. */
  readonly bounced: number;
  readonly remaining: number;
}

/**
 * Counts the delivered, bounced and remaining messages by comparing the queue before and after a drain.
 *
 * A message gets a new queue id when Postfix picks it up, and when a filter hands it back, and the log does not always
 * link the two. Each new id that is no notification therefore counts as an old message that has not left.
 */
export function countDrained(before: DrainOutput, after: DrainOutput): DrainCount {
  const kept = [...after.ids].filter((id) => !after.notices.has(id)).length;
  const left = Math.max(0, before.ids.size - kept);
  const bouncedIds = [...after.bounced].filter((id) => !after.ids.has(id) && !after.notices.has(id));
  const bounced = Math.min(left, bouncedIds.length);
  return { delivered: left - bounced, bounced, remaining: after.ids.size };
}
