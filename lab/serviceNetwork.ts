/**
 * A second network for the floating address, with a switch and a router. Corosync and ssh stay on the first one. The
 * programs under test reach it through the router only, and so are its remote clients.
 */

import { existsSync } from "node:fs";

import { capture, run } from "./command";
import type { Lab } from "./lab";
import { inNamespace, ipBatch, namespacePath } from "./network";
import type { NodePlan } from "./plan";

export const serviceInterface = "eth1";
export const switchBridge = "switch0";
/** The router's port at the switch. A node's port has the name of the node. */
export const routerPort = "router";
/** The interface between the router and the clients, at both ends. */
export const uplink = "uplink0";

export const families = [4, 6] as const;
export type Family = (typeof families)[number];

const prefixLength = { 4: 24, 6: 64 };
const serviceHost = (family: Family, host: number): string => `${family === 4 ? "198.51.100." : "2001:db8:1::"}${host}`;
const remoteHost = (family: Family, host: number): string => `${family === 4 ? "203.0.113." : "2001:db8:2::"}${host}`;

export const withPrefix = (family: Family, address: string): string => `${address}/${prefixLength[family]}`;
export const servicePrefix = (family: Family): string => withPrefix(family, serviceHost(family, 0));
export const gatewayAddress = (family: Family): string => serviceHost(family, 1);
export const serviceFloatingAddress = (family: Family): string => serviceHost(family, 25);
export const remoteClientAddress = (family: Family): string => remoteHost(family, 2);
export const remotePrefix = (family: Family): string => withPrefix(family, remoteHost(family, 0).replace("::0", "::"));
export const unusedServiceAddress = (family: Family): string => serviceHost(family, 99);
export const defaultRoute = (family: Family): string => (family === 4 ? "0.0.0.0/0" : "::/0");
export const defaultRouting: readonly string[] = families.map(
  (family) => `${defaultRoute(family)} via ${gatewayAddress(family)} dev ${serviceInterface}`,
);
export const serviceAddressOf = (family: Family, { address }: NodePlan): string =>
  serviceHost(family, Number(address.split(".").at(-1)));

export const switchNamespace = (lab: Lab): string => `${lab.namespace}.switch`;
export const routerNamespace = (lab: Lab): string => `${lab.namespace}.router`;

const hasServiceNetwork = (lab: Lab): boolean => existsSync(namespacePath(switchNamespace(lab)));

/** Returns the lab as a program sees it whose floating address is on the service network. */
export function onServiceNetwork(lab: Lab, family: Family = 4): Lab {
  return { ...lab, floatingAddress: serviceFloatingAddress(family), cidrNetmask: prefixLength[family] };
}

/** Adds the network to a lab of containers, and returns `onServiceNetwork`. A reset of the lab removes it. */
export async function addServiceNetwork(lab: Lab): Promise<Lab> {
  await removeServiceNetwork(lab);
  const [ofSwitch, ofRouter] = [switchNamespace(lab), routerNamespace(lab)];
  for (const namespace of [ofSwitch, ofRouter]) await run(["ip", "netns", "add", namespace]);
  await enable(ofSwitch, "ipv6/conf/default/disable_ipv6");
  await enable(ofRouter, "ipv4/ip_forward", "ipv6/conf/all/forwarding");
  await ipBatch(ofSwitch, [
    `link add ${switchBridge} type bridge forward_delay 0 mcast_snooping 0`,
    ...[{ name: routerPort, namespace: ofRouter }, ...lab.nodes].map(
      ({ name, namespace }) => `link add ${name} type veth peer name ${serviceInterface} netns ${namespace}`,
    ),
  ]);
  await ipBatch(ofRouter, [
    "link set lo up",
    `link add ${uplink} type veth peer name ${uplink} netns ${lab.namespace}`,
  ]);
  await repairServiceNetwork(lab);
  return onServiceNetwork(lab);
}

async function enable(namespace: string, ...settings: string[]): Promise<void> {
  await run(inNamespace(namespace, ["tee", ...settings.map((one) => `/proc/sys/net/${one}`)]), { stdin: "1" });
}

/** Restores each link, port, route and fixed address, as a network manager would. It leaves floating addresses alone. */
export async function repairServiceNetwork(lab: Lab, routing = defaultRouting): Promise<void> {
  const configure = (device: string, addressOf: (family: Family) => string): string[] => [
    `link set ${device} up`,
    ...families.map(
      (one) => `address replace ${withPrefix(one, addressOf(one))} dev ${device} ${one === 6 ? "nodad" : ""}`,
    ),
  ];
  const ports = [routerPort, ...lab.nodes.map(({ name }) => name)];
  await ipBatch(switchNamespace(lab), [
    `link set ${switchBridge} up`,
    ...ports.map((port) => `link set ${port} master ${switchBridge} up`),
  ]);
  await ipBatch(routerNamespace(lab), [
    ...configure(serviceInterface, gatewayAddress),
    ...configure(uplink, (family) => remoteHost(family, 1)),
  ]);
  await ipBatch(lab.namespace, [
    ...configure(uplink, remoteClientAddress),
    ...families.map((family) => `route replace ${servicePrefix(family)} via ${remoteHost(family, 1)}`),
  ]);
  for (const node of lab.nodes)
    await ipBatch(node.namespace, [
      ...configure(serviceInterface, (family) => serviceAddressOf(family, node)),
      `route replace ${servicePrefix(4)} dev ${serviceInterface} proto kernel src ${serviceAddressOf(4, node)}`,
      `route replace ${servicePrefix(6)} dev ${serviceInterface} proto kernel metric 256`,
      ...routing.map((route) => `route replace ${route}`),
    ]);
}

/** The namespace of a node outlives a power cut, and would still answer for the floating addresses. */
export async function dropServiceFloatingAddresses(lab: Lab, node: NodePlan): Promise<void> {
  if (!hasServiceNetwork(lab)) return;
  const flushes = families.map(
    (family) => `address flush dev ${serviceInterface} to ${serviceFloatingAddress(family)}`,
  );
  for (const flush of flushes) await ipBatch(node.namespace, [flush]);
}

export async function removeServiceNetwork(lab: Lab): Promise<void> {
  if (!hasServiceNetwork(lab)) return;
  // The kernel removes the interfaces of a deleted namespace only later.
  await capture(["ip", "-netns", lab.namespace, "link", "delete", uplink]);
  for (const { namespace } of lab.nodes) await capture(["ip", "-netns", namespace, "link", "delete", serviceInterface]);
  for (const namespace of [routerNamespace(lab), switchNamespace(lab)])
    await capture(["ip", "netns", "delete", namespace]);
}
