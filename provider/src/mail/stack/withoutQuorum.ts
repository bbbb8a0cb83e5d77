/** Validates the `waitForQuorum` input of an SmtpStack, and declares the resources that implement it. */
import * as pulumi from "@pulumi/pulumi";
import { gateConstraintIds, gateConstraints, gateInputs, gateLocations } from "../../pacemaker/model/gate";
import { packageAgent } from "../../pacemaker/model/healthCheck";
import type { Clone } from "../../resources/clone/clone";
import { ColocationConstraint, LocationConstraint, OrderConstraint } from "../../resources/constraints/constraints";
import type { FloatingIp } from "../../resources/floatingIp/floatingIp";
import type { Primitive } from "../../resources/primitive/primitive";
import { declareAgent, identifyTask, type AgentOwner } from "./agentResources";
import { deriveFromId, type StackContext } from "./stackContext";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import { findNetworkTestSwitch } from "./earlyTakeover";
import { addressAndMembers } from "./members";
import type { SmtpStackArgs } from "./stackArgs";
import { assertPlainSwitch } from "./inputChecks";

/** @throws RunError if the input is invalid, or does not fit the other inputs. */
export function validateWaitForQuorum(name: string, args: SmtpStackArgs): void {
  assertPlainSwitch(name, "waitForQuorum", args.waitForQuorum);
  if (args.waitForQuorum !== false) return;
  if (args.spool !== undefined)
    throw inputError(
      `${name}: a stack with a spool needs quorum and fencing, because two nodes could write to the queue. ` +
        `Remove "waitForQuorum: false".`,
    );
  const conflict = args.standby === "hot" ? findNetworkTestSwitch(args) : "standby";
  if (conflict)
    throw inputError(
      `${name}: "waitForQuorum: false" implies hot standby and the network test, so remove ${conflict}. ` +
        `Each node must deliver its own queue, and the health check decides which node takes the address.`,
    );
  if (args.waitForFencing !== undefined)
    throw inputError(`${name}: "waitForQuorum: false" turns fencing off, so remove waitForFencing.`);
}

/** Declares the gate's primitive. Its create turns fencing off, so the other parts of the stack must depend on it. */
export function withGate(owner: AgentOwner, { ids }: StackContext): AgentOwner & { readonly gate: Primitive } {
  const gate = identifyTask(owner, ids.service, "gate");
  const { options, operations, meta } = pulumi
    .all([ids.service, ids.check])
    .apply(([service, check]) => gateInputs(service, check));
  const inputs = { agent: deriveFromId(gate.id, packageAgent), options, operations, meta };
  return { ...owner, gate: declareAgent(owner, gate, inputs) };
}

export function bindGate(
  owner: AgentOwner,
  { ids, args }: StackContext,
  parts: { readonly gate: Primitive; readonly checkClone: Clone; readonly address: FloatingIp },
): pulumi.Resource[] {
  const { connection, adopt, parent } = owner;
  const { name } = identifyTask(owner, ids.service, "gate");
  const common = (kind: keyof ReturnType<typeof gateConstraintIds>) => ({
    connection,
    adopt,
    resourceId: deriveFromId(ids.service, (id) => gateConstraintIds(id)[kind]),
  });
  const members = addressAndMembers(parts.address, args.members);
  const inputs = gateConstraints<(typeof parts)[keyof typeof parts], typeof members>(parts, members);
  const location = (kind: "closed" | "taken"): LocationConstraint =>
    new LocationConstraint(
      `${name}-${kind}`,
      {
        ...common(kind),
        resource: parts.address,
        rule: deriveFromId(ids.check, (id) => gateLocations(id)[kind].rule),
        score: deriveFromId(ids.check, (id) => gateLocations(id)[kind].score),
      },
      { parent },
    );
  return [
    new ColocationConstraint(`${name}-colocation`, { ...common("colocation"), ...inputs.colocation }, { parent }),
    new OrderConstraint(`${name}-order`, { ...common("order"), ...inputs.order }, { parent }),
    location("closed"),
    location("taken"),
  ];
}
