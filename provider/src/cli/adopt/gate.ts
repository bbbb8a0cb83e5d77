/** Recognizes the CIB objects of `waitForQuorum: false`. */
import { gateConstraintIds, gateConstraints, gateInputs, gateLocations } from "../../pacemaker/model/gate";
import { hotStandbyCloneId } from "../../pacemaker/model/hotStandby";
import type { Lookup } from "../../pacemaker/model/lookup";
import { stackAgentId } from "../../pacemaker/model/stackAgents";
import { findAgentObjects } from "./agentObjects";
import type { Declaration } from "./declaration";
import type { AgentsOwner } from "./stackAgents";

/** Returns the gate and its constraints, or undefined unless they are exactly what an SmtpStack would declare. */
export function findGateObjects(
  { address, service, isHot, furtherMembers, waitForFencing }: AgentsOwner,
  check: string,
  lookUpById: Lookup<Declaration>,
): Declaration[] | undefined {
  if (!isHot || !waitForFencing) return undefined;
  const gate = stackAgentId(service, "gate");
  const ids = gateConstraintIds(service);
  const parts = { gate, checkClone: hotStandbyCloneId(check), address };
  const { colocation, order } = gateConstraints(parts, [address, ...furtherMembers.toSorted()]);
  const { closed, taken } = gateLocations(check);
  const expected = {
    [gate]: gateInputs(service, check),
    [ids.colocation]: colocation,
    [ids.order]: order,
    [ids.closed]: { resource: address, ...closed },
    [ids.taken]: { resource: address, ...taken },
  };
  return findAgentObjects(expected, lookUpById);
}
