/** When an address may move before its lost node is fenced, which the input `waitForFencing: false` asks for. */
import { isIPv6 } from "node:net";
import type { Primitive } from "./cib";
import { parseBoolean } from "./values";

/** With this meta attribute, Pacemaker takes a resource on an unclean node for stopped. */
export const quorumOnly = { requires: "quorum" } as const;

/**
 * Whether the start of the address fails while the lost node still answers for it. That failure would ban the new node,
 * so such an address waits for the fencing.
 */
export const detectsDuplicate = ({ ip = "", nodad = "" }: Readonly<Record<string, string | undefined>>): boolean =>
  isIPv6(ip) && parseBoolean(nodad) !== true;

/** The types of the OCF agents for storage. */
export const storageTypes = "Filesystem drbd LVM LVM-activate iscsi Raid1 mdraid crypt ZFS".split(" ");

const storageAgents = new RegExp(`^ocf:[^:]+:(${storageTypes.join("|")})$|^(systemd|service):.*\\.(mount|automount)$`);

export const isStorage = ({ agent }: Pick<Primitive, "agent">): boolean => storageAgents.test(agent);

export const describeStorage = (id: string): string =>
  `the storage ${id} moves with it or is needed by it, and only the wait keeps two nodes from writing there`;

export const describePolicy = (policy: string | undefined): string | undefined =>
  policy === "ignore" || policy === "freeze"
    ? `a node without quorum keeps the address (no-quorum-policy=${policy}), so both sides of a split could go on`
    : undefined;

/**
 * Returns why both sides of a split could keep the address, or undefined if only one can.
 *
 * @param flags those of votequorum, such as "2Node"
 */
export function describeOpenSplit(
  nodeCount: number,
  flags: readonly string[],
  policy: string | undefined,
): string | undefined {
  if (nodeCount < 2) return undefined;
  return flags.includes("2Node")
    ? "each of the two nodes has quorum alone (two_node), so both sides of a split could go on"
    : describePolicy(policy);
}
