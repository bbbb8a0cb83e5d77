/** The cold program on the service network, with an IPv6 address too, and what it looks like when all is well. */
import assert from "node:assert/strict";
import { isIPv6 } from "node:net";
import type { Lab } from "../../lab";
import {
  families,
  routerPort,
  serviceFloatingAddress,
  serviceInterface,
  withPrefix,
  type Family,
} from "../../lab/serviceNetwork";
import type { NetworkFault, NetworkReport } from "../../provider/src/mail/intake/model/network";
import { eventually, remembered, whereAre } from "../cluster";
import { deliveryInputs } from "../delivery/stack";
import { results, sh } from "../postfix/stack";
import type { Standby } from "../postfix/standby";
import { addressesOfHost, readIp } from "./faults";

export const floatingCidr = (family: Family): string => withPrefix(family, serviceFloatingAddress(family));

export const dualStackProgram = (standby: Standby, inputs: object = {}): string => `
const ip6 = new pacemaker.FloatingIp("smtp_ip6", {
  connection,
  ip: "${serviceFloatingAddress(6)}",
  cidrNetmask: 64,
  group: "smtp-stack",
});
new pacemaker.SmtpStack("smtp", {
  connection,
  ip,
  cidrNetmask,
  members: [{ id: ip6.resourceId, place: "before" }],
  ...${JSON.stringify({ ...deliveryInputs(standby), ...inputs })},
});`;

/** Returns the nodes whose kernels have the floating address. */
export async function holders(lab: Lab, family: Family = isIPv6(lab.floatingAddress) ? 6 : 4): Promise<string[]> {
  const addresses = await Promise.all(lab.nodes.map(({ name }) => addressesOfHost(lab, name)));
  return lab.nodes.filter((_, index) => addresses[index]!.includes(floatingCidr(family))).map(({ name }) => name);
}

/** Waits until the check of a node reports this fault for the lab's floating address. */
export function awaitNetworkFault(lab: Lab, node: string, fault: NetworkFault | undefined): Promise<true> {
  return eventually(`${node} to report ${fault ?? "no fault"}`, async () => {
    const text = await sh(
      lab,
      node,
      `crm_attribute --quiet --lifetime reboot --node ${node} --name smtp_check_network --query`,
    );
    assert.equal((JSON.parse(text) as NetworkReport)[lab.floatingAddress]!.fault, fault);
    return true as const;
  });
}

export async function macOf(lab: Lab, node: string): Promise<string> {
  return (await readIp<{ address: string }>(lab, node, "link", "show", serviceInterface))[0]!.address;
}

/** Returns the Ethernet address to which the router sends the packets for the floating address, if it knows one. */
export async function routersEntry(lab: Lab, family: Family): Promise<string | undefined> {
  const entries = await readIp<{ lladdr?: string }>(
    lab,
    routerPort,
    "neighbour",
    "show",
    serviceFloatingAddress(family),
  );
  return entries[0]?.lladdr;
}

/** Asserts that one node has the addresses, that the router knows no other, and that none is barred. Returns that node. */
export async function assertWhole(lab: Lab): Promise<string> {
  const verdicts = new Set(Object.values(await results(lab)));
  assert.deepEqual([...verdicts], ["passed"]);
  const node = await whereAre(lab, ["smtp_ip", "smtp_ip6", "smtp_grace"]);
  const mac = await macOf(lab, node);
  for (const family of families) {
    assert.deepEqual(await holders(lab, family), [node]);
    assert.equal((await routersEntry(lab, family)) ?? mac, mac, "the router has learnt another node");
  }
  assert.deepEqual(
    (await remembered(lab)).filter((name) => name.startsWith("fail-count")),
    [],
  );
  return node;
}
