/** Draws how the nodes reach their clients, and a change of that which harms no client. */
import { ipOn } from "../../../harness/network/faults";
import type { Random } from "../../../harness/random";
import type { Lab } from "../../../lab";
import {
  defaultRoute,
  families,
  gatewayAddress,
  remotePrefix,
  repairServiceNetwork,
  serviceInterface,
  unusedServiceAddress,
  type Family,
} from "../../../lab/serviceNetwork";

/** The routes that all nodes have beside those to their subnets, as arguments of `ip route add`. */
export type Routing = readonly string[];

const viaRouter = (family: Family, destination: string): string =>
  `${destination} via ${gatewayAddress(family)} dev ${serviceInterface}`;

/** No host is in these networks. */
const emptyNetwork = (family: Family, number: number): string =>
  family === 4 ? `198.18.${number}.0/24` : `2001:db8:f${number}::/48`;

export function drawRouting(random: Random): Routing {
  return families.flatMap((family) => {
    const toClients = viaRouter(family, remotePrefix(family));
    const layouts = [
      [viaRouter(family, defaultRoute(family))],
      [viaRouter(family, defaultRoute(family))],
      [toClients],
      [toClients, `${defaultRoute(family)} dev eth0`],
    ];
    return [...random.pick(layouts), ...(random.chance(0.5) ? [viaRouter(family, emptyNetwork(family, 1))] : [])];
  });
}

/** Repairs the network, and leaves exactly this routing. All nodes get it at once. */
export async function applyRouting(lab: Lab, routing: Routing): Promise<void> {
  await repairServiceNetwork(lab, routing);
  const drawn = families.flatMap((family) => [
    defaultRoute(family),
    remotePrefix(family),
    ...[1, 2, 3].map((number) => emptyNetwork(family, number)),
  ]);
  // A delete fails if the route is absent, so each is made first.
  const lines = drawn
    .filter((destination) => !routing.some((route) => route.startsWith(`${destination} `)))
    .flatMap((destination) => [`route replace ${destination} dev eth0`, `route delete ${destination}`]);
  await Promise.all(lab.nodes.map(({ name }) => ipOn(lab, name, ...lines)));
}

/** Returns the commands of `ip` that an operator could run on one node after the other. */
export function harmlessChanges(routing: Routing): string[] {
  return families.flatMap((family) => {
    const unused = viaRouter(family, emptyNetwork(family, 1));
    const hasDefault = routing.some((route) => route.startsWith(defaultRoute(family)));
    return [
      routing.includes(unused) ? `route delete ${unused}` : `route add ${viaRouter(family, emptyNetwork(family, 2))}`,
      ...(hasDefault ? [] : [`route add ${viaRouter(family, defaultRoute(family))}`]),
    ];
  });
}

/** A route through a box that is switched off. */
export const deadRoute = (family: Family): string =>
  `${emptyNetwork(family, 3)} via ${unusedServiceAddress(family)} dev ${serviceInterface}`;
