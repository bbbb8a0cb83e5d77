/** Plans the changes to an existing cluster as a series of steps, each of which keeps quorum. */
import { isDeepStrictEqual } from "node:util";
import { PacemakerError } from "../../../common/errors";
import {
  findStartRefusal,
  tracksExpectedVotes,
  waitsForAll,
  type CorosyncConf,
  type CorosyncDevice,
} from "../../../pacemaker/model/corosync/conf";
import { allOptions, deviceOptions, selectOptions, wantedOptions } from "../../../pacemaker/model/corosync/options";
import { missingVoteRemedy, explainSurvivorQuorumLoss, type Votes } from "../../../pacemaker/model/votes";
import { fencingWaitSeconds, type Watchdog } from "../../../pacemaker/model/watchdog";
import { checkStartable, checkDeviceOptions } from "./checks";
import type { PlannedNode } from "./spec";
import { checkWatchdogTimeout, checkWatchdogVotes, describeWatchdog } from "./watchdog";

// Computes the votes that corosync expects and needs when it runs with a corosync.conf.

export const expectedVotesOf = ({ nodeVotes, deviceVotes, expectedVotes = 0 }: CorosyncConf): number =>
  Math.max(expectedVotes, nodeVotes + deviceVotes);

export function quorumOf(conf: CorosyncConf): number {
  const expected = expectedVotesOf(conf);
  return conf.isTwoNode ? 1 : Math.floor(expected / 2) + 1;
}

export interface WatchdogChange {
  /** Undefined turns it off. */
  readonly watchdog: Watchdog | undefined;
  /** False if only the cluster property has to change. */
  readonly restarts: boolean;
}

export interface StepsRequest {
  readonly clusterName: string;
  readonly conf: CorosyncConf;
  /** The names of the nodes that are online. */
  readonly online: ReadonlySet<string>;
  /** Whether the quorum device gives its vote to any node now. */
  readonly isDeviceVoting: boolean;
  /** The names of the nodes that do not get that vote, and so count fewer votes than the others. */
  readonly nodesWithoutDeviceVote?: ReadonlySet<string>;
  /** Whether a node has a corosync.conf that needs a restart, which an earlier run did not finish. */
  readonly isRestartPending: boolean;
  readonly nodes: readonly PlannedNode[];
  /** The names of the declared nodes whose machines have yet to be configured and started. */
  readonly joining: ReadonlySet<string>;
  readonly device: CorosyncDevice | undefined;
  readonly options: ReadonlyMap<string, string>;
  /** The paths of the options that the program declared before. */
  readonly formerOptions: readonly string[];
  /** The settings with which sbd runs now, if the Cluster manages it. */
  readonly watchdog?: Watchdog | undefined;
  readonly watchdogChange?: WatchdogChange | undefined;
}

/** `conf` is the corosync.conf after the step. */
export type Step = { readonly conf: CorosyncConf } & (
  | { readonly kind: "remove"; readonly node: string; readonly isOnline: boolean }
  | { readonly kind: "join"; readonly node: string }
  | { readonly kind: "remove device" | "add device" }
  /** Writes the quorum options, which a later restart puts into effect. */
  | { readonly kind: "write" }
  | ({ readonly kind: "watchdog" } & WatchdogChange)
  | { readonly kind: "reload" | "restart"; readonly changes: readonly string[] }
);

/** When the quorum options get into corosync.conf. Whether votequorum accepts them depends on the number of nodes. */
type QuorumTiming = "before the joins" | "last" | "first";

/**
 * Returns steps after each of which corosync can start from the file on disk.
 *
 * @throws PacemakerError (conflict) if there are none, or if a step would lose quorum, or needs a node that is offline.
 */
export function planSteps(request: StepsRequest): Step[] {
  const { clusterName, conf } = request;
  const usual = planInOrder(request, "before the joins");
  checkStartable(clusterName, usual.at(-1)?.conf ?? conf);
  const findRefused = (steps: Step[]): Step | undefined => steps.find((step) => findStartRefusal(step.conf));
  const refused = findRefused(usual);
  if (!refused) return usual;
  for (const timing of ["last", "first"] as const) {
    const steps = planInOrder(request, timing);
    if (!findRefused(steps)) return steps;
  }
  const { cause, remedy } = findStartRefusal(refused.conf)!;
  throw new PacemakerError(
    "conflict",
    `${clusterName}: nodes join and leave one at a time, and corosync could not start while the cluster has ` +
      `${refused.conf.nodes.map(({ name }) => name).join(", ")}: ${cause}. ${remedy}. You can revert that after this change.`,
  );
}

/**
 * Nodes that are offline leave first, because their votes count against quorum. Nodes that are online leave last, so that
 * their replacements already vote.
 */
function planInOrder(request: StepsRequest, timing: QuorumTiming): Step[] {
  const planner = new Planner(request);
  const { conf, nodes, joining, device, online } = request;
  const options = wantedOptions(request.options, request.formerOptions);
  const declared = (name: string) => nodes.find((node) => node.name === name);
  const leaving = conf.nodes.filter(
    ({ name, addresses }) =>
      !declared(name) ||
      // Another machine takes over the name.
      (joining.has(name) && !isDeepStrictEqual(declared(name)?.addresses, addresses)),
  );
  const leavingFirst = leaving
    .filter(({ name }) => !online.has(name) || declared(name))
    .sort((a, b) => Number(online.has(a.name)) - Number(online.has(b.name)));
  const hasOtherDevice = !isDeepStrictEqual(conf.device, device);

  if (timing === "first") planner.write(selectOptions(options, "quorum"));
  for (const { name } of leavingFirst) planner.remove(name);
  // A rebuilt machine that keeps its place in corosync.conf is offline until it joins, which later steps may not allow.
  const rejoining = nodes.filter(({ name }) => joining.has(name) && planner.conf.node(name));
  for (const node of rejoining) planner.join(node);
  // sbd must have its longer timeout before whatever needs that, and its shorter one only afterwards.
  const { watchdog, watchdogChange } = request;
  const isRelaxed = watchdog && (watchdogChange?.watchdog?.timeoutSeconds ?? Infinity) >= watchdog.timeoutSeconds;
  if (watchdogChange && isRelaxed) planner.setWatchdog(watchdogChange);
  if (hasOtherDevice && conf.device) planner.setDevice(undefined);
  planner.reconfigure(timing === "last" ? selectOptions(options, "others") : options);
  for (const node of nodes) if (joining.has(node.name) && !rejoining.includes(node)) planner.join(node);
  for (const node of leaving) if (!leavingFirst.includes(node)) planner.remove(node.name);
  if (timing === "last") planner.reconfigure(options);
  if (hasOtherDevice && device) planner.setDevice(device, deviceOptions(options));
  if (watchdogChange && !isRelaxed) planner.setWatchdog(watchdogChange);
  if (planner.watchdog && planner.steps.length > 0) checkWatchdogVotes(request.clusterName, planner.conf);
  return planner.steps;
}

/** Follows the configuration and the votes from step to step. */
class Planner {
  readonly steps: Step[] = [];
  conf: CorosyncConf;
  watchdog: Watchdog | undefined;
  private readonly online: Set<string>;
  private isDeviceVoting: boolean;
  private readonly nodesWithoutDeviceVote: Set<string>;
  /** What is in corosync.conf already, but takes effect only in a restart. */
  private awaitingRestart: string | undefined;

  constructor(private readonly request: StepsRequest) {
    this.conf = request.conf;
    this.watchdog = request.watchdog;
    this.online = new Set(request.online);
    this.isDeviceVoting = request.isDeviceVoting;
    this.nodesWithoutDeviceVote = new Set(request.nodesWithoutDeviceVote);
    if (request.isRestartPending) this.awaitingRestart = "the options of an interrupted run";
  }

  write(options: ReadonlyMap<string, string | undefined>): void {
    this.add({ kind: "write", conf: this.conf.withOptions(options) });
    this.awaitingRestart = "the new quorum options";
  }

  remove(node: string): void {
    // The node stops before the others get the new configuration.
    const isOnline = this.online.delete(node);
    this.assertQuorum(`removing ${node}`);
    this.add({ kind: "remove", node, isOnline, conf: this.conf.withoutNode(node) });
    this.assertQuorum(`removing ${node}`);
  }

  join({ name, addresses }: PlannedNode): void {
    const conf = this.conf.node(name) ? this.conf : this.conf.withNode(name, addresses);
    // The others get the new configuration before the node starts.
    this.add({ kind: "join", node: name, conf });
    this.assertQuorum(`adding ${name}`);
    // The join starts corosync-qdevice on a node that does not run yet.
    if (!this.online.has(name)) this.nodesWithoutDeviceVote.delete(name);
    this.online.add(name);
  }

  setDevice(device: CorosyncDevice | undefined, options: ReadonlyMap<string, string | undefined> = new Map()): void {
    const action = `${device ? "adding" : "removing"} the quorum device`;
    this.assertAllOnline(action);
    this.isDeviceVoting = false;
    this.assertQuorum(action);
    this.add({
      kind: device ? "add device" : "remove device",
      conf: this.conf.withDevice(device).withOptions(options),
    });
    this.assertQuorum(action);
  }

  setWatchdog(change: WatchdogChange): void {
    // Pacemaker would take a node without sbd for reset while it still runs.
    this.assertAllOnline("changing the watchdog");
    this.watchdog = change.watchdog;
    this.add({ kind: "watchdog", conf: this.conf, ...change });
    if (!change.restarts) return;
    this.awaitingRestart = undefined;
    this.assertQuorumAfterStart();
  }

  /** Changes the options, and the addresses of the nodes that stay. */
  reconfigure(wanted: ReadonlyMap<string, string | undefined>): void {
    const { nodes } = this.request;
    const current = this.conf.options;
    const next = this.conf.withOptions(wanted).options;
    const changed = allOptions.filter(({ path }) => next.get(path) !== current.get(path));
    const moved = nodes.filter(({ name, addresses }) => {
      const listed = this.conf.node(name);
      return listed && !isDeepStrictEqual(listed.addresses, addresses);
    });
    const awaiting = this.offlineNodes().length === 0 ? this.awaitingRestart : undefined;
    if (changed.length + moved.length === 0 && !awaiting) return;
    const changes = [
      ...(awaiting ? [awaiting] : []),
      ...changed.map(({ path }) => `${path} to ${wanted.get(path) ?? "its default"}`),
      ...moved.map(({ name, addresses }) => `the addresses of ${name} to ${addresses.join(", ")}`),
    ];
    const needsRestart = awaiting !== undefined || moved.length > 0 || changed.some(({ isReloaded }) => !isReloaded);
    if (needsRestart) this.assertAllOnline("restarting corosync");
    // A node that has the old encryption cannot talk to the others when it comes back.
    if (changed.some(({ group }) => group === "crypto")) this.assertAllOnline("changing the encryption");
    this.add({
      kind: needsRestart ? "restart" : "reload",
      changes,
      conf: moved.reduce((conf, { name, addresses }) => conf.withNode(name, addresses), this.conf.withOptions(wanted)),
    });
    if (!needsRestart) return;
    this.awaitingRestart = undefined;
    this.assertQuorumAfterStart();
  }

  private add(given: Step): void {
    // With two_node each half of a split has quorum, and would take the other one for reset.
    const keepsWatchdog = this.watchdog && (this.request.watchdogChange ?? this.request).watchdog;
    const step = keepsWatchdog ? { ...given, conf: given.conf.withoutTwoNode() } : given;
    if (!isDeepStrictEqual(deviceOptions(step.conf.options), deviceOptions(this.conf.options)))
      checkDeviceOptions(this.request.clusterName, step.conf);
    this.assertExpectedVotesFollow(step.conf);
    if (this.watchdog) checkWatchdogTimeout(this.request.clusterName, step.conf, this.watchdog);
    this.steps.push(step);
    this.conf = step.conf;
  }

  private offlineNodes(): string[] {
    return this.conf.nodes.map(({ name }) => name).filter((name) => !this.online.has(name));
  }

  private assertAllOnline(action: string): void {
    const offline = this.offlineNodes();
    if (offline.length > 0)
      throw new PacemakerError(
        "conflict",
        `${this.request.clusterName}: ${action} needs every node, but ${offline.join(", ")} is offline. Start it, or remove it from hosts.`,
      );
  }

  /** Refuses other votes while a setting would make corosync expect the former ones after its next start. */
  private assertExpectedVotesFollow(next: CorosyncConf): void {
    if (next.hasSameVotes(this.conf)) return;
    const { clusterName } = this.request;
    if (next.expectedVotes !== undefined)
      throw new PacemakerError(
        "conflict",
        `${clusterName}: corosync.conf has expected_votes: ${next.expectedVotes}, which is not the sum of the votes, so it cannot follow this change. ` +
          `Remove it from the file on every node, run "corosync-cfgtool -R", and run this again.`,
      );
    if (tracksExpectedVotes(next) && next.nodeVotes + next.deviceVotes < this.conf.nodeVotes + this.conf.deviceVotes)
      throw new PacemakerError(
        "conflict",
        `${clusterName}: with expected_votes_tracking or allow_downscale, corosync would still expect the removed votes after its next start. ` +
          `Remove these settings from corosync.conf on every node, restart corosync, and run this again.`,
      );
  }

  /** Returns the online nodes that lack the vote which the quorum device gives to other nodes. */
  private nodesWithFewerVotes(): string[] {
    return this.isDeviceVoting ? [...this.online].filter((name) => this.nodesWithoutDeviceVote.has(name)).sort() : [];
  }

  /** Returns the votes of the online node that counts the fewest. */
  private countVotes(): { present: number; expected: number } {
    const { nodes, deviceVotes } = this.conf;
    const votesForAll = this.isDeviceVoting && this.nodesWithFewerVotes().length === 0;
    return {
      present: nodes
        .filter(({ name }) => this.online.has(name))
        .reduce((total, { votes }) => total + votes, votesForAll ? deviceVotes : 0),
      expected: expectedVotesOf(this.conf),
    };
  }

  /** Returns the advice for the nodes that lack the device's vote, or undefined if there are none. */
  private adviseOnDeviceVote(): string | undefined {
    const nodes = this.nodesWithFewerVotes();
    if (nodes.length === 0) return undefined;
    return `The quorum device gives no vote to ${nodes.join(", ")}. ${missingVoteRemedy}.`;
  }

  private assertQuorumAfterStart(): void {
    const { present, expected } = this.countVotes();
    if (!waitsForAll(this.conf) || present >= expected) return this.assertQuorum("restarting corosync");
    const remedy =
      this.adviseOnDeviceVote() ??
      (this.conf.device && !this.isDeviceVoting
        ? `The quorum device does not vote now: see "pcs quorum device status".`
        : `Remove expected_votes from corosync.conf on every node, and run "corosync-cfgtool -R".`);
    throw new PacemakerError(
      "conflict",
      `${this.request.clusterName}: after a restart, corosync would wait for all ${expected} votes, and only ${present} are present. ${remedy}`,
    );
  }

  private assertQuorum(action: string): void {
    const { present, expected } = this.countVotes();
    const needed = quorumOf(this.conf);
    if (present >= needed) return;
    throw new PacemakerError(
      "conflict",
      `${this.request.clusterName}: ${action} would lose quorum, which stops all services: it needs ${needed} of ${expected} votes, and ${present} would be present. ` +
        (this.adviseOnDeviceVote() ??
          `Without ${this.offlineNodes().join(", ") || "the quorum device"}, too few votes remain. First start the nodes that are offline, or remove them from hosts.`),
    );
  }
}

export const restartsCorosync = (step: Step): boolean =>
  step.kind === "restart" || (step.kind === "watchdog" && step.restarts);

const restartEffect =
  "restarts on all nodes in maintenance mode: the services keep running, but do not fail over meanwhile";

/** Returns what a step will do, as the end of a sentence that starts with "this change will". */
export function describeStep(step: Step): string {
  switch (step.kind) {
    case "remove":
      return step.isOnline
        ? `move all resources off ${step.node}, and remove it from the cluster`
        : `remove ${step.node}, which is offline, from the cluster`;
    case "join":
      return `add ${step.node} to the cluster`;
    case "add device":
      return `set up the quorum device at ${step.conf.device?.address}`;
    case "remove device":
      return "remove the quorum device";
    case "write":
      return "write the new quorum options to corosync.conf first, so that corosync can start after each step";
    case "reload":
      return `set ${step.changes.join(", ")}, without a restart`;
    case "restart":
      return `set ${step.changes.join(", ")}. Corosync cannot reload that, so it ${restartEffect}`;
    case "watchdog": {
      const { watchdog, restarts } = step;
      if (!restarts) return `set stonith-watchdog-timeout to ${fencingWaitSeconds(watchdog!)} s`;
      const action = watchdog ? `fence by the watchdog ${describeWatchdog(watchdog)}` : "turn the watchdog off";
      return `${action}. sbd starts and stops only with corosync, so that ${restartEffect}`;
    }
  }
}

/** The name under which corosync lists a quorum device. */
const deviceName = "Qdevice";

/** Whether the step takes votes away, raises the votes that quorum needs, or makes the nodes find quorum again. */
export const affectsQuorum = (step: Step): boolean =>
  restartsCorosync(step) || ["remove", "join", "remove device", "add device"].includes(step.kind);

/**
 * Returns a sentence that says why a node would have no quorum during the step, or undefined if each one keeps it.
 *
 * @param votesByNode what each running node counts, or undefined for one whose votes could not be read
 */
export function explainStepQuorumLoss(
  step: Step,
  votesByNode: ReadonlyMap<string, Votes | undefined>,
): string | undefined {
  const others = [...votesByNode].filter(([name]) => !("node" in step) || name !== step.node);
  const during = new Map(others.map(([name, votes]) => [name, votes && votesDuring(step, votes)]));
  const reason = explainSurvivorQuorumLoss(during, lostVoters(step, during));
  return reason === undefined ? undefined : `${nameOf(step)} is refused, because ${reason}.`;
}

function votesDuring(step: Step, votes: Votes): Votes {
  if (step.kind === "remove") return votes;
  // A device that corosync does not list has no vote to lose.
  if (step.kind === "remove device") return { ...votes, byNode: new Map([[deviceName, 0], ...votes.byNode]) };
  const needsAll = restartsCorosync(step) && waitsForAll(step.conf);
  return { ...votes, needed: needsAll ? expectedVotesOf(step.conf) : quorumOf(step.conf) };
}

function lostVoters(step: Step, votesByNode: ReadonlyMap<string, Votes | undefined>): string[] {
  if (step.kind === "remove device") return [deviceName];
  if (step.kind !== "remove") return [];
  // A node that is offline to Pacemaker still votes if its corosync runs.
  const isVoting = step.isOnline || [...votesByNode.values()].some((votes) => votes?.byNode.has(step.node));
  return isVoting ? [step.node] : [];
}

function nameOf(step: Step): string {
  if (step.kind === "remove") return `removing ${step.node}`;
  if (step.kind === "join") return `adding ${step.node}`;
  if (step.kind === "remove device") return "removing the quorum device";
  return step.kind === "add device" ? "adding the quorum device" : "restarting corosync";
}
