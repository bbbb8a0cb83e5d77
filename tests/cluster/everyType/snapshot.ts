/** What Pacemaker's tools and the nodes report about the objects of the program, read without the provider. */
import type { Lab } from "../../../lab";
import { cib, configuration, onEveryNode, onNode } from "../../../harness/cluster";
import { all, one, parseXml, type Element } from "../../../harness/cluster/xml";
import { synchronizedFile } from "./program";

/** Shell commands that print one fact about a node each. */
const probes = {
  addresses: "ip -o -4 address show | awk '{ print $4 }'",
  listeners: "ss -Hltn | awk '{ print $4 }'",
  nginx: "systemctl is-active nginx",
  postfixAtBoot: "systemctl is-enabled postfix",
  messageSizeLimit: "postconf -h message_size_limit",
  transport: "postmap -q example.org /etc/postfix/transport",
  file: `stat -c %a ${synchronizedFile} && cat ${synchronizedFile}`,
};

type NodeFacts = Record<keyof typeof probes, string> & { name: string };

export interface Snapshot {
  configuration: Element;
  /** The output of crm_mon. */
  status: Element;
  nodes: NodeFacts[];
}

/** Waits for an idle cluster first, so that the status and the nodes are read in the same situation. */
export async function takeSnapshot(lab: Lab): Promise<Snapshot> {
  await waitUntilIdle(lab);
  const script = Object.entries(probes)
    .map(([name, command]) => `echo ${name} $({ ${command}; } 2>/dev/null)`)
    .join("\n");
  const [document, status, printed] = await Promise.all([
    cib(lab),
    onNode(lab, "node-01", "crm_mon", "-1r", "--output-as=xml"),
    onEveryNode(lab, script),
  ]);
  const nodes = Object.entries(printed).map(([name, text]) => {
    const facts = text
      .trim()
      .split("\n")
      .map((line) => line.split(" "))
      .map(([probe, ...words]) => [probe, words.join(" ")]);
    return { name, ...Object.fromEntries(facts) } as NodeFacts;
  });
  return { configuration: one(document, "configuration"), status: parseXml(status), nodes };
}

/** The element of the configuration with this tag name and id. */
export function element(snapshot: Snapshot, name: string, id: string): Element | undefined {
  return all(snapshot.configuration, name).find(({ attributes }) => attributes.id === id);
}

/** The nodes on which a primitive, or an instance of it, is started and has not failed. */
export function startedOn(snapshot: Snapshot, id: string): string[] {
  return all(snapshot.status, "resource")
    .filter(({ attributes: { id: found, role, failed } }) => {
      return found === id && role === "Started" && failed === "false";
    })
    .flatMap((resource) => all(resource, "node"))
    .map(({ attributes }) => attributes.name ?? "")
    .sort();
}

/** Waits until Pacemaker has no action left to run. */
export async function waitUntilIdle(lab: Lab): Promise<void> {
  await onNode(lab, "node-01", "crm_resource", "--wait");
}

/**
 * The configuration as `configuration` prints it, without the optional sections that are empty. pcs leaves those behind
 * when it deletes their last child, and they have no effect.
 */
export async function effectiveConfiguration(lab: Lab): Promise<string> {
  const optional = /^<(acls|alerts|tags|fencing-topology|rsc_defaults|op_defaults|utilization)[ >]/;
  const lines = (await configuration(lab)).split("\n");
  const depth = (line = "") => line.length - line.trimStart().length;
  return lines
    .filter((line, index) => {
      const isEmpty = depth(lines[index + 1]) <= depth(line);
      return !(isEmpty && optional.test(line.trimStart()));
    })
    .join("\n");
}
