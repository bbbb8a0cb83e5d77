/** Two stacks share a cluster, and declare the same objects. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { REPO } from "../../../harness/places";
import {
  configuration,
  epoch,
  failedWith,
  makeProject,
  oneSuite,
  onFileCluster,
  ownerMarks,
  succeeded,
  whereAre,
  withOnly,
  type Outcome,
} from "../../../harness/cluster";
import { oursIn } from "../../../harness/commands/command";
import { installedFiles } from "../../../harness/postfix/stack";
import { constraint, createXml, declare, deploy, dummy, shell } from "./helpers";

const mail = (inputs = "") =>
  `new pacemaker.SmtpStack("smtp", { ...${JSON.stringify(withOnly())}, connection, ip, cidrNetmask, listeningPorts: [], ${inputs} });\n`;

const defaults = declare("ResourceDefaults", "sticky", { values: { "resource-stickiness": 100 } });

const owners = async (...args: Parameters<typeof ownerMarks>) => [...new Set(Object.values(await ownerMarks(...args)))];

const handOverCommands = ({ output }: Outcome) => [...new Set(output.match(/crm_attribute --set-name .*/g))];

onFileCluster(oneSuite("trixie"), "the owner of an object", (lab) => {
  test("a second stack with the same program changes and deletes nothing, until the objects are handed over", async (t) => {
    const program = (inputs = "") =>
      mail(`standby: "hot", healthCheck: { acceptsMail: false }, ${inputs}`) +
      defaults +
      declare("ClusterProperties", "limits", { properties: { "migration-limit": 5 } });
    const first = await makeProject(t, lab(), { name: "first", program: program() });
    succeeded(await first.up());
    assert.deepEqual(await owners(lab()), ["first/test"]);
    const [version, files] = [await epoch(lab()), await installedFiles(lab())];

    const second = await makeProject(t, lab(), { name: "second", program: program() });
    assert.match(succeeded(await second.preview()).output, /smtp_service: belongs to the stack first\/test/);
    succeeded(await second.up());
    second.writeProgram(program(`monitorInterval: "40s", adopt: "update"`));
    failedWith(await second.preview(), "belongs to the stack first/test, so this stack cannot change it");
    second.writeProgram("");
    assert.match(
      (await oursIn(second, ["preview"])).stdout,
      /- limits +deleted\n +9 unchanged\nIn total: nothing stops/,
    );
    const destroyed = succeeded(await second.destroy());
    assert.match(
      destroyed.output,
      /smtp_service: is left as it is in the cluster, because it belongs to the stack first/,
    );
    assert.equal(await epoch(lab()), version);
    assert.deepEqual(await installedFiles(lab()), files);

    await shell(lab(), handOverCommands(destroyed).join("\n"));
    assert.deepEqual(await owners(lab()), ["second/test"]);
    const handedOver = await epoch(lab());
    await deploy(second, program());
    succeeded(await first.destroy());
    assert.equal(await epoch(lab()), handedOver);
    succeeded(await second.destroy());
    assert.deepEqual(await ownerMarks(lab()), {});
    assert.doesNotMatch(await configuration(lab()), /smtp|stickiness|migration-limit/);
  });

  test("the constraint of one stack on the resource of another is deleted without a trace", async (t) => {
    const first = await makeProject(t, lab(), { name: "first", program: dummy("shared") + defaults });
    succeeded(await first.up());
    const before = await configuration(lab());
    const ban = constraint("Location", "ban", `resource: shared, node: "node-01", score: "-INFINITY"`);
    const second = await makeProject(t, lab(), { name: "second", program: dummy("shared") + defaults + ban });
    succeeded(await second.up());
    assert.deepEqual(await ownerMarks(lab()), {
      "pulumi-owner-shared": "first/test",
      "pulumi-owner-sticky": "first/test",
      "pulumi-owner-ban": "second/test",
    });
    succeeded(await second.destroy());
    assert.equal(await configuration(lab()), before);
    assert.deepEqual(await owners(lab()), ["first/test"]);
  });

  test("a fencing level has its owner, whatever id another stack gives it", async (t) => {
    await shell(lab(), createXml("resources", `<primitive id="power" class="stonith" type="fence_dummy"/>`));
    const level = (id: string) => declare("StonithLevel", id, { node: "node-01", level: 1, devices: ["power"] });
    succeeded(await (await makeProject(t, lab(), { name: "first", program: level("one") })).up());
    const version = await epoch(lab());
    const second = await makeProject(t, lab(), { name: "second", program: level("other") });
    assert.match(succeeded(await second.up()).output, /belongs to the stack first\/test/);
    succeeded(await second.destroy());
    assert.equal(await epoch(lab()), version);
  });

  test("the command of the manual hands over all objects of a stack", async (t) => {
    const project = await makeProject(t, lab(), { name: "mail", program: dummy("one") + defaults });
    succeeded(await project.up());
    const [command] = /cibadmin --query .*/.exec(readFileSync(join(REPO, "docs/getting-started/adopting.md"), "utf8"))!;
    await shell(lab(), command.replace("mail/old", "mail/test"));
    assert.deepEqual(await ownerMarks(lab()), { "pulumi-owner-one": "mail/new", "pulumi-owner-sticky": "mail/new" });
  });

  test("a stack keeps its objects through stack rm, stack rename and state move", async (t) => {
    const empty = await configuration(lab());
    const project = await makeProject(t, lab(), { name: "mail", program: mail() });
    const pulumi = async (...args: string[]) => succeeded(await project.pulumi(args));
    succeeded(await project.up());
    const version = await epoch(lab());
    await pulumi("stack", "rm", "--force", "--yes");
    await pulumi("stack", "init", "test");
    assert.doesNotMatch(succeeded(await project.up()).output, /belongs to/);
    assert.equal(await epoch(lab()), version);

    const [before, node] = [await configuration(lab()), await whereAre(lab(), ["smtp_ip", "smtp_service"])];
    await pulumi("stack", "rename", "production");
    await pulumi("up", "--yes", "--skip-preview");
    assert.deepEqual(await owners(lab()), ["mail/production"]);
    assert.deepEqual([await configuration(lab()), await whereAre(lab(), ["smtp_ip", "smtp_service"])], [before, node]);

    await pulumi("stack", "init", "test");
    const component = "urn:pulumi:production::mail::pacemaker:index:SmtpStack::smtp";
    await pulumi("state", "move", "--yes", "--source", "production", "--dest", "test", component);
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), empty);
    assert.deepEqual(await ownerMarks(lab()), {});
  });
});
