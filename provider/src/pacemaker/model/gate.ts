/**
 * The objects in the CIB that make up `waitForQuorum: false` of an SmtpStack. Its gate is the task that starts before the
 * address, and asks the health check whether this node may have it. See docs/decisions/0030-a-gate-in-place-of-quorum.md.
 */
import { agentOperations, packageAgent } from "./healthCheck";
import type { Cib, Primitive } from "./cib";
import { isStackAgent, stackAgentId, type StackAgentInputs } from "./stackAgents";

export const isGate = (primitive: Pick<Primitive, "id" | "agent" | "options">): boolean =>
  isStackAgent(primitive) && primitive.options.task === "gate";

export const gatesOf = (cib: Cib): Primitive[] => [...cib.primitives.values()].filter(isGate);

/** The cluster properties that a gate needs. pacemaker/marks/gate.ts writes them. */
export const gateProperties = { "no-quorum-policy": "ignore", "stonith-enabled": "false" } as const;

/** The resource default that a gate needs. Without it, Pacemaker restarts a resource that it finds on two nodes. */
export const gateMetaDefault = ["multiple-active", "stop_unexpected"] as const;

/** The transient node attribute in which a health check publishes the state of its gate. decision/gate.py sets it. */
export const gateAttribute = (check: string): string => `${check}_gate`;

/** The values of that attribute that keep the address off the node, and what they mean. */
export const closedGates: ReadonlyMap<string, string> = new Map([
  ["served", "another machine serves at the address"],
  ["cut-off", "it does not reach its network"],
]);

/** When two nodes with the address meet, this score leaves it on the one that has taken over, and so has the clients. */
const takenScore = 100_000;

/** With these meta attributes, the gate neither moves the stack nor makes it stickier. */
export function gateInputs(service: string, check: string): StackAgentInputs {
  return {
    agent: packageAgent(stackAgentId(service, "gate")),
    options: { task: "gate", service, check },
    operations: agentOperations({ interval: "60s", timeout: "60s" }),
    meta: { critical: false, "resource-stickiness": 0 },
  };
}

export function gateConstraintIds(service: string): Record<"colocation" | "order" | "closed" | "taken", string> {
  const id = stackAgentId(service, "gate");
  return {
    colocation: `colocation-${id}`,
    order: `order-${id}`,
    closed: `location-${id}-closed`,
    taken: `location-${id}-taken`,
  };
}

/** Returns the two location constraints of the address, without that resource. */
export function gateLocations(check: string): Record<"closed" | "taken", { rule: string; score: string | number }> {
  const attribute = gateAttribute(check);
  return {
    closed: {
      rule: [...closedGates.keys()].map((value) => `${attribute} eq ${value}`).join(" or "),
      score: "-INFINITY",
    },
    taken: { rule: `${attribute} eq taken`, score: takenScore },
  };
}

/**
 * Returns the inputs of the gate's colocation and order, for the SmtpStack that declares them and for `adopt`. The order
 * is optional, so that the address also runs without the gate, and a move stops and starts the gate beside its other steps.
 *
 * @param members the address and the further members
 */
export function gateConstraints<Reference, List>(
  { gate, checkClone, address }: Record<"gate" | "checkClone" | "address", Reference>,
  members: List,
) {
  return {
    colocation: { resource: gate, withResource: address },
    order: {
      sets: [{ resources: [checkClone] }, { resources: [gate] }, { resources: members, sequential: false }],
      kind: "Optional" as const,
      symmetrical: false,
    },
  };
}
