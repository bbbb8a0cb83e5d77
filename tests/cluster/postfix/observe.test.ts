/** What explain, status, lint and adopt say of a Postfix stack, with and without its health check. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import { takenOverWhole } from "../commands/adoptedProject";
import {
  eventually,
  hotUnits,
  makeProject,
  onEveryNode,
  onLab,
  onNode,
  servesHot,
  smtpStack,
  succeeded,
  suitesOr,
  whereAre,
} from "../harness";
import { ours } from "./command";

const program = (inputs: object) =>
  `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, ...${JSON.stringify(inputs)} });`;

const sh = (lab: Lab, node: string, script: string) => onNode(lab, node, "/bin/sh", "-ec", script);

const hang = (lab: Lab, node: string) => sh(lab, node, `systemctl kill -s STOP ${hotUnits[lab.suite]}`);

/** Runs a command with --json as a member of haclient who has no sudo. */
async function ask(lab: Lab, ...words: string[]) {
  const { code, stdout, stderr } = await ours(lab, [...words, "--json", "--user", "observer"]);
  assert.equal(stderr, "");
  return { code, ...JSON.parse(stdout) };
}

const addObserver = (lab: Lab) =>
  onEveryNode(
    lab,
    `id observer || useradd --create-home --shell /bin/sh --groups haclient observer
     cp -r /home/operator/.ssh /home/observer/ && chown -R observer: /home/observer/.ssh`,
  );

async function assertProbe(lab: Lab, code: number, outcome: string, port?: number) {
  const found = await ask(lab, "explain");
  assert.deepEqual(
    [found.code, found.smtp[0]?.outcome, found.smtp[0]?.port],
    [code, outcome, port],
    JSON.stringify(found),
  );
  return found;
}

/** Hangs Postfix, and runs the command that explain proposes. */
async function assertHangIsReported(lab: Lab, node: string, command: string) {
  await hang(lab, node);
  const { answers } = await assertProbe(lab, 1, "suspended", 25);
  assert.deepEqual(answers[0].causes[0].commands, [command]);
  const { code, stdout } = await ours(lab, ["status"]);
  assert.equal(code, 0);
  assert.match(stdout, /^! +smtp_service .*failed: Postfix does not answer/m);
  await sh(lab, node, command);
  await assertProbe(lab, 0, "answered", 25);
}

for (const suite of suitesOr("bookworm"))
  onLab(suite, "the commands on a Postfix stack", (lab) => {
    test("without a health check, they connect to the address, and lint recommends one", async (t) => {
      await addObserver(lab());
      const project = await makeProject(t, lab(), { program: program({}) });
      succeeded(await project.up());
      const node = await smtpStack.serves(lab());
      await assertProbe(lab(), 0, "answered", 25);

      const silenced = ["--ignore", "no-fencing", "--ignore", "no-stickiness"];
      const linted = await ours(lab(), ["lint", ...silenced]);
      assert.equal(linted.code, 0, linted.stdout);
      assert.match(linted.stdout, /^no-health-check: smtp_service /);

      await sh(lab(), node, "cp -p /etc/postfix/master.cf /run/master.cf");
      const withServices = (...lines: string[]) =>
        sh(
          lab(),
          node,
          `cp -p /run/master.cf /etc/postfix/; postconf -MX smtp/inet
           printf '%s\\n' ${lines.map((line) => `'${line}'`).join(" ")} >>/etc/postfix/master.cf
           postfix stop; while postfix status; do sleep 0.1; done; systemctl restart ${hotUnits[suite]}`,
        );
      // Pacemaker must not see the restarts.
      await sh(lab(), node, "pcs property set maintenance-mode=true");
      await withServices(
        "smtp inet n - y - 1 postscreen -o postscreen_greet_banner= -o postscreen_greet_wait=60s -o postscreen_access_list=",
        "smtpd pass - - y - - smtpd",
      );
      await assertProbe(lab(), 0, "answered", 25);
      await withServices("submission inet n - y - 1 smtpd");
      await assertProbe(lab(), 0, "answered", 587);
      await sh(
        lab(),
        node,
        `systemd-run --collect --unit session bash -c 'exec 3<>/dev/tcp/127.0.0.1/587; head -n 1 <&3 >/run/greeted; cat <&3'`,
      );
      await eventually("the session", () => sh(lab(), node, "grep 220 /run/greeted"));
      await assertProbe(lab(), 0, "busy", 587);
      await sh(lab(), node, "systemctl stop session; rm /run/greeted");
      await withServices("smtp inet n - y - - smtpd -o smtpd_helo_required=true");
      await assertProbe(lab(), 1, "silent", 25);
      await withServices("# no SMTP service");
      await assertProbe(lab(), 0, "not configured");
      await withServices("smtp inet n - y - - smtpd");
      await sh(lab(), node, "pcs property unset maintenance-mode; crm_resource --wait");

      await assertHangIsReported(lab(), node, "pcs resource restart smtp_service");
      project.writeProgram(program({ standby: "hot" }));
      succeeded(await project.up());
      const active = await servesHot(lab());
      await assertHangIsReported(lab(), active, `pcs resource restart smtp_service-clone ${active}`);
    });

    test("with a health check, they show its ban, lint has no new finding, and adopt writes it", async (t) => {
      await addObserver(lab());
      const healthCheck = { interval: "2s", failures: 2 };
      const project = await makeProject(t, lab(), { program: program({ healthCheck }) });
      const assertAdopted = async (inputs: RegExp) => {
        const adopted = await takenOverWhole(t, lab());
        assert.match(adopted.program, inputs);
        assert.doesNotMatch(adopted.program, /smtp_check/);
      };
      const linted = async () => {
        const { stdout } = await ours(lab(), ["lint", "--json"]);
        const { findings, recommendations } = JSON.parse(stdout);
        return [...findings, ...recommendations].map(({ name }) => name);
      };
      succeeded(await project.up());
      assert.deepEqual(await linted(), ["no-fencing", "no-stickiness"]);
      await assertAdopted(/healthCheck: \{ interval: "2s", failures: 2 \}/);

      const node = await smtpStack.serves(lab());
      await hang(lab(), node);
      await eventually(
        "the failover",
        async () => (await whereAre(lab(), smtpStack.members)) !== node || undefined,
        120,
      );
      const lift = `attrd_updater --name smtp_check --delete --node ${node}`;
      const { stdout, code } = await ours(lab(), ["explain", "smtp-stack"]);
      t.diagnostic(stdout + (await ours(lab(), ["status"])).stdout);
      assert.equal(code, 0, stdout);
      assert.ok(stdout.includes(lift), stdout);
      assert.doesNotMatch(stdout, /location-smtp_check-banned/);
      await sh(lab(), node, `${lift}; crm_resource --wait`);
      const { healthChecks } = await ask(lab(), "status");
      assert.doesNotMatch(JSON.stringify(healthChecks), /banned/);

      project.writeProgram(program({ standby: "hot", healthCheck: {}, ids: { check: "probe" } }));
      succeeded(await project.up());
      assert.deepEqual(await linted(), ["no-fencing", "no-stickiness"]);
      await assertAdopted(/healthCheck: \{\},\s+ids: \{ check: "probe" \}/);

      // An SmtpStack cannot declare a clone with a meta attribute, so the objects are written one by one.
      await sh(lab(), node, "pcs resource meta probe-clone priority=1");
      const separate = await ours(lab(), ["adopt", "probe"]);
      assert.deepEqual([separate.code, separate.stderr], [0, ""]);
      assert.match(separate.stdout, /reportCrashes: true/);
      assert.match(separate.stdout, /agent: "ocf:pulumi-pacemaker:probe"/);
      assert.doesNotMatch(separate.stdout, /SmtpStack\(/);

      await sh(
        lab(),
        node,
        "pcs resource meta probe-clone priority=; echo >>/usr/lib/ocf/lib/pulumi-pacemaker/probe/probe.py",
      );
      const stale = await ours(lab(), ["adopt"]);
      assert.equal(stale.code, 1);
      assert.match(stale.stderr, new RegExp(`would install the agent of probe on ${node}:`));
      succeeded(await project.destroy());
    });
  });
