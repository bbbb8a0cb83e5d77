/** The objects in the CIB that make up `gracePeriod` and `autoDrain` of an SmtpStack. */
import { agentOperations, isPackageAgent, packageAgent, type AgentOperations, type Values } from "./healthCheck";
import type { Cib, Primitive } from "./cib";
import { quorumOnly } from "./earlyTakeover";

/**
 * - `grace`: runs with the address, and delays a planned stop until the sessions have ended.
 * - `noreset`: runs on every node, and keeps the kernel from refusing clients while Postfix does not listen.
 * - `drain`: runs on every node, and delivers the mail of a node where Postfix does not run.
 * - `gate`: starts before the address, and waits for the health check while a node is missing. See gate.ts.
 */
export type StackAgentTask = "grace" | "noreset" | "drain" | "gate";

/** Returns the id of a task's resource, such as "smtp_grace" for the service "smtp_service". */
export function stackAgentId(service: string, task: StackAgentTask): string {
  return `${service.replace(/(?<=.)_service$/, "")}_${task}`;
}

export function isStackAgent(primitive: Pick<Primitive, "id" | "agent" | "options">): boolean {
  return isPackageAgent(primitive) && primitive.options.task !== undefined;
}

/** Returns the primitive that does a task for a service, if the service has one. */
export function stackAgentOf(cib: Cib, service: string, task: StackAgentTask): Primitive | undefined {
  const primitive = cib.primitives.get(stackAgentId(service, task));
  return primitive && isStackAgent(primitive) && primitive.options.service === service ? primitive : undefined;
}

/** Linux gives up a connection request after about two minutes. */
export const maxGraceSeconds = 120;

export interface GraceSettings {
  readonly seconds: number;
  readonly ports: readonly number[];
  readonly waitForFencing?: boolean | undefined;
}

/** The inputs of a task's Primitive. */
export interface StackAgentInputs {
  readonly agent: string;
  readonly options: Values;
  readonly operations: AgentOperations;
  readonly meta?: Values;
}

/** What an operation may take besides its own wait. It is also the timeout that the agent advises. */
const marginSeconds = 60;

function inputsOf(
  service: string,
  task: StackAgentTask,
  interval: string,
  options: Values,
  waitSeconds = 0,
): StackAgentInputs {
  return {
    agent: packageAgent(stackAgentId(service, task)),
    options: { task, service, ...options },
    operations: agentOperations(
      { interval, timeout: `${marginSeconds}s` },
      waitSeconds > 0 ? { timeout: `${waitSeconds + marginSeconds}s` } : {},
    ),
  };
}

/** A single port is a number, as `adopt` reads it. */
const portsOption = (ports: readonly number[]): string | number => (ports.length === 1 ? ports[0]! : ports.join());

/** With these meta attributes, the resource neither moves the stack nor makes it stickier. */
export function graceInputs(service: string, { seconds, ports, waitForFencing }: GraceSettings): StackAgentInputs {
  return {
    ...inputsOf(service, "grace", "30s", { ports: portsOption(ports), seconds }, seconds),
    meta: { critical: false, "resource-stickiness": 0, ...(waitForFencing === false && quorumOnly) },
  };
}

export function noresetInputs(service: string, { ports }: GraceSettings): StackAgentInputs {
  return inputsOf(service, "noreset", "5s", { ports: portsOption(ports) });
}

export function drainInputs(service: string): StackAgentInputs {
  return inputsOf(service, "drain", "10s", {});
}

/** This meta attribute of the task "drain" names the stack's network members. pacemaker/ties.py reads it too. */
const networkAttribute = "network-members";

export function drainMeta(networkMembers: readonly string[]): Values | undefined {
  return networkMembers.length > 0 ? { [networkAttribute]: networkMembers.join(" ") } : undefined;
}

/** The reverse of `drainMeta`, for the meta attributes in a CIB or in a program. */
export function networkMembersIn(meta: unknown): string[] {
  return (meta as Values | undefined)?.[networkAttribute]?.toString().split(" ") ?? [];
}

/**
 * Returns the ids of the constraints of `gracePeriod`. They put the task "grace" with the address and after the stack's
 * members, and the task "noreset" before the address.
 */
export function graceConstraintIds(service: string): Record<"colocation" | "order" | "members" | "noreset", string> {
  const id = stackAgentId(service, "grace");
  return {
    colocation: `colocation-${id}`,
    order: `order-${id}`,
    members: `order-${id}-members`,
    noreset: `order-${stackAgentId(service, "noreset")}`,
  };
}

/**
 * Returns the inputs of these constraints, for the SmtpStack that declares them and for `adopt`.
 *
 * @param parts `noreset` is the clone, and `last` is the one of the address and the service that starts last
 * @param members the address and the further members. Their order applies only to a stack with further members.
 */
export function graceConstraints<Reference, List>(
  { grace, noreset, address, last }: Record<"grace" | "noreset" | "address" | "last", Reference>,
  members: List,
) {
  return {
    colocation: { resource: grace, withResource: address },
    order: { first: last, then: grace },
    // A node that leaves standby or boots can get the address in the transition that starts "noreset" there. This order
    // makes the address wait for that start, and for nothing else: the address also runs where the task does not.
    noreset: { first: noreset, then: address, kind: "Optional" as const, symmetrical: false },
    // A further member, such as a second address, also waits for the sessions. The task runs without it too.
    members: { sets: [{ resources: members, sequential: false }, { resources: [grace] }], kind: "Optional" as const },
  };
}
