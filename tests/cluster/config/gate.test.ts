/** `waitForQuorum: false` on the file-backed cluster: turning it on and off, what is refused, and what is left. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  cibText,
  configuration,
  epoch,
  failedWith,
  freshFileCluster,
  makeProject,
  oneSuite,
  onNode,
  succeeded,
  withOnly,
} from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";
import { blockOf } from "../../../harness/commands/manual";
import { program } from "../../../harness/postfix/stack";
import type { Lab } from "../../../lab";
import { machineScript } from "../../../provider/src/machines/setup/scripts";
import {
  assertRefused,
  assertUpToDate,
  createDummies,
  createXml,
  declare,
  deploy,
  dummy,
  previewOf,
  shell,
} from "./helpers";

const hot = { listeningPorts: [], standby: "hot", healthCheck: { network: true } };
const gated = { ...hot, waitForQuorum: false };

const unfenced = declare("ClusterProperties", "no-fencing", { properties: { "stonith-enabled": false } });
const everywhere = dummy("ping") + declare("Clone", "ping-clone", "resource: ping");

const nothingMoves = /in total.*: (nothing starts, stops or moves|1 start\.)/;

async function marks(lab: Lab): Promise<string[]> {
  const ids = (await cibText(lab)).matchAll(/<nvpair id="pulumi-((?:no-quorum|no-fencing|keep-one)-\w+)/g);
  return [...ids].map(([, id]) => id!).sort();
}

const allMarks = ["keep-one-smtp_gate", "no-fencing-smtp_gate", "no-quorum-smtp_gate"];

/** The file-backed cluster records each start with a new call id. */
const starts = async (lab: Lab): Promise<string[]> =>
  [...(await cibText(lab)).matchAll(/operation_key="(smtp_(?:ip|service))_start_0"[^>]* call-id="(\d+)"/g)].map(
    ([, id, call]) => `${id} ${call}`,
  );

/** Gives the cluster the default of a new one: fencing is enabled, and there is no device. */
const enableFencing = (lab: Lab) => shell(lab, "crm_attribute --name stonith-enabled --delete");

test("a stack that gets a gate, and gives it up", async (t) => {
  const lab = await freshFileCluster(t, oneSuite("trixie"));
  await enableFencing(lab);
  const project = await makeProject(t, lab, { program: "" });
  const withoutFencing = unfenced + program(hot);
  // The stack does not depend on the property, and is refused if its service is created first.
  await deploy(project, unfenced);
  await deploy(project, withoutFencing);
  const started = await starts(lab);
  assert.equal(started.length, 1 + lab.nodes.length);

  const assertRefusedWithoutPreview = async (source: string, words: RegExp) => {
    const version = await epoch(lab);
    project.writeProgram(source);
    const { steps } = failedWith(await project.up(["--skip-preview"]), words);
    assert.deepEqual(
      steps.filter((step) => /^(create|update|delete) /.test(step)),
      [],
    );
    assert.equal(await epoch(lab), version);
  };

  await t.test("what the cluster has and would lose its protection is refused", async () => {
    await shell(lab, `${createDummies("web")}\ncrm_attribute --name no-quorum-policy --update stop`);
    const words = /web has no gate[^]*no-quorum-policy=stop overrides/;
    await assertRefused(project, [[program(gated), words]]);
    await assertRefusedWithoutPreview(program(gated), words);
    await shell(
      lab,
      `cibadmin --delete --xpath '//primitive[@id="web"]'\ncrm_attribute --name no-quorum-policy --delete`,
    );
  });

  await t.test("one update turns it on, deletes what needed fencing, and restarts nothing", async () => {
    await deploy(project, withoutFencing + dummy("web"));
    assert.match(await previewOf(project, program(gated)), nothingMoves);
    await deploy(project, program(gated));
    assert.deepEqual(await marks(lab), allMarks);
    assert.deepEqual(await starts(lab), started);
    assert.ok(Number.parseInt(await epoch(lab)) > 0, "admin_epoch is not raised");
    await assertUpToDate(project);
    const { stdout } = await ours(lab, ["adopt"]);
    assert.match(stdout, /new pacemaker\.SmtpStack\([^]*waitForQuorum: false/);
    assert.doesNotMatch(stdout, /smtp_gate|stonith-enabled/);
  });

  await t.test("the manual's command and the repair of a split raise an admin_epoch of any size", async () => {
    const manual = blockOf("docs/postfix/failover.md", "Changes while a node is missing");
    for (const script of [manual, machineScript("node.sh")]) {
      const before = Number.parseInt(await epoch(lab));
      assert.ok(before > 1_000_000);
      await onNode(lab, lab.nodes[0]!.name, "/bin/sh", "-ec", script, "sh", "prevail");
      assert.equal(Number.parseInt(await epoch(lab)), before + 1);
    }
  });

  await t.test("a later resource without a gate is refused", () =>
    assertRefusedWithoutPreview(program(gated) + dummy("web"), /web has no gate/),
  );

  await t.test("properties, defaults and a clone on every node go with it", async () => {
    const settings =
      declare("ClusterProperties", "delay", { properties: { "transition-delay": "1s" } }) +
      declare("ResourceDefaults", "sticky", { values: { "resource-stickiness": 10 } });
    await deploy(project, program(gated) + settings + everywhere);
    await assertUpToDate(project);
    await deploy(project, program(gated));
    assert.deepEqual(await marks(lab), allMarks);
  });

  await t.test("a refresh finds a removed and a changed mark, and the update restores them", async () => {
    await shell(
      lab,
      `cibadmin --delete --xpath '//rsc_defaults/*'\ncrm_attribute --name no-quorum-policy --update freeze`,
    );
    assert.match((await project.refresh()).output, /a setting of "waitForQuorum: false" was removed or changed/);
    await deploy(project, program(gated));
    assert.deepEqual(await marks(lab), allMarks);
    assert.doesNotMatch(await configuration(lab), /freeze/);
    await assertUpToDate(project);
  });

  await t.test("turning it off without a decision on fencing is refused", async () => {
    const words = /smtp_gate: without "waitForQuorum: false" fencing is enabled again/;
    await assertRefused(project, [[program(hot), words]]);
    await assertRefusedWithoutPreview(program(hot), words);
    await assertRefusedWithoutPreview(everywhere, words);
  });

  await t.test("one update turns it off, and restarts nothing", async () => {
    assert.match(await previewOf(project, withoutFencing), nothingMoves);
    await deploy(project, withoutFencing);
    assert.deepEqual(await marks(lab), []);
    assert.deepEqual(await starts(lab), started);
  });

  await t.test("an operator's fencing device is a decision, and the address then need not wait for it", async () => {
    await deploy(project, program(gated));
    await shell(lab, createXml("resources", `<primitive id="power" class="stonith" type="fence_legacy"/>`));
    await deploy(project, program({ ...hot, waitForFencing: false }));
    assert.deepEqual(await marks(lab), []);
    await assertRefused(project, [[program(gated), /the fencing device power would no longer fence/]]);
  });
});

test("two stacks with gates, a second address and a clone on a new cluster", async (t) => {
  const lab = await freshFileCluster(t, oneSuite("trixie"));
  await enableFencing(lab);
  const before = await configuration(lab);
  const other = { ...gated, ip: "192.0.2.27", cidrNetmask: 24, unit: "nginx" };
  const first = `
    const second = new pacemaker.FloatingIp("second", { connection, ip: "192.0.2.26", cidrNetmask, group: "smtp-stack" });
    const members = [{ id: second.resourceId, place: "before" }];
    const smtp = new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, members, ...${JSON.stringify(withOnly(gated))} });`;
  const project = await makeProject(t, lab, { program: "" });

  await t.test("they are created in one update", async () => {
    assert.match(await previewOf(project, first), /in total/);
    await deploy(project, first + declare("SmtpStack", "other", other));
    assert.equal((await marks(lab)).length, 6);
    await assertUpToDate(project);
  });

  await t.test("one of them can go", async () => {
    await deploy(project, first + everywhere);
    assert.deepEqual(await marks(lab), allMarks);
  });

  await t.test("fencing stays off until the last resource is destroyed, and no mark is left", async () => {
    const urns = (await project.resources()).map(({ urn }) => urn).filter((urn) => urn.endsWith("::smtp-smtp_gate"));
    succeeded(await project.destroy(["--target", urns[0]!, "--target-dependents"]));
    assert.deepEqual(await marks(lab), ["no-fencing-smtp_gate"]);
    succeeded(await project.destroy());
    assert.deepEqual(await project.resources(), []);
    // Like pcs, the delete leaves the empty section of the defaults.
    assert.equal((await configuration(lab)).replace(/\n *<rsc_defaults>$/, ""), before);
  });
});
