/** Parses what machines/setup/inspect.sh reports about a machine, which may or may not be a cluster node. */
import { distributions, rhel, type Distribution } from "../../common/distributions";
import { parseSbdSettings, type SbdSettings } from "./watchdog";

export const versionedPrograms = ["pacemaker", "corosync", "pcs"] as const;

export type Versions = Partial<Record<(typeof versionedPrograms)[number], string>>;

/** A step that was begun on a machine. Its name stays in a file there until the step is complete. */
export type PendingStep = "form" | "join" | "leave" | "reload" | "restart" | "addresses";

export interface MachineFacts {
  readonly hostName: string;
  /** The least and the most by which its clock can be ahead of ours, in seconds. */
  readonly clockOffset: readonly [number, number];
  /** The addresses of its interfaces. */
  readonly addresses: readonly string[];
  /** Its corosync addresses that an earlier run has marked, because they have left `connection.hosts`. */
  readonly unnamedAddresses: readonly string[];
  readonly packageManager: "apt" | "dnf" | undefined;
  readonly installedPackages: ReadonlySet<string>;
  /** The names that an installed package provides, such as mail-transport-agent. */
  readonly providedPackages: ReadonlySet<string>;
  /** The real packages that apt knows from its lists as they are, or has installed. Empty with dnf. */
  readonly offeredPackages: ReadonlySet<string>;
  readonly hasCloudInit: boolean;
  /** The installed versions, or else those that apt would install. */
  readonly versions: Versions;
  /** The text of corosync.conf. Undefined if there is none, or if it is the file of Debian's package. */
  readonly conf: string | undefined;
  /** A digest of corosync's key. Empty if there is no key. */
  readonly keyDigest: string;
  /** The ids of the primitives in its copy of the CIB. */
  readonly resources: readonly string[];
  /** Whether its copy of the CIB has `maintenance-mode` set. */
  readonly isInMaintenance: boolean;
  /** The URN of the Cluster that created the cluster with this key. */
  readonly owner: string | undefined;
  readonly pending: PendingStep | undefined;
  /** Among the units of the cluster stack. */
  readonly activeUnits: ReadonlySet<string>;
  readonly enabledUnits: ReadonlySet<string>;
  /** Whether a quorum device gives its vote to this node. */
  readonly hasDeviceVote: boolean;
  readonly sbd: SbdSettings;
  readonly isSoftdogLoaded: boolean;
  /** The value of `stonith-watchdog-timeout` in its copy of the CIB. */
  readonly watchdogProperty: string | undefined;
  /** The text of the rules that close the cluster's ports, if a Cluster has installed them. */
  readonly portRules: string | undefined;
  /** Whether these rules are loaded, and their unit runs and is enabled. */
  readonly keepsPortRules: boolean;
  /** Whether it has our exclusions for needrestart. */
  readonly hasRestartExclusions: boolean;
}

/**
 * @param output lines that consist of a name and a value
 * @param startedAt when the script was sent, in milliseconds since the epoch
 * @param endedAt when its output arrived
 */
export function parseMachineFacts(output: string, startedAt: number, endedAt: number): MachineFacts {
  const lines = output.split("\n");
  const all = (name: string): string[] =>
    lines.filter((line) => line.startsWith(`${name} `)).map((line) => line.slice(name.length + 1).trim());
  const one = (name: string): string | undefined => all(name)[0];
  const decoded = (name: string): string | undefined => {
    const value = one(name);
    return value === undefined ? undefined : Buffer.from(value, "base64").toString();
  };
  const clock = Number(one("clock"));
  return {
    hostName: one("host-name") ?? "",
    clockOffset: [clock - endedAt / 1000, clock - startedAt / 1000],
    addresses: all("address"),
    unnamedAddresses: all("unnamed"),
    packageManager: one("package-manager") as MachineFacts["packageManager"],
    installedPackages: new Set(all("installed")),
    providedPackages: new Set(all("provided")),
    offeredPackages: new Set(all("offered")),
    hasCloudInit: one("cloud-init") === "yes",
    versions: Object.fromEntries(
      versionedPrograms.flatMap((program) => {
        // Debian's versions may have an epoch in front.
        const [, version] = /^(?:\d+:)?(\d+(?:\.\d+)*)/.exec(one(`version-${program}`) ?? "") ?? [];
        return version === undefined ? [] : [[program, version]];
      }),
    ),
    conf: decoded("conf"),
    keyDigest: one("key-digest") ?? "",
    resources: all("resource"),
    isInMaintenance: one("maintenance") === "yes",
    owner: decoded("owner"),
    pending: one("pending") as PendingStep | undefined,
    activeUnits: new Set(all("active")),
    enabledUnits: new Set(all("enabled")),
    hasDeviceVote: one("device-vote") === "yes",
    sbd: parseSbdSettings(all("sbd"), one("softdog") === "yes"),
    isSoftdogLoaded: one("softdog-loaded") === "yes",
    watchdogProperty: one("watchdog-property"),
    portRules: decoded("port-rules"),
    keepsPortRules: one("keeps-port-rules") === "yes",
    hasRestartExclusions: one("restart-exclusions") === "yes",
  };
}

export const familyOf = ({ packageManager }: MachineFacts): Distribution =>
  distributions.find((one) => one.packageManager === packageManager) ?? rhel;

/** The packages of a cluster node. */
export const stackPackages = (facts: MachineFacts): string[] => [
  ...versionedPrograms,
  ...familyOf(facts).clusterPackages,
];

/** The packages with which a machine of this family keeps the cluster's ports closed. */
export const portRulePackages = ({ packages, systemPython }: Distribution): string[] => [
  packages.nft,
  ...(systemPython === null ? ["python3"] : []),
];
