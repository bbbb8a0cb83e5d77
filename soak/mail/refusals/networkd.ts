/** Hands the service network of the nodes to systemd-networkd, which the lab otherwise masks. */
import { setTimeout as sleep } from "node:timers/promises";
import { eventually, onEveryNode } from "../../../harness/cluster";
import { pullCable } from "../../../harness/network/faults";
import { sh } from "../../../harness/postfix/stack";
import type { Lab } from "../../../lab";
import { ipBatch } from "../../../lab/network";
import {
  families,
  gatewayAddress,
  serviceAddressOf,
  serviceInterface,
  switchNamespace,
  withPrefix,
} from "../../../lab/serviceNetwork";

const file = "/etc/systemd/network/service.network";
const units = "systemd-networkd.service systemd-networkd.socket";

async function awaitConfigured(lab: Lab, node: string): Promise<void> {
  const isConfigured = async (): Promise<true | undefined> =>
    /routable +configured/.test(await sh(lab, node, `networkctl list ${serviceInterface}`)) || undefined;
  await eventually(`systemd-networkd to configure ${serviceInterface} of ${node}`, isConfigured);
}

/** The nodes also get Debian's promote_secondaries, which the lab does not load. Returns the function that undoes it. */
export async function startNetworkd(lab: Lab): Promise<() => Promise<unknown>> {
  for (const node of lab.nodes) {
    const settings = families.flatMap((family) => [
      `Address=${withPrefix(family, serviceAddressOf(family, node))}`,
      `Gateway=${gatewayAddress(family)}`,
    ]);
    const lines = ["[Match]", `Name=${serviceInterface}`, "[Network]", "IPv6AcceptRA=no", ...settings];
    const script = `printf '%s\\n' ${lines.map((line) => `'${line}'`).join(" ")} >${file}
      sysctl net.ipv4.conf.${serviceInterface}.promote_secondaries=1
      ip address flush dev ${serviceInterface} scope global
      systemctl unmask ${units}; systemctl add-wants multi-user.target systemd-networkd.service; systemctl start ${units}`;
    await sh(lab, node.name, script);
    await awaitConfigured(lab, node.name);
  }
  const link = "/etc/systemd/system/multi-user.target.wants/systemd-networkd.service";
  return () => onEveryNode(lab, `rm ${file} ${link}; systemctl mask --now ${units}`);
}

/** Takes the carrier away for some time. systemd-networkd deletes the node's addresses and routes, and adds them again. */
export async function blip(lab: Lab, nodes: readonly string[], milliseconds: number): Promise<void> {
  await pullCable(lab, ...nodes);
  await sleep(milliseconds);
  await ipBatch(
    switchNamespace(lab),
    nodes.map((node) => `link set ${node} up`),
  );
  for (const node of nodes) await awaitConfigured(lab, node);
}
