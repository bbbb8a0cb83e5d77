/** Notices the corosync addresses of a Cluster that its machines lack, or that its program has ceased to name. */
import { isIP } from "node:net";
import { allFinished, runAction } from "../setup/scripts";
import { findAddressFault, includesAddress, type AddressFault } from "../../pacemaker/model/corosync/addressFaults";
import { isLoopback } from "./plan/checks";
import type { PlannedNode } from "./plan/spec";
import { sshAddress, type Survey } from "./survey";

/** Returns what is wrong with the addresses of these nodes, as far as their machines answer. */
export async function surveyAddresses(
  survey: Survey,
  nodes: readonly PlannedNode[],
): Promise<AddressFault | undefined> {
  const { members, machines } = survey;
  const addressings = nodes
    .filter(({ host }) => members.has(host))
    .map(async (node) => ({
      node: node.name,
      host: node.host,
      listed: node.addresses,
      present: machines.get(node.host)!.facts.addresses,
      unnamed: await findUnnamed(survey, node),
    }));
  return findAddressFault(await Promise.all(addressings));
}

export function warnOfAddressFault({ session, spec }: Survey, fault: AddressFault | undefined): void {
  if (fault) session.reporter.warn(spec.clusterName, `${fault.text}.`);
}

/**
 * Returns the addresses of a node at which ssh reached it before its entry in `hosts` changed. A node whose ssh has always
 * used another network has none, and neither has one that ssh now reaches through NAT or a tunnel.
 */
async function findUnnamed(
  { spec, record, machines }: Survey,
  { host, name, addresses }: PlannedNode,
): Promise<string[]> {
  if (spec.nodes?.find((node) => node.host === host)?.addresses) return [];
  const machine = machines.get(host)!;
  const formerHosts = (record?.nodes ?? []).filter((node) => node.name === name && node.host !== host);
  const former = await Promise.all(
    formerHosts.map(({ host }) => (machines.has(host) ? sshAddress(machines.get(host)!) : Promise.resolve(host))),
  );
  const left = addresses.filter((one) => includesAddress([...former, ...machine.facts.unnamedAddresses], one));
  if (left.length === 0) return [];
  const current = await sshAddress(machine);
  const isOnInterface =
    isIP(current) !== 0 && !isLoopback(current) && includesAddress(machine.facts.addresses, current);
  return isOnInterface && !includesAddress(addresses, current) ? left : [];
}

/** The state forgets the former hosts, and `explain` needs no state, so the machines keep these addresses in a file. */
export async function markUnnamedAddresses(survey: Survey, nodes: readonly PlannedNode[]): Promise<void> {
  await allFinished(
    nodes
      .filter(({ host }) => survey.members.has(host))
      .map(async (node) => {
        const machine = survey.machines.get(node.host)!;
        const unnamed = await findUnnamed(survey, node);
        if (unnamed.join() !== machine.facts.unnamedAddresses.join()) await runAction(machine, ["unnamed", ...unnamed]);
      }),
  );
}
