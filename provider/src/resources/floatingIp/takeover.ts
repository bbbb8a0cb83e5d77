/** Decides whether a node has the address of a new FloatingIp already, which is then taken over there without a stop. */
import { refusedChange } from "../../common/errors";
import { asStrings } from "../../engine/lifecycle/schema";
import { findAddressNode, surveyIfNew } from "../../engine/lifecycle/servingNode";
import { isInNetworkNamespace } from "../../pacemaker/model/addresses";
import type { Cib } from "../../pacemaker/model/cib";
import { findTakeoverProblem } from "../../pacemaker/model/reservedAddresses";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { previewTakeover, type NewResource } from "../primitive/takeover";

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
