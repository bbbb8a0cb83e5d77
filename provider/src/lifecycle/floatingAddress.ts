/** Refuses a floating address that a node, or a machine on which the cluster depends, needs for itself. */
import { observeShared } from "../cluster/cibReader";
import { connectionOf, type Properties } from "../manifest/inputs";
import { findPreflightError } from "../preflight/preflight";
import { connectionAddresses, surveyAddresses } from "../preflight/reservedAddresses";
import { PacemakerError, refusedChange } from "../common/errors";
import { floatingAddressesOf, placeKey, type FloatingAddress } from "../model/addresses";
import { findReserved, type ReservedAddress } from "../model/reservedAddresses";
import type { ClusterSession } from "../session/clusterSession";
import type { ResourceType } from "./resourceType";
import { holdsUnknown, unknownValue } from "./schema";

/**
 * Checks the address that a resource declares, unless the cluster has it as a floating address already. It warns of
 * what it could not find out.
 *
 * @throws PacemakerError (conflict) if a machine needs the address, or another kind if the nodes cannot be queried.
 */
export async function assertAddressMayFloat(
  session: ClusterSession,
  type: ResourceType,
  inputs: Properties,
): Promise<void> {
  const address = type.networkAddress?.(inputs);
  if (!address) return;
  const id = String(inputs.resourceId);
  const { floatingAddresses, addressSurvey } = session.nodeCache;
  const observation = await observeShared(session);
  for (const held of floatingAddressesOf(observation.cib)) floatingAddresses.add(placeKey(held));
  if (floatingAddresses.has(placeKey(address))) return;

  const { reserved, unknown } = await addressSurvey.get("", () => surveyAddresses(session, observation));
  const refusal = refusalOf(id, address, reserved);
  if (refusal) throw refusal;
  if (unknown.length > 0)
    session.reporter.warnOnce(
      id,
      `could not compare ${address.ip} with ${unknown.join("; ")}. Make sure that no machine has this address.`,
    );
}

/**
 * Checks a new or changed address in a preview in which other inputs are unknown, so that no preflight check runs.
 *
 * @param session undefined while the connection is unknown
 */
export async function findEarlyAddressRefusal(
  session: ClusterSession | undefined,
  type: ResourceType,
  inputs: Properties,
  previous: Properties,
): Promise<PacemakerError | undefined> {
  const address = type.networkAddress?.(inputs);
  if (!address || !holdsUnknown(inputs) || holdsUnknown(inputs.resourceId)) return undefined;
  const former = type.networkAddress?.(previous);
  if (former && placeKey(former) === placeKey(address)) return undefined;
  if (session) return findPreflightError(session, () => assertAddressMayFloat(session, type, inputs));
  // The connection of a Cluster that is not ready cannot be used yet, but its hosts are never floating addresses.
  const { hosts, proxy, membershipId } = connectionOf(inputs) ?? {};
  if (membershipId !== unknownValue || !hosts) return undefined;
  const known = connectionAddresses({ hosts, ...(proxy && !holdsUnknown(proxy) && { proxy }) });
  return refusalOf(String(inputs.resourceId), address, known);
}

function refusalOf(
  id: string,
  address: FloatingAddress,
  reserved: readonly ReservedAddress[],
): PacemakerError | undefined {
  const found = findReserved(reserved, address);
  return (
    found &&
    refusedChange(
      `${id}: ${address.ip} cannot be a floating address, because it is ${found.role}. The cluster would take it away ` +
        `from the machine that needs it. Choose an address that no machine uses.`,
    )
  );
}
