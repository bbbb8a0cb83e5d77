/**
 * Records the state that the provider of a built checkout writes, together with the cluster (see recording.ts). The
 * default is this checkout. It never overwrites a recording.
 *
 *     npm run lab -- up --name record --suite bookworm --stage installed --nodes 2
 *     node scripts/start.mjs tests/cluster/life/golden/record.ts record NAME [CHECKOUT [VARIANT]]
 *     npm run lab -- down --name record
 *
 * Machines without a cluster, as above, get the program with a Cluster (format 3), or with the variant `relay` the
 * README's program of 0.7.0 with a table and a password (format 10), or with `mailRelay` the same as a MailRelay
 * (format 11). A lab that is a cluster of three nodes gets
 * the program with every other resource type (format 2), and is reset before and afterwards. With the variant
 * `requires`, it gets a hot standby with required services instead (format 4), and with `acceptsMail` a cold standby
 * with a service on every node (format 5). With `agents`, it gets a health check, a grace period and the automatic drain
 * (format 6), and with `readme` the cold program with a `postfix` input (format 7). With `marks`, that program also
 * has a fencing device that lacks the plug of node-02, and node-03 misses a change of the files (format 8). With
 * `takeover`, it gets a hot standby with `waitForFencing: false` and `verifySync: false` (format 9). Add the name to
 * `recordings` in recording.ts.
 *
 * A lab with `--stage bare --nodes 3 --virtual 2` gets a watchdog and a replicated spool (format 4). Its disks and
 * certificates are not recorded: tests/cluster/formation/replicated.test.ts opens that state.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { after, test, type TestContext } from "node:test";
import { format } from "prettier";
import { withoutKeys } from ".";
import { labReset, requireLab, waitMissed, waitOnline, type Lab } from "../../../../lab";
import { REPO } from "../../../../harness/places";
import { sourceOf } from "../../../../harness/machines/program";
import { everyTypeProgram, installFenceAgentFor, prepareLab } from "../../everyType/program";
import { waitUntilIdle } from "../../everyType/snapshot";
import {
  cib,
  copyModules,
  fenceAgent,
  makeProject,
  nothingChanged,
  onEveryNode,
  onNode,
  succeeded,
} from "../../../../harness/cluster";
import { all } from "../../../../harness/cluster/xml";
import type { Credentials } from "./credentials";
import {
  exportConfiguration,
  recordingFiles,
  waitingMember,
  type RecordedCluster,
  type RecordedFile,
} from "./recording";

/** The location constraints make a restored cluster run each resource on the node that the state names. */
const everyType = `${everyTypeProgram("created")}
for (const [name, resource, node] of [
  ["smtp", smtp.group, "node-01"], ["web", web, "node-03"], ["power", power, "node-01"], ["spare", spare, "node-02"],
])
  new pacemaker.LocationConstraint(name + "-location", { connection, resource, node, score: 100 });

const ${waitingMember.id} = new pacemaker.Primitive("${waitingMember.id}", {
  connection, agent: "ocf:pacemaker:Dummy", group: "${waitingMember.group}",
});
`;

const withCluster = `
const cluster = new pacemaker.Cluster("mail", {
  connection: { hosts: connection.hosts, privateKey: connection.privateKey },
  trustOnFirstUse: true, packages: ["postfix"], totem: { token: 4000 },
});
const fencing = new pacemaker.ClusterProperties("no-fencing", {
  connection: cluster.connection, properties: { "stonith-enabled": false },
});
const smtp = new pacemaker.SmtpStack("smtp", {
  connection: cluster.connection, ip, cidrNetmask, healthCheck: {},
  postfix: { main: { smtpd_banner: "$myhostname recorded" } },
}, { dependsOn: fencing });
new pacemaker.LocationConstraint("smtp-location", {
  connection: cluster.connection, resource: smtp.group, node: "node-01", score: 100,
});
exports.credentials = cluster.credentials;
`;

const withRequires = `
const smtp = new pacemaker.SmtpStack("smtp", {
  connection, ip, cidrNetmask, standby: "hot", healthCheck: {},
  requires: ["opendkim", { unit: "dovecot", monitorInterval: "10s" }],
  postfix: { main: { smtpd_banner: "$myhostname recorded" } },
});
new pacemaker.LocationConstraint("smtp-location", {
  connection, resource: smtp.floatingIp, node: "node-01", score: 100,
});
`;

const withAcceptsMail = `
const smtp = new pacemaker.SmtpStack("smtp", {
  connection, ip, cidrNetmask, healthCheck: { acceptsMail: true },
  requires: [{ unit: "opendkim", everyNode: true }, "dovecot"],
  postfix: { main: { smtpd_banner: pulumi.secret("$myhostname recorded") } },
});
new pacemaker.LocationConstraint("smtp-location", {
  connection, resource: smtp.group, node: "node-01", score: 100,
});
`;

const withAgents = `
const smtp = new pacemaker.SmtpStack("smtp", {
  connection, ip, cidrNetmask, healthCheck: { acceptsMail: true }, gracePeriod: "10s", autoDrain: true,
});
new pacemaker.LocationConstraint("smtp-location", {
  connection, resource: smtp.group, node: "node-01", score: 100,
});
`;

const coldProgram = `
const smtp = new pacemaker.SmtpStack("smtp", {
  connection, ip, cidrNetmask, healthCheck: { acceptsMail: true, network: true }, gracePeriod: "10s", autoDrain: true,
  meta: { "resource-stickiness": 100 },
  postfix: { main: { smtpd_banner: "$myhostname recorded" } },
});
new pacemaker.LocationConstraint("smtp-location", {
  connection, resource: smtp.group, node: "node-01", score: 1000,
});
`;

const withMarks = `${coldProgram}
new pacemaker.StonithDevice("power", {
  connection, agent: "${fenceAgent.name}", hosts: { "node-01": "node-01", "node-02": "unwired", "node-03": "node-03" },
  options: { switch: "one", password: "${fenceAgent.password}" },
}, { dependsOn: smtp });
`;

const withTakeover = `
const smtp = new pacemaker.SmtpStack("smtp", {
  connection, ip, cidrNetmask, standby: "hot", healthCheck: { acceptsMail: true, network: true }, gracePeriod: "10s",
  waitForFencing: false, verifySync: false, meta: { "resource-stickiness": 100 },
  postfix: { main: { smtpd_banner: "$myhostname recorded" } },
});
new pacemaker.LocationConstraint("smtp-location", {
  connection, resource: smtp.floatingIp, node: "node-01", score: 1000,
});
`;

const relay = `
const cluster = new pacemaker.Cluster("mail", {
  connection: { hosts: connection.hosts, privateKey: connection.privateKey },
  trustOnFirstUse: true, packages: ["postfix", "nftables"],
  totem: { token: 600, token_coefficient: 0, token_retransmits_before_loss_const: 3 },
  transport: { links: [{ ping_interval: 250, ping_timeout: 2000 }] },
});
const smtp = new pacemaker.SmtpStack("smtp", {
  connection: cluster.connection, ip, cidrNetmask, standby: "hot", waitForQuorum: false,
  healthCheck: { acceptsMail: true, network: true, interval: "4s", timeout: "1s", failures: 2 },
  gracePeriod: "10s", autoDrain: true, meta: { "resource-stickiness": 100 },
  postfix: {
    main: {
      smtpd_banner: "$myhostname recorded",
      smtp_sasl_password_maps: "static:relay:recorded-password",
      virtual_alias_maps: "$default_database_type:/etc/postfix/virtual",
    },
    maps: { virtual: { content: "info@example.org root@localhost" } },
  },
});
new pacemaker.ClusterProperties("fast-takeover", {
  connection: cluster.connection, properties: { "transition-delay": "20ms", "dc-deadtime": "2s" },
});
new pacemaker.LocationConstraint("smtp-location", {
  connection: cluster.connection, resource: smtp.floatingIp, node: "node-01", score: 1000,
});
exports.credentials = cluster.credentials;
`;

const mailRelay = `
const relay = new pacemaker.MailRelay("mail", {
  connection: { hosts: connection.hosts, privateKey: connection.privateKey },
  nodes: connection.hosts, address: ip + "/" + cidrNetmask, hostname: "mail.example.org", relayFrom: ["192.0.2.1"],
  smarthost: { host: "192.0.2.1" }, trustOnFirstUse: true,
  postfix: {
    main: {
      smtp_sasl_password_maps: "static:relay:recorded-password",
      virtual_alias_maps: "$default_database_type:/etc/postfix/virtual",
    },
    maps: { virtual: { content: "info@example.org root@localhost" } },
  },
});
new pacemaker.LocationConstraint("smtp-location", {
  connection: relay.cluster.connection, resource: relay.stack.floatingIp, node: "node-01", score: 1000,
});
exports.credentials = relay.cluster.credentials;
`;

const variants: Readonly<Record<string, string>> = {
  requires: withRequires,
  acceptsMail: withAcceptsMail,
  agents: withAgents,
  readme: coldProgram,
  marks: withMarks,
  takeover: withTakeover,
  relay,
  mailRelay,
};

/** Files that are newer than this one were written while the program ran. */
const stamp = "/run/recording-started";

const lines = (text = "") => text.split("\n").filter(Boolean).sort();

const enabledUnits = (lab: Lab) =>
  onEveryNode(lab, "systemctl list-unit-files --type=service --state=enabled --no-legend | cut -d' ' -f1");

async function writtenFiles(lab: Lab, node: string): Promise<RecordedFile[]> {
  const listing = await onNode(
    lab,
    node,
    // The shadow files have the hash of hacluster's password, which no provider reads.
    "find",
    "/etc",
    "/usr/lib/ocf",
    "/var/lib",
    "-type",
    "f",
    "-cnewer",
    stamp,
    "!",
    "-path",
    "/etc/shadow*",
    "(",
    "!",
    "-path",
    "/var/lib/*",
    "-o",
    "-path",
    "/var/lib/pulumi-pacemaker/*",
    ")",
    "-printf",
    "%p\\t%u:%g\\t%m\\n",
  );
  return Promise.all(
    lines(listing).map(async (line) => {
      const [path = "", owner = "", mode = ""] = line.split("\t");
      if (/\.(db|lmdb|cdb)$/.test(path)) return { path, owner, mode };
      if (path.endsWith("/authkey"))
        return { path, owner, mode, content: await onNode(lab, node, "base64", "-w0", path), isBase64: true };
      const content = await onNode(lab, node, "cat", path);
      return { path, owner, mode, content };
    }),
  );
}

async function describeCluster(lab: Lab, enabledBefore: Record<string, string>): Promise<RecordedCluster> {
  const enabled = await enabledUnits(lab);
  const nodes: RecordedCluster["nodes"] = {};
  for (const { name } of lab.nodes)
    nodes[name] = {
      files: await writtenFiles(lab, name),
      disabledUnits: lines(enabledBefore[name]).filter((unit) => !lines(enabled[name]).includes(unit)),
    };
  const grantedTickets = all(await cib(lab), "ticket_state")
    .filter(({ attributes }) => attributes.granted === "true")
    .map(({ attributes }) => attributes.id!);
  return { suite: lab.suite, grantedTickets, nodes };
}

/** Pulumi notes where each resource was declared. These notes hold paths of the machine, and no provider reads them. */
const withoutSourcePositions = (state: string): unknown =>
  JSON.parse(state, (key, value: unknown) => (key === "sourcePosition" || key === "stackTrace" ? undefined : value));

const formatJson = (value: unknown) => format(JSON.stringify(value, null, 2), { parser: "json" });

/** A node_modules with the package as it is built in the checkout. */
function modulesOf(t: TestContext, checkout: string): string {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-record-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  return dirname(copyModules(folder, checkout));
}

const [labName, name, givenCheckout = REPO, variant] = process.argv.slice(2);
if (!labName || !name || !/^[\w-]+$/.test(name) || (variant !== undefined && !Object.hasOwn(variants, variant))) {
  console.error(
    "Usage: record.ts LAB NAME [CHECKOUT [requires|acceptsMail|agents|readme|marks|takeover|relay|mailRelay]], with a NAME such as format-3",
  );
  process.exit(2);
}
const files = recordingFiles(name);
const existing = Object.values(files).find((path) => existsSync(path));
if (existing) {
  console.error(`${existing} exists already. Choose another name.`);
  process.exit(2);
}
const lab = requireLab(labName);
const checkout = resolve(givenCheckout);
const commit = execFileSync("git", ["-C", checkout, "rev-parse", "HEAD"], { encoding: "utf8" }).trim();
const isCluster = lab.stage === undefined;
const isVirtual = lab.nodes[0]!.isVirtual;
const replicated = sourceOf({ device: {}, stack: { healthCheck: {} } });
const program = isVirtual ? replicated : variant ? variants[variant]! : isCluster ? everyType : withCluster;
if (isCluster) after(() => labReset(lab));

// The test runner is used for the clean-up that the harness registers.
test(`record ${name}`, async (t) => {
  if (isCluster) {
    await labReset(lab);
    if (program === everyType) await prepareLab(t, lab);
    if (program === withMarks) await installFenceAgentFor(t, lab);
  }
  const configurationBefore = isCluster ? await exportConfiguration(lab) : undefined;
  const enabledBefore = await enabledUnits(lab);
  await onEveryNode(lab, `touch ${stamp}`);
  t.after(() => onEveryNode(lab, `rm -f ${stamp}`));

  const project = await makeProject(t, lab, {
    program: program === withMarks ? program.replace("recorded", "outdated") : program,
    name: isVirtual ? "machines" : "golden",
    nodeModules: modulesOf(t, checkout),
  });
  succeeded(await project.up([], { timeoutSeconds: 1500 }));
  await waitUntilIdle(lab);
  // A resource that waited for its constraints has its active node only after a refresh.
  if (program !== withMarks) nothingChanged(await project.up(["--refresh"]));
  else {
    succeeded(await project.refresh());
    // A boot would remove the stamp, and write files of its own.
    await onNode(lab, "node-03", "systemctl", "stop", "pacemaker", "corosync", "ssh");
    await waitMissed(lab, "node-03");
    project.writeProgram(program);
    succeeded(await project.up());
    await onNode(lab, "node-03", "systemctl", "start", "ssh", "pacemaker");
    await waitOnline(lab);
    await waitUntilIdle(lab);
  }

  const { credentials } = (await project.outputs()) as { credentials?: Credentials };
  const state = withoutKeys(lab, await project.exportText(true), credentials);
  const cluster = JSON.stringify({
    commit,
    ...(isVirtual ? { suite: lab.suite, grantedTickets: [], nodes: {} } : await describeCluster(lab, enabledBefore)),
  });
  const texts = {
    state: await formatJson(withoutSourcePositions(state)),
    program,
    ...(configurationBefore !== undefined && { configurationBefore }),
    configuration: await exportConfiguration(lab),
    cluster: await formatJson(JSON.parse(withoutKeys(lab, cluster, credentials))),
  };
  const forbidden = [REPO, checkout, `${tmpdir()}/`, `${homedir()}/`];
  for (const [part, text] of Object.entries(texts)) {
    for (const word of forbidden) assert.ok(!text.includes(word), `The ${part} contains ${word}.`);
    // The agents' source code names the header of a key too.
    assert.ok(!/PRIVATE KEY-----(\\+n|\s)+[\w+/]{16}/.test(text), `The ${part} contains a private key.`);
  }
  for (const [part, text] of Object.entries(texts)) writeFileSync(files[part as keyof typeof texts], text);
});
