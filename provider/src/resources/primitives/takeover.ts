/** Decides whether a new FloatingIp or SystemdResource runs already, and is taken over on its node without a stop. */
import type { UnitOnNodes } from "../../cluster/systemd/findUnit";
import { refusedChange } from "../../common/errors";
import { asStrings } from "../../lifecycle/schema";
import { findAddressNode, findNodeOfNewGroup, surveyIfNew } from "../../lifecycle/servingNode";
import { servingNodeOf } from "../../marks/serving";
import { isInNetworkNamespace } from "../../model/addresses";
import type { Cib } from "../../model/cib";
import { findTakeoverProblem } from "../../model/heldAddresses";
import type { ClusterSession } from "../../session/clusterSession";
import { assertSamePostfix } from "./postfixWarnings";

interface NewResource {
  readonly resourceId: string;
  readonly group?: string | undefined;
}

interface NewAddress extends NewResource {
  readonly ip: string;
  readonly cidrNetmask?: number | undefined;
  readonly nic?: string | undefined;
  readonly options?: Parameters<typeof asStrings>[0];
}

/**
 * Returns the node on which a new address is taken over. An address that joins an existing group goes where that runs.
 *
 * @throws PacemakerError (conflict) if Pacemaker would not find the address as the nodes have it.
 */
export async function checkAddressTakeover(
  session: ClusterSession,
  cib: Cib,
  { resourceId, group, ip, cidrNetmask, nic, options }: NewAddress,
): Promise<string | undefined> {
  if (cib.primitives.has(resourceId) || isInNetworkNamespace({ options: asStrings(options) })) return undefined;
  const survey = await surveyIfNew(session, { ip, nic });
  if (!survey) return undefined;
  const online = survey.observation.status.nodes.filter((node) => node.online).map(({ name }) => name);
  const problem = findTakeoverProblem(survey.networks, online, { ip, nic, prefix: cidrNetmask });
  if (problem !== undefined) throw refusedChange(`${resourceId}: ${problem}`);
  return cib.groups.has(group ?? "") ? undefined : findAddressNode(session, { ip, nic });
}

export async function previewAddressTakeover(session: ClusterSession, cib: Cib, address: NewAddress): Promise<void> {
  const node = await checkAddressTakeover(session, cib, address);
  if (node !== undefined) previewTakeover(session, address.resourceId, `${node} has ${address.ip} already`);
}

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

/** @throws PacemakerError (conflict) if the service is taken over, and another node would treat mail differently. */
export async function checkServiceTakeover(
  session: ClusterSession,
  cib: Cib,
  service: NewResource & Parameters<typeof assertSamePostfix>[1],
  units: UnitOnNodes,
): Promise<void> {
  const node = await findServiceNode(session, cib, service, units);
  if (node === undefined) return;
  await assertSamePostfix(session, service, node);
  previewTakeover(session, service.resourceId, `${units.unit} serves on ${node} already`);
}

function previewTakeover({ reporter, pulumi }: ClusterSession, id: string, finding: string): void {
  if (!pulumi.previewWasShown())
    reporter.previewOnce(
      id,
      `${finding}. The cluster takes it over there, and does not stop it unless a declared setting needs that.`,
    );
}

/** Returns the units without those of the node that serves. They stay enabled until the takeover is complete. */
export function withoutNode(units: UnitOnNodes, servingNode: string | undefined): UnitOnNodes {
  return { ...units, starters: new Map([...units.starters].filter(([{ node }]) => node !== servingNode)) };
}
