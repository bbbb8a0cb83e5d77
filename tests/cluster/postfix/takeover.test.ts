/** The first `pulumi up` on a cluster in which one node relays mail at the address already. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import {
  banner,
  configuration,
  epoch,
  failedWith,
  hotUnits,
  makeProject,
  nothingChanged,
  onEveryNode,
  oneSuite,
  succeeded,
  type Project,
} from "../../../harness/cluster";
import { installPackage } from "../../../harness/cluster/packages";
import { checkLine } from "../../../harness/commands/command";
import { underLoad } from "../../../harness/delivery/load";
import { coldInputs, recipient } from "../../../harness/delivery/stack";
import { family } from "../../../harness/life/interrupt";
import { missingAfter } from "../../../harness/mail/relay";
import { nextHopLogin, startNextHop } from "../../../harness/migration/nextHop";
import { configureRelay, relayParameters, saslParameters, saslPasswords } from "../../../harness/migration/oldRelay";
import { addressLeaves, addressNode, freshLabForChecks, program, sh } from "../../../harness/postfix/stack";
import type { Lab, Suite } from "../../../lab";
import { runPreviewCommand } from "../life/previewCommand";

const relay = "node-02";

const postfix = {
  main: { ...relayParameters, ...saslParameters },
  maps: { sasl_passwd: { content: saslPasswords, mode: "0600" } },
};

/** Returns a function that runs a step under load, and asserts that neither a client nor the next hop misses anything. */
async function startRelay(t: TestContext, suite: Suite) {
  const lab = await freshLabForChecks(t, suite);
  await Promise.all(lab.nodes.map(({ name }) => installPackage(lab, name, "libsasl2-modules", ":")));
  const nextHop = await startNextHop(t, lab);
  await configureRelay(lab, relay);
  await sh(lab, relay, `ip address add ${lab.floatingAddress}/24 dev eth0`);
  const withoutErrors = async (work: () => Promise<unknown>) => {
    const { errors, accepted } = await underLoad(lab, { recipient }, work);
    assert.deepEqual(errors, []);
    assert.deepEqual(await missingAfter(nextHop, accepted, 90_000), []);
  };
  const master = () => sh(lab, relay, "pgrep -x master");
  const unnoticed = (name: string, work: () => Promise<unknown>) =>
    t.test(name, () =>
      withoutErrors(async () => {
        const before = await master();
        await work();
        assert.equal(await master(), before);
      }),
    );
  return { lab, withoutErrors, unnoticed };
}

const unitState = (lab: Lab, unit: string) =>
  sh(lab, relay, `systemctl is-enabled ${unit} || :; systemctl is-active ${unit} || :`);

async function assertTakenOver(project: Project) {
  const { lab } = project;
  await sh(lab, relay, "crm_resource --wait");
  assert.equal(await addressNode(lab), relay);
  assert.doesNotMatch(await configuration(lab), /pulumi-(serves-on|staged|waiting)|is-managed/);
  assert.match(await unitState(lab, "postfix"), /^disabled/);
  nothingChanged(await project.up(["--refresh"]));
}

const cold = oneSuite("bookworm");

test(`a running relay becomes a cold standby (${cold})`, async (t) => {
  const { lab, withoutErrors, unnoticed } = await startRelay(t, cold);
  const project = await makeProject(t, lab, { program: "" });
  const declare = (inputs: object) => project.writeProgram(program({ ...coldInputs, ...inputs }));

  await unnoticed("a node that would treat mail differently refuses the update, and nothing is touched", async () => {
    const state = async () => [
      await epoch(lab),
      await onEveryNode(lab, "cat /etc/postfix/main.cf; pgrep -x master; find /usr/lib/ocf -name 'smtp_*'"),
    ];
    const before = await state();
    declare({ postfix: { main: relayParameters } });
    const { output } = failedWith(await project.up(), "smtp_sasl_password_maps", "verifySync");
    assert.ok(!output.includes(nextHopLogin.password));
    declare({ standby: "hot", postfix: { main: { myhostname: "mail.example.org" } } });
    failedWith(await project.preview(), "mynetworks", "relayhost");
    assert.deepEqual(await state(), before);
  });

  await t.test("the preview says that it stays, and that a preference would move it", async () => {
    declare({ postfix });
    const { output } = succeeded(await project.preview());
    assert.match(output, /smtp_ip: node-02 has 192\.0\.2\.25 already\. The cluster takes it over there/);
    assert.match(output, /smtp_service: \S+ serves on node-02 already/);
    assert.doesNotMatch(output, /smtp_(ip|service):? (is new, and )?(starts|stops|moves|restarts)/);
    declare({ postfix, prefers: [{ node: "node-03", score: 1000 }] });
    const { stdout, stderr } = await runPreviewCommand(project, []);
    assert.match(stdout, /smtp_ip +created; moves from node-02 to node-03.*\n +it runs on node-02 already/, stderr);
  });

  await unnoticed("a milter that is out of reach fails the update, and the relay serves on", async () => {
    declare({ rollback: true, postfix: { ...postfix, main: { ...postfix.main, smtpd_milters: "inet:127.0.0.1:1" } } });
    failedWith(await project.up(), "127.0.0.1:1");
    assert.equal(await sh(lab, relay, "postconf -h smtpd_milters"), "\n");
  });

  await unnoticed("a failed check, its rollback and a destroy leave the relay as it was", async () => {
    declare({ rollback: true, postfix, verify: { banner: "another" } });
    failedWith(await project.up(), "The takeover has stopped nothing on node-02", "rollback: smtp-stack");
    assert.match(await checkLine(lab), /^[12] .*the takeover of \S+( \S+)? is not complete/);
    succeeded(await project.destroy());
    await sh(lab, relay, "crm_resource --wait");
    assert.doesNotMatch(await configuration(lab), /smtp|pulumi/);
    assert.equal(await unitState(lab, "postfix"), "enabled\nactive\n");
  });

  await unnoticed("a killed update leaves it running, and the next one takes it over", async () => {
    // A service that starts before Postfix in the group does not restart it either.
    declare({ postfix, requires: ["opendkim"] });
    let cli = 0;
    const onOutput = (output: string) => {
      if (!/ResourceGroup smtp-stack creating/.test(output)) return;
      for (const { pid } of family(cli)) process.kill(pid, "SIGKILL");
      cli = -1;
    };
    assert.notEqual((await project.up([], { onStart: (pid) => (cli = pid), onOutput })).code, 0);
    await sh(lab, relay, "crm_resource --wait");
    assert.equal(await unitState(lab, "postfix"), "enabled\nactive\n");
    succeeded(await project.pulumi(["cancel", "--yes", "--stack", "test"]));
    succeeded(await project.up());
    await assertTakenOver(project);
    assert.match(await checkLine(lab), /^0 /);
  });

  await t.test("the next node relays too, and nothing on the old one would start Postfix again", async () => {
    await withoutErrors(async () => {
      await sh(lab, relay, `crm_resource --ban --resource smtp_ip --node ${relay}`);
      await addressLeaves(lab, relay);
    });
    assert.equal(await unitState(lab, "postfix"), "disabled\ninactive\n");
  });
});

const hot = oneSuite("trixie");

test(`a running relay becomes a hot standby, and is taken over by the three parts (${hot})`, async (t) => {
  const { lab, unnoticed } = await startRelay(t, hot);
  const parts = (inputs: object) => `
    const address = new pacemaker.FloatingIp("smtp_ip", { connection, ip, cidrNetmask, group: "mail" });
    const service = new pacemaker.SystemdResource("smtp_service", {
      connection, unit: "${hotUnits[hot]}", group: "mail", verifySync: false,
    });
    const group = new pacemaker.ResourceGroup("mail", {
      connection, members: [address.resourceId, service.resourceId], ...${JSON.stringify(inputs)},
    });
    new pacemaker.LocationConstraint("not-third", { connection, resource: group, node: "node-03", score: -10 });`;
  const failing = { verify: { banner: "another" } };
  const project = await makeProject(t, lab, {
    program: program({ ...coldInputs, standby: "hot", postfix, ...failing }),
  });

  await unnoticed("in hot standby, a failed update and a destroy leave it running", async () => {
    failedWith(await project.up(), "The takeover has stopped nothing on node-02");
    succeeded(await project.destroy());
    assert.doesNotMatch(await configuration(lab), /smtp|pulumi/);
  });

  await unnoticed("in hot standby, Postfix starts on the other nodes", async () => {
    project.writeProgram(program({ ...coldInputs, standby: "hot", postfix }));
    succeeded(await project.up());
    await assertTakenOver(project);
    await onEveryNode(lab, "pgrep -x master");
  });

  succeeded(await project.destroy());
  await sh(lab, relay, `ip address add ${lab.floatingAddress}/24 dev eth0; systemctl enable --now postfix`);
  await t.test("a rollback brings the relay back from a preferred node on which the check fails", async () => {
    project.writeProgram(program({ rollback: true, verify: { banner: relay }, prefers: ["node-01"] }));
    failedWith(await project.up(), "is Started on node-01", "rollback: smtp-stack");
    succeeded(await project.destroy());
    assert.match(await banner(lab), /node-02/);
  });

  await unnoticed("the three parts stay without a declared stickiness, also after a failed update", async () => {
    project.writeProgram(parts(failing));
    failedWith(await project.up(), "The takeover has stopped nothing on node-02");
    project.writeProgram(parts({}));
    succeeded(await project.up());
    await assertTakenOver(project);
  });
});
