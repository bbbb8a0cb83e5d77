/**
 * Builds the script that collects a node's data for `pulumi-pacemaker lint` in a single remote command, and parses its
 * output.
 */
import { createHash } from "node:crypto";
import { isIPv6 } from "node:net";
import { servicePrimitives, type LintEvidence, type NodeSnapshot, type UnitSnapshot } from "../evidence";
import { managedIpAddress } from "../../../pacemaker/model/addresses";
import { isFencingDevice } from "../../../pacemaker/model/cib";
import { listUnitManagers } from "../../../pacemaker/model/managers";
import { parseAddresses, showAddressesCommand } from "../../../pacemaker/model/network";
import { parseUnit, startProperties, unitProperties } from "../../../pacemaker/model/unit";
import { greetingParameters, parsePostconfOutput } from "../../../mail/model/listening";
import { findConfigFolderCommand, postfixInstanceOfUnit, emptyMynetworksOption } from "../../../mail/model/instance";
import { postfixSetupScript, type PostfixSetup } from "../../../mail/comparison/model/sync";
import { pythonCommand } from "../../../common/python";
import { readNodeScript } from "../../../common/nodeScripts";
import { scaleLimit, type TimeoutScale } from "../../../common/timeoutFactor";
import { listRestartableCommand } from "../rules/needrestart";
import { parseListeners, showListenersCommand } from "../../../mail/lint/listeners";
import type { ExecResult } from "../../../ssh/exec";

/** How long each command of batch.py may take. */
const jobTimeoutSeconds = 20;

/** A command that batch.py runs on the node. */
interface Job {
  readonly argv: readonly string[];
  readonly stdin?: string;
}

/** The results of the commands that batch.py ran, by job name. */
export type JobResults = Readonly<Record<string, ExecResult | undefined>>;

/** The units, addresses, resource agents and Postfix instances to inspect on every node. */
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
  /** The Postfix instances that the cluster runs. */
  readonly postfix: readonly string[];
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
  const instances = services.flatMap(
    ({ agent }) => postfixInstanceOfUnit(agent.startsWith("systemd:") ? agent.slice(8) : "") ?? [],
  );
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
    postfix: sortedUnique(instances),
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

/**
 * A shell script that prints the Postfix parameters. Its arguments are the command that prints the configuration
 * directory.
 */
const showPostfixSettingsScript = `folder=$("$@") && exec postconf -c "$folder" ${emptyMynetworksOption} -x ${greetingParameters.join(" ")}`;

/** Returns the Python script that runs all inspection commands on a node. */
export function buildInspectionScript(targets: InspectionTargets, scale: TimeoutScale = {}, node = ""): string {
  const { units, addresses, stoppedAddresses: silent, agents, postfix } = targets;
  const jobs: Record<string, Job> = {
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
    ...(postfix.length > 0 && { listeners: { argv: showListenersCommand } }),
    ...jobsFor(postfix, "folder", (instance) => ({ argv: findConfigFolderCommand(instance) })),
    ...jobsFor(postfix, "setup", (instance) => ({
      argv: pythonCommand("-"),
      stdin: postfixSetupScript(instance, { node, scale }),
    })),
    ...jobsFor(postfix, "settings", (instance) => ({
      argv: ["/bin/sh", "-c", showPostfixSettingsScript, "postconf", ...findConfigFolderCommand(instance)],
    })),
  };
  // Encoding the jobs as JSON twice yields a string literal that is also valid in Python.
  return `import json\njobs = json.loads(${JSON.stringify(JSON.stringify(jobs))})\nseconds = ${scaleLimit(scale, jobTimeoutSeconds)}\n${readNodeScript(__dirname, "batch.py")}`;
}

const addressFamilyFlag = (ip: string): string => (isIPv6(ip) ? "-6" : "-4");

/** Creates one job for each item, named "PREFIX ITEM". */
function jobsFor(items: readonly string[], prefix: string, createJob: (item: string) => Job): Record<string, Job> {
  return Object.fromEntries(items.map((item) => [`${prefix} ${item}`, createJob(item)]));
}

/** Parses the results of a node's inspection commands. The data of commands that failed is omitted. */
export function parseNodeSnapshot(targets: InspectionTargets, results: JobResults): NodeSnapshot {
  const { units, addresses, stoppedAddresses: silent, agents, postfix } = targets;
  const stdoutOf = (name: string): string | undefined => {
    const result = results[name];
    return result?.code === 0 ? result.stdout : undefined;
  };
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
    postfix: new Map(
      postfix.flatMap((instance) => {
        const [folder, setup, settings] = ["folder", "setup", "settings"].map((prefix) =>
          stdoutOf(`${prefix} ${instance}`),
        );
        if (!folder || !setup || !settings) return [];
        const parsedSetup = JSON.parse(setup) as PostfixSetup;
        const snapshot = {
          folder: folder.trim().split("\n").at(-1)!,
          setup: parsedSetup,
          listeners: parseListeners(stdoutOf("listeners") ?? ""),
          settings: { parameters: parsePostconfOutput(settings), services: Object.values(parsedSetup.master) },
        };
        return [[instance, snapshot] as const];
      }),
    ),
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
