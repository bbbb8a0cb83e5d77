/** Checks that machines can resolve the host names in corosync.conf. It needs no Python. */
import { isIP } from "node:net";
import { PacemakerError } from "../../common/errors";
import { allFinished, runAction, type Machine } from "./scripts";

/** An address that a node needs, which may be a host name. */
export interface NeededAddress {
  readonly node: string;
  readonly machine: Machine;
  readonly address: string;
  /** What it is, such as "a corosync address of node-01". */
  readonly role: string;
}

/** Returns the IP addresses that one of the needed addresses stands for on a machine. There is at least one. */
export type Resolver = (machine: Machine, address: string) => readonly string[];

/** @throws PacemakerError (conflict) that lists each name with the machine on which it does not resolve. */
export async function resolveNames(needed: readonly NeededAddress[]): Promise<Resolver> {
  const indexOf = (machine: Machine, address: string): number =>
    needed.findIndex((one) => one.machine === machine && one.address === address);
  const resolved = await allFinished(
    needed.map(async ({ machine, address }, index): Promise<string[] | undefined> => {
      if (indexOf(machine, address) < index) return undefined;
      if (isIP(address)) return [address];
      return (await runAction(machine, ["resolve", address])).split("\n").filter((line) => isIP(line) !== 0);
    }),
  );
  const unresolved = needed
    .filter((_, index) => resolved[index]?.length === 0)
    .map(
      ({ node, machine, address, role }) =>
        `- ${node} (${machine.host.address}) cannot resolve ${address}, which is ${role}`,
    );
  if (unresolved.length === 0) return (machine, address) => resolved[indexOf(machine, address)]!;
  throw new PacemakerError(
    "conflict",
    `some host names do not resolve:\n${unresolved.join("\n")}\n` +
      `Every node looks up the names in corosync.conf itself. Add them to DNS or to /etc/hosts on these machines, and check ` +
      `with "getent ahosts NAME" there. Or declare IP addresses instead, in "addresses" of "nodes" and "address" of "quorumDevice".`,
  );
}
