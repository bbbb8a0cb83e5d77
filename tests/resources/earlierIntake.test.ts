/** A fault that a stack with `acceptsMail` had before a run does not make that run fail. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { createHandlers } from "../../provider/src/engine/handlers/handlers";
import { intakeProgram, type Intake, type IntakeDefect } from "../../provider/src/mail/intake/model/intake";
import { resourceTypes } from "../../provider/src/registry";
import { startRun, currentRun } from "../support/deployment";
import { floatingIp, resourceGroup, systemdResource } from "../support/provider";

const stderr = captureStderr();

const healthy: Intake = { outcome: "answered", port: 25 };
const milter: IntakeDefect = {
  part: "milter",
  name: "inet:a:1",
  problem: "down",
  refuses: true,
  text: "it is down",
  unit: null,
};
const table: IntakeDefect = { ...milter, part: "table", name: "hash:/t", problem: "missing", text: "it is missing" };
const refusing = (...defects: IntakeDefect[]): Intake => ({ outcome: "refusing", port: 25, defects });

const intakePrograms = ["192.0.2.25", "192.0.2.26"].map((address) =>
  intakeProgram({ address, instance: "-", port: 25, role: "running", mounts: [] }),
);

const checkXml = (level: number): string =>
  `<primitive id="check" class="ocf" provider="pulumi-pacemaker" type="check">
    <instance_attributes id="c"><nvpair id="c-s" name="service" value="smtp"/></instance_attributes>
    <operations><op id="m" name="monitor" interval="5s"><instance_attributes id="l">
      <nvpair id="l-l" name="OCF_CHECK_LEVEL" value="${level}"/></instance_attributes></op></operations></primitive>`;

/** A cluster with a health check for `smtp`. `postfix` has what the intake test answers, and how often it has run. */
function setting(checkLevel = 10) {
  const { cluster, connection } = newCluster();
  const postfix = { says: healthy as Intake, tests: 0 };
  for (const node of cluster.nodes) {
    node.units.set("postfix", {});
    node.answer = async (argv, options) => {
      if (intakePrograms.some((program) => program === options.stdin)) {
        postfix.tests += 1;
        return { code: 0, stderr: "", stdout: JSON.stringify(postfix.says) };
      }
      if (!argv[0]!.endsWith("cibadmin") || !argv.includes("--query")) return undefined;
      const result = await cluster.run(node, argv, options);
      return { ...result, stdout: result.stdout.replace("</resources>", `${checkXml(checkLevel)}$&`) };
    };
  }
  const common = { connection, monitorInterval: "30s", group: "mail" };
  const address = { ...common, resourceId: "ip", ip: "192.0.2.25" };
  const service = { ...common, resourceId: "smtp", unit: "postfix" };
  const group = { connection, resourceId: "mail", members: ["ip", "smtp"] };
  return { connection, postfix, address, service, group };
}

/** The same with a running stack, at the start of a new run in which Postfix answers `before`. */
async function deployed(before: Intake, checkLevel?: number) {
  const here = setting(checkLevel);
  const { connection, postfix, address, service, group } = here;
  await floatingIp.create(address);
  const { outs: state } = await systemdResource.create(service);
  await resourceGroup.create(group);
  startRun();
  Object.assign(postfix, { says: before, tests: 0 });
  /** Changes files, with another login, after which Postfix answers `after`. */
  const changeFiles = (after: Intake): Promise<unknown> =>
    createHandlers(currentRun(), {
      ...resourceTypes.get("synchronizedFiles")!,
      apply: () => {
        postfix.says = after;
        return Promise.resolve({ existed: true, outputs: {} });
      },
    } as never).create({ connection: { ...connection, privateKey: "another key" }, resourceId: "files", files: {} });
  const changed = { ...service, monitorInterval: "20s" };
  const changeService = (olds = state): Promise<unknown> => systemdResource.update("smtp", olds, changed);
  return { ...here, state, changeFiles, changeService };
}

const refusal = /\[cluster\] (smtp|mail): .*(refuses mail|does not answer)/;

describe("after a change of files and then of the service", () => {
  const tolerated: Record<string, [Intake, Intake]> = {
    "the same fault in other words and order": [refusing(milter, table), refusing(table, { ...milter, text: "still" })],
    "what remains of a fault": [refusing(milter, table), refusing(table)],
    "the same fault beside a new harmless defect": [refusing(milter), refusing(milter, { ...table, refuses: false })],
    "the same silence": [
      { outcome: "silent", port: 25, seconds: 10 },
      { outcome: "silent", port: 25, seconds: 11 },
    ],
  };
  for (const [what, [before, after]] of Object.entries(tolerated))
    test(`${what} is a warning, after one test before and one after`, async () => {
      const { postfix, changeFiles, changeService } = await deployed(before);
      await changeFiles(after);
      await changeService();
      assert.match(stderr.text, /smtp: this fault was there before this update: .*192\.0\.2\.25/);
      assert.equal(postfix.tests, 2);
    });

  const refused: Record<string, [Intake, Intake]> = {
    "a fault that the files have caused": [healthy, refusing(milter)],
    "a further defect": [refusing(milter), refusing(milter, table)],
    "another problem of the same part": [refusing(milter), refusing({ ...milter, problem: "hung" })],
    "the same problem of another milter": [refusing(milter), refusing({ ...milter, name: "inet:b:1" })],
    "a defect that did not refuse mail": [refusing(table, { ...milter, refuses: false }), refusing(milter)],
    "another outcome": [refusing(milter), { outcome: "closed", port: 25 }],
    "a fault after a test without a result": [{ outcome: "unknown", error: "why" }, refusing(milter)],
  };
  for (const [what, [before, after]] of Object.entries(refused))
    test(`${what} fails`, async () => {
      const { changeFiles, changeService } = await deployed(before);
      await changeFiles(after);
      await assert.rejects(changeService(), refusal);
    });
});

test("an old fault is a warning for a new address, and for the group", async () => {
  const { postfix, address, group } = await deployed(refusing(milter));
  await floatingIp.update("ip", address, { ...address, ip: "192.0.2.26" });
  await resourceGroup.update("mail", group, { ...group, meta: { priority: "1" } });
  assert.match(stderr.text, /was there before this update: .*192\.0\.2\.26/);
  assert.equal(postfix.tests, 3);
});

test("a replacement is compared with the stack before its delete", async () => {
  const { group } = await deployed(refusing(milter));
  const renamed = { ...group, resourceId: "post" };
  assert.deepEqual((await resourceGroup.diff("mail", group, renamed)).replaces, ["resourceId"]);
  await resourceGroup.delete("mail", group);
  await resourceGroup.create(renamed);
  assert.match(stderr.text, /was there before this update/);
});

test("a run that has failed fails again until the fault is repaired", async () => {
  const { postfix, changeFiles, changeService } = await deployed(healthy);
  await changeFiles(refusing(milter));
  const failure = await changeService().then(
    () => assert.fail("the update has passed"),
    (error: { properties: Record<string, unknown> }) => error,
  );
  startRun();
  await assert.rejects(changeService(failure.properties), refusal);
  startRun();
  postfix.says = healthy;
  await changeService(failure.properties);
});

test("a first create fails, also if it adopts what a killed run has left", async () => {
  const { postfix, address, service, group } = setting();
  postfix.says = refusing(milter);
  await floatingIp.create(address);
  await systemdResource.create(service);
  await assert.rejects(resourceGroup.create(group), refusal);
  startRun();
  await assert.rejects(resourceGroup.create(group), refusal);
});

test("nothing is tested before a change without acceptsMail, or in a preview", async () => {
  const plain = await deployed(healthy, 0);
  await plain.changeFiles(healthy);
  assert.equal(plain.postfix.tests, 0);

  const { postfix, service, state } = await deployed(healthy);
  const { inputs } = await systemdResource.check(state, {
    ...service,
    monitorInterval: "20s",
    maxDisruption: "restart",
  });
  await systemdResource.diff("smtp", state, inputs);
  assert.equal(postfix.tests, 0);
});
