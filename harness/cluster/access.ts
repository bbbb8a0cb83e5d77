/** A second way into the nodes, whose addresses and key can be replaced. The lab's own way stays. */
import { utils } from "ssh2";
import type { Lab } from "../../lab";
import { nodeInterface } from "../../lab/plan";
import { onEveryNode, onNode } from "./cluster";
import { labConnection, type LabConnection } from "./project";

const keyFile = "/root/.ssh/authorized_keys2";

/** Makes the nodes accept a new key in the place of the one before it, and returns it. */
export async function replaceKey(lab: Lab): Promise<string> {
  const pair = utils.generateKeyPairSync("ecdsa", { bits: 256 });
  await onEveryNode(lab, `echo '${pair.public}' >${keyFile}`);
  return pair.private;
}

/**
 * Gives each node a second address in the place of the one before it. A node loses it when it boots.
 *
 * @param generation two consecutive numbers give different addresses
 */
export async function replaceAddresses(
  lab: Lab,
  generation: number,
): Promise<Pick<LabConnection, "hosts" | "hostKeys">> {
  const addressOf = (index: number, of: number): string => `192.0.2.${(of % 2 === 0 ? 211 : 221) + index}`;
  const pins = await Promise.all(
    lab.nodes.map(async ({ name, address }, index) => {
      const script = `ip address flush to ${addressOf(index, generation + 1)}/32
        ip address replace ${addressOf(index, generation)}/32 dev ${nodeInterface}`;
      await onNode(lab, name, "sh", "-ec", script);
      return [addressOf(index, generation), lab.hostKeys[address]!] as const;
    }),
  );
  return { hosts: pins.map(([host]) => host), hostKeys: Object.fromEntries(pins) };
}

/** Replaces both, and returns the connection. */
export async function replaceAccess(lab: Lab, generation: number): Promise<LabConnection> {
  return { ...labConnection(lab), ...(await replaceAddresses(lab, generation)), privateKey: await replaceKey(lab) };
}

/** A reset of the lab removes the addresses, but not the key. */
export async function revokeKey(lab: Lab): Promise<void> {
  await onEveryNode(lab, `rm -f ${keyFile}`);
}
