/** Judges a round of the splits soak by the faults, the clients and the relay. It asks nothing of the cluster. */
import { areSplit, nodeOf, portState, type Fault } from "../../../harness/withoutQuorum/faults";

/** How long after an event the clients may wait. It includes the boot of a node on a busy host. */
export const servedWithinSeconds = 45;

/** A time between two events. */
export interface Phase {
  /** In milliseconds since the epoch. The phase lasts until the next one begins. */
  readonly began: number;
  /** The event at its beginning. */
  readonly event: string;
  /** The nodes that could take mail. */
  readonly able: readonly string[];
}

export interface Gap {
  readonly seconds: number;
  /** The phase in which it has ended. */
  readonly phase: Phase;
}

/** systemd starts a killed Pacemaker again, but not a killed corosync. */
function stopsCluster(fault: Fault): boolean {
  if (fault.kind === "stall") return fault.service === "corosync" || fault.service === "pacemaker";
  return fault.kind === "deadPacemaker" || (fault.kind === "kill" && fault.service === "corosync");
}

/** Postfix waits for a log or a disk that hangs. */
function stopsPostfix(fault: Fault): boolean {
  if (fault.kind === "stall" && fault.service === "systemd-journal") return true;
  return fault.kind === "freeze" || fault.kind === "disk" || ("service" in fault && fault.service === "postfix");
}

/**
 * A node could take mail if it runs, has its service network and an undisturbed Postfix, and either has the addresses
 * or has a corosync and a Pacemaker with which to start them. It needs no other node.
 */
export function ableNodes(nodes: readonly string[], faults: readonly Fault[], holders: readonly string[]): string[] {
  return nodes.filter((node) => {
    const own = faults.filter((fault) => nodeOf(fault) === node);
    if (portState(faults, node, "service") !== "up") return false;
    if (own.some(stopsPostfix)) return false;
    return holders.includes(node) || !own.some(stopsCluster);
  });
}

/**
 * An update must succeed if the only fault is that nodes are missing, and the others hear each other and have
 * corosync's quorum. One of two nodes keeps it.
 */
export function mustUpdateSucceed(nodes: readonly string[], faults: readonly Fault[]): boolean {
  const isAbsence = (fault: Fault): boolean =>
    fault.kind === "power" ||
    fault.kind === "heartbeats" ||
    (fault.kind === "freeze" && fault.isSilent) ||
    (fault.kind === "link" && fault.network === "cluster");
  const present = nodes.filter((node) => portState(faults, node, "cluster") === "up");
  const heardBy = (node: string): string[] => present.filter((other) => !areSplit(faults, node, other));
  const isQuorate = (node: string): boolean =>
    heardBy(node).every((other) => heardBy(other).join() === heardBy(node).join()) &&
    (nodes.length === 2 || heardBy(node).length > nodes.length / 2);
  return faults.every(isAbsence) && present.some(isQuorate);
}

function gapsIn(times: readonly number[], from: number, to: number): { from: number; to: number }[] {
  const marks = [from, ...times.filter((time) => time > from && time < to), to];
  return marks.slice(1).map((time, index) => ({ from: marks[index]!, to: time }));
}

/**
 * Returns the longest time without an accepted message in each phase in which a node could take one.
 *
 * @param accepted the times at which the messages of one client were accepted, in order
 */
export function gapsAfterEvents(phases: readonly Phase[], accepted: readonly number[], end: number): Gap[] {
  return phases.flatMap((phase, index) => {
    if (phase.able.length === 0) return [];
    const gaps = gapsIn(accepted, phase.began, phases[index + 1]?.began ?? end);
    return { phase, seconds: Math.max(...gaps.map(({ from, to }) => to - from)) / 1000 };
  });
}

/** Returns the longest time in seconds during which a node could take mail and none did, also across events. */
export function longestGap(phases: readonly Phase[], accepted: readonly number[], end: number): number {
  const lengths = phases.flatMap((phase, index) => {
    if (phase.able.length === 0) return [];
    const until = phases.slice(index).find(({ able }) => able.length === 0)?.began ?? end;
    return gapsIn(accepted, phase.began, until).map(({ from, to }) => to - from);
  });
  return Math.max(0, ...lengths) / 1000;
}

export interface ClientRecord {
  readonly name: string;
  readonly accepted: readonly { readonly messageId: string; readonly time: number }[];
}

export interface MailRecord {
  readonly phases: readonly Phase[];
  readonly end: number;
  readonly clients: readonly ClientRecord[];
  /** The Message-IDs that the next relay has received. */
  readonly arrived: readonly string[];
}

export interface MailVerdict {
  readonly accepted: number;
  readonly longestGapSeconds: number;
  readonly wrong: readonly string[];
}

export function judgeMail({ phases, end, clients, arrived }: MailRecord): MailVerdict {
  const timesOf = ({ accepted }: ClientRecord): number[] => accepted.map(({ time }) => time);
  const wrong = clients.flatMap((client) =>
    gapsAfterEvents(phases, timesOf(client), end)
      .filter(({ seconds }) => seconds > servedWithinSeconds)
      .map(
        ({ seconds, phase }) =>
          `No mail of the ${client.name} client was taken for ${seconds.toFixed(0)} s after "${phase.event}", ` +
          `although ${phase.able.join(" and ")} could take it.`,
      ),
  );
  const accepted = clients.flatMap((client) => client.accepted.map(({ messageId }) => messageId));
  const received = new Set(arrived);
  const lost = accepted.filter((id) => !received.has(id));
  if (lost.length > 0)
    wrong.push(`${lost.length} of the accepted messages did not reach the relay, such as ${lost[0]}.`);
  const gaps = clients.map((client) => longestGap(phases, timesOf(client), end));
  return { accepted: accepted.length, longestGapSeconds: Math.max(0, ...gaps), wrong };
}

/** Returns what is wrong with the nodes whose kernels have each address, if they are not one and the same node. */
export function judgeHolders(holders: Readonly<Record<string, readonly string[]>>): string | undefined {
  const lists = Object.values(holders);
  if (lists.every((nodes) => nodes.length === 1 && nodes[0] === lists[0]![0])) return undefined;
  const places = Object.entries(holders).map(
    ([address, nodes]) => `${address} is on ${nodes.join(" and ") || "no node"}`,
  );
  return places.join(", and ");
}

/** The revision of the program that a node has in each place. */
export interface Revisions {
  readonly cib: number;
  readonly postfix: number;
}

/**
 * Judges the nodes after their return, before any further update.
 *
 * @param reached the nodes whose main.cf had the revision when the update had succeeded
 */
export function judgeRevisions(
  revision: number,
  reached: readonly string[],
  found: Readonly<Record<string, Revisions>>,
): string[] {
  const wrong = Object.entries(found).flatMap(([node, { cib, postfix }]) => [
    ...(cib !== revision ? [`The CIB of ${node} has revision ${cib} instead of ${revision}.`] : []),
    ...(reached.includes(node) && postfix !== revision ? [`Postfix on ${node} is back at revision ${postfix}.`] : []),
  ]);
  return reached.length > 0 ? wrong : [...wrong, "The update has succeeded, but has changed Postfix on no node."];
}
