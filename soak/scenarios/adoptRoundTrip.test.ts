/** adopt, destroy and up must give back an equivalent configuration. The real CLI and pcs work on a CIB file here. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import fc from "fast-check";
import { ModuleKind, ScriptTarget, transpile } from "typescript";
import type { Lab } from "../../lab";
import { adoptCib } from "../../provider/src/cli/adopt";
import { parseCib } from "../../provider/src/pacemaker/model/cib";
import { cibWithPieces, shapes } from "../../harness/generated/shapes";
import { fixture } from "../../tests/pacemaker/model/fixtures";
import {
  cibText,
  configuredConnection,
  fenceAgent,
  freshLab,
  installFenceAgent,
  onEveryNode,
  oneSuite,
  succeeded,
} from "../../harness/cluster";
import { FileCluster } from "../../harness/cluster/fileCluster";
import { oursIn } from "../../harness/commands/command";
import { newProject } from "../../harness/commands/adoptedProject";
import { factsOf } from "./configurationFacts";

const folder = join(__dirname, "../../tests/cli/adopt/fixtures");

/** One sample of each random shape that a program can declare completely, and that can run on the lab's nodes. */
function sampleOfShapes(): string {
  const { groups, tickets, tags, defaults } = shapes;
  const pieces = [groups, tickets, tags, defaults].flatMap((shape) => fc.sample(shape, { seed: 1, numRuns: 1 }));
  const empty = fixture("bookworm", "cib-smtp.xml").replace(/<resources>[^]*<\/resources>/, "<resources/>");
  return cibWithPieces(empty, pieces);
}

/** Adopts the cluster's configuration, and returns the CIB after `destroy` and after the next `up`. */
async function roundTrip(t: TestContext, lab: Lab) {
  const project = await newProject(t, lab);
  const { stderr } = await oursIn(project, [
    "adopt",
    "--out",
    "index.ts",
    "--force",
    "--host",
    lab.hosts[0]!,
    "--identity",
    lab.privateKeyPath,
    "--known-hosts",
    lab.knownHostsPath,
  ]);
  const program = readFileSync(join(project.dir, "index.ts"), "utf8");
  assert.match(program, /new pacemaker\./, stderr);
  assert.doesNotMatch(stderr, /would be refused|would be changed/);
  // A JavaScript program runs without processes of its own, which is several times faster.
  writeFileSync(
    join(project.dir, "index.js"),
    transpile(program, { module: ModuleKind.CommonJS, target: ScriptTarget.ES2021 }),
  );
  const { plain, secret } = configuredConnection(lab);
  await project.configure(plain, { ...secret, powerPassword: fenceAgent.password });
  succeeded(await project.up());
  succeeded(await project.destroy());
  const destroyed = await cibText(lab);
  succeeded(await project.up());
  return { destroyed, recreated: await cibText(lab) };
}

test("adopt, destroy and up give an equivalent configuration", async (t) => {
  const suite = oneSuite("bookworm");
  const fixtures = {
    ...Object.fromEntries(
      readdirSync(folder).map((name) => [name, readFileSync(join(folder, name, "cib.xml"), "utf8")]),
    ),
    shapes: sampleOfShapes(),
  };
  const lab = await freshLab(t, suite);
  await installFenceAgent(lab);
  // Nothing starts a service on this cluster. If Postfix does not listen, adopt declares no port for `up` to check.
  await onEveryNode(lab, "systemctl disable --now cron postfix");
  const live = (await cibText(lab))
    .replace(/ dc-uuid="[^"]*"/, ' dc-uuid="1"')
    .replace(/<lrm_resources>[^]*?<\/lrm_resources>/g, "<lrm_resources/>");
  const configuration = /<configuration>[^]*<\/configuration>/;
  const cluster = await FileCluster.start(lab);
  try {
    for (const [name, text] of Object.entries(fixtures))
      await t.test(name, async (t) => {
        await cluster.load(live.replace(configuration, () => configuration.exec(text)![0]));
        const original = await cibText(lab);
        const { destroyed, recreated } = await roundTrip(t, lab);

        const declarations = adoptCib(parseCib(original), new Map()).sections.flatMap(
          (section) => section.declarations,
        );
        const remaining = parseCib(destroyed).primitives;
        assert.deepEqual(
          declarations.map(({ id }) => id).filter((id) => remaining.has(id)),
          [],
        );

        assert.deepEqual(factsOf(recreated, original), factsOf(original));
      });
  } finally {
    await cluster.stop();
    await onEveryNode(lab, "systemctl enable --now cron");
  }
});
