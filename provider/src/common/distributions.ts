/**
 * Reads the table of what differs between distributions. It is in the Python package, so that the nodes get it too.
 *
 * A node may mix the habits of several families. So look for a path in the places of all families, and choose one
 * family only for the name of a package or for a command.
 */
import { join } from "node:path";
import { readNodeScript } from "./nodeScripts";
import { quoteArgv } from "./quote";

/** One family of distributions. Debian includes Ubuntu, and RHEL includes its rebuilds and Fedora. */
export interface Distribution {
  readonly name: string;
  /** A file that only this family has. */
  readonly releaseFile: string;
  readonly packageManager: "apt" | "dnf";
  /** The program by which the package manager is recognized. */
  readonly packageTool: string;
  readonly installCommand: string;
  /** The packages, by the program or the feature that they provide. */
  readonly packages: Readonly<
    Record<"authorities" | "dovecot" | "nft" | "placeholder" | "saslauthd" | "saslLdap" | "saslSql" | "ss", string>
  >;
  /** What a cluster node needs besides Pacemaker, corosync and pcs. */
  readonly clusterPackages: readonly string[];
  /** The packages that Ubuntu has split. The former name is transitional, virtual or absent, depending on the release. */
  readonly splitPackages: Readonly<Record<string, readonly string[]>>;
  /** The package of each table type that Postfix's own package lacks. */
  readonly tablePackages: Readonly<Record<string, string>>;
  /** The package of each plugin of Cyrus SASL that has mechanisms. The key "plain" stands for libplain.so. */
  readonly saslPackages: Readonly<Record<string, string>> & { readonly plain: string };
  /** Where Cyrus SASL searches for smtpd.conf, unless Postfix names other folders. */
  readonly saslConfigFolders: readonly string[];
  /** Patterns, as for the shell. */
  readonly saslPluginFolders: readonly string[];
  /** The files with all authorities that the system trusts. The first is the usual name. */
  readonly authorityBundles: readonly [string, ...string[]];
  readonly authorityFolders: readonly [string, ...string[]];
  /** Where an administrator adds authorities, before `updateAuthoritiesCommand`. */
  readonly localAuthorityFolders: readonly [string, ...string[]];
  /** The patterns of the files in which the package has the public authorities. */
  readonly publicAuthorities: readonly string[];
  readonly updateAuthoritiesCommand: string;
  /** The self-signed certificate that a package makes on each machine. */
  readonly placeholder: {
    readonly certificate: string;
    readonly key: string;
    /** A part of its subject. Null if the file's name says what it is, so that any self-signed one counts. */
    readonly subject: string | null;
  };
  readonly postfixDaemonFolder: string;
  /** The script that fills Postfix's chroot jail. */
  readonly jailScript: string | null;
  /** The script with which an administrator can fill the jail. Postfix's unit runs it if it exists. */
  readonly jailHook: string | null;
  /** The script with which Postfix's unit builds the tables of aliases, if the installation does not. */
  readonly aliasScript: string | null;
  readonly pacemakerDaemonFolder: string;
  readonly sbdSettingsFile: string;
  /** The patterns of the files that configure addresses, apart from those of systemd and NetworkManager. */
  readonly networkFiles: readonly string[];
  /** The interpreter of the system's own tools, if a machine may lack `python3`. */
  readonly systemPython: string | null;
}

export const { debian, rhel } = JSON.parse(
  readNodeScript(join(__dirname, "../node/pulumi_pacemaker"), "distributions.json"),
) as Readonly<Record<"debian" | "rhel", Distribution>>;

/** A machine belongs to the first family whose `packageTool` it has. */
export const distributions: readonly Distribution[] = [debian, rhel];

/** Returns the values that any family has, each once. */
export function ofAnyDistribution(select: (family: Distribution) => string | readonly string[] | null): string[] {
  return [...new Set(distributions.flatMap((family) => select(family) ?? []))];
}

export const isAuthorityBundle = (path: string): boolean =>
  distributions.some(({ authorityBundles }) => authorityBundles.includes(path));

/** Returns the package of a table type. All families that have one give it the same name. */
export const tablePackage = (type: string): string =>
  ofAnyDistribution(({ tablePackages }) => tablePackages[type] ?? null)[0] ?? `postfix-${type}`;

/** Returns a shell command that prints the value of the machine's own family, or `otherwise` if it has none. */
export function printOwnValue(select: (family: Distribution) => string, otherwise: string): string {
  const branches = distributions.map(
    (family) => `command -v ${family.packageTool} >/dev/null; then echo ${quoteArgv([select(family)])}`,
  );
  return `if ${branches.join("; elif ")}; else echo ${quoteArgv([otherwise])}; fi`;
}
