/** The three next hops, and the program that sends to them. Each admits only the nodes' own addresses. */
import { relayingParameters } from "../../../harness/delivery/stack";
import { relayPort } from "../../../harness/mail/relay";
import { dualStackProgram } from "../../../harness/network/stack";
import type { Standby } from "../../../harness/postfix/standby";
import type { Lab } from "../../../lab";
import {
  families,
  gatewayAddress,
  remoteClientAddress,
  routerNamespace,
  serviceAddressOf,
  serviceFloatingAddress,
} from "../../../lab/serviceNetwork";
import { startSelectiveRelay, type RelayRule } from "../../../harness/mail/selectiveRelay";
import type { Received } from "./judge";

/** The first one is the relayhost, and so also gets the notices. */
const places = [
  { domain: "dest.test", address: remoteClientAddress(4), isOnSubnet: false },
  { domain: "near.test", address: gatewayAddress(4), isOnSubnet: true },
  { domain: "six.test", address: gatewayAddress(6), isOnSubnet: true },
];

export const domains = places.map(({ domain }) => domain);

export function programOf(standby: Standby): string {
  const [relayhost, ...others] = places.map(({ address }) => `[${address}]:${relayPort}`);
  const main = {
    ...relayingParameters,
    relay_domains: domains.join(" "),
    relayhost,
    transport_maps: "hash:/etc/postfix/transport",
    queue_run_delay: "3s",
    minimal_backoff_time: "3s",
    maximal_backoff_time: "6s",
    // Each message then gets a source address, a greeting and a login of its own.
    smtp_connection_cache_on_demand: "no",
    smtp_connect_timeout: "5s",
    smtp_sasl_auth_enable: "yes",
    smtp_sasl_security_options: "noanonymous",
    smtp_sasl_password_maps: "static:relay:password",
  };
  const content = others.map((nexthop, index) => `${domains[index + 1]!} smtp:${nexthop}\n`).join("");
  return dualStackProgram(standby, { postfix: { main, maps: { transport: { content } } } });
}

export const ownAddressesOf = (lab: Lab, nodes: readonly string[]): string[] =>
  lab.nodes
    .filter(({ name }) => nodes.includes(name))
    .flatMap((node) => families.map((family) => serviceAddressOf(family, node)));

export interface Hops {
  /** Replaces the rules of all hops. */
  apply(rules: readonly RelayRule[]): Promise<unknown>;
  /** Returns what the hops have received since the last `forget`. */
  received(): Received & { readonly refusals: readonly string[] };
  forget(): void;
  stop(): Promise<unknown>;
}

export function startHops(lab: Lab): Hops {
  const relays = places.map(({ address, isOnSubnet }) =>
    startSelectiveRelay(isOnSubnet ? { ...lab, namespace: routerNamespace(lab) } : lab, address),
  );
  const refuses = families.map(serviceFloatingAddress);
  const all = (field: Parameters<(typeof relays)[number]["recorded"]>[0]): string[] =>
    relays.flatMap((relay) => relay.recorded(field));
  return {
    apply: (rules) => Promise.all(relays.map((relay) => relay.apply({ rules, refuses, offersLogin: true }))),
    received: () => ({
      arrived: all("arrived"),
      returned: all("returned"),
      sources: all("source"),
      refusals: all("refusal"),
    }),
    forget: () => relays.forEach((relay) => relay.forget()),
    stop: () => Promise.all(relays.map((relay) => relay.stop())),
  };
}
