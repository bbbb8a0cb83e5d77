/** Composes a configuration of Postfix at random, from the features in its READMEs. Each one accepts the clients' mail. */
import type { Random } from "../random";
import { databaseTable, engines, type Engine } from "./databases";
import { addressOf, endpointOf, tcpTableOf, type Server, type ServerKind, type ServerPlace } from "./servers";
import { clients, domainClasses, domains, provokingUser, tables, type DomainClass, type TableName } from "./site";

export interface Configuration {
  /** The names of what was drawn, for people and for the tests. */
  readonly features: string[];
  /** The classes of domain that the node serves. */
  readonly classes: DomainClass[];
  readonly main: Record<string, string>;
  /** Lines of master.cf, which add or replace a service. */
  readonly services: string[];
  /** The lines of each file, by its path. */
  readonly files: Record<string, string[]>;
  /** The tables that postmap builds. */
  readonly built: string[];
  readonly servers: Server[];
  isChrooted: boolean;
  nameServer?: string;
}

export const tableFolder = "/etc/postfix/soak";
export const mailLogFile = "/var/log/soak-mail.log";

/** Postfix's limit for a server without which it may accept mail. The client waits much longer. */
const shortWait = "2s";

const stages = ["client", "helo", "sender", "recipient", "data", "end_of_data"] as const;

class Composer {
  readonly configuration: Configuration = {
    features: [],
    classes: [],
    // All mail ends in one mailbox, whatever its domain.
    main: { mydestination: "", default_transport: "local", relay_transport: "local", virtual_transport: "local" },
    services: [],
    files: {},
    built: [],
    servers: [],
    isChrooted: true,
  };
  /** A site has one brand of database. */
  private readonly engine: Engine;

  constructor(readonly random: Random) {
    this.engine = random.pick(engines);
  }

  note(...features: string[]): void {
    const known = this.configuration.features;
    known.push(...features.filter((feature) => !known.includes(feature)));
  }

  set(settings: Record<string, string>): void {
    Object.assign(this.configuration.main, settings);
  }

  /** Appends a restriction behind permit_mynetworks, where a session from the node itself may never meet it. */
  restrict(stage: (typeof stages)[number], restriction: string): void {
    const name = `smtpd_${stage}_restrictions`;
    this.set({ [name]: `${this.configuration.main[name] ?? "permit_mynetworks"}, ${restriction}` });
  }

  /** Returns the path. */
  file(name: string, lines: string[]): string {
    this.configuration.files[`${tableFolder}/${name}`] = lines;
    return `${tableFolder}/${name}`;
  }

  server(kind: ServerKind, ...places: ServerPlace[]): Server {
    const server = { kind, place: this.random.pick(places) };
    const { servers } = this.configuration;
    if (!servers.some(({ kind, place }) => kind === server.kind && place === server.place)) servers.push(server);
    this.note(`${kind} server (${server.place.replace(/-\d$/, "")})`);
    return server;
  }

  /** Returns TYPE:NAME for one of the site's tables. */
  table(name: TableName): string {
    const { random } = this;
    const entries = Object.entries(tables[name]);
    const lines = entries.map((entry) => entry.join(" "));
    if (random.chance(0.25)) return this.databaseTable(name);
    const type = random.pick(["hash", "hash", "btree", "texthash", "regexp", "inline", "tcp", "socketmap"] as const);
    this.note(`${type}:`);
    switch (type) {
      case "inline":
        return `inline:{ ${entries.map((entry) => entry.join("=")).join(", ")} }`;
      case "regexp":
        return `regexp:${this.file(
          name,
          entries.map(([key, value]) => `/^${key.replaceAll(".", "\\.")}$/ ${value}`),
        )}`;
      case "tcp":
        return `tcp:${tcpTableOf(this.server("table", "node", "shared-1"), name)}`;
      case "socketmap":
        return `socketmap:inet:${endpointOf(this.server("table", "node", "shared-1"))}:${name}`;
      default: {
        const table = `${type}:${this.file(name, lines)}`;
        if (type !== "texthash") this.configuration.built.push(table);
        return table;
      }
    }
  }

  private databaseTable(name: TableName): string {
    const { random, engine } = this;
    const hosts = random.pick<"socket" | ServerPlace[]>([
      "socket",
      "socket",
      ["node"],
      ["shared-1"],
      ["node", "shared-1"],
      ["shared-1", "shared-2"],
    ]);
    const isProxied = random.chance(0.6);
    for (const place of hosts === "socket" ? (["node"] as const) : hosts) this.server(engine, place);
    // The socket is outside of the chroot, and only proxymap runs there by default.
    if (hosts === "socket" && !isProxied) this.configuration.isChrooted = false;
    const type = `${isProxied ? "proxy:" : ""}${engine}:`;
    this.note(type, hosts === "socket" ? "peer authentication" : `${hosts.length} database host(s)`);
    return type + this.file(`${name}.cf`, databaseTable(engine, name, hosts));
  }
}

type Feature = (composer: Composer) => void;

function addDomains(composer: Composer): void {
  const { random } = composer;
  const list = (domainClass: DomainClass, name: TableName): string =>
    random.chance(0.2) ? composer.table(name) : domains[domainClass];
  const settings: Record<DomainClass, () => Record<string, string>> = {
    local: () => ({
      mydestination: `$myhostname, localhost, ${domains.local}`,
      ...(random.chance(0.4) && { local_recipient_maps: composer.table("local_recipients") }),
    }),
    relay: () => ({
      relay_domains: list("relay", "relay_domains"),
      relay_recipient_maps: composer.table("relay_recipients"),
    }),
    "virtual alias": () => ({
      virtual_alias_domains: list("virtual alias", "alias_domains"),
      virtual_alias_maps: composer.table("aliases"),
    }),
    "virtual mailbox": () => ({
      virtual_mailbox_domains: list("virtual mailbox", "mailbox_domains"),
      virtual_mailbox_maps: composer.table("mailboxes"),
    }),
  };
  for (const domainClass of random.shuffle(domainClasses).slice(0, random.pick([1, 1, 2, 2, 3, 4]))) {
    composer.configuration.classes.push(domainClass);
    composer.note(domainClass);
    composer.set(settings[domainClass]());
  }
}

function addTls(composer: Composer): void {
  const level = composer.random.pick(["none", "may", "may", "encrypt"]);
  composer.note(`TLS ${level}`);
  composer.set({ smtpd_tls_security_level: level });
}

function addAccessTable(composer: Composer): void {
  const stage = composer.random.pick(["helo", "sender", "recipient"] as const);
  composer.note("access table");
  composer.restrict(stage, `check_${stage}_access ${composer.table("access")}`);
}

function addClientTable(composer: Composer): void {
  composer.note("cidr:");
  composer.restrict("client", `check_client_access cidr:${composer.file("clients", ["203.0.113.0/24 REJECT"])}`);
}

function addPostscreen(composer: Composer): void {
  composer.note("postscreen");
  composer.set({ postscreen_greet_wait: "1s", postscreen_greet_action: "enforce" });
  if (composer.random.chance(0.5)) composer.set({ postscreen_cache_map: "" });
  composer.configuration.services.push(
    "smtp inet n - y - 1 postscreen",
    "smtpd pass - - y - - smtpd",
    "dnsblog unix - - y - 0 dnsblog",
    "tlsproxy unix - - y - 0 tlsproxy",
  );
}

function addMilter(composer: Composer): void {
  const { random } = composer;
  const endpoint = `inet:${endpointOf(composer.server("milter", "required", "required", "node", "shared-1"))}`;
  const action = random.pick(["tempfail", "tempfail", "accept", "accept", "reject", "quarantine"]);
  const timeouts = ["connect", "command", "content"].map((step) => [`${step}_timeout`, shortWait] as const);
  const settings = [...timeouts, ["default_action", action] as const];
  const hasOwnSettings = random.chance(0.4);
  const milter = hasOwnSettings ? `{ ${endpoint}, ${settings.map((one) => one.join("=")).join(", ")} }` : endpoint;
  if (!hasOwnSettings) composer.set(Object.fromEntries(settings.map(([name, value]) => [`milter_${name}`, value])));
  composer.note(`milter default ${action}`);
  if (random.chance(0.6)) return composer.set({ smtpd_milters: milter });
  const isForAll = random.chance(0.7);
  const lines = isForAll
    ? ["127.0.0.0/8 DISABLE", `0.0.0.0/0 ${milter}`]
    : [`${random.pick(clients).address}/32 ${milter}`];
  composer.note(`smtpd_milter_maps for ${isForAll ? "remote clients" : "one client"}`);
  composer.set({ smtpd_milter_maps: `cidr:${composer.file("milters", lines)}` });
}

function addPolicyServer(composer: Composer): void {
  const { random } = composer;
  const endpoint = `inet:${endpointOf(composer.server("policy", "required", "required", "node", "shared-1"))}`;
  const mode = random.pick(["mandatory", "greylisting", "warn_if_reject", "default DUNNO"] as const);
  const settings = Object.entries({
    timeout: shortWait,
    // With a single try, the client after a provoking one would inherit the connection that the server has closed.
    try_limit: "2",
    ...(mode === "default DUNNO" && { default_action: "DUNNO" }),
    ...(mode === "greylisting" && { policy_context: "greylist" }),
  });
  const hasOwnSettings = random.chance(0.4);
  const service = hasOwnSettings ? `{ ${endpoint}, ${settings.map((one) => one.join("=")).join(", ")} }` : endpoint;
  if (!hasOwnSettings)
    composer.set(Object.fromEntries(settings.map(([name, value]) => [`smtpd_policy_service_${name}`, value])));
  const stage = mode === "greylisting" || random.chance(0.5) ? "recipient" : random.pick(stages);
  composer.note(`policy ${mode}`);
  composer.restrict(stage, `${mode === "warn_if_reject" ? "warn_if_reject " : ""}check_policy_service ${service}`);
}

const addContentCheck =
  (name: string): Feature =>
  (composer) => {
    composer.note(name);
    composer.set({ [name]: `regexp:${composer.file(name, ["/forbidden words/ REJECT"])}` });
  };

/** A client opens 20 sessions a minute, so a low limit needs an exception for the clients. */
function addRateLimits(composer: Composer): void {
  const { random } = composer;
  const isLow = random.chance(0.6);
  const limits = random.shuffle(["connection_rate", "message_rate", "recipient_rate", "new_tls_session_rate"]);
  composer.note(isLow ? "low rate limits" : "rate limits");
  for (const limit of limits.slice(0, random.between(1, limits.length)))
    composer.set({ [`smtpd_client_${limit}_limit`]: isLow ? "2" : "100" });
  const exceptions = ["$mynetworks", ...clients.map(({ address }) => address)];
  if (isLow) composer.set({ smtpd_client_event_limit_exceptions: exceptions.join(", ") });
}

function addDnsRestrictions(composer: Composer): void {
  const { random } = composer;
  composer.configuration.nameServer = addressOf(composer.server("dns", "node", "shared-1"));
  const restrictions = random.shuffle([
    ["sender", "reject_unknown_sender_domain"],
    ["client", "reject_unknown_client_hostname"],
    ["helo", "reject_unknown_helo_hostname"],
    ["client", "reject_rbl_client blocklist.example"],
  ] as const);
  for (const [stage, restriction] of restrictions.slice(0, random.between(1, 2))) {
    composer.note(restriction);
    composer.restrict(stage, restriction);
  }
}

function addWrongEntry(composer: Composer): void {
  const action = composer.random.pick(["REJCT", "451 4.3.0 Temporary lookup failure", "452 4.3.1 No space"]);
  const stage = composer.random.pick(stages);
  composer.restrict(stage, `check_sender_access inline:{ { ${provokingUser}@ = ${action} } }`);
}

const addSetting =
  (feature: string, settings: Record<string, string>): Feature =>
  (composer) => {
    composer.note(feature);
    composer.set(settings);
  };

/** Each feature with the share of the configurations that have it. */
const features: readonly (readonly [number, Feature])[] = [
  [1, addDomains],
  [1, addTls],
  [0.4, addAccessTable],
  [0.25, addClientTable],
  [0.3, addPostscreen],
  [0.5, addMilter],
  [0.5, addPolicyServer],
  [0.3, addContentCheck("header_checks")],
  [0.2, addContentCheck("body_checks")],
  [0.35, addRateLimits],
  [0.35, addDnsRestrictions],
  [0.4, addSetting("mynetworks without loopback", { mynetworks: "198.51.100.0/24" })],
  [0.35, addSetting("maillog_file", { maillog_file: mailLogFile })],
  [1, addWrongEntry],
];

export function compose(random: Random): Configuration {
  const composer = new Composer(random);
  for (const [share, add] of features) if (random.chance(share)) add(composer);
  return composer.configuration;
}
