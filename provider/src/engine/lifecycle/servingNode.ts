/** Finds the node that serves at an address which is new to the cluster, so that the program takes it over there. */
import { isIP } from "node:net";
import { observeShared, type Observation } from "../../pacemaker/cib/cibReader";
import type { AddressSurvey } from "../../pacemaker/cib/nodeCache";
import { servingNodeOf } from "../../pacemaker/marks/serving";
import {
  floatingAddressesOf,
  floatingAddressOf,
  placeKey,
  type FloatingAddress,
} from "../../pacemaker/model/addresses";
import { findHolders } from "../../pacemaker/model/reservedAddresses";
import { stagedMark } from "../../pacemaker/model/markNames";
import { surveyAddresses } from "../../inspect/preflight/reservedAddresses";
import type { ClusterSession } from "../session/clusterSession";

/**
 * Returns what the nodes know of their addresses. Returns undefined if the cluster has managed this address in this run.
 * A dry run gets the answer of the real cluster.
 */
export async function surveyIfNew(
  session: ClusterSession,
  address: FloatingAddress,
): Promise<(AddressSurvey & { readonly observation: Observation }) | undefined> {
  const real = session.isShadow ? session.deployment.session(session.connection) : session;
  const { floatingAddresses, addressSurvey } = real.nodeCache;
  const observation = await observeShared(real);
  const { cib } = observation;
  const primitives = new Map([...cib.primitives].filter(([id]) => servingNodeOf(cib, id) === undefined));
  for (const held of floatingAddressesOf({ primitives })) floatingAddresses.add(placeKey(held));
  if (floatingAddresses.has(placeKey(address))) return undefined;
  return { ...(await addressSurvey.get("", () => surveyAddresses(real, observation))), observation };
}

/** Returns the one online node that has the address, although the cluster does not manage it. */
export async function findAddressNode(session: ClusterSession, address: FloatingAddress): Promise<string | undefined> {
  const survey = await surveyIfNew(session, address);
  const nodes = new Set(survey ? findHolders(survey.networks, address).map(({ node }) => node) : []);
  const online = survey?.observation.status.nodes.find((node) => node.online && nodes.has(node.name));
  return nodes.size === 1 ? online?.name : undefined;
}

/** Returns the node that serves at one of these addresses of the program. */
export async function findNodeWithAddressOf(
  session: ClusterSession,
  ids: readonly string[],
): Promise<string | undefined> {
  const { program } = session;
  const { cib } = await observeShared(session);
  const addressesOf = (id: string): FloatingAddress[] => {
    const checked = program.checkedResources().filter(({ inputs }) => inputs.resourceId === id);
    const primitive = cib.primitives.get(id);
    if (checked.length > 0) return checked.flatMap(({ type, inputs }) => type.networkAddress?.(inputs) ?? []);
    // Pulumi has not checked the resource `id` yet. Look up its floating address in the program and in the CIB.
    return [
      program.componentAddresses.get(id),
      ...(program.exclusiveValuesOf(id) ?? []).filter((ip) => isIP(ip)).map((ip) => ({ ip })),
      primitive && floatingAddressOf(primitive),
    ].flatMap((address) => address ?? []);
  };
  for (const address of ids.flatMap(addressesOf)) {
    const node = await findAddressNode(session, address);
    if (node !== undefined) return node;
  }
  return undefined;
}

/** Returns the node that serves at an address of a group which the cluster does not have yet. */
export async function findNodeOfNewGroup(session: ClusterSession, group: string): Promise<string | undefined> {
  const { program } = session;
  const { cib } = await observeShared(session);
  if (cib.groups.has(group)) return undefined;
  const staged = [...cib.primitives.values()].filter(({ meta }) => meta[stagedMark] === group).map(({ id }) => id);
  const members = new Set([...(program.memberOrderOf(group) ?? []), ...program.resourcesNaming(group), ...staged]);
  return findNodeWithAddressOf(session, [...members]);
}
