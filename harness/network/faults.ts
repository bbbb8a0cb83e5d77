/** The faults of the lab's service network. `repairServiceNetwork` ends each of them. */
import type { Lab } from "../../lab";
import { run } from "../../lab/command";
import { inNamespace, ipBatch } from "../../lab/network";
import {
  defaultRoute,
  families,
  routerNamespace,
  routerPort,
  serviceInterface,
  switchBridge,
  switchNamespace,
  uplink,
} from "../../lab/serviceNetwork";

export const namespaceOfHost = (lab: Lab, host: string): string =>
  host === routerPort ? routerNamespace(lab) : lab.nodes.find(({ name }) => name === host)!.namespace;

/** Runs commands of `ip` on a node or on the router. */
export const ipOn = (lab: Lab, host: string, ...lines: string[]): Promise<void> =>
  ipBatch(namespaceOfHost(lab, host), lines);

/** While this is on, the router answers at once for each IPv4 address of the segment. No repair turns it off. */
export async function setProxyArp(lab: Lab, isOn: boolean): Promise<void> {
  await ipOn(lab, routerPort, `ntable change name arp_cache dev ${serviceInterface} proxy_delay 0`);
  const setting = `/proc/sys/net/ipv4/conf/${serviceInterface}/proxy_arp_pvlan`;
  await run(inNamespace(routerNamespace(lab), ["tee", setting]), { stdin: isOn ? "1" : "0" });
}

const onSwitch = (lab: Lab, ports: string[], setting: string): Promise<void> =>
  ipBatch(
    switchNamespace(lab),
    ports.map((port) => `link set ${port} ${setting}`),
  );

export const pullCable = (lab: Lab, ...hosts: string[]): Promise<void> => onSwitch(lab, hosts, "down");

/** The hosts keep their carrier. */
export const killPort = (lab: Lab, ...hosts: string[]): Promise<void> => onSwitch(lab, hosts, "nomaster");

export interface NetworkFault {
  /** It is the same for the same part of each host. */
  readonly name: string;
  /** Set for the loss of a route. */
  readonly destination?: string;
  readonly cause: () => Promise<void>;
}

export async function readIp<Entry>(lab: Lab, host: string, ...words: string[]): Promise<Entry[]> {
  return JSON.parse(await run(["ip", "-json", "-netns", namespaceOfHost(lab, host), ...words])) as Entry[];
}

/** Returns the addresses of a host on the service network, with their prefix lengths. */
export async function addressesOfHost(lab: Lab, host: string): Promise<string[]> {
  type Link = { addr_info: { local: string; prefixlen: number; scope: string }[] };
  const [link] = await readIp<Link>(lab, host, "address", "show", "dev", serviceInterface);
  return link!.addr_info.filter(({ scope }) => scope === "global").map((one) => `${one.local}/${one.prefixlen}`);
}

/** Returns a fault for the cable, the port and the interface of a host, and for each route and address that it has now. */
export async function faultsOfHost(lab: Lab, host: string, floating: readonly string[]): Promise<NetworkFault[]> {
  const command = (name: string, line: string): NetworkFault => ({ name, cause: () => ipOn(lab, host, line) });
  const faults: NetworkFault[] = [
    { name: "the cable", cause: () => pullCable(lab, host) },
    { name: "the port", cause: () => killPort(lab, host) },
    command("the interface", `link set ${serviceInterface} down`),
  ];
  for (const address of await addressesOfHost(lab, host)) {
    const kind = `${floating.includes(address) ? "floating" : "fixed"} IPv${address.includes(":") ? 6 : 4}`;
    faults.push(command(`the ${kind} address`, `address delete ${address} dev ${serviceInterface}`));
  }
  if (host === routerPort)
    return [
      ...faults,
      command("the uplink", `link set ${uplink} down`),
      { name: "the whole switch", cause: () => onSwitch(lab, [switchBridge], "down") },
    ];
  for (const family of families)
    for (const { dst } of await readIp<{ dst: string }>(
      lab,
      host,
      `-${family}`,
      "route",
      "show",
      "dev",
      serviceInterface,
    )) {
      const destination = dst !== "default" ? dst : defaultRoute(family);
      // The kernel makes the link-local route only when an interface comes up, so a repair would not restore it.
      if (!dst.startsWith("fe80:"))
        faults.push({
          ...command(`the route to ${destination}`, `route delete ${destination} dev ${serviceInterface}`),
          destination,
        });
    }
  return faults;
}
