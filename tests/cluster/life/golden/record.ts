/**
 * Records the state that the checked-out provider writes for the program with every resource type, together with the
 * cluster (see recording.ts). It resets the lab before and afterwards, and never overwrites a recording.
 *
 *     npm run lab -- up --name record --suite trixie
 *     node scripts/start.mjs tests/cluster/life/golden/record.ts record format-3
 *     npm run lab -- down --name record
 *
 * Then add the name to `recordings` in recording.ts.
 */
import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { after, test } from "node:test";
import { format } from "prettier";
import { withoutKeys } from ".";
import { labReset, requireLab, type Lab } from "../../../../lab";
import { REPO } from "../../../../scripts/cli/places";
import { everyTypeProgram, prepareLab } from "../../everyType/program";
import { waitUntilIdle } from "../../everyType/snapshot";
import { cib, makeProject, nothingChanged, onEveryNode, onNode, succeeded } from "../../harness";
import { all } from "../../harness/xml";
import {
  exportConfiguration,
  recordingFiles,
  waitingMember,
  type RecordedCluster,
  type RecordedFile,
} from "./recording";

/** The location constraints make a restored cluster run each resource on the node that the state names. */
const program = `${everyTypeProgram("created")}
for (const [name, resource, node] of [
  ["smtp", smtp.group, "node-01"], ["web", web, "node-03"], ["power", power, "node-01"], ["spare", spare, "node-02"],
])
  new pacemaker.LocationConstraint(name + "-location", { connection, resource, node, score: 100 });

const ${waitingMember.id} = new pacemaker.Primitive("${waitingMember.id}", {
  connection, agent: "ocf:pacemaker:Dummy", group: "${waitingMember.group}",
});
`;

/** Files that are newer than this one were written while the program ran. */
const stamp = "/run/recording-started";

const lines = (text = "") => text.split("\n").filter(Boolean).sort();

const enabledUnits = (lab: Lab) =>
  onEveryNode(lab, "systemctl list-unit-files --type=service --state=enabled --no-legend | cut -d' ' -f1");

async function writtenFiles(lab: Lab, node: string): Promise<RecordedFile[]> {
  const listing = await onNode(
    lab,
    node,
    ...["find", "/etc", "-type", "f", "-cnewer", stamp],
    ...["-printf", "%p\\t%u:%g\\t%m\\n"],
  );
  return Promise.all(
    lines(listing).map(async (line) => {
      const [path = "", owner = "", mode = ""] = line.split("\t");
      if (/\.(db|lmdb|cdb)$/.test(path)) return { path, owner, mode };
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

const [labName, name] = process.argv.slice(2);
if (!labName || !name || !/^[\w-]+$/.test(name)) {
  console.error("Usage: record.ts LAB NAME, with a NAME such as format-3");
  process.exit(2);
}
const files = recordingFiles(name);
const existing = Object.values(files).find((path) => existsSync(path));
if (existing) {
  console.error(`${existing} exists already. Choose another name.`);
  process.exit(2);
}
const lab = requireLab(labName);
after(() => labReset(lab));

// The test runner is used for the clean-up that the harness registers.
test(`record ${name}`, async (t) => {
  await labReset(lab);
  await prepareLab(t, lab);
  const configurationBefore = await exportConfiguration(lab);
  const enabledBefore = await enabledUnits(lab);
  await onEveryNode(lab, `touch ${stamp}`);
  t.after(() => onEveryNode(lab, `rm -f ${stamp}`));

  const project = await makeProject(t, lab, { program, name: "golden" });
  succeeded(await project.up());
  await waitUntilIdle(lab);
  // A resource that waited for its constraints has its active node only after a refresh.
  nothingChanged(await project.up(["--refresh"]));

  const state = withoutKeys(lab, await project.exportText(true));
  const texts = {
    state: await formatJson(withoutSourcePositions(state)),
    program,
    configurationBefore,
    configuration: await exportConfiguration(lab),
    cluster: await formatJson(await describeCluster(lab, enabledBefore)),
  };
  const forbidden = ["PRIVATE KEY-----", REPO, `${tmpdir()}/`, `${homedir()}/`];
  for (const [part, text] of Object.entries(texts))
    for (const word of forbidden) assert.ok(!text.includes(word), `The ${part} contains ${word}.`);
  for (const [part, text] of Object.entries(texts)) writeFileSync(files[part as keyof typeof texts], text);
});
