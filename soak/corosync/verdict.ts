/** Decides from the observations whether a round has passed. Each function returns one sentence for each problem. */
import { namesOf } from "../../harness/formation/support";
import type { Answer } from "../../harness/cluster";
import type { ClusterState, Cmap, PacemakerState, Reading, Snapshot, Votes } from "./observe";
import { lastManStanding, soakOptions, waitForAll } from "./options";
import type { Program } from "./program";
import { mustBeRefused, type Validity } from "./validity";

export type Result = "accepted" | "refused" | "timed out";

export interface Evidence {
  readonly validity: Validity;
  readonly result: Result;
  /** The last program that was accepted, which may be that of this round. */
  readonly inEffect: Program;
  readonly before: Snapshot;
  readonly after: Snapshot;
  readonly answers: readonly Answer[];
  readonly cluster: ClusterState;
}

const tokenKey = "runtime.config.totem.token";
const pingTimeoutKey = "runtime.config.totem.interface.0.knet_ping_timeout";

export function judge(evidence: Evidence): string[] {
  return [
    ...judgeResult(evidence),
    ...judgeService(evidence),
    ...judgeFiles(evidence),
    ...judgeCluster(evidence.inEffect, evidence.cluster),
  ];
}

function judgeResult({ validity, result }: Evidence): string[] {
  if (result === "timed out") return ["The update did not end within its time limit."];
  if (result === "refused" && validity === "valid") return ["A valid program was refused."];
  return result === "accepted" && mustBeRefused(validity) ? [`A program that ${validity} refuses was accepted.`] : [];
}

function judgeService({ before, after, answers }: Evidence): string[] {
  const wrong: string[] = [];
  if (after.masterPid === "" || after.masterPid !== before.masterPid)
    wrong.push(`Postfix's master had the pid ${before.masterPid || "none"}, and now has ${after.masterPid || "none"}.`);
  const missed = answers.filter(({ ok }) => !ok);
  if (missed.length > 0)
    wrong.push(`${missed.length} of ${answers.length} connections got no greeting. The first: ${missed[0]!.banner}`);
  const banners = new Set(answers.filter(({ ok }) => ok).map(({ banner }) => banner));
  if (banners.size !== 1) wrong.push(`${banners.size} servers greeted, instead of one.`);
  return wrong;
}

function judgeFiles({ result, inEffect, before, after }: Evidence): string[] {
  const wrong: string[] = [];
  const changed = Object.keys(after.files).filter((name) => after.files[name] !== before.files[name]);
  if (result === "refused" && changed.length > 0)
    wrong.push(`The update was refused, but changed corosync's files on ${changed.join(", ")}.`);
  if (new Set(namesOf(...inEffect.nodes).map((name) => after.files[name])).size > 1)
    wrong.push("The nodes do not have the same corosync.conf and key.");
  return wrong;
}

/** Judges the value of a reading, or reports why there is none. */
function judgeReading<T>(reading: Reading<T>, ifFailed: string, judgeValue: (value: T) => string[]): string[] {
  return "value" in reading ? judgeValue(reading.value) : [`${ifFailed}: ${reading.failure}`];
}

export function judgeCluster(program: Program, { nodes, pacemaker, pending }: ClusterState): string[] {
  return [
    ...pending.map((name) => `${name}: The mark of an unfinished step is left.`),
    ...judgeReading(pacemaker, "Pacemaker does not answer", (state) => judgePacemaker(program, state)),
    ...nodes.flatMap(({ name, running, restarted, votes }) =>
      [
        ...judgeReading(votes, "The votes cannot be read", (value) => judgeVotes(program, value)),
        ...judgeReading(running, "Corosync does not answer", (cmap) => judgeOptions(program, cmap)),
        ...judgeReading(restarted, "Corosync does not start from the file on disk", (cmap) =>
          "value" in running ? judgeStaleValues(running.value, cmap) : [],
        ),
      ].map((line) => `${name}: ${line}`),
    ),
  ];
}

export function judgePacemaker(program: Program, { nodes, active, isInMaintenance, marks }: PacemakerState): string[] {
  const declared = namesOf(...program.nodes).join(", ");
  return [
    ...(nodes.join(", ") === declared ? [] : [`Pacemaker has the nodes ${nodes.join(", ")}, instead of ${declared}.`]),
    ...nodes.filter((name) => !active.includes(name)).map((name) => `${name} is offline or in standby.`),
    ...(isInMaintenance ? ["The cluster is left in maintenance mode."] : []),
    ...marks.map((mark) => `${mark} is left in the CIB.`),
  ];
}

export function judgeVotes({ nodes, device, options }: Program, { expected, total, flags }: Votes): string[] {
  const wrong: string[] = [];
  const votes = nodes.length + (device === "lms" ? nodes.length - 1 : device ? 1 : 0);
  if (expected !== votes || total !== votes)
    wrong.push(`It has ${total} of ${expected} expected votes, instead of ${votes} of ${votes}.`);
  // A reload copies these options into the configuration map without applying them. Only the flags show what applies.
  const wanted = {
    Quorate: true,
    LastManStanding: options[lastManStanding.path] === true,
    WaitForAll: options[waitForAll.path] ?? flags.includes("2Node"),
  };
  for (const [flag, isWanted] of Object.entries(wanted))
    if (flags.includes(flag) !== isWanted) wrong.push(`Votequorum ${isWanted ? "lacks" : "has"} the flag ${flag}.`);
  return wrong;
}

function judgeOptions({ options }: Program, running: Cmap): string[] {
  const wrong = soakOptions.flatMap(({ path, key, undeclared }) => {
    const value = options[path] ?? undeclared;
    const wanted = (typeof value === "boolean" ? Number(value) : value)?.toString();
    return running[key] === wanted
      ? []
      : [`${key} is ${running[key] ?? "not set"}, instead of ${wanted ?? "not set"}.`];
  });
  if (!(Number(running[pingTimeoutKey]) < Number(running[tokenKey])))
    wrong.push(`The ping timeout of knet, ${running[pingTimeoutKey]}, is not below the token, ${running[tokenKey]}.`);
  return wrong;
}

/** The values that corosync derives from its options, such as knet's timers, must be those that a restart would give. */
function judgeStaleValues(running: Cmap, restarted: Cmap): string[] {
  return Object.keys(restarted)
    .filter((key) => key.startsWith("runtime.config.totem.") && running[key] !== restarted[key])
    .map((key) => `${key} is ${running[key] ?? "not set"}, but would be ${restarted[key]} after a restart.`);
}
