/** Decides whether the unit of a new SystemdResource runs already, and is taken over on its node without a stop. */
import type { UnitOnNodes } from "../../pacemaker/systemd/findUnit";
import { findNodeOfNewGroup } from "../../engine/lifecycle/servingNode";
import { servingNodeOf } from "../../pacemaker/marks/serving";
import type { Cib } from "../../pacemaker/model/cib";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { previewTakeover, type NewResource } from "../primitive/takeover";
import type { Inputs } from "./schema";

/** Returns the node that runs the unit of a new group member, and has an address of that group. */
export async function findServiceNode(
  session: ClusterSession,
  cib: Cib,
  { resourceId, group }: NewResource,
  { unit, starters }: UnitOnNodes,
): Promise<string | undefined> {
  if (cib.primitives.has(resourceId) || group === undefined) return servingNodeOf(cib, resourceId);
  const running = [...starters].filter(([, units]) => units.some(({ name, isActive }) => name === unit && isActive));
  const addressNode = running.length > 0 ? await findNodeOfNewGroup(session, group) : undefined;
  return running.some(([{ node }]) => node === addressNode) ? addressNode : undefined;
}

/**
 * @param isNew whether the program did not have the service before
 * @throws PacemakerError (conflict) if a service comes under the cluster's control, running or not, and the nodes would
 *   serve differently.
 */
export async function checkServiceTakeover(
  session: ClusterSession,
  cib: Cib,
  service: NewResource & Pick<Inputs, "connection" | "unit">,
  units: UnitOnNodes,
  isNew: boolean,
): Promise<void> {
  const node = await findServiceNode(session, cib, service, units);
  const isAdded =
    isNew && !cib.primitives.has(service.resourceId) && !session.service.unit.isInCluster(cib, units.unit);
  if (isAdded || node !== undefined) await session.service.unit.assertSameOnNodes(session, service, node);
  if (node !== undefined) previewTakeover(session, service.resourceId, `${units.unit} serves on ${node} already`);
}

/** Returns the units without those of the node that serves. They stay enabled until the takeover is complete. */
export function withoutNode(units: UnitOnNodes, servingNode: string | undefined): UnitOnNodes {
  return { ...units, starters: new Map([...units.starters].filter(([{ node }]) => node !== servingNode)) };
}
