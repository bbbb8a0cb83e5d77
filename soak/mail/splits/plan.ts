/** Draws a round of the splits soak from the nodes, their links and their daemons. */
import { Random } from "../../../harness/random";
import { nodeOf, type Fault } from "../../../harness/withoutQuorum/faults";
import { networks, type Network } from "../../../harness/withoutQuorum/links";
import { services, type Service } from "../../../harness/withoutQuorum/processes";

export interface System {
  /** The first one has the addresses. */
  readonly nodes: readonly string[];
  /** The names of the daemons that run. */
  readonly daemons: Readonly<Record<Service, readonly string[]>>;
  /** Whether the nodes have disks that can hang. These would be lost in a power cut, so they are drawn in its place. */
  readonly hasDisks?: boolean;
}

export type Action =
  | { readonly kind: "cause" | "undo"; readonly faults: readonly Fault[] }
  | { readonly kind: "beginUpdate" | "awaitUpdate" };

export interface Step {
  readonly action: Action;
  /** The least time until the next step. */
  readonly seconds: number;
  /** Whether the next step also waits until mail is taken, if a node could take it. */
  readonly awaitsMail: boolean;
}

type RoundEvent = readonly Fault[] | "update";

/** Returns each way to divide the items into groups. */
export function partitions<Item>([first, ...rest]: readonly Item[]): Item[][][] {
  if (first === undefined) return [[]];
  return partitions(rest).flatMap((groups) => [
    [[first], ...groups],
    ...groups.map((joined) => groups.map((group) => (group === joined ? [first, ...group] : group))),
  ]);
}

/** Returns each selection of at least one item. */
function subsets<Item>([first, ...rest]: readonly Item[]): Item[][] {
  if (first === undefined) return [];
  return [[first], ...subsets(rest).flatMap((others) => [[first, ...others], others])];
}

/** Postfix starts and ends daemons on demand. With this choice, one more name rarely changes a repeated round. */
function pickDaemon(random: Random, names: readonly string[]): string | undefined {
  const salt = random.next();
  const rank = (name: string): number => new Random(salt, name).next();
  return random.chance(0.5) ? undefined : [...names].sort((one, other) => rank(one) - rank(other))[0];
}

function drawSignal(random: Random, { daemons }: System, node: string, service: Service): Fault {
  const daemon = pickDaemon(random, daemons[service]);
  return { kind: random.pick(["stall", "kill"] as const), node, service, ...(daemon && { daemon }) };
}

/** A node that is left out of the sides hears both. */
const drawHeartbeats = (random: Random, { nodes }: System): Fault => ({
  kind: "heartbeats",
  sides: random.pick(
    subsets(nodes)
      .flatMap((some) => partitions(some))
      .filter((sides) => sides.length > 1),
  ),
});

const lossOf = ({ hasDisks }: System, node: string): Fault => ({ kind: hasDisks ? "disk" : "power", node });

function drawFaults(random: Random, system: System): Fault[] {
  const node = random.chance(0.3) ? system.nodes[0]! : random.pick(system.nodes);
  const keepsCarrier = random.chance(0.5);
  const kinds: [weight: number, draw: () => Fault[]][] = [
    [3, () => [drawHeartbeats(random, system)]],
    [1, () => [{ kind: "switch", keepsCarrier }]],
    [2, () => [{ kind: "link", node, network: random.pick(networks), keepsCarrier }]],
    [4, () => random.pick(subsets(system.nodes)).map((one) => lossOf(system, one))],
    [1, () => [{ kind: "freeze", node, isSilent: random.chance(0.5) }]],
    [5, () => [drawSignal(random, system, node, random.pick(services))]],
    [1, () => [{ kind: "deadPacemaker", node }]],
    [1, () => [{ kind: "stall", node, service: "systemd-journal" }]],
    [1, () => [{ kind: "full", node }]],
    [1, () => [{ kind: "flap", node }]],
    [1, () => [{ kind: "proxy" }]],
  ];
  return random.pick(kinds.flatMap(([weight, draw]) => Array<typeof draw>(weight).fill(draw)))();
}

/** The holder loses its peers while it serves, and then fails. */
function drawFailureInSplit(random: Random, system: System): RoundEvent[] {
  const node = system.nodes[0]!;
  const splits: Fault[] = [
    { kind: "heartbeats", sides: random.pick(partitions(system.nodes).filter((sides) => sides[0]!.length === 1)) },
    { kind: "link", node, network: "cluster", keepsCarrier: random.chance(0.5) },
    { kind: "stall", node, service: "corosync" },
    { kind: "deadPacemaker", node },
  ];
  const failures: Fault[] = [
    drawSignal(random, system, node, "postfix"),
    { kind: "link", node, network: "service", keepsCarrier: random.chance(0.5) },
    lossOf(system, node),
  ];
  return [[random.pick(splits)], [random.pick(failures)]];
}

function serviceOf(fault: Fault): Service | undefined {
  if (fault.kind === "deadPacemaker") return "pacemaker";
  return "service" in fault ? fault.service : undefined;
}

const networkOf = (fault: Fault): Network | undefined =>
  fault.kind === "flap" ? "service" : fault.kind === "link" ? fault.network : undefined;

/** Whether the later fault could not begin or end, or would add nothing, while the earlier one lasts. */
export function excludes(earlier: Fault, later: Fault): boolean {
  if (nodeOf(earlier) !== nodeOf(later)) return false;
  if (networkOf(earlier) || networkOf(later)) return networkOf(earlier) === networkOf(later);
  if (nodeOf(later) === undefined) return earlier.kind === later.kind && later.kind !== "heartbeats";
  if (later.kind === "power") return earlier.kind === "power";
  return !serviceOf(earlier) || !serviceOf(later) || serviceOf(earlier) === serviceOf(later);
}

function drawEvents(random: Random, system: System): RoundEvent[] {
  const hasUpdate = random.chance(0.25);
  const count = Math.max(1, random.pick([1, 2, 2, 3, 3]) - Number(hasUpdate));
  const events = count > 1 && random.chance(0.35) ? drawFailureInSplit(random, system) : [];
  while (events.length < count) {
    const earlier = events.filter((event) => event !== "update").flat();
    const faults = drawFaults(random, system);
    if (!earlier.some((one) => faults.some((fault) => excludes(one, fault)))) events.push(faults);
  }
  // An update that is not the last event is struck by the following faults.
  if (hasUpdate) events.splice(random.chance(0.7) ? count : random.between(0, count), 0, "update");
  return events;
}

/** All events begin, one after the other, and then they end in any order. */
export function drawRound(random: Random, system: System): Step[] {
  const events = drawEvents(random, system);
  const soon = (action: Action): Step => {
    const awaitsMail = random.chance(0.7);
    return { action, seconds: awaitsMail ? random.between(2, 5) : random.between(0, 2), awaitsMail };
  };
  const beginnings = events.map((event) =>
    soon(event === "update" ? { kind: "beginUpdate" } : { kind: "cause", faults: event }),
  );
  // A long fault outlasts the timeouts of Pacemaker's operations.
  const seconds = random.chance(0.1) ? random.between(25, 40) : random.between(4, 12);
  const peak = { action: beginnings.pop()!.action, seconds, awaitsMail: true };
  const faults = events.filter((event) => event !== "update");
  const groups = random.chance(0.3)
    ? [faults.flat()]
    : random.shuffle(faults.flatMap((event) => (random.chance(0.3) ? [event] : event.map((fault) => [fault]))));
  const ends = groups.map((group) => soon({ kind: "undo", faults: group }));
  const update: Step[] = [{ action: { kind: "awaitUpdate" }, seconds: 0, awaitsMail: true }];
  return [...beginnings, peak, ...(events.includes("update") ? update : []), ...ends];
}

export function describeFault(fault: Fault): string {
  const carrier = "keepsCarrier" in fault && fault.keepsCarrier ? "with carrier" : "without carrier";
  switch (fault.kind) {
    case "heartbeats":
      return `no heartbeats between ${fault.sides.map((side) => side.join("+")).join(" | ")}`;
    case "switch":
      return `no switch, ${carrier}`;
    case "link":
      return `no ${fault.network} network on ${fault.node}, ${carrier}`;
    case "flap":
      return `a flapping port on ${fault.node}`;
    case "proxy":
      return "a router that answers for every address";
    case "full":
      return `a full /run on ${fault.node}`;
    case "disk":
      return `a hung disk on ${fault.node}`;
    case "power":
      return `no power on ${fault.node}`;
    case "freeze":
      return `${fault.node} frozen, ${fault.isSilent ? "with" : "except for"} its kernel`;
    case "deadPacemaker":
      return `Pacemaker dead on ${fault.node}`;
    case "stall":
    case "kill":
      return `${fault.daemon ?? "all"} of ${fault.service} ${fault.kind}ed on ${fault.node}`;
  }
}

export function describeAction(action: Action): string {
  if (!("faults" in action)) return action.kind === "beginUpdate" ? "begin: pulumi up" : "wait for pulumi up";
  return `${action.kind === "cause" ? "begin" : "end"}: ${action.faults.map(describeFault).join("; ")}`;
}
