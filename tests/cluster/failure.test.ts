/** A service that does not start or does not listen, with and without `rollback`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../lab";
import { parseCib, type Cib } from "../../provider/src/pacemaker/model/cib";
import {
  cibText,
  configuration,
  during,
  failedWith,
  makeProject,
  onEveryNode,
  oneSuite,
  onLab,
  onNode,
  Sampler,
  smtpStack,
  statuses,
  succeeded,
  whereAre,
  type Outcome,
} from "../../harness/cluster";
import { noWaitTimedOut } from "./life/waits";

// Postfix fails to start, because no node has 203.0.113.1. The provider refuses a list without the floating address.
const breakStart = ({ floatingAddress }: Lab) => `postconf -e inet_interfaces=${floatingAddress},203.0.113.1`;

const brokenUnit = "/etc/systemd/system/broken.service";

const rollbackProgram = (members: string[]) => `
const common = { connection, group: "web", rollback: true };
const declared = {
  address: new pacemaker.FloatingIp("address", { ...common, ip, cidrNetmask }),
  service: new pacemaker.SystemdResource("service", { ...common, unit: "broken" }),
};
new pacemaker.ResourceGroup("web", {
  connection, rollback: true, members: ${JSON.stringify(members)}.map((name) => declared[name].resourceId),
});
`;

/** When the start has failed, an operator adds a property, a meta attribute and a constraint, all called `name`. */
async function changeManuallyDuring(lab: Lab, run: Promise<Outcome>, name: string): Promise<Outcome> {
  await during(run, "the service fails", async () =>
    (await onNode(lab, "node-02", "crm_mon", "-1", "--output-as=xml")).includes("<failure ") ? true : undefined,
  );
  const script = `crm_attribute --type crm_config --name ${name} --update here
    crm_resource --resource service --meta --set-parameter ${name} --parameter-value here
    cibadmin --create --scope constraints --xml-text '<rsc_location id="${name}" rsc="address" node="node-02" score="10"/>'`;
  await onNode(lab, "node-02", "/bin/sh", "-ec", script);
  return run;
}

function assertManualChangesKept(cib: Cib, name: string): void {
  assert.equal(cib.primitives.get("service")?.meta[name], "here");
  assert.ok(cib.references.some(({ id }) => id === name));
  assert.match(cib.text, new RegExp(`<crm_config>[^]*name="${name}" value="here"[^]*</crm_config>`));
}

/** Asserts that a member is stopped and waits for its group. */
function assertStaged(cib: Cib, id: string): void {
  const found = cib.primitives.get(id);
  assert.equal(found?.group, undefined);
  assert.equal(found?.meta["target-role"], "Stopped", id);
  assert.equal(found?.meta["pulumi-staged"], "web", id);
}

onLab(oneSuite("bookworm"), "a start that fails", (lab) => {
  test("a failed start and a closed port are reported and stored, and the next up repairs them", async (t) => {
    const inPostfix = (script: string) => onEveryNode(lab(), `cd /etc/postfix; ${script}`);
    const unit = lab().suite === "bookworm" ? "postfix@-" : "postfix";
    await inPostfix(`cp -a main.cf kept; ${breakStart(lab())}`);
    const project = await makeProject(t, lab(), { program: smtpStack.program });
    const sampler = await Sampler.start(lab());
    t.after(() => sampler.stop());
    const assertFails = async (...texts: (string | RegExp)[]) => {
      noWaitTimedOut(failedWith(await project.up(), ...texts));
      const incomplete = (await project.resources()).filter(({ initErrors = [] }) => initErrors.length > 0);
      assert.deepEqual(
        incomplete.map(({ id }) => id),
        ["smtp-stack"],
      );
    };

    await assertFails(
      ...lab().nodes.map(({ name }) => `smtp_service failed to start on ${name}`),
      `journalctl -u ${unit}`,
      "but the cluster has stopped trying",
    );
    // A refresh removes the error from the state. The next up must still continue.
    succeeded(await project.refresh());

    // Nobody runs "pcs resource cleanup".
    await inPostfix("mv kept main.cf; cp -a master.cf kept; postconf -M# smtp/inet");
    await assertFails(
      /smtp-stack is Started on node-0\d, but nothing listens on port 25 there at 192\.0\.2\.25/,
      // The wait for the port has its own limit, far below that of a start.
      ' after 20 s. See "ss -lntp"',
    );

    await inPostfix(`mv kept master.cf; if systemctl is-active -q ${unit}; then systemctl reload ${unit}; fi`);
    const { steps } = succeeded(await project.up());
    assert.ok(steps.includes("update smtp-stack"), steps.join(", "));
    await smtpStack.unitsAreOff(lab(), [await smtpStack.serves(lab())]);
    await sampler.stop();
    assert.deepEqual(sampler.misplacements(), []);
  });

  test("a stack that never started stays without rollback, and a destroy leaves nothing of it", async (t) => {
    const before = await configuration(lab());
    await onEveryNode(lab(), breakStart(lab()));
    const project = await makeProject(t, lab(), { program: smtpStack.program });
    assert.doesNotMatch(failedWith(await project.up()).output, /rollback/);
    assert.deepEqual(parseCib(await cibText(lab())).groups.get("smtp-stack")?.members, smtpStack.members);
    succeeded(await project.destroy());
    await smtpStack.isGone(lab(), before);
  });

  test("rollback undoes a create and an update, and keeps what an operator has changed meanwhile", async (t) => {
    const text = "[Service]\\nExecStart=/bin/false\\nType=oneshot\\n";
    await onEveryNode(lab(), `printf '${text}' >${brokenUnit} && systemctl daemon-reload`);
    t.after(() => onEveryNode(lab(), `rm -f ${brokenUnit}; systemctl daemon-reload`));
    const project = await makeProject(t, lab(), { program: rollbackProgram(["address", "service"]) });
    const storedGroup = async () => (await project.resources()).find(({ urn }) => urn.endsWith("::web"));

    failedWith(
      await changeManuallyDuring(lab(), project.up(), "during-create"),
      "waited for web to start",
      "service failed to start",
      "rollback: web is no longer in the cluster; nothing else was undone.",
    );
    const afterCreate = parseCib(await cibText(lab()));
    assert.ok(!afterCreate.groups.has("web"));
    for (const id of ["address", "service"]) assertStaged(afterCreate, id);
    assertManualChangesKept(afterCreate, "during-create");
    for (const [id, { role }] of await statuses(lab())) assert.equal(role, "Stopped", id);
    assert.equal(await storedGroup(), undefined);

    project.writeProgram(rollbackProgram(["address"]));
    succeeded(await project.up());
    project.writeProgram(rollbackProgram(["address", "service"]));
    failedWith(
      await changeManuallyDuring(lab(), project.up(), "during-update"),
      "waited for web to start",
      "rollback: web is as it was before; nothing else was undone.",
    );
    const afterUpdate = parseCib(await cibText(lab()));
    assert.deepEqual(afterUpdate.groups.get("web")?.members, ["address"]);
    assertStaged(afterUpdate, "service");
    assertManualChangesKept(afterUpdate, "during-update");
    await whereAre(lab(), ["address"]);
    assert.deepEqual((await storedGroup())?.outputs?.members, ["address"]);
  });
});
