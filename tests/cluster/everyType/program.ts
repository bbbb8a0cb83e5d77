/** A Pulumi program that declares every resource type of the package, and what it needs on the lab. */
import type { TestContext } from "node:test";
import type { Lab } from "../../../lab";
import { fenceAgent, installFenceAgent, onEveryNode, onNode } from "../../../harness/cluster";

/**
 * "updated" changes an input of every type, and each of these changes is made in place. "replaced" is "updated" with
 * another agent for the primitive `worker` and another id for the alert.
 */
export type Revision = "created" | "updated" | "replaced";

export const synchronizedFile = "/etc/every-type.conf";

const ticket = "berlin";

/** The program's text, for `makeProject`. */
export function everyTypeProgram(revision: Revision): string {
  const pick = (created: unknown, updated: unknown, replaced = updated) =>
    JSON.stringify({ created, updated, replaced }[revision]);
  return `
new pacemaker.ClusterProperties("properties", {
  connection, adopt: "update", properties: { "migration-limit": ${pick(10, 20)}, "cluster-recheck-interval": "5min" },
});
new pacemaker.NodeAttributes("second-node", {
  connection, adopt: "update", node: "node-02", attributes: { rack: ${pick("a", "b")} }, utilization: { memory: 4096 },
});
new pacemaker.ResourceDefaults("resource-defaults", { connection, values: { "migration-threshold": ${pick(3, 4)} } });
new pacemaker.OperationDefaults("operation-defaults", { connection, values: { timeout: ${pick("60s", "90s")} } });

const fenceDevice = (name, outlet) => new pacemaker.StonithDevice(name, {
  connection, agent: "${fenceAgent.name}", hosts: ["node-01", "node-02", "node-03"],
  options: { switch: outlet, password: "${fenceAgent.password}" },
});
const power = fenceDevice("power", ${pick("one", "two")});
const spare = fenceDevice("spare", "spare");
new pacemaker.StonithLevel("first-level", {
  connection, node: "node-03", level: 1, devices: [power, spare].slice(0, ${pick(1, 2)}).map((device) => device.resourceId),
});

const smtp = new pacemaker.SmtpStack("smtp", {
  connection, ip, cidrNetmask, monitorInterval: ${pick("30s", "40s")},
  healthCheck: false, autoDrain: false, meta: { "resource-stickiness": "" },
  postfix: {
    main: { message_size_limit: ${pick(20_000_000, 30_000_000)} },
    maps: { transport: { content: ${pick("example.org discard:one\n", "example.org discard:two\n")} } },
  },
});
// Without this, Pacemaker may rebalance the nodes after another change, and stop Postfix during its reload.
new pacemaker.LocationConstraint("smtp-stays", { connection, resource: smtp.group, node: "node-01", score: 100 });

new pacemaker.SynchronizedFiles("files", {
  connection, files: { "${synchronizedFile}": { content: ${pick("one\n", "two\n")}, mode: ${pick("0644", "0600")} } },
});
const address = new pacemaker.FloatingIp("web_ip", {
  connection, group: "web", ip: ${pick("192.0.2.31", "192.0.2.32")}, cidrNetmask: 24,
});
const service = new pacemaker.SystemdResource("web_service", {
  connection, group: "web", unit: "nginx", meta: { "failure-timeout": ${pick("1h", "2h")} },
});
const web = new pacemaker.ResourceGroup("web", {
  connection, members: [address.resourceId, service.resourceId], meta: { priority: ${pick(1, 2)} }, listeningPorts: [80],
});

const worker = new pacemaker.Primitive("worker", {
  connection, agent: ${pick("ocf:pacemaker:Dummy", "ocf:pacemaker:Dummy", "ocf:heartbeat:Dummy")}, options: { fake: ${pick("one", "two")} },
});
const batch = new pacemaker.Primitive("batch", { connection, agent: "ocf:pacemaker:Dummy" });
const cache = new pacemaker.Primitive("cache", { connection, agent: "ocf:pacemaker:Dummy" });
new pacemaker.Clone("cache-clone", { connection, resource: cache, meta: { "clone-max": ${pick(3, 2)} } });

new pacemaker.LocationConstraint("worker-location", { connection, resource: worker, node: "node-02", score: ${pick(100, 200)} });
new pacemaker.ColocationConstraint("batch-with-worker", { connection, resource: batch, withResource: worker, score: ${pick(50, 60)} });
new pacemaker.OrderConstraint("worker-then-batch", { connection, first: worker, then: batch, kind: ${pick("Mandatory", "Optional")} });
new pacemaker.TicketConstraint("batch-ticket", { connection, resource: batch, ticket: "${ticket}", lossPolicy: ${pick("stop", "freeze")} });
new pacemaker.Tag("jobs", { connection, resources: [worker, batch].slice(0, ${pick(1, 2)}) });

new pacemaker.Alert("pager", {
  connection, resourceId: ${pick("pager", "pager", "siren")}, path: "/bin/true", options: { level: ${pick(1, 2)} },
  recipients: [{ value: "on-call" }],
});
new pacemaker.AclRole("readers", {
  connection, description: ${pick("one", "two")}, permissions: [{ access: "read", xpath: ${pick("/cib", "/cib/status")} }],
  users: ["operator"],
});
`;
}

/**
 * Installs the fence agent, grants the ticket, and sets two values that the program overwrites and a destroy has to
 * restore.
 */
export async function prepareLab(t: TestContext, lab: Lab): Promise<void> {
  await installFenceAgentFor(t, lab);
  t.after(() => onEveryNode(lab, `rm -f ${synchronizedFile}`));
  await onNode(
    lab,
    "node-01",
    "/bin/sh",
    "-ec",
    `crm_ticket --ticket ${ticket} --grant --force
     crm_attribute --type crm_config --name migration-limit --update 7
     crm_attribute --type nodes --node node-02 --name rack --update original`,
  );
}

/** Installs the lab's fence agent until the test ends. A reset of the lab does not remove it. */
export async function installFenceAgentFor(t: TestContext, lab: Lab): Promise<void> {
  const { name } = fenceAgent;
  t.after(() => onEveryNode(lab, `rm -f /usr/sbin/${name} /root/${name}.key`));
  await installFenceAgent(lab);
}
