/** The mail site of the intake rounds: its domains, its remote clients, and the contents of its tables. */

export const domainClasses = ["local", "relay", "virtual alias", "virtual mailbox"] as const;
export type DomainClass = (typeof domainClasses)[number];

export const domains: Readonly<Record<DomainClass, string>> = {
  local: "lab.example",
  relay: "relay.example",
  "virtual alias": "alias.example",
  "virtual mailbox": "mailbox.example",
};

/** The user who has an address in each domain, and whose mailbox gets all mail. */
export const user = "operator";

/** The sender for whom a healthy node has a fault: a wrong entry in a table, and a policy server that hangs up. */
export const provokingUser = "provoker";

export const recipientIn = (domainClass: DomainClass): string => `${user}@${domains[domainClass]}`;

export interface RemoteClient {
  readonly address: string;
  /** Its host name, and the domain of its sender. */
  readonly name: string;
}

export const clients: readonly RemoteClient[] = [
  { address: "192.0.2.101", name: "first.example" },
  { address: "192.0.2.102", name: "second.example" },
  { address: "192.0.2.103", name: "third.example" },
];

/** The table server and the databases have all of these tables. */
export const tables = {
  local_recipients: { [recipientIn("local")]: "OK" },
  relay_domains: { [domains.relay]: "OK" },
  relay_recipients: { [recipientIn("relay")]: "OK" },
  alias_domains: { [domains["virtual alias"]]: "OK" },
  aliases: { [recipientIn("virtual alias")]: `${user}@elsewhere.example` },
  mailbox_domains: { [domains["virtual mailbox"]]: "OK" },
  mailboxes: { [recipientIn("virtual mailbox")]: user },
  access: { "spam.example": "REJECT" },
} satisfies Record<string, Record<string, string>>;
export type TableName = keyof typeof tables;

/** What the name server knows. The first name of an address is also its reverse name. */
export const hosts: Readonly<Record<string, string>> = Object.fromEntries([
  ...clients.map(({ name, address }) => [name, address] as const),
  ...Object.values(domains).map((domain) => [domain, "192.0.2.25"] as const),
]);
