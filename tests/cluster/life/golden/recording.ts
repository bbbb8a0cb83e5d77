/**
 * A recording is a state together with the cluster that it describes. record.ts writes these files, and nobody edits them:
 *
 * - NAME.json: the state, without the lab's keys and the credentials of a Cluster
 * - NAME.program.txt: the program
 * - NAME.before.xml and NAME.cib.xml: the CIB's configuration before and after the program ran. A program that
 *   forms its cluster has no NAME.before.xml.
 * - NAME.cluster.json: what the cluster had outside of that configuration
 */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { execOnNode, type Lab, type Suite } from "../../../../lab";
import { installFenceAgentFor } from "../../everyType/program";
import { waitUntilIdle } from "../../everyType/snapshot";
import { removeDefaultClusters, startEmptyCluster } from "../../../../harness/formation/byHand";
import { onEveryNode, onNode } from "../../../../harness/cluster";
import { withCredentials, type Credentials } from "./credentials";

/** The names of the recordings. "format-2" was written by commit 4d8eda8; later ones name their commit. */
export const recordings: readonly string[] = [
  "format-2",
  "format-3",
  "format-4",
  "format-5",
  "format-6",
  "format-7",
  "format-8",
  "format-9",
  "format-10",
  "format-11",
];

/** A member whose group the recorded program does not declare. It keeps the mark `pulumi-staged` in the CIB. */
export const waitingMember = { id: "waiting", group: "later" };

export interface RecordedFile {
  path: string;
  /** "user:group" */
  owner: string;
  mode: string;
  /** Missing for a table that postmap has built from the file of the same name without the extension. */
  content?: string;
  /** Set if the file is binary, and `content` has it in base64. */
  isBase64?: boolean;
}

export interface RecordedNode {
  /** The files that the program wrote. */
  files: RecordedFile[];
  /** The systemd services that the program disabled. */
  disabledUnits: string[];
}

export interface RecordedCluster {
  /** The commit whose provider wrote the state. */
  commit?: string;
  suite: Suite;
  grantedTickets: string[];
  nodes: Record<string, RecordedNode>;
}

export interface Recording {
  name: string;
  program: string;
  /** Undefined if the program has formed the cluster. */
  configurationBefore: string | undefined;
  configuration: string;
  cluster: RecordedCluster;
}

export function recordingFiles(name: string) {
  const file = (ending: string) => join(__dirname, `${name}.${ending}`);
  return {
    state: file("json"),
    program: file("program.txt"),
    configurationBefore: file("before.xml"),
    configuration: file("cib.xml"),
    cluster: file("cluster.json"),
  };
}

export function readRecording(name: string): Recording {
  const files = recordingFiles(name);
  const read = (path: string) => readFileSync(path, "utf8");
  return {
    name,
    program: read(files.program),
    configurationBefore: existsSync(files.configurationBefore) ? read(files.configurationBefore) : undefined,
    configuration: read(files.configuration),
    cluster: JSON.parse(read(files.cluster)) as RecordedCluster,
  };
}

/** The properties that Pacemaker sets itself. They describe one lab, so a recording leaves them out. */
const pacemakerProperties =
  /^ *<nvpair [^>]*name="(cluster-name|cluster-infrastructure|dc-version|have-watchdog|last-lrm-refresh)"[^>]*\/>\n/gm;

const queryConfiguration = (lab: Lab) => onNode(lab, "node-01", "cibadmin", "--query", "--scope", "configuration");

/** The lab's configuration, as a recording stores it. */
export async function exportConfiguration(lab: Lab): Promise<string> {
  return (await queryConfiguration(lab)).replace(pacemakerProperties, "");
}

async function pipeTo(lab: Lab, node: string, argv: string[], stdin: string) {
  const { code, stderr } = await execOnNode(lab, node, argv, { stdin });
  assert.equal(code, 0, `${argv.join(" ")} on ${node}: ${stderr}`);
}

/** Gives the lab a stored configuration, and keeps the properties that Pacemaker has set. */
export async function replaceConfiguration(lab: Lab, stored: string): Promise<void> {
  const kept = (await queryConfiguration(lab)).match(pacemakerProperties) ?? [];
  await pipeTo(
    lab,
    "node-01",
    ["cibadmin", "--replace", "--scope", "configuration", "--xml-pipe"],
    stored.replace(/<cluster_property_set id="cib-bootstrap-options">\n/, (start) => start + kept.join("")),
  );
}

async function restoreNode(lab: Lab, node: string, { files, disabledUnits }: RecordedNode): Promise<void> {
  await onNode(lab, node, "systemctl", "disable", "--now", ...disabledUnits);
  await restoreFiles(lab, node, files);
}

export async function restoreFiles(lab: Lab, node: string, files: readonly RecordedFile[]): Promise<void> {
  // The files are sorted by path, so a table comes after its source.
  for (const { path, owner, mode, content, isBase64 } of files) {
    const write = content === undefined ? 'postmap "${1%.*}"' : `${isBase64 ? "base64 -d" : "cat"} >"$1"`;
    const script = `umask 022; mkdir -p "\${1%/*}"; ${write}; chown "$2" "$1"; chmod "$3" "$1"`;
    const argv = ["/bin/sh", "-ec", script, "restore", path, owner, mode];
    await pipeTo(lab, node, argv, content ?? "");
  }
  if (files.some(({ path }) => path.startsWith("/etc/systemd/"))) await onNode(lab, node, "systemctl", "daemon-reload");
}

/** Makes a fresh lab the recorded cluster without the provider, and waits until Pacemaker has started everything. */
export async function restoreCluster(t: TestContext, lab: Lab, { cluster, configuration }: Recording): Promise<void> {
  await installFenceAgentFor(t, lab);
  const restored = Object.entries(cluster.nodes).map(([name, node]) => {
    // A reset of the lab restores /etc/postfix and enables Postfix again.
    const others = node.files.map(({ path }) => path).filter((path) => !path.startsWith("/etc/postfix/"));
    t.after(() => onNode(lab, name, "rm", "-f", ...others));
    return restoreNode(lab, name, node);
  });
  await Promise.all(restored);
  for (const ticket of cluster.grantedTickets)
    await onNode(lab, "node-01", "crm_ticket", "-t", ticket, "--grant", "-f");
  await replaceConfiguration(lab, configuration);
  await waitUntilIdle(lab);
}

/** Like `restoreCluster`, for a recording with a Cluster, on machines that have the packages. */
export async function restoreFormedCluster(lab: Lab, recording: Recording, credentials: Credentials): Promise<void> {
  await removeDefaultClusters(lab);
  const { nodes } = JSON.parse(withCredentials(JSON.stringify(recording.cluster), credentials)) as RecordedCluster;
  await Promise.all(Object.entries(nodes).map(([name, node]) => restoreNode(lab, name, node)));
  await startEmptyCluster(lab);
  await replaceConfiguration(lab, recording.configuration);
  await waitUntilIdle(lab);
}

/** By node, the inode and the change time of each recorded file. The agents have whatever files are installed now. */
export function fingerprintFiles(lab: Lab, { cluster }: Recording): Promise<Record<string, string>> {
  const paths = Object.values(cluster.nodes)
    .flatMap(({ files }) => files)
    .filter(({ path }) => !path.startsWith("/usr/lib/ocf/lib/"))
    .map(({ path }) => `'${path}'`);
  const modules = "$(find /usr/lib/ocf/lib -type f -path '*/pulumi-pacemaker/*' | sort)";
  return onEveryNode(lab, `stat -c '%n %i %z' ${[...new Set(paths)].join(" ")} ${modules}`);
}
