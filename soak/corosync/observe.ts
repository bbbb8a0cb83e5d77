/** Reads the machines with the tools of corosync and Pacemaker. A query that fails is recorded as a failure. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { execOnNode, type Lab } from "../../lab";
import { namesOf, shell } from "../../harness/formation/support";
import { onEveryNode } from "../../harness/cluster";
import { all, one, parseXml } from "../../harness/cluster/xml";
import { serviceNode } from "./program";

export type Reading<T> = { readonly value: T } | { readonly failure: string };

/** The output of corosync-cmapctl, by key. */
export type Cmap = Readonly<Record<string, string>>;

export interface Votes {
  readonly expected: number;
  readonly total: number;
  readonly flags: readonly string[];
}

export interface NodeState {
  readonly name: string;
  readonly running: Reading<Cmap>;
  /** The map of a second corosync that was started from the node's file. */
  readonly restarted: Reading<Cmap>;
  readonly votes: Reading<Votes>;
}

export interface PacemakerState {
  /** All nodes that Pacemaker knows. */
  readonly nodes: readonly string[];
  /** Those that are online and not in standby. */
  readonly active: readonly string[];
  readonly isInMaintenance: boolean;
  /** The names and ids in the CIB that only an unfinished change has. */
  readonly marks: readonly string[];
}

/** What is compared before and after an `up`. */
export interface Snapshot {
  /** By machine: the checksums of corosync.conf and of its key. */
  readonly files: Readonly<Record<string, string>>;
  /** The pid of Postfix's master on the service's node. It is empty if there is none. */
  readonly masterPid: string;
}

export interface ClusterState {
  readonly nodes: readonly NodeState[];
  readonly pacemaker: Reading<PacemakerState>;
  /** The machines that have the mark of an unfinished step. */
  readonly pending: readonly string[];
}

function attempt<T>(query: Promise<T>): Promise<Reading<T>> {
  return query.then(
    (value) => ({ value }),
    (error: Error) => ({ failure: error.message.trim() }),
  );
}

export function parseCmap(text: string): Cmap {
  return Object.fromEntries([...text.matchAll(/^(\S+) \(\w+\) = (.*)$/gm)].map(([, key, value]) => [key!, value!]));
}

export function parseVotes(text: string): Votes {
  const field = (name: string): string => {
    const found = new RegExp(`^${name}:(.*)$`, "m").exec(text);
    if (!found) throw new Error(`corosync-quorumtool printed no "${name}": ${text}`);
    return found[1]!.trim();
  };
  return {
    expected: Number(field("Expected votes")),
    total: Number(field("Total votes")),
    flags: field("Flags").split(/\s+/),
  };
}

/** corosync-quorumtool also fails when there is no quorum, so its output decides. */
export async function readVotes(lab: Lab, node: string): Promise<Votes> {
  return parseVotes(await shell(lab, node, "corosync-quorumtool -s 2>&1 || true"));
}

/** `corosync -t` exits before votequorum reads its options, so only a real start proves that a file is usable. */
export async function trialStart(lab: Lab, node: string): Promise<Cmap> {
  const { address } = lab.nodes.find(({ name }) => name === node)!;
  const unshare = ["unshare", "--net", "--mount", "--ipc", "--pid", "--kill-child", "--mount-proc"];
  const { code, stdout, stderr } = await execOnNode(lab, node, [...unshare, "sh", "-s", address], {
    stdin: readFileSync(join(__dirname, "trialStart.sh"), "utf8"),
    timeoutMs: 90_000,
  });
  if (code !== 0) throw new Error(`the trial ended with code ${code}: ${stderr}`);
  return parseCmap(stdout);
}

export async function readPacemaker(lab: Lab): Promise<PacemakerState> {
  const node = namesOf(serviceNode)[0]!;
  const status = parseXml(await shell(lab, node, "crm_mon --output-as=xml"));
  const configuration = await shell(lab, node, "cibadmin --query --scope configuration");
  const nodes = all(all(status, "nodes")[0]!, "node").map(({ attributes }) => attributes);
  return {
    nodes: nodes.map(({ name }) => name!).sort(),
    active: nodes
      .flatMap(({ name, online, standby }) => (online === "true" && standby === "false" ? name! : []))
      .sort(),
    isInMaintenance: one(status, "cluster_options").attributes["maintenance-mode"] === "true",
    marks: [...new Set(configuration.match(/pulumi-(maintenance|joining)[\w.-]*/g))],
  };
}

export async function takeSnapshot(lab: Lab): Promise<Snapshot> {
  return {
    files: await onEveryNode(
      lab,
      'for file in /etc/corosync/corosync.conf /etc/corosync/authkey; do [ ! -e "$file" ] || sha256sum "$file"; done',
    ),
    masterPid: (await shell(lab, namesOf(serviceNode)[0]!, "pgrep -x master || [ $? -eq 1 ]")).trim(),
  };
}

export async function observeCluster(lab: Lab, names: readonly string[]): Promise<ClusterState> {
  const pacemaker = await attempt(readPacemaker(lab));
  const marks = await onEveryNode(lab, "[ ! -e /var/lib/pulumi-pacemaker/cluster/pending ] || echo pending");
  const nodes: NodeState[] = [];
  // One trial runs at a time, because each corosync locks its memory and has a high priority.
  for (const name of names)
    nodes.push({
      name,
      votes: await attempt(readVotes(lab, name)),
      running: await attempt(shell(lab, name, "corosync-cmapctl").then(parseCmap)),
      restarted: await attempt(trialStart(lab, name)),
    });
  return { nodes, pacemaker, pending: Object.keys(marks).filter((name) => marks[name] !== "") };
}
