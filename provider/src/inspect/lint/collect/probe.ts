/** Lists the commands that collect a node's data for `pulumi-pacemaker lint`, and parses their output. */
import { createHash } from "node:crypto";
import { isIPv6 } from "node:net";
import { servicePrimitives, type LintEvidence, type NodeSnapshot, type UnitSnapshot } from "../evidence";
import { managedIpAddress } from "../../../pacemaker/model/addresses";
import { isFencingDevice } from "../../../pacemaker/model/cib";
import { listUnitManagers } from "../../../pacemaker/model/managers";
import { parseAddresses, showAddressesCommand } from "../../../pacemaker/model/network";
import { parseUnit, startProperties, unitProperties } from "../../../pacemaker/model/unit";
import { jobsFor, outputOf, type JobResults, type Jobs } from "./jobs";
import { listRestartableCommand } from "../rules/units";
import type { ExecResult } from "../../../ssh/exec";

/** The units, addresses and resource agents to inspect on every node. */
export interface InspectionTargets {
  /** The names of the systemd units that the cluster manages, each with its suffix. */
  readonly units: readonly string[];
  readonly addresses: readonly string[];
  /**
   * The addresses whose resource is not running on any node. They are pinged to detect another machine that uses them.
   */
  readonly stoppedAddresses: readonly string[];
  /** Maps each resource agent or fence agent to the path of its executable. */
  readonly agents: ReadonlyMap<string, string>;
}

/** Determines from the CIB and the cluster status what to inspect on the nodes. */
export function findInspectionTargets(evidence: LintEvidence): InspectionTargets {
  const { cib, status } = evidence;
  const services = servicePrimitives(evidence);
  const addressResources = services.flatMap((primitive) => {
    const ip = managedIpAddress(primitive);
    return ip === undefined ? [] : [{ ip, id: primitive.id }];
  });
  const devices = [...cib.primitives.values()].filter(isFencingDevice);
  return {
    units: sortedUnique(
      listUnitManagers(cib, "")
        .filter(({ kind }) => kind !== "perhaps")
        .flatMap(({ units }) => units),
    ),
    addresses: sortedUnique(addressResources.map(({ ip }) => ip)),
    stoppedAddresses: sortedUnique(
      addressResources.filter(({ id }) => status.resources.get(id)?.nodes.length === 0).map(({ ip }) => ip),
    ),
    agents: new Map(
      [...services, ...devices].flatMap(({ agent }) => {
        const file = agentPath(agent);
        return file === undefined ? [] : [[agent, file] as const];
      }),
    ),
  };
}

const sortedUnique = (items: readonly string[]): string[] => [...new Set(items)].sort();

/** Returns the path of the executable of an OCF agent or fence agent, or undefined for other agent classes. */
function agentPath(agent: string): string | undefined {
  const [standard, ...names] = agent.split(":");
  if (standard === "ocf")
    return `/usr/lib/ocf/resource.d/${names.length < 2 ? `heartbeat/${names[0]}` : names.join("/")}`;
  return standard === "stonith" ? `/usr/sbin/${names.join("/")}` : undefined;
}

/**
 * A shell script that shows the given units, the units that start them, and the units that start any service among
 * those, since such a service may be a wrapper. systemctl separates units with an empty line. In a list, it quotes a
 * name that contains a backslash, and doubles the backslash.
 */
const showUnitsScript = String.raw`set -f
show() { systemctl show --property=${[...unitProperties, "TimeoutStopUSec"].join(",")} -- "$@"; }
starters() {
  [ $# = 0 ] || systemctl show --property=${Object.values(startProperties).join(",")} --value -- "$@" |
    tr ' ' '\n' | sed 's/"//g; s/\\\\/\\/g' | sort -u
}
show "$@" && direct=$(starters "$@")
all=$({ printf '%s\n' $direct; starters $(printf '%s\n' $direct | grep '\.service$'); } | sort -u)
[ -z "$all" ] || { echo; show $all; }`;

/** Returns the commands that inspect a node. */
export function inspectionJobs(targets: InspectionTargets): Jobs {
  const { units, addresses, stoppedAddresses: silent, agents } = targets;
  return {
    addresses: { argv: showAddressesCommand },
    pacemaker: { argv: ["pacemakerd", "--version"] },
    agents: { argv: ["sha256sum", "--", ...new Set(agents.values())] },
    needrestart: { argv: listRestartableCommand(units) },
    ...(units.length > 0 && { units: { argv: ["/bin/sh", "-c", showUnitsScript, "units", ...units] } }),
    ...jobsFor(units, "unit", (unit) => ({ argv: ["systemctl", "cat", "--", unit] })),
    ...jobsFor(addresses, "route", (ip) => ({
      argv: ["ip", addressFamilyFlag(ip), "-json", "route", "show", "match", ip],
    })),
    ...jobsFor(silent, "ping", (ip) => ({ argv: ["ping", addressFamilyFlag(ip), "-c", "1", "-W", "1", "--", ip] })),
  };
}

const addressFamilyFlag = (ip: string): string => (isIPv6(ip) ? "-6" : "-4");

/** Parses the results of a node's inspection commands. The data of commands that failed is omitted. */
export function parseNodeSnapshot(targets: InspectionTargets, results: JobResults): NodeSnapshot {
  const { units, addresses, stoppedAddresses: silent, agents } = targets;
  const stdoutOf = (name: string): string | undefined => outputOf(results, name);
  const restartableUnits = stdoutOf("needrestart")?.match(/\S+/g);
  return {
    ...(restartableUnits && { restartableUnits }),
    units: parseUnits(stdoutOf("units") ?? ""),
    addresses: parseAddresses(stdoutOf("addresses") ?? "[]"),
    routed: new Set(addresses.filter((ip) => hasDirectRoute(stdoutOf(`route ${ip}`) ?? "[]"))),
    answering: new Set(silent.filter((ip) => stdoutOf(`ping ${ip}`) !== undefined)),
    versions: new Map([
      ...parsePacemakerVersion(stdoutOf("pacemaker")),
      ...parseAgentHashes(agents, results.agents),
      ...units.flatMap((unit) => hashUnitFiles(unit, results[`unit ${unit}`])),
    ]),
  };
}

function parseUnits(text: string): UnitSnapshot[] {
  const blocks = text.split(/\n\s*\n/).filter((block) => block.includes("Id="));
  return blocks.map((block) => ({
    ...parseUnit("", block),
    stopTimeoutMs: parseSystemdTimeSpan(/^TimeoutStopUSec=(.*)$/m.exec(block)?.[1] ?? ""),
  }));
}

const msPerTimeUnit: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/**
 * Parses a systemd time span, such as "1min 30s" or "infinity", to milliseconds. Returns NaN if the text is not a time
 * span.
 */
export function parseSystemdTimeSpan(text: string): number {
  if (text === "infinity") return Infinity;
  const parts = [...text.matchAll(/([\d.]+)([a-z]+)/g)];
  return parts.length === 0
    ? NaN
    : parts.reduce((sum, [, number, unit]) => sum + Number(number) * (msPerTimeUnit[unit!] ?? 0), 0);
}

/** A route in the output of `ip -json route show`. */
interface Route {
  readonly dst?: string;
  readonly gateway?: string;
  /** The gateway, if it belongs to the other address family. */
  readonly via?: object;
  /** The gateways of a multipath route. */
  readonly nexthops?: readonly object[];
  /** Set on a route from a router advertisement. Such a route has the protocol "kernel" too. */
  readonly expires?: number;
  readonly protocol?: string;
}

/**
 * Whether the output of `ip -json route show match` has a route without a gateway. The routes that the kernel creates
 * for the node's own addresses, including cluster addresses, are ignored: they add nothing to the list of addresses.
 */
function hasDirectRoute(text: string): boolean {
  const routes = JSON.parse(text.trim() || "[]") as Route[];
  return routes.some(
    ({ gateway, via, nexthops, protocol, expires }) =>
      (gateway ?? via ?? nexthops) === undefined && (protocol !== "kernel" || expires !== undefined),
  );
}

function parsePacemakerVersion(text: string | undefined): [string, string][] {
  const [, version] = /^Pacemaker (\S+)/.exec(text ?? "") ?? [];
  return version === undefined ? [] : [["pacemaker", version]];
}

/**
 * Returns the shortened hash of each agent's file, or undefined for a file that does not exist. sha256sum prints the
 * hashes that it can compute even if it fails for other files. Unreadable files are omitted.
 */
function parseAgentHashes(
  agents: InspectionTargets["agents"],
  result: ExecResult | undefined,
): [string, string | undefined][] {
  const { stdout = "", stderr = "" } = result ?? {};
  const hashes = new Map(
    stdout.split("\n").map((line) => {
      const [hash = "", file = ""] = line.split(/\s+/);
      return [file, hash.slice(0, 12)];
    }),
  );
  return [...agents].flatMap(([agent, file]) =>
    hashes.has(file) || stderr.includes(`${file}: No such file`)
      ? [[agent, hashes.get(file)] as [string, string | undefined]]
      : [],
  );
}

/**
 * Returns the hash of a unit's files from the output of `systemctl cat`, with undefined as the hash if the unit does
 * not exist. File paths are ignored, because they differ on nodes where /lib is not a symlink to /usr/lib. Files in
 * /run are ignored, because Pacemaker creates a drop-in there while it runs the unit.
 */
function hashUnitFiles(unit: string, result: ExecResult | undefined): [string, string | undefined][] {
  if (result?.code === 0) {
    const files = result.stdout
      .split(/^(?=# \/)/m)
      .filter((file) => !file.startsWith("# /run/"))
      .map((file) => file.replace(/^# \/.*\n/, "").trim());
    return [[unit, shortHash(files.join("\n"))]];
  }
  return result?.stderr.includes("No files found") ? [[unit, undefined]] : [];
}

function shortHash(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 12);
}
