/** Checks what stops and starts when the services that an SmtpStack requires change. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  failedWith,
  makeProject,
  oneSuite,
  onFileCluster,
  succeeded,
  whereAre,
  withOnly,
  type Project,
} from "../../../harness/cluster";
import { byId, membersOf } from "../../../harness/life/observe";
import { Operations } from "../../../harness/life/operations";
import { program } from "../../../harness/postfix/stack";
import { assertUpToDate, deploy, shell } from "./helpers";

const urnOf = (name: string) => `**::${name}`;

onFileCluster(oneSuite("trixie"), "the services that Postfix requires", (lab) => {
  /** Returns what a step has stopped and started on the node that had the address, or that gets it. */
  async function tasksOf(step: () => Promise<unknown>): Promise<string[]> {
    const operations = await Operations.watch(lab());
    const before = (await byId(lab(), "smtp_ip")) && (await whereAre(lab(), ["smtp_ip"]));
    await step();
    const active = before ?? (await whereAre(lab(), ["smtp_ip"]));
    assert.doesNotMatch(await configuration(lab()), /pulumi-(staged|waiting|leaves)/);
    return (await operations.all())
      .filter(({ node }) => node === active)
      .map(({ task, resource }) => `${task} ${resource.replace(/^smtp_|:\d+$/g, "")}`);
  }
  const up = (project: Project, inputs: object, args: string[] = []) =>
    tasksOf(() => deploy(project, program({ listeningPorts: [], ...inputs }), args));
  const withoutAddress = (tasks: string[]) => tasks.filter((task) => !task.endsWith(" ip"));

  test("in cold standby", async (t) => {
    const empty = await configuration(lab());
    const project = await makeProject(t, lab(), { program: "" });
    await deploy(
      project,
      `const dkim = new pacemaker.SystemdResource("dkim", { connection, unit: "opendkim", group: "smtp-stack" });
      new pacemaker.SmtpStack("smtp", { ...${JSON.stringify(withOnly())}, connection, ip, cidrNetmask, listeningPorts: [], members: [dkim.resourceId] });`,
    );

    // A member moves to `requires`, and a new service comes before it.
    const dkim = { unit: "opendkim", resourceId: "dkim" };
    const added = { requires: ["dovecot", dkim], maxDisruption: "reload" };
    assert.deepEqual(await up(project, added), ["start dovecot"]);
    assert.deepEqual(await membersOf(lab(), "smtp-stack"), ["smtp_ip", "smtp_dovecot", "dkim", "smtp_service"]);
    await assertUpToDate(project);

    // A service that has joined in a run without its group leaves again without a restart of Postfix.
    const three = { requires: ["dovecot", dkim, "amavis"] };
    assert.deepEqual(await up(project, three, ["--target", urnOf("smtp_amavis")]), ["start amavis"]);
    assert.deepEqual((await membersOf(lab(), "smtp-stack"))?.slice(-2), ["smtp_amavis", "smtp_service"]);
    assert.deepEqual(await up(project, { requires: [dkim] }), ["stop dovecot", "stop amavis"]);

    assert.deepEqual(await up(project, { requires: ["opendkim"] }), [
      "stop service",
      "stop dkim",
      "start opendkim",
      "start service",
    ]);
    assert.deepEqual(await tasksOf(async () => succeeded(await project.destroy())), [
      "stop service",
      "stop opendkim",
      "stop ip",
    ]);
    assert.equal(await configuration(lab()), empty);
  });

  test("on every node in cold standby", async (t) => {
    const project = await makeProject(t, lab(), { program: "" });
    const [dovecot, opendkim, amavis] = ["dovecot", "opendkim", "amavis"].map((unit) => ({ unit, everyNode: true }));
    const cold = (...requires: unknown[]) => ({ requires });
    const members = () => membersOf(lab(), "smtp-stack");
    assert.deepEqual(await up(project, cold(dovecot, "opendkim")), [
      "start dovecot",
      "start ip",
      "start opendkim",
      "start service",
    ]);
    assert.deepEqual(await members(), ["smtp_ip", "smtp_opendkim", "smtp_service"]);
    await assertUpToDate(project);

    // The group is only where the service runs, and does not notice what the service does on another node.
    await shell(lab(), "crm_attribute --type rsc_defaults --name resource-stickiness --update 100");
    const first = await whereAre(lab(), ["smtp_ip"]);
    const ban = () => shell(lab(), `crm_resource --ban --resource smtp_dovecot-clone --node ${first}`);
    assert.deepEqual(await tasksOf(ban), ["stop service", "stop opendkim", "stop ip", "stop dovecot"]);
    assert.deepEqual(await tasksOf(() => shell(lab(), "crm_resource --clear --resource smtp_dovecot-clone")), []);

    // One update turns it on for one service, turns it off for another, and adds a third.
    assert.deepEqual(await up(project, cold(opendkim, amavis, "dovecot")), ["start amavis"]);
    assert.deepEqual(await members(), ["smtp_ip", "smtp_dovecot", "smtp_service"]);

    const colocation = "colocation-smtp-stack-smtp_amavis-clone-INFINITY";
    await shell(lab(), `cibadmin --delete --xpath '//*[@id="${colocation}"]'`);
    assert.ok(succeeded(await project.refresh()).output.includes(`the constraint ${colocation} is missing`));
    assert.deepEqual(await up(project, cold(amavis, "dovecot")), ["stop opendkim"]);
    assert.ok(await byId(lab(), colocation));

    assert.deepEqual(await up(project, { ...cold(amavis, "dovecot"), standby: "hot" }), []);
    assert.deepEqual(await up(project, cold(amavis)), ["stop dovecot"]);
    assert.ok(await byId(lab(), colocation));

    // Postfix does not run while the service is replaced. The group returns to the first node, so it is put there.
    await shell(
      lab(),
      `crm_resource --move --resource smtp-stack --node ${first}; crm_resource --clear --resource smtp-stack`,
    );
    await shell(lab(), `cibadmin --delete --xpath '//rsc_defaults//nvpair[@name="resource-stickiness"]'`);
    const forced = await up(project, cold(amavis), ["--target-replace", urnOf("smtp_amavis")]);
    assert.deepEqual(withoutAddress(forced), ["stop service", "stop amavis", "start amavis", "start service"]);
    const filter = { ...amavis, resourceId: "filter" };
    const renamed = await up(project, cold(filter));
    assert.deepEqual(withoutAddress(renamed), ["stop service", "stop amavis", "start filter", "start service"]);
    await up(project, { ...cold(filter), ids: { group: "mail" } });
    assert.ok(await byId(lab(), "colocation-mail-filter-clone-INFINITY"));
    await assertUpToDate(project);

    assert.deepEqual(await tasksOf(async () => succeeded(await project.destroy())), [
      "stop service",
      "stop ip",
      "stop filter",
    ]);
    assert.doesNotMatch(await configuration(lab()), /<(primitive|clone|group|rsc_(order|colocation|location)) /);
  });

  test("in hot standby", async (t) => {
    const empty = await configuration(lab());
    const project = await makeProject(t, lab(), { program: "" });
    const hot = (...requires: unknown[]) => ({ standby: "hot", requires });
    assert.deepEqual(await up(project, hot("dovecot", "opendkim")), [
      "start dovecot",
      "start opendkim",
      "start service",
      "start ip",
    ]);
    await assertUpToDate(project);

    // The address is only where all of them run.
    const first = await whereAre(lab(), ["smtp_ip"]);
    const ban = () => shell(lab(), `crm_resource --ban --resource smtp_opendkim-clone --node ${first}`);
    assert.deepEqual(await tasksOf(ban), ["stop ip", "stop service", "stop opendkim"]);
    await shell(lab(), "crm_resource --clear --resource smtp_opendkim-clone");

    // One service is swapped for another, and a constraint that was deleted by hand is restored.
    const colocation = "colocation-smtp_service-clone-smtp_opendkim-clone-INFINITY";
    await shell(lab(), `cibadmin --delete --xpath '//*[@id="${colocation}"]'`);
    assert.ok(succeeded(await project.refresh()).output.includes(`the constraint ${colocation} is missing`));
    assert.deepEqual(await up(project, hot("opendkim", "amavis")), ["start amavis", "stop dovecot"]);
    assert.ok(await byId(lab(), colocation));

    // Postfix does not run while a required service is replaced, with the same id or another one.
    const forced = await up(project, hot("opendkim", "amavis"), ["--target-replace", urnOf("smtp_amavis")]);
    assert.deepEqual(withoutAddress(forced), ["stop service", "stop amavis", "start amavis", "start service"]);
    const filter = { unit: "amavis", resourceId: "filter" };
    const renamed = await up(project, hot("opendkim", filter));
    assert.deepEqual(withoutAddress(renamed), ["stop service", "stop amavis", "start filter", "start service"]);
    const postfix = await up(project, hot("opendkim", filter), ["--target-replace", urnOf("smtp_service")]);
    assert.deepEqual(withoutAddress(postfix), ["stop service", "start service"]);
    await assertUpToDate(project);

    // Without a preview, the limit refuses the group only after its members were updated.
    project.writeProgram(program({ listeningPorts: [], requires: ["opendkim", filter], maxDisruption: "none" }));
    const refused = await project.up();
    failedWith(refused, /disruption limit[^]*updated: [^\n]*smtp_service/);
    assert.doesNotMatch(refused.output, /Nothing was changed/);

    // The mode changes together with the list.
    assert.deepEqual(await up(project, { requires: ["opendkim", "dovecot"] }), ["start dovecot", "stop filter"]);
    assert.deepEqual(await membersOf(lab(), "smtp-stack"), [
      "smtp_ip",
      "smtp_opendkim",
      "smtp_dovecot",
      "smtp_service",
    ]);
    assert.deepEqual(await up(project, hot("opendkim", "dovecot", "amavis")), ["start amavis"]);

    assert.deepEqual(await tasksOf(async () => succeeded(await project.destroy())), [
      "stop ip",
      "stop service",
      "stop amavis",
      "stop dovecot",
      "stop opendkim",
    ]);
    assert.equal(await configuration(lab()), empty);
  });
});
