/** What a node is asked for `pulumi-pacemaker lint`, all by one command, and how its answers are read. */
import { createHash } from "node:crypto";
import { isIPv6 } from "node:net";
import {
  servicesIn,
  type Evidence,
  type NodeLook,
  type UnitLook,
} from "../evidence";
import { heldAddress } from "../../model/addresses";
import { isFencing } from "../../model/cib";
import { managersIn } from "../../model/managers";
import { parseAddresses, showAddresses } from "../../model/network";
import { parseUnit, startProperties, unitProperties } from "../../model/unit";
import { greetingParameters, parseParameters } from "../../postfix/hotStandby";
import { findFolder, instanceOf, noNetworks } from "../../postfix/instance";
import { pythonSetup, type Setup } from "../../postfix/sync";
import { pythonCommand } from "../../common/python";
import { shipped } from "../../common/nodeScripts";

interface Job {
  readonly argv: readonly string[];
  readonly stdin?: string;
}

export interface Answer {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export type Answers = Readonly<Record<string, Answer | undefined>>;

/** What of a cluster the nodes are asked about. */
export interface Subjects {
  /** With their suffix. */
  readonly units: readonly string[];
  readonly addresses: readonly string[];
  /** Those of the addresses that run nowhere. */
  readonly silent: readonly string[];
  /** By agent: its file. */
  readonly agents: ReadonlyMap<string, string>;
  /** The instances of Postfix that the cluster runs. */
  readonly postfix: readonly string[];
}

export function subjectsIn(evidence: Evidence): Subjects {
  const { cib, status } = evidence;
  const services = servicesIn(evidence);
  const held = services.flatMap((found) => {
    const ip = heldAddress(found);
    return ip === undefined ? [] : [{ ip, id: found.id }];
  });
  const devices = [...cib.primitives.values()].filter(isFencing);
  const instances = services.flatMap(
    ({ agent }) =>
      instanceOf(agent.startsWith("systemd:") ? agent.slice(8) : "") ?? [],
  );
  return {
    units: unique(
      managersIn(cib, "")
        .filter(({ kind }) => kind !== "perhaps")
        .flatMap(({ units }) => units),
    ),
    addresses: unique(held.map(({ ip }) => ip)),
    silent: unique(
      held
        .filter(({ id }) => status.resources.get(id)?.nodes.length === 0)
        .map(({ ip }) => ip),
    ),
    agents: new Map(
      [...services, ...devices].flatMap(({ agent }) => {
        const file = fileOf(agent);
        return file === undefined ? [] : [[agent, file] as const];
      }),
    ),
    postfix: unique(instances),
  };
}

const unique = (all: readonly string[]): string[] => [...new Set(all)].sort();

function fileOf(agent: string): string | undefined {
  const [standard, ...names] = agent.split(":");
  if (standard === "ocf")
    return `/usr/lib/ocf/resource.d/${names.length < 2 ? `heartbeat/${names[0]}` : names.join("/")}`;
  return standard === "stonith" ? `/usr/sbin/${names.join("/")}` : undefined;
}

/**
 * Shows the units, those that start them, and those that start the services among these, which may be wrappers. systemd
 * separates units by an empty line. In a list, it quotes a name that has a backslash, and doubles the backslash.
 */
const showUnits = String.raw`set -f
show() { systemctl show --property=${[...unitProperties, "TimeoutStopUSec"].join(",")} -- "$@"; }
starters() {
  [ $# = 0 ] || systemctl show --property=${Object.values(startProperties).join(",")} --value -- "$@" |
    tr ' ' '\n' | sed 's/"//g; s/\\\\/\\/g' | sort -u
}
show "$@" && direct=$(starters "$@")
all=$({ printf '%s\n' $direct; starters $(printf '%s\n' $direct | grep '\.service$'); } | sort -u)
[ -z "$all" ] || { echo; show $all; }`;

const showSettings = `folder=$("$@") && exec postconf -c "$folder" ${noNetworks} -x ${greetingParameters.join(" ")}`;

/** The text that python3 runs on a node. */
export function script(subjects: Subjects): string {
  const { units, addresses, silent, agents, postfix } = subjects;
  const jobs: Record<string, Job> = {
    addresses: { argv: showAddresses },
    pacemaker: { argv: ["pacemakerd", "--version"] },
    agents: { argv: ["sha256sum", "--", ...new Set(agents.values())] },
    ...(units.length > 0 && {
      units: { argv: ["/bin/sh", "-c", showUnits, "units", ...units] },
    }),
    ...named(units, "unit", (unit) => ({
      argv: ["systemctl", "cat", "--", unit],
    })),
    ...named(addresses, "route", (ip) => ({
      argv: ["ip", familyOf(ip), "-json", "route", "show", "match", ip],
    })),
    ...named(silent, "ping", (ip) => ({
      argv: ["ping", familyOf(ip), "-c", "1", "-W", "1", "--", ip],
    })),
    ...named(postfix, "folder", (instance) => ({ argv: findFolder(instance) })),
    ...named(postfix, "setup", (instance) => ({
      argv: pythonCommand("-"),
      stdin: pythonSetup(instance),
    })),
    ...named(postfix, "settings", (instance) => ({
      argv: [
        "/bin/sh",
        "-c",
        showSettings,
        "postconf",
        ...findFolder(instance),
      ],
    })),
  };
  // What is a text in JSON twice over is one in Python as well.
  return `import json\njobs = json.loads(${JSON.stringify(JSON.stringify(jobs))})\n${shipped(__dirname, "batch.py")}`;
}

const familyOf = (ip: string): string => (isIPv6(ip) ? "-6" : "-4");

function named(
  all: readonly string[],
  kind: string,
  job: (one: string) => Job,
): Record<string, Job> {
  return Object.fromEntries(all.map((one) => [`${kind} ${one}`, job(one)]));
}

/** Reads what a node has answered. What it could not say is left out. */
export function lookFrom(subjects: Subjects, answers: Answers): NodeLook {
  const { units, addresses, silent, agents, postfix } = subjects;
  const said = (name: string): string | undefined => {
    const answer = answers[name];
    return answer?.code === 0 ? answer.stdout : undefined;
  };
  return {
    units: unitsIn(said("units") ?? ""),
    addresses: parseAddresses(said("addresses") ?? "[]"),
    routed: new Set(
      addresses.filter((ip) => isRouted(said(`route ${ip}`) ?? "[]")),
    ),
    answering: new Set(silent.filter((ip) => said(`ping ${ip}`) !== undefined)),
    versions: new Map([
      ...versionOf(said("pacemaker")),
      ...hashesOf(agents, answers.agents),
      ...units.flatMap((unit) => textOf(unit, answers[`unit ${unit}`])),
    ]),
    postfix: new Map(
      postfix.flatMap((instance) => {
        const [folder, setup, settings] = [
          ...["folder", "setup", "settings"],
        ].map((kind) => said(`${kind} ${instance}`));
        if (!folder || !setup || !settings) return [];
        const found = JSON.parse(setup) as Setup;
        const look = {
          folder: folder.trim().split("\n").at(-1)!,
          setup: found,
          settings: {
            parameters: parseParameters(settings),
            services: Object.values(found.master),
          },
        };
        return [[instance, look] as const];
      }),
    ),
  };
}

function unitsIn(text: string): UnitLook[] {
  const blocks = text.split(/\n\s*\n/).filter((block) => block.includes("Id="));
  return blocks.map((block) => ({
    ...parseUnit("", block),
    stopMilliseconds: parseSpan(
      /^TimeoutStopUSec=(.*)$/m.exec(block)?.[1] ?? "",
    ),
  }));
}

const spans: Readonly<Record<string, number>> = {
  ...{ ms: 1, s: 1000, min: 60_000, h: 3_600_000, d: 86_400_000 },
};

/** Milliseconds of a time as systemd prints it: "1min 30s", "infinity"; NaN where it is none. */
export function parseSpan(text: string): number {
  if (text === "infinity") return Infinity;
  const parts = [...text.matchAll(/([\d.]+)([a-z]+)/g)];
  return parts.length === 0
    ? NaN
    : parts.reduce(
        (sum, [, number, unit]) => sum + Number(number) * (spans[unit!] ?? 0),
        0,
      );
}

interface Route {
  readonly dst?: string;
  readonly gateway?: string;
  /** A gateway of the other address family. */
  readonly via?: object;
  /** Several gateways. */
  readonly nexthops?: readonly object[];
  /** Of what a router has announced: the kernel makes that route too. */
  readonly expires?: number;
  readonly protocol?: string;
}

/** The kernel makes the routes of a node's addresses, the cluster's included: only another one says more than these. */
function isRouted(text: string): boolean {
  const routes = JSON.parse(text.trim() || "[]") as Route[];
  return routes.some(
    ({ gateway, via, nexthops, protocol, expires }) =>
      (gateway ?? via ?? nexthops) === undefined &&
      (protocol !== "kernel" || expires !== undefined),
  );
}

function versionOf(text: string | undefined): [string, string][] {
  const [, version] = /^Pacemaker (\S+)/.exec(text ?? "") ?? [];
  return version === undefined ? [] : [["pacemaker", version]];
}

/** sha256sum says what it has found, also where it has not found all. What it may not read is not known. */
function hashesOf(
  agents: Subjects["agents"],
  answer: Answer | undefined,
): [string, string | undefined][] {
  const { stdout = "", stderr = "" } = answer ?? {};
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
 * The unit's files, without their paths, which differ where /lib is no link to /usr/lib; and without those in /run: Pacemaker
 * itself puts one there while it runs the unit.
 */
function textOf(
  unit: string,
  answer: Answer | undefined,
): [string, string | undefined][] {
  if (answer?.code === 0) {
    const files = answer.stdout
      .split(/^(?=# \/)/m)
      .filter((file) => !file.startsWith("# /run/"))
      .map((file) => file.replace(/^# \/.*\n/, "").trim());
    return [[unit, digest(files.join("\n"))]];
  }
  return answer?.stderr.includes("No files found") ? [[unit, undefined]] : [];
}

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 12);
}
