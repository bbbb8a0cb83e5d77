/** The input `waitForFencing: false` of a FloatingIp: its checks, its meta attribute and its mark. */
import { readVotes } from "../../pacemaker/nodes/votes";
import type { Observation } from "../../pacemaker/cib/cibReader";
import { transact } from "../../pacemaker/transaction/transact";
import { refusedChange } from "../../common/errors";
import { asStrings } from "../../engine/lifecycle/schema";
import { isMarkedAddress, lacksStartupMark, planAddressMark } from "../../pacemaker/marks/earlyTakeover";
import type { Cib, Primitive } from "../../pacemaker/model/cib";
import {
  describeOpenSplit,
  describeStorage,
  detectsDuplicate,
  isStorage,
  quorumOnly,
} from "../../pacemaker/model/earlyTakeover";
import { parsePlacement } from "../../pacemaker/model/placement";
import type { PcsCommand } from "../../pacemaker/pcs/commands";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { findTiedIds } from "../../pacemaker/model/ties";

interface Address {
  readonly resourceId: string;
  readonly ip: string;
  readonly group?: string | undefined;
  readonly options?: Parameters<typeof asStrings>[0];
  readonly waitForFencing?: boolean | undefined;
}

const isEarly = (address: Address | undefined): boolean => address?.waitForFencing === false;

const mustWait = ({ ip, options }: Address): boolean => detectsDuplicate({ ...asStrings(options), ip });

export const earlyTakeoverMeta = (address: Address): Record<string, string> =>
  isEarly(address) && !mustWait(address) ? quorumOnly : {};

/** A program that has never set the input leaves the mark of an address that it has adopted. */
export function planEarlyTakeover(cib: Cib, address: Address, previous: Address | undefined): PcsCommand[] {
  return isEarly(address) || isEarly(previous) ? planAddressMark(cib, address.resourceId, isEarly(address)) : [];
}

/** Runs after the delete. An address that has stayed in the cluster keeps its mark. */
export async function removeEarlyTakeover(session: ClusterSession, address: Address): Promise<void> {
  if (!isEarly(address)) return;
  const id = address.resourceId;
  await transact(session, `delete ${id}`, ({ cib }) => (cib.primitives.has(id) ? [] : planAddressMark(cib, id, false)));
}

/** Returns the input as the cluster has it. */
export function readWaitForFencing(cib: Cib, { id, meta }: Primitive, state: Address): boolean | undefined {
  if (!isEarly(state)) return state.waitForFencing;
  return (
    !isMarkedAddress(cib, id) || lacksStartupMark(cib) || (!mustWait(state) && meta.requires !== quorumOnly.requires)
  );
}

/**
 * Checks the cluster before the input is turned on. `lint` reports a cluster that becomes unsuitable later.
 *
 * @throws PacemakerError (conflict) if two nodes could keep the address, or write to the same storage.
 */
export async function checkEarlyTakeover(
  session: ClusterSession,
  { cib, clusterNode }: Observation,
  address: Address,
): Promise<void> {
  const { resourceId, group } = address;
  if (!isEarly(address)) return;
  const isOn = isMarkedAddress(cib, resourceId);
  if (mustWait(address) && !(isOn && cib.primitives.get(resourceId)?.options.ip === address.ip))
    session.reporter.warn(
      resourceId,
      `this IPv6 address still waits for the fencing, because it cannot start while the lost node answers for it.`,
    );
  if (isOn) return;
  const refuse = (reason: string): Error =>
    refusedChange(`${resourceId}: it must wait for the fencing, because ${reason}. Remove "waitForFencing: false".`);
  const storage = [...findTiedIds(cib, resourceId, group === undefined ? [] : [[resourceId, group]])]
    .flatMap((id) => cib.primitives.get(id) ?? [])
    .find(isStorage);
  if (storage) throw refuse(describeStorage(storage.id));
  const { nodes, properties } = parsePlacement(cib.text);
  const nodeCount = nodes.filter(({ kind }) => kind === "cluster").length;
  const flags = nodeCount === 2 ? (await readVotes(clusterNode))?.flags : [];
  if (!flags)
    throw refuse(`"corosync-quorumtool -s" on ${clusterNode.node} does not show that two nodes have a third vote`);
  const split = describeOpenSplit(nodeCount, flags, properties["no-quorum-policy"]);
  if (split !== undefined) throw refuse(split);
}
