/** Compares the Postfix configurations of the nodes and describes their differences. */
import { X509Certificate } from "node:crypto";
import { readNodeScript } from "../common/nodeScripts";
import { findConfigFolderCommand } from "./instance";
import { findDifferingParameters, type MainChanges } from "./mainCf";
import { groupEntries } from "../common/groups";

/** The Postfix version, settings and referenced files of one node, as setup.py prints them. */
export interface PostfixSetup {
  readonly version: string;
  /** The node's own host names. Values that differ between nodes only in these names count as equal. */
  readonly names: readonly string[];
  /** The parameters that main.cf sets, as `postconf -n` prints them. */
  readonly main: Readonly<Record<string, string>>;
  /** The services as `postconf -M` prints them, keyed by "service/type". */
  readonly master: Readonly<Record<string, string>>;
  /**
   * The files that main.cf names, by path. A map is represented by its source file. Null means missing or unreadable.
   */
  readonly files: Readonly<Record<string, SetupFile | null>>;
}

export interface SetupFile {
  readonly sha256: string;
  /** The certificates that the file contains, in PEM format. */
  readonly certificates: readonly string[];
}

/**
 * Returns the source of the Python script that prints a node's `PostfixSetup` as JSON. The script reads only what the
 * login user may read. Of each file it prints only the hash and any certificates, which are public.
 */
export const postfixSetupScript = (instance: string): string =>
  `find = ${JSON.stringify(findConfigFolderCommand(instance))}\n${readNodeScript(__dirname, "setup.py")}`;

/** The values of the parameters that the program declares with `perNode`, keyed by node name. */
export type PerNodeValues = ReadonlyMap<string, MainChanges>;

/** Returns the `perNode` parameters that are declared for every node and have their declared value on every node. */
function findIntendedDifferences(setups: ReadonlyMap<string, PostfixSetup>, perNode: PerNodeValues): string[] {
  const [first, ...others] = [...setups].map(([node, { main }]) => {
    const declared = perNode.get(node) ?? {};
    const differing = findDifferingParameters(new Map(Object.entries(main)), declared);
    return Object.keys(declared).filter((name) => !differing.includes(name));
  });
  return (first ?? []).filter((name) => others.every((names) => names.includes(name)));
}

/**
 * Returns one line for each version, parameter, service or file that differs between the nodes. A line lists each value
 * with the nodes that have it.
 *
 * @param setups The setup of each node, keyed by node name.
 * @param perNode The declared per-node values. Differences that match them are intended, and are not reported.
 */
export function describeSetupDifferences(
  setups: ReadonlyMap<string, PostfixSetup>,
  perNode: PerNodeValues = new Map(),
): string[] {
  const allNodes = [...setups.keys()].sort();
  const intended = findIntendedDifferences(setups, perNode);
  const compare = (
    formatKey: (key: string) => string,
    valuesOf: (setup: PostfixSetup) => Readonly<Record<string, string>>,
    formatValue: (key: string, value: string) => string,
    nodesFor: (key: string) => string[] = () => allNodes,
  ): string[] => {
    const keys = new Set(allNodes.flatMap((node) => Object.keys(valuesOf(setups.get(node)!))));
    return [...keys].sort().flatMap((key) => {
      const nodes = nodesFor(key);
      // Compare the raw values before masking host names: a node may be called "mail", which occurs in many values.
      const isSame = new Set(nodes.map((node) => valuesOf(setups.get(node)!)[key])).size < 2;
      if (isSame) return [];
      const masked = (setup: PostfixSetup): string | undefined => maskHostNames(valuesOf(setup)[key], setup.names);
      const nodesByValue = groupEntries(nodes.map((node) => [masked(setups.get(node)!), node]));
      if (nodesByValue.size < 2) return [];
      const values = [...nodesByValue.values()].map((nodesWithValue) => {
        const value = valuesOf(setups.get(nodesWithValue[0]!)!)[key];
        return `${value === undefined ? "nothing" : formatValue(key, value)} on ${nodesWithValue.join(", ")}`;
      });
      return [`${formatKey(key)}: ${values.join("; ")}`];
    });
  };
  return [
    ...compare(
      () => "the version of Postfix",
      ({ version }) => ({ version }),
      (_, value) => value,
    ),
    ...compare(
      (name) => `main.cf, ${name}`,
      ({ main }) => main,
      (_, value) => (isSafeToPrint(value) ? `"${value}"` : "another value"),
      (name) => (intended.includes(name) ? [] : allNodes),
    ),
    ...compare(
      (name) => `master.cf, ${name}`,
      ({ master }) => master,
      (_, value) => (isSafeToPrint(value) ? `"${value}"` : "another value"),
    ),
    ...compare(
      (path) => path,
      ({ files }) =>
        Object.fromEntries(
          Object.entries(files).flatMap(([path, file]) =>
            file ? [[path, isPlaceholder(path) ? "" : JSON.stringify(file)] as const] : [],
          ),
        ),
      (path, text) => (isPlaceholder(path) ? "Debian's placeholder" : describeFile(JSON.parse(text) as SetupFile)),
      // A per-node parameter may name a different file on each node, so compare a file only among the nodes that name
      // it. If any other parameter names different files, that parameter is reported as a difference.
      (path) => allNodes.filter((node) => intended.length === 0 || path in setups.get(node)!.files),
    ),
  ];
}

/** Whether the file is Debian's self-signed certificate or its key, which differ on each machine by design. */
const isPlaceholder = (path: string): boolean => /^\/etc\/ssl\/\w+\/ssl-cert-snakeoil\.(pem|key)$/.test(path);

/** Whether a value may appear in a message. A `static:` or `inline:` table in the value may contain a password. */
function isSafeToPrint(value: string): boolean {
  return !/\b(static|inline):/.test(value);
}

/**
 * Replaces a node's own host names in a value with a placeholder, so that the values of different nodes can be
 * compared.
 */
function maskHostNames(value: string | undefined, names: readonly string[]): string | undefined {
  if (value === undefined) return undefined;
  return [...names]
    .sort((a, b) => b.length - a.length)
    .filter((name) => name !== "" && name !== "localhost")
    .reduce((text, name) => text.replaceAll(name, "\0"), value);
}

/** Describes a file by its first certificate, or by its hash if it has no readable certificate. */
function describeFile({ sha256, certificates }: SetupFile): string {
  const [first] = certificates;
  if (first === undefined) return `content ${sha256.slice(0, 12)}`;
  try {
    const { fingerprint256, validTo } = new X509Certificate(first);
    return `the certificate ${fingerprint256.slice(0, 17)}... until ${validTo}`;
  } catch {
    return `content ${sha256.slice(0, 12)}`;
  }
}
