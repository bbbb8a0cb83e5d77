/** Finds the cluster resources that control a systemd unit, or that run the same daemon as a unit. */
import type { Cib, ParentResource, Primitive } from "./cib";
import { indexBy, type Lookup } from "./lookup";
import { fullUnitName } from "./unit";

/** A cluster resource that controls a systemd unit, or that runs a daemon for which the nodes also have a unit. */
export interface UnitManager {
  readonly id: string;
  readonly agent: string;
  /** The clone that contains the resource. */
  readonly parent?: ParentResource;
  /**
   * - "unit": the resource starts and stops the unit.
   * - "daemon": the resource's agent runs the same service as the units, without systemd.
   * - "perhaps": the agent runs the same program as the units, but possibly with a different configuration.
   */
  readonly kind: "unit" | "daemon" | "perhaps";
  /**
   * The unit names with their suffix. Aliases are not resolved, because only systemd knows them. "*" matches any text.
   */
  readonly units: readonly string[];
}

/** Matches the agents whose type is a unit name. LSB init scripts count, because systemd exposes them as units. */
const unitAgentPattern = /^(systemd|service|lsb):(.+)$/;

/** Returns the full name of the unit that an agent such as "systemd:nginx" starts and stops. */
export function unitOfAgent(agent: string): string | undefined {
  const [, , name] = unitAgentPattern.exec(agent) ?? [];
  return name === undefined ? undefined : fullUnitName(name);
}

const mysqlUnits = ["mariadb", "mysql", "mysqld"];
const postgresUnits = ["postgresql", "postgresql@*", "postgresql-*"];

/**
 * Maps the type of an OCF agent that runs a daemon directly to the unit names that distributions use for that daemon.
 */
const unitsByAgentType = new Map(
  Object.entries({
    apache: ["apache2", "apache2@*", "httpd", "httpd@*"],
    asterisk: ["asterisk"],
    conntrackd: ["conntrackd"],
    controld: ["dlm"],
    CTDB: ["ctdb"],
    dhcpd: ["isc-dhcp-server", "dhcpd"],
    dovecot: ["dovecot"],
    drbd: ["drbd"],
    galera: mysqlUnits,
    iSCSITarget: ["target", "tgt", "tgtd"],
    ldirectord: ["ldirectord"],
    lvmlockd: ["lvmlockd"],
    mariadb: mysqlUnits,
    mysql: mysqlUnits,
    named: ["named", "named-chroot", "bind9"],
    nfsserver: ["nfs-server", "nfs-kernel-server"],
    nginx: ["nginx"],
    pgsql: postgresUnits,
    pgsqlms: postgresUnits,
    postfix: ["postfix", "postfix@*"],
    proftpd: ["proftpd"],
    "Pure-FTPd": ["pure-ftpd"],
    "rabbitmq-cluster": ["rabbitmq-server"],
    redis: ["redis", "redis-server"],
    rsyncd: ["rsync", "rsyncd"],
    rsyslog: ["rsyslog"],
    slapd: ["slapd"],
    squid: ["squid"],
    "syslog-ng": ["syslog-ng"],
    tomcat: ["tomcat", "tomcat@*", "tomcat9", "tomcat10", "tomcat11"],
    unbound: ["unbound"],
    varnish: ["varnish"],
    vsftpd: ["vsftpd"],
    zabbixserver: ["zabbix-server"],
  }),
);

/** Returns all primitives that control a unit or run a unit's daemon, except the one with the id `exceptId`. */
export function listUnitManagers({ primitives }: Pick<Cib, "primitives">, exceptId: string): UnitManager[] {
  return [...primitives.values()].flatMap((primitive) => {
    const manager = primitive.id === exceptId ? undefined : asUnitManager(primitive);
    return manager ? [manager] : [];
  });
}

/** Returns the primitives that control any of the named units or run their daemon, in CIB order. */
export function findManagersOfUnits(
  { primitives, memo }: Pick<Cib, "primitives" | "memo">,
  names: ReadonlySet<string>,
): UnitManager[] {
  return memo(
    indexManagers,
    primitives,
  )([...names, wildcardUnitKey]).filter((manager) => managesAnyUnit(manager, names));
}

/** The index key under which all unit names with a wildcard are stored. */
export const wildcardUnitKey = "*";

/**
 * Returns the index keys of a manager: its unit names, with `wildcardUnitKey` in place of each name that has a
 * wildcard.
 */
export function unitIndexKeys({ units }: UnitManager): string[] {
  return units.map((unit) => (unit.includes("*") ? wildcardUnitKey : unit));
}

function indexManagers(primitives: Cib["primitives"]): Lookup<UnitManager> {
  return indexBy(listUnitManagers({ primitives }, ""), unitIndexKeys);
}

/** Returns the units that a primitive controls or whose daemon it runs, or undefined if there are none. */
function asUnitManager(primitive: Primitive): UnitManager | undefined {
  const { id, agent, options, parent } = primitive;
  // A bundle's primitive runs in a container, which does not share the node's units.
  if (parent?.kind === "bundle") return undefined;
  const common = { id, agent, ...(parent ? { parent } : {}) };
  const unit = unitOfAgent(agent);
  if (unit !== undefined) return { ...common, kind: "unit", units: [unit] };
  const [, type = ""] = /^ocf:(?:[^:]+:)?([^:]+)$/.exec(agent) ?? [];
  const units = unitsByAgentType.get(type)?.map(fullUnitName);
  if (!units) return undefined;
  // Each Postfix configuration directory is a separate instance with its own queue. The packaged unit uses
  // /etc/postfix.
  const usesDefaultConfig = (options.config_dir ?? "/etc/postfix") === "/etc/postfix";
  return type === "postfix" && usesDefaultConfig
    ? { ...common, kind: "daemon", units: ["postfix", "postfix@-"].map(fullUnitName) }
    : { ...common, kind: "perhaps", units };
}

/** Whether any of `names` matches one of the manager's unit names or wildcard patterns. Aliases are not resolved. */
export function managesAnyUnit({ units }: UnitManager, names: ReadonlySet<string>): boolean {
  return units.some((unit) => {
    const [prefix = "", suffix] = unit.split("*");
    if (suffix === undefined) return names.has(unit);
    return [...names].some((name) => name.startsWith(prefix) && name.endsWith(suffix));
  });
}
