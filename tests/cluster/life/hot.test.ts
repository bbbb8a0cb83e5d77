/** The life of an SmtpStack with hot standby. Each subtest starts from the stack that the previous one left. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { Lab } from "../../../lab";
import {
  bootedUnits,
  configuration,
  epoch,
  eventually,
  failedWith,
  freshLab,
  hotUnits,
  makeProject,
  nothingChanged,
  oneSuite,
  onEveryNode,
  onNode,
  Prober,
  Sampler,
  servesHot,
  smtpStack,
  succeeded,
  withOnly,
} from "../../../harness/cluster";
import { all, parseXml } from "../../../harness/cluster/xml";
import { processOf } from "../../../harness/life/observe";
import { Operations } from "../../../harness/life/operations";
import { previewReport, savedPlan, savePlan } from "./previewCommand";

const stackOf = (standby: string, more = "") => `
const smtp = new pacemaker.SmtpStack("smtp", { ...${JSON.stringify(withOnly())}, connection, ip, cidrNetmask, standby: "${standby}"${more} });
exports.activeNode = smtp.activeNode;
exports.endpoint = smtp.endpoint;
`;

const withSecondAddress = `
const second = new pacemaker.FloatingIp("smtp_ip2", { connection, ip: "192.0.2.26", cidrNetmask, group: "smtp-stack" });
${stackOf("hot", `, strandedMail: "leave", members: [{ id: second.resourceId, place: "before" }]`)}`;

/** Asserts that during `work` no node holds the address without Postfix, and that no operation fails. */
async function sampled(t: TestContext, lab: Lab, work: () => Promise<unknown>): Promise<void> {
  const sampler = await Sampler.start(lab);
  t.after(() => sampler.stop());
  await work();
  await sampler.stop();
  assert.deepEqual(sampler.unserved(), []);
  assert.deepEqual(all(parseXml(await onNode(lab, "node-01", "crm_mon", "-1r", "--output-as=xml")), "failure"), []);
}

/** Recreated objects have another position in the CIB, and pcs leaves a set behind when it removes the last value. */
async function sortedConfiguration(lab: Lab): Promise<string[]> {
  const lines = (await configuration(lab)).split("\n");
  return lines.filter((line) => !line.includes('<meta_attributes id="smtp_service-meta_attributes">')).sort();
}

/** The number of messages in each node's queue. */
const queued = (lab: Lab) =>
  onEveryNode(lab, "cd /var/spool/postfix; find deferred hold active incoming maildrop -type f | wc -l");

test("an SmtpStack with hot standby", async (t) => {
  const lab = await freshLab(t, oneSuite("trixie"));
  const unit = hotUnits[lab.suite];
  const sh = (script: string, on = "node-01") => onNode(lab, on, "/bin/sh", "-ec", script);
  // pcs 0.12 mishandles a CIB that has a template.
  await sh(
    `cibadmin --create --scope resources --xml-text '<template id="kind" class="ocf" provider="pacemaker" type="Dummy"/>'
    cibadmin --create --scope resources --xml-text '<primitive id="templated" template="kind">
      <meta_attributes id="off"><nvpair id="off-role" name="target-role" value="Stopped"/></meta_attributes></primitive>'`,
  );
  const before = await configuration(lab);
  const project = await makeProject(t, lab, { program: stackOf("hot") });
  const deploy = (standby: string) => {
    project.writeProgram(stackOf(standby, `, strandedMail: "leave", rollback: true`));
    return project.up();
  };
  let node = "";
  const otherNodes = () => lab.nodes.map(({ name }) => name).filter((name) => name !== node);

  await t.test("is refused if Postfix binds to the address", async () => {
    await sh(`postconf -e inet_interfaces=127.0.0.1,${lab.floatingAddress}`, "node-02");
    const preview = await project.preview();
    await sh("postconf -X inet_interfaces", "node-02");
    failedWith(
      preview,
      `on node-02: inet_interfaces contains ${lab.floatingAddress}, so on a node without that address`,
    );
  });

  await t.test("runs Postfix on every node, and the address on one", async (t) => {
    await sampled(t, lab, async () => succeeded(await project.up()));
    node = await servesHot(lab);
    assert.deepEqual(await project.outputs(), { activeNode: node, endpoint: `${lab.floatingAddress}:25` });
    assert.deepEqual(Object.values(await bootedUnits(lab, "postfix")).flat(), []);
    const version = await epoch(lab);
    nothingChanged(await project.up(["--refresh", "--expect-no-changes"]));
    assert.equal(await epoch(lab), version);
  });

  await t.test("fails over to a node whose Postfix is running", (t) =>
    sampled(t, lab, async () => {
      const prober = new Prober(lab);
      t.after(() => prober.stop());
      await sh(`pcs node standby ${node}`);
      const other = await eventually("the address to move", () => servesHot(lab, otherNodes()));
      await prober.answered(other);
      await sh(`pcs node unstandby ${node}`);
      assert.equal(await eventually("Postfix on all nodes", () => servesHot(lab)), other);
      node = other;
    }),
  );

  const hot = await sortedConfiguration(lab);
  const master = await processOf(lab, node, unit);
  const passive = otherNodes()[0]!;
  await sh("postconf -e defer_transports=smtp; postfix reload; echo text | sendmail someone@mail.example", passive);
  await eventually(
    "the message to be deferred",
    async () => (await sh("find /var/spool/postfix/deferred -type f", passive)) || undefined,
  );
  const mail = await queued(lab);
  const switchTo = async (t: TestContext, standby: string) => {
    const operations = await Operations.watch(lab);
    await sampled(t, lab, async () => succeeded(await deploy(standby)));
    assert.deepEqual(
      (await operations.words()).filter((line) => line.includes(node)),
      [],
    );
    assert.equal(await processOf(lab, node, unit), master);
  };
  const assertCold = async () => {
    assert.equal(await smtpStack.serves(lab), node);
    const found = await configuration(lab);
    assert.match(found, /<group id="smtp-stack">/);
    assert.doesNotMatch(found, /<clone |<rsc_(location|colocation|order)/);
  };

  await t.test("changes to cold standby without a stop on the active node, if it may leave queued mail", async (t) => {
    project.writeProgram(stackOf("cold"));
    failedWith(await project.preview(), `no Postfix to deliver it: ${passive} has 1 message`);
    await switchTo(t, "cold");
    await assertCold();
  });

  await t.test("rolls back a change to hot standby if Postfix does not start on one node", async () => {
    const cold = await sortedConfiguration(lab);
    const folder = `/etc/systemd/system/${unit}.service.d`;
    await sh(
      `mkdir -p ${folder}; printf '[Service]\\nExecStartPre=/bin/false\\n' >${folder}/broken.conf; systemctl daemon-reload`,
      passive,
    );
    const failed = await deploy("hot");
    await sh(`rm -r ${folder}; systemctl daemon-reload`, passive);
    failedWith(failed, "smtp-stack", passive);
    await assertCold();
    succeeded(await deploy("cold"));
    assert.deepEqual(await sortedConfiguration(lab), cold);
  });

  await t.test("changes to hot standby without a stop on the active node", async (t) => {
    await switchTo(t, "hot");
    assert.equal(await servesHot(lab), node);
    assert.deepEqual(await sortedConfiguration(lab), hot);
  });

  project.writeProgram(withSecondAddress);
  succeeded(await project.up());
  const declared = await sortedConfiguration(lab);
  assert.match(declared.join("\n"), /colocation-smtp_ip2-smtp_ip-INFINITY/);

  await t.test("is restored after an operator has removed its constraints", async () => {
    await sh(
      `cibadmin --delete-all --force --xpath "//constraints/*[@first='smtp_service-clone' or @with-rsc='smtp_service-clone']"`,
    );
    succeeded(await project.up(["--refresh"]));
    assert.deepEqual(await sortedConfiguration(lab), declared);
    await servesHot(lab);
  });

  for (const name of ["smtp_service", "smtp_ip"])
    await t.test(`leaves no address banned after ${name} is replaced`, async (t) => {
      await sampled(t, lab, async () => {
        const { steps } = succeeded(await project.up(["--target-replace", `**::${name}`]));
        assert.ok(steps.includes(`create-replacement ${name}`), steps.join(", "));
      });
      assert.deepEqual(await sortedConfiguration(lab), declared);
      await servesHot(lab);
    });

  await t.test("is adopted unchanged by another stack, as the preview predicts", async (t) => {
    const version = await epoch(lab);
    const other = await makeProject(t, lab, { program: withSecondAddress });
    await savePlan(other);
    const { results, effects } = await previewReport(other, savedPlan);
    assert.deepEqual([...new Set(results.map(({ outcome }) => outcome))], ["taken over"]);
    assert.deepEqual(effects, []);
    succeeded(await other.up());
    assert.equal(await epoch(lab), version);
  });

  await t.test("is destroyed in order, and leaves the queued mail", async (t) => {
    await sampled(t, lab, async () => succeeded(await project.destroy()));
    assert.equal(await configuration(lab), before);
    await smtpStack.unitsAreOff(lab);
    assert.deepEqual(await queued(lab), mail);
  });
});
