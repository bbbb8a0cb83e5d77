/** An agent that is itself broken moves and fences nothing, is reported, and works again without a person. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, makeProject, oneSuite, succeeded } from "../../../harness/cluster";
import { checkLine } from "../../../harness/commands/command";
import { Operations } from "../../../harness/life/operations";
import {
  addressLeaves,
  addressNode,
  freshLabForChecks,
  hangPostfix,
  program,
  results,
  sh,
  waitForResults,
} from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");
const launcher = "/usr/lib/ocf/resource.d/pulumi-pacemaker/smtp_check";
const hidePython = "mv /usr/bin/python3 /usr/bin/python3.hidden";
const restorePython = "[ ! -e /usr/bin/python3.hidden ] || mv /usr/bin/python3.hidden /usr/bin/python3";

test(`broken agents (${suite})`, async (t) => {
  const lab = await freshLabForChecks(t, suite);
  const onFirst = (script: string) => sh(lab, "node-01", script);
  const standby = (node: string, value: string) => onFirst(`crm_attribute -N ${node} -n standby -v ${value}`);
  await standby("node-03", "on");
  const project = await makeProject(t, lab, {
    program: `const smtp = ${program({ healthCheck: {}, gracePeriod: "2s", autoDrain: true })}
      new pacemaker.LocationConstraint("wish", { connection, resource: smtp.group, node: "node-01", score: 100 });`,
  });
  succeeded(await project.up());
  await waitForResults(lab, { "node-01": "passed" });

  const published = (name: string) => onFirst(`crm_attribute -q -l reboot -N node-01 -n ${name} -G -d none`);
  const publishes = (name: string, value: string) =>
    eventually(`${name} to be ${value}`, async () => (await published(name)).trim() === value || undefined, 90);
  const reports = (expected: RegExp) =>
    eventually(
      "the result of explain --check",
      async () => {
        assert.match(await checkLine(lab), expected);
        return true;
      },
      120,
    );

  await t.test("a failed operation moves and fences nothing, although the default is on-fail=fence", async () => {
    const simulate = (id: string, operation: string) =>
      onFirst(`cibadmin --query >/run/copy.xml; export CIB_file=/run/copy.xml
        crm_attribute --name stonith-enabled --update true
        crm_attribute --type op_defaults --name on-fail --update fence
        cibadmin --create --scope resources --xml-text '<primitive id="power" class="stonith" type="fence_dummy"/>'
        crm_simulate --xml-file /run/copy.xml --run --op-inject ${id}_${operation}@node-01=1`);
    assert.match(await simulate("smtp_ip", "monitor_0"), /\* Fence /);
    for (const id of ["smtp_check", "smtp_grace", "smtp_noreset", "smtp_drain"])
      for (const operation of ["monitor_0", "start_0"])
        assert.doesNotMatch(await simulate(id, operation), /\* Fence |\* \w+ +smtp_(ip|service) /);
  });

  await t.test("nothing stops or starts while Python is missing", async (t) => {
    const operations = await Operations.watch(lab);
    t.after(() => onFirst(restorePython));
    await onFirst(hidePython);
    const attributes = ["check", "noreset", "drain", "grace"].map((task) => `smtp_${task}_broken`);
    for (const name of attributes) await publishes(name, "no-python");
    await onFirst(restorePython);
    for (const name of attributes) await publishes(name, "none");
    await waitForResults(lab, { "node-01": "passed" });
    assert.deepEqual(await operations.words(), []);
  });

  await t.test("a damaged launcher and a damaged module are a warning until they are repaired", async () => {
    const operations = await Operations.watch(lab);
    const main = "/usr/lib/ocf/lib/pulumi-pacemaker/smtp_agents.py";
    await onFirst(`sed -i '2i exit 1' ${launcher}; sed -i '/tasks.drain.py":/s/: "/: "def (/' ${main}`);
    await publishes("smtp_drain_broken", "error");
    await reports(
      /^1 (?=.*smtp_check does not work on node-01 \(its monitor fails).*smtp_drain does not work on node-01 \(it ends with/,
    );
    await onFirst(`sed -i 2d ${launcher}; sed -i 's/: "def (/: "/' ${main}`);
    await publishes("smtp_drain_broken", "none");
    await reports(/^0 PACEMAKER OK/);
    assert.deepEqual(await operations.words(), []);
  });

  await t.test("the check moves a hung Postfix off a node whose disk is read-only", async (t) => {
    const folders = "/var/lib/pacemaker/cib /tmp /var/tmp";
    await onFirst(`for one in ${folders}; do mount --bind -o ro $one $one; done`);
    t.after(() => onFirst(`umount ${folders}`));
    await hangPostfix(lab, "node-01");
    assert.equal(await addressLeaves(lab, "node-01"), "node-02");
    await waitForResults(lab, { "node-01": "banned", "node-02": "passed" });
  });

  await t.test("the ban of a broken check lasts until its node is needed", async (t) => {
    t.after(() => onFirst(restorePython));
    await onFirst(hidePython);
    await publishes("smtp_check_broken", "no-python");
    // Once the attribute is back, the monitor that has set it first has ended.
    await onFirst("attrd_updater --name smtp_check_broken --delete");
    await publishes("smtp_check_broken", "no-python");
    assert.equal((await results(lab))["node-01"], "banned");
    assert.equal(await addressNode(lab), "node-02");
    await standby("node-02", "on");
    assert.equal(await addressLeaves(lab, "node-02"), "node-01");
  });
});
