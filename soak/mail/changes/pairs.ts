/**
 * Pairs of settings that only work together. Each pair has two sides, and both accept the same envelope. Half of one
 * side with half of the other refuses, bounces, misroutes or strands that mail. Each pair has its own addresses, so
 * that one configuration holds a side of every pair.
 */
import type { Envelope } from "./clients";
import { nexthopOf, type Hop } from "./hops";

export interface Side {
  /** The items that it adds to each parameter. */
  readonly main?: Readonly<Record<string, string>>;
  readonly master?: Readonly<Record<string, string>>;
  /** The lines that it adds to each table. */
  readonly maps?: Readonly<Record<string, string>>;
  /** Where its mail must arrive. */
  readonly hop: Hop;
  /** The recipient there, if an alias has changed it. */
  readonly deliversTo?: string;
}

export interface Pair {
  readonly name: string;
  readonly envelope: Envelope;
  readonly sides: readonly [Side, Side];
}

export const table = (name: string): string => `$default_database_type:/etc/postfix/${name}`;

type Letter = "a" | "b";

/** @param port the port of the first side's hop. The second side's has the next one. */
function pair(
  name: string,
  envelope: Partial<Envelope>,
  port: number,
  demand: (letter: Letter) => Partial<Hop>,
  settings: (letter: Letter, nexthop: string, hop: Hop) => Omit<Side, "hop">,
): Pair {
  const side = (letter: Letter, port: number): Side => {
    const hop = { name: `${name} (${letter})`, port, ...demand(letter) };
    return { hop, ...settings(letter, nexthopOf(hop), hop) };
  };
  return {
    name,
    envelope: { sender: "sender@origin.test", recipient: "someone@dest.test", ...envelope },
    sides: [side("a", port), side("b", port + 1)],
  };
}

const nothing = (): Partial<Hop> => ({});
const login = (letter: Letter): Partial<Hop> => ({ login: `user-${letter}:password-${letter}` });
const helo = (letter: Letter): Partial<Hop> => ({ helo: `${letter}.origin.test` });
const smtpService = (letter: Letter): string => `- - y - - smtp -o smtp_helo_name=${letter}.origin.test`;

/** The lines by which Postfix relays a whole domain. */
const relayed = (domain: string, route: string): Record<string, string> => ({
  domains: `${domain} OK`,
  recipients: `@${domain} OK`,
  transport: `${domain} ${route}`,
});

export const pairs: readonly Pair[] = [
  pair("relayhost and password", {}, 2600, login, (_, nexthop, { login }) => ({
    main: { relayhost: nexthop },
    maps: { domains: "dest.test OK", recipients: "@dest.test OK", passwords: `${nexthop} ${login!}` },
  })),
  pair("sender's relay and password", { sender: "sales@brand.test" }, 2602, login, (_, nexthop, { login }) => ({
    maps: { sender_relays: `@brand.test ${nexthop}`, passwords: `${nexthop} ${login!}` },
  })),
  pair("transport and a new service", { recipient: "someone@new.test" }, 2604, helo, (letter, nexthop) => ({
    master: { [`out-${letter}/unix`]: smtpService(letter) },
    maps: relayed("new.test", `out-${letter}:${nexthop}`),
  })),
  pair("transport and a service's option", { recipient: "someone@partner.test" }, 2606, helo, (letter, nexthop) => ({
    master: { "partner/unix": smtpService(letter) },
    maps: relayed("partner.test", `partner:${nexthop}`),
  })),
  pair(
    "next hop and TLS policy",
    { recipient: "someone@bank.test" },
    2608,
    () => ({ needsTls: true }),
    (_, nexthop) => ({ maps: { ...relayed("bank.test", `smtp:${nexthop}`), tls_policy: `${nexthop} encrypt` } }),
  ),
  pair("two alias tables", { recipient: "info@alias.test" }, 2610, nothing, (letter, nexthop) => ({
    main: { virtual_alias_domains: "alias.test" },
    maps: {
      virtual: `info@alias.test team-${letter}@alias.test`,
      teams: `team-${letter}@alias.test person-${letter}@staff.test`,
      transport: `staff.test smtp:${nexthop}`,
    },
    deliversTo: `person-${letter}@staff.test`,
  })),
  pair("alias table and domain list", { recipient: "info@listed.test" }, 2612, nothing, (letter, nexthop) => ({
    main: letter === "a" ? { virtual_alias_domains: "listed.test" } : undefined,
    maps: {
      virtual: `info@listed.test owner@home.test${letter === "a" ? "" : "\nlisted.test domain"}`,
      transport: `home.test smtp:${nexthop}`,
    },
    deliversTo: "owner@home.test",
  })),
  pair("domain class and recipients", { recipient: "orders@shop.test" }, 2614, nothing, (letter, nexthop) => ({
    main: { [letter === "a" ? "relay_domains" : "virtual_mailbox_domains"]: "shop.test" },
    maps: {
      [letter === "a" ? "recipients" : "mailboxes"]: "orders@shop.test OK",
      transport: `shop.test smtp:${nexthop}`,
    },
  })),
  pair("restriction class and access", { recipient: "someone@guarded.test" }, 2616, nothing, (letter, nexthop) => ({
    main: { smtpd_restriction_classes: `class_${letter}`, [`class_${letter}`]: "permit" },
    maps: { ...relayed("guarded.test", `smtp:${nexthop}`), access: `guarded.test class_${letter}` },
  })),
];
