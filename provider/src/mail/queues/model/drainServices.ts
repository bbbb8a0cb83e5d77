/** Finds out from the CIB which services a drain has to run besides Postfix, and whether it may run at all. */
import { PacemakerError } from "../../../common/errors";
import type { Cib, Primitive } from "../../../pacemaker/model/cib";
import { findRequiredServices } from "../../../pacemaker/model/hotStandby";
import { isNetworkOnly } from "../../../pacemaker/model/networkMembers";
import { networkMembersIn, stackAgentOf } from "../../../pacemaker/model/stackAgents";
import { fullUnitName, shortUnitName } from "../../../pacemaker/model/unit";
import {
  defaultPostfixInstance,
  postfixConfigFolder,
  postfixInstanceOfUnit,
  shortInstanceName,
} from "../../model/instance";
import { unitsByRole } from "../../model/serverUnits";
import { findSpool } from "../../spool/model/locate";
import { mountDirectoryOf } from "../../../pacemaker/model/agent";

const unitOf = ({ agent }: Primitive): string | undefined => /^(?:systemd|service):(.+)$/.exec(agent)?.[1];

const instanceOf = (primitive: Primitive): string | undefined => postfixInstanceOfUnit(unitOf(primitive) ?? "");

const isService = (one: Primitive): boolean =>
  unitOf(one) !== undefined && fullUnitName(unitOf(one)!).endsWith(".service");

export const findPostfixResource = (cib: Cib, instance: string): Primitive | undefined =>
  [...cib.primitives.values()].find((one) => shortInstanceName(instanceOf(one) ?? "") === shortInstanceName(instance));

export interface DrainChoice<Service> {
  /** The services that the drain runs beside Postfix. */
  readonly copied: readonly Service[];
  /** Those among them that must not run on a second node without the user's consent. */
  readonly doubtful: readonly Service[];
}

/**
 * Chooses among the services before Postfix. Common milters, filters, policy servers and Dovecot may run on a second
 * node, and so may a service that is cloned. If there is no such service, the drain runs Postfix alone.
 */
export function chooseDrainServices<Service extends { readonly unit: string; readonly isCloned: boolean }>(
  services: readonly Service[],
): DrainChoice<Service> {
  const isCommon = (unit: string): boolean =>
    Object.values(unitsByRole).some((pattern) => pattern.test(shortUnitName(unit)));
  const doubtful = services.filter(({ unit, isCloned }) => !isCloned && !isCommon(unit));
  return doubtful.length === services.length ? { copied: [], doubtful: [] } : { copied: services, doubtful };
}

/**
 * Returns the systemd services that the cluster starts before this Postfix instance, in start order.
 *
 * @param folder the instance's configuration directory
 * @param allowsAll whether any member of the group may run on a second node. By default only common milters, filters,
 *   policy servers and Dovecot may, because the CIB does not tell a required service from a database before Postfix.
 * @param queueDirectory the instance's queue directory. A spool there is not needed: a drain uses the node's own queue.
 * @throws PacemakerError (conflict) if a drain on the node would endanger the cluster, or could not run those services.
 */
export function findDrainServices(
  cib: Cib,
  node: string,
  instance: string,
  folder: string,
  allowsAll = false,
  queueDirectory?: string,
): string[] {
  const refusal = ({ id }: Primitive, reason: string): PacemakerError =>
    new PacemakerError(
      "conflict",
      `${node}: this node cannot be drained, because ${reason}. To deliver the mail, let the cluster run ${id} on ${node}. Nothing was changed.`,
    );
  const primitives = [...cib.primitives.values()];
  const probed = primitives.find(
    ({ agent, options }) =>
      ["ocf:heartbeat:postfix", "lsb:postfix"].includes(agent) &&
      (options.config_dir || postfixConfigFolder(defaultPostfixInstance)).replace(/\/+$/, "") === folder,
  );
  if (probed)
    throw refusal(
      probed,
      `a probe by ${probed.agent} would find Postfix active on two nodes, and Pacemaker would stop it on both`,
    );
  const postfix = findPostfixResource(cib, instance);
  if (!postfix) return [];

  const members = cib.groups.get(postfix.group ?? "")?.members;
  const spool = queueDirectory === undefined ? undefined : findSpool(cib, queueDirectory);
  // A group may also be bound to clones that are no services, such as a check of the network.
  const cloned = findRequiredServices(cib, postfix.id).filter((id) => !members || isService(cib.primitives.get(id)!));
  const network = networkMembersIn(stackAgentOf(cib, postfix.id, "drain")?.meta);
  const earlier = [...cloned, ...(members?.slice(0, members.indexOf(postfix.id)) ?? [])]
    .flatMap((id) => cib.primitives.get(id) ?? [])
    .filter((one) => !isNetworkOnly(one, network) && instanceOf(one) === undefined)
    .filter((one) => one !== spool || mountDirectoryOf(one) !== queueDirectory);
  const services = earlier
    .filter(isService)
    .map((one) => ({ id: one.id, unit: unitOf(one)!, isCloned: cloned.includes(one.id) }));
  const { copied, doubtful } = allowsAll ? { copied: services, doubtful: [] } : chooseDrainServices(services);
  if (copied.length === 0) return [];
  // Such a member may be the storage of the services after it, which must not run without it.
  const other = earlier.find((one) => !isService(one));
  const dependent = other && earlier.slice(earlier.indexOf(other)).find(isService);
  if (dependent)
    throw refusal(
      postfix,
      `Postfix needs ${dependent.id}, which starts after ${other.id} (${other.agent}), and a drain can run only systemd services`,
    );
  // A filter may let mail pass unchecked without another service, as amavis does without its virus scanner.
  if (doubtful.length > 0)
    throw new PacemakerError(
      "conflict",
      `${node}: Postfix's milters and filters may need ${doubtful.map(({ id }) => id).join(", ")}, which the cluster runs on one node only. ` +
        `If a second instance on ${node} does no harm, add --all-services. Otherwise let the cluster run ${postfix.id} on ${node}. Nothing was changed.`,
    );
  return copied.map(({ unit }) => fullUnitName(unit));
}
