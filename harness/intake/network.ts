/** Adds the remote clients, and the machines that all nodes share, to the network of a lab. */
import type { Lab } from "../../lab";
import { run } from "../../lab/command";
import { sh } from "../postfix/stack";
import { clients } from "./site";

/**
 * A shared machine is a network namespace with its own port on the lab's bridge. Its servers use the files and the
 * systemd of the first node, so that no package is installed a third time.
 */
export const sharedMachines = { "shared-1": "192.0.2.246", "shared-2": "192.0.2.247" };

const inLab = (lab: Lab, commands: readonly string[]): Promise<string> =>
  run(["ip", "-netns", lab.namespace, "-batch", "-"], { stdin: commands.join("\n") });

/** Gives the lab's own namespace the addresses of the remote clients. */
export async function addClientAddresses(lab: Lab): Promise<void> {
  await inLab(
    lab,
    clients.map(({ address }) => `address replace ${address}/${lab.cidrNetmask} dev lab0`),
  );
}

/** The machines last until the first node is switched off. */
export async function addSharedMachines(lab: Lab): Promise<void> {
  const host = lab.nodes[0]!;
  const existing = await sh(lab, host.name, "ip netns list");
  for (const [name, address] of Object.entries(sharedMachines)) {
    if (existing.includes(name)) continue;
    await inLab(lab, [
      `link add ${name} type veth peer name ${name} netns ${host.namespace}`,
      `link set ${name} master lab0 up`,
    ]);
    await sh(
      lab,
      host.name,
      `ip netns add ${name}; ip link set ${name} netns ${name}
      nsenter --net=/run/netns/${name} sh -ec 'ip link set lo up; ip link set ${name} up; ip address add ${address}/${lab.cidrNetmask} dev ${name}'`,
    );
  }
}
