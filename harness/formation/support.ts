/** What the tests of Cluster share. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { Lab } from "../../lab";
import { makeProject, onNode, Prober, type Project } from "../cluster";
import { all, parseXml } from "../cluster/xml";

/** Installing packages on several nodes takes minutes on two cores. */
export const long = { timeoutSeconds: 900 };

/** Returns the addresses of the lab's nodes with these numbers. */
export const hostsOf = (...numbers: number[]): string[] => numbers.map((number) => `192.0.2.${10 + number}`);

export const namesOf = (...numbers: number[]): string[] => numbers.map((number) => `node-0${number}`);

/**
 * Returns a program with a Cluster named "mail". It knows no host keys.
 *
 * @param inputs further inputs, as JavaScript
 * @param rest the code that follows, in which `cluster` and `login` are defined
 */
export function clusterProgram(hosts: string[], inputs = "", rest = ""): string {
  return `
const login = { privateKey: connection.privateKey };
const cluster = new pacemaker.Cluster("mail", {
  connection: { ...login, hosts: ${JSON.stringify(hosts)} },
  trustOnFirstUse: true,
  ${inputs}
});
exports.nodes = cluster.nodes;
exports.credentials = cluster.credentials;
exports.connection = cluster.connection;
exports.drift = cluster.drift;
${rest}`;
}

export const noFencing = `
const fencing = new pacemaker.ClusterProperties("no-fencing", {
  connection: cluster.connection,
  properties: { "stonith-enabled": false },
});`;

/** The stack has no agents, unless `inputs` turns them on. */
export const smtpAfterFencing = (inputs = ""): string => `
new pacemaker.SmtpStack(
  "smtp",
  { connection: cluster.connection, ip, cidrNetmask, healthCheck: false, autoDrain: false, ${inputs} },
  { dependsOn: fencing },
);`;

export const projectOf = (t: TestContext, lab: Lab, program: string): Promise<Project> =>
  makeProject(t, lab, { program });

export const shell = (lab: Lab, node: string, script: string): Promise<string> =>
  onNode(lab, node, "/bin/sh", "-ec", script);

export const corosyncConf = (lab: Lab, node = "node-01"): Promise<string> =>
  onNode(lab, node, "cat", "/etc/corosync/corosync.conf");

export const corosyncPid = (lab: Lab, node = "node-01"): Promise<string> => onNode(lab, node, "pidof", "corosync");

export const votes = (lab: Lab, node = "node-01"): Promise<string> =>
  shell(lab, node, "corosync-quorumtool -s || true");

/** Asserts that corosync and Pacemaker have exactly these nodes, all online with quorum, and all with the same file. */
export async function assertNodes(lab: Lab, names: string[]): Promise<void> {
  const [first = ""] = names;
  const status = parseXml(await onNode(lab, first, "crm_mon", "--output-as=xml"));
  const nodes = all(all(status, "nodes")[0]!, "node").map(
    ({ attributes: { name, online, standby } }) => `${name} ${online} ${standby}`,
  );
  assert.deepEqual(nodes.sort(), names.map((name) => `${name} true false`).sort());
  assert.match(await votes(lab, first), /Quorate:\s+Yes/);
  const conf = await corosyncConf(lab, first);
  const listed = [...conf.matchAll(/^ +name: (\S+)/gm)].map(([, name]) => name);
  assert.deepEqual(listed.sort(), names.toSorted());
  for (const name of names) {
    assert.equal(await corosyncConf(lab, name), conf);
    const cached = await onNode(lab, name, "crm_node", "--list");
    assert.equal(cached.trim().split("\n").length, names.length, cached);
    await shell(lab, name, "test ! -e /var/lib/pulumi-pacemaker/cluster/pending");
  }
}

/** Runs the work while a client connects every 20 ms, and asserts that one node greeted it each time. */
export async function withoutMissedGreeting<Result>(lab: Lab, work: () => Promise<Result>): Promise<Result> {
  // A busy machine may delay Postfix's greeting. The kernel accepts the connection, so that must still be prompt.
  const prober = Prober.every(lab, 20, 10_000);
  try {
    await prober.answered();
    const result = await work();
    await prober.answered();
    assert.deepEqual(prober.answers.filter(({ ok }) => !ok).slice(0, 5), []);
    assert.equal(new Set(prober.answers.map(({ banner }) => banner)).size, 1);
    console.log(`${prober.answers.length} greetings, none missed`);
    return result;
  } finally {
    await prober.stop();
  }
}
