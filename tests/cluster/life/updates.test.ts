/** Updates, replacements and adoption of running services, and the recipes of the manual. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  addresses,
  configuration,
  configuredConnection,
  epoch,
  eventually,
  failedWith,
  freshLab,
  hotUnits,
  isControllerIdle,
  makeProject,
  nothingChanged,
  oneSuite,
  onEveryNode,
  onNode,
  Sampler,
  smtpStack,
  statuses,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { remoteCommands } from "../../../harness/life/commands";
import { changesIn } from "../../../harness/life/interrupt";
import { byId, membersOf, operationsOf, processOf, values } from "../../../harness/life/observe";
import { Operations } from "../../../harness/life/operations";
import { address, group, makeUnit, programOf, service, type Declaration } from "../../../harness/life/programs";

test("updates of a running group", async (t) => {
  const lab = await freshLab(t, oneSuite("trixie"));
  const before = await configuration(lab);
  await makeUnit(t, lab, "life-one");
  await onEveryNode(lab, "systemctl enable --now --quiet life-one");
  const project = await makeProject(t, lab, { program: "" });
  const sampler = await Sampler.start(lab);
  t.after(() => sampler.stop());
  /** Deploys a program. Returns what Pacemaker started and stopped, and how often the CIB changed. */
  const deploy = async (resources: Declaration[]) => {
    const operations = await Operations.watch(lab);
    const version = await changesIn(lab);
    project.writeProgram(programOf(...resources));
    const { changes } = succeeded(await project.up());
    return { tasks: await operations.tasks(), transactions: (await changesIn(lab)) - version, changes };
  };
  const inMail = { group: "mail" };
  const members = ["mail_ip", "mail_service"];
  let ip = address("mail_ip", 25, inMail);
  let mailService = service("mail_service", "postfix", { ...inMail, followWrapper: true });
  const mail = group("mail", members, { meta: { "resource-stickiness": 10 } });
  const last = address("mail_last", 31, inMail);
  const longer = group("mail", [...members, "mail_last"]);
  const changed = ([kind, name, inputs]: Declaration, more: object): Declaration => [
    kind,
    name,
    { ...inputs, ...more },
  ];

  assert.deepEqual((await deploy([ip, mailService, group("mail", members)])).tasks, [
    "start mail_ip",
    "start mail_service",
  ]);
  const node = await whereAre(lab, members);

  await t.test("a refresh reads the CIB and the status once for all resources", async () => {
    project.env.PACEMAKER_DEBUG = "1";
    const refresh = await project.refresh(["--expect-no-changes"]);
    delete project.env.PACEMAKER_DEBUG;
    const commands = remoteCommands(nothingChanged(refresh));
    for (const tool of ["cibadmin", "crm_mon"])
      assert.equal(commands.filter((line) => line.includes(tool)).length, 1, commands.join("\n"));
  });

  await t.test("new operations and meta attributes restart nothing", async () => {
    const master = await processOf(lab, node, hotUnits[lab.suite]);
    const settings = {
      monitorInterval: "20s",
      timeouts: { start: "70s", stop: "80s", monitor: "25s" },
      meta: { "migration-threshold": 5 },
    };
    ip = changed(ip, settings);
    mailService = changed(mailService, settings);
    const { changes, tasks } = await deploy([ip, mailService, mail]);
    assert.deepEqual([changes, tasks], [{ same: 1, update: 3 }, []]);
    assert.equal(await processOf(lab, node, hotUnits[lab.suite]), master);
    for (const id of members) {
      assert.deepEqual(await operationsOf(lab, id), { "monitor 20s": "25s", "start 0s": "70s", "stop 0s": "80s" });
      assert.equal(values(await byId(lab, id))["migration-threshold"], "5", id);
    }
  });

  await t.test("a new netmask restarts the group once, before the command returns", async () => {
    ip = changed(ip, { cidrNetmask: 25, nic: "eth0" });
    const { tasks, transactions } = await deploy([ip, mailService, mail]);
    assert.deepEqual(tasks, ["stop mail_service", "stop mail_ip", "start mail_ip", "start mail_service"]);
    assert.equal(transactions, 1);
    assert.equal(await whereAre(lab, members), node);
  });

  await t.test("an appended member starts alone", async () => {
    assert.deepEqual((await deploy([last, ip, mailService, longer])).tasks, ["start mail_last"]);
  });

  await t.test("a new unit keeps the member's position, and an operator's constraint and tag", async () => {
    const script = `pcs constraint location mail_service prefers ${node}=10; pcs tag create ours mail_service`;
    await onNode(lab, node, "/bin/sh", "-ec", script);
    mailService = service("mail_service", "life-one", inMail);
    const { tasks } = await deploy([last, ip, mailService, longer]);
    assert.deepEqual(tasks, ["stop mail_last", "stop mail_service", "start mail_service", "start mail_last"]);
    assert.deepEqual(await membersOf(lab, "mail"), [...members, "mail_last"]);
    assert.equal((await byId(lab, "mail_service"))?.attributes.type, "life-one");
    const kept = await configuration(lab);
    assert.match(kept, /<rsc_location [^>]*rsc="mail_service"/);
    assert.match(kept, /<obj_ref id="mail_service"/);
    const enabled = await onEveryNode(lab, "systemctl is-enabled life-one postfix || true");
    assert.deepEqual(
      Object.values(enabled),
      lab.nodes.map(() => "disabled\ndisabled\n"),
    );
  });

  await t.test("new Pulumi names with the same ids leave the cluster unchanged", async () => {
    const renamed = ([kind, name, inputs]: Declaration): Declaration => [
      kind,
      `new_${name}`,
      { resourceId: name, ...inputs },
    ];
    const result = await deploy([
      ...[last, ip, mailService].map(renamed),
      group(
        "new_mail",
        [...members, "mail_last"].map((name) => `new_${name}`),
        { resourceId: "mail" },
      ),
    ]);
    assert.deepEqual(result, { changes: { same: 1, create: 4, delete: 4 }, tasks: [], transactions: 0 });
  });

  await t.test("a destroy removes the references to the resources, and nothing else", async () => {
    const { output } = succeeded(await project.destroy());
    assert.match(output, /mail_service: is referenced by the constraint location-mail_service\S*, the tag ours/);
    assert.equal((await configuration(lab)).replace("\n  <tags>", ""), before);
    await sampler.stop();
    assert.deepEqual(sampler.misplacements(), []);
  });

  // Pacemaker stops a resource with its old parameters only if the node's controller has started it.
  await t.test("an address that a probe has found running leaves its node when it changes", async () => {
    await deploy([address("vip", 61)]);
    await onNode(lab, "node-01", "pcs", "resource", "refresh", "vip");
    await eventually("the probe to find the address", async () => {
      const isStarted = (await statuses(lab)).get("vip")?.role === "Started";
      return (isStarted && (await isControllerIdle(lab))) || undefined;
    });
    await deploy([address("vip", 62)]);
    const found = await Promise.all(lab.nodes.map(({ name }) => addresses(lab, name)));
    assert.deepEqual(
      found.flat().filter((one) => /^192\.0\.2\.6[12]\//.test(one)),
      ["192.0.2.62/24"],
    );
  });
});

/** The program below a heading of the manual. */
function recipe(heading: string): string {
  const pages = ["docs/postfix/stack.md", "examples/parts/README.md"].map((page) =>
    readFileSync(join(__dirname, "../../..", page), "utf8"),
  );
  const [, section = ""] = pages.join("\n").split(`${heading}\n`);
  const [, program] = /^```typescript\n([^]*?)^```$/m.exec(section) ?? [];
  assert.ok(program, `the manual has no program below ${heading}`);
  return program;
}

test("an SmtpStack that was created with pcs, and the recipes of the manual", async (t) => {
  const lab = await freshLab(t, oneSuite("trixie"));
  const sh = (script: string) => onNode(lab, "node-01", "/bin/sh", "-ec", script);
  const before = await configuration(lab);
  const unit = hotUnits[lab.suite];
  await onEveryNode(lab, `systemctl stop postfix ${unit}; systemctl disable postfix`);
  await sh(`pcs resource create smtp_ip ocf:heartbeat:IPaddr2 ip=${lab.floatingAddress} cidr_netmask=25 op monitor interval=15s --group smtp-stack
    pcs resource create smtp_service systemd:${unit} op monitor interval=30s --group smtp-stack
    crm_resource --wait`);
  const sampler = await Sampler.start(lab);
  t.after(() => sampler.stop());
  const start = 'new pacemaker.SmtpStack("smtp", { ip: "192.0.2.25", cidrNetmask: 24 });\n';
  const project = await makeProject(t, lab, { program: start });
  const { plain, secret } = configuredConnection(lab);
  await project.configure(plain, secret);

  await t.test('is refused if it differs, and changed with adopt: "update"', async () => {
    const version = await epoch(lab);
    failedWith(
      await project.up(),
      "smtp_ip exists in the cluster and differs from what is declared",
      "its cidr_netmask is 25, but the program declares 24 - its monitor interval is 15s, but the program declares 30s",
      'set adopt to "update"',
    );
    assert.equal(await epoch(lab), version);
    project.writeProgram(start.replace("cidrNetmask", 'adopt: "update", cidrNetmask'));
    succeeded(await project.up());
    assert.equal(values(await byId(lab, "smtp_ip")).cidr_netmask, "24");
    assert.ok("monitor 30s" in (await operationsOf(lab, "smtp_ip")));
  });

  const node = await smtpStack.serves(lab);
  const master = await processOf(lab, node, unit);
  let version = await epoch(lab);
  let current = start;
  /** Deploys the program from which a recipe begins. */
  const beginWith = async (program: string) => {
    current = program;
    project.writeProgram(program);
    succeeded(await project.up());
    version = await epoch(lab);
  };
  const assertUntouched = async () => {
    assert.equal(await epoch(lab), version);
    assert.equal(await processOf(lab, node, unit), master);
  };
  /** Follows "Give the cluster back", and adopts the stack again with the program from which the last recipe began. */
  const adoptAgain = async () => {
    succeeded(await project.pulumi(["stack", "rm", "--force", "--yes", "--stack", "test"]));
    succeeded(await project.pulumi(["stack", "init", "test"]));
    await project.configure(plain, secret);
    project.writeProgram(current);
    succeeded(await project.up());
    await assertUntouched();
  };

  for (const [heading, expected, switches] of [
    ["Rename a stack", [], ""],
    ["Replace SmtpStack by its parts", ["delete smtp"], "healthCheck: false, autoDrain: false, "],
  ] as const)
    await t.test(`"Give the cluster back" and "${heading}" change nothing in the cluster`, async () => {
      await adoptAgain();
      if (switches) await beginWith(start.replace("cidrNetmask", `${switches}$&`));
      project.writeProgram(recipe(`## ${heading}`));
      const { steps } = succeeded(await project.up());
      assert.deepEqual(
        steps.filter((step) => !step.startsWith("same ")),
        expected,
      );
      await assertUntouched();
    });

  await t.test('"Add a second address" restarts Postfix once', async () => {
    await adoptAgain();
    await beginWith(start);
    const operations = await Operations.watch(lab);
    project.writeProgram(recipe("## Add a second address"));
    succeeded(await project.up());
    assert.equal(await whereAre(lab, ["smtp_ip2", "smtp_service"]), node);
    assert.deepEqual(await operations.tasks(), ["stop smtp_service", "start smtp_ip2", "start smtp_service"]);
  });

  // Pulumi does not call diff for a forced replacement. It deletes and creates, and the group's inputs do not change.
  await t.test("a forced replacement of the address starts the later members again", async () => {
    const { steps } = succeeded(await project.up(["--replace", "**::smtp_ip"]));
    assert.ok(steps.includes("create-replacement smtp_ip"), steps.join(", "));
    assert.deepEqual(await membersOf(lab, "smtp-stack"), ["smtp_ip", "smtp_ip2", "smtp_service"]);
    assert.doesNotMatch(await configuration(lab), /(id|name)="pulumi-|target-role/);
    await smtpStack.serves(lab);
  });

  await t.test("a destroy removes it, and Postfix has never run without its address", async () => {
    succeeded(await project.destroy());
    await sampler.stop();
    await smtpStack.isGone(lab, before, sampler);
  });
});
