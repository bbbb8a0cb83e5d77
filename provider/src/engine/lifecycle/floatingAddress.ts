/** Refuses a floating address that a node needs for itself, or that another machine has. */
import { isIP } from "node:net";
import { findDisablingResource } from "../waits/start";
import { connectionOf, type Properties } from "../manifest/inputs";
import { findPreflightError } from "../../inspect/preflight/preflight";
import { connectionAddresses } from "../../inspect/preflight/reservedAddresses";
import { PacemakerError, refusedChange } from "../../common/errors";
import { findClaimants } from "../../inspect/preflight/addresses";
import { addressInUseRule } from "../../inspect/lint/evidence";
import {
  describeOtherManagers,
  findHolders,
  findReserved,
  type ReservedAddress,
} from "../../pacemaker/model/reservedAddresses";
import { placeKey, type FloatingAddress } from "../../pacemaker/model/addresses";
import type { ClusterSession } from "../session/clusterSession";
import type { ResourceType } from "./resourceType";
import { holdsUnknown, unknownValue } from "./schema";
import { surveyIfNew } from "./servingNode";

/**
 * Checks the address that a resource declares, unless the cluster has it as a floating address already. It warns of
 * what it could not find out.
 *
 * @throws PacemakerError (conflict) if a machine needs or has the address, or another kind if the nodes cannot be queried.
 */
export async function assertAddressMayFloat(
  session: ClusterSession,
  type: ResourceType,
  inputs: Properties,
): Promise<void> {
  const address = type.networkAddress?.(inputs);
  if (!address) return;
  const id = String(inputs.resourceId);
  const survey = await surveyIfNew(session, address);
  if (!survey) return;

  const { reserved, unknown, networks, observation } = survey;
  const refusal = refusalOf(id, address, reserved);
  if (refusal) throw refusal;
  if (unknown.length > 0)
    session.reporter.warn(
      id,
      `could not compare ${address.ip} with ${unknown.join("; ")}. Make sure that no machine has this address.`,
    );
  for (const warning of describeOtherManagers(networks, address)) session.reporter.warn(id, warning);

  // An address that an operator has disabled does not start, so it can be prepared while the other machine serves.
  const { program } = session;
  if (findDisablingResource(observation.cib, id) || program.ignoredLintRules().includes(addressInUseRule)) return;
  const declared = program
    .allExclusiveValues()
    .flatMap(([, values]) => values.flatMap((ip) => (isIP(ip) ? { ip } : [])));
  const claimants = await findClaimants(session, observation, survey, address, declared);
  if (claimants.length > 0)
    throw refusedChange(
      `${id}: a machine outside the cluster has ${address.ip}: ${claimants.join(" and ")} answers for it on the network. ` +
        `Clients would reach either machine. Correct "ip", or remove the address there. To take it over from a server that ` +
        `is in use, see docs/getting-started/migration.md. If the answer comes from a proxy, add "${addressInUseRule}" to pacemaker:ignore.`,
    );
}

/** Whether a node or another machine has an address that the cluster does not manage. */
export async function isAddressInUse(session: ClusterSession, address: FloatingAddress): Promise<boolean> {
  const survey = await surveyIfNew(session, address);
  if (!survey) return false;
  if (findHolders(survey.networks, address).length > 0) return true;
  return (await findClaimants(session, survey.observation, survey, address, [])).length > 0;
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
