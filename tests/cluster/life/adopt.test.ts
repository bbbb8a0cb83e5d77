import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Lab } from "../../../lab";
import { takenOverWhole } from "../commands/adoptedProject";
import {
  suitesOr,
  configuration,
  epoch,
  eventually,
  failedWith,
  hotUnits,
  makeProject,
  nothingChanged,
  onEveryNode,
  onLab,
  onNode,
  smtpStack,
  succeeded,
  whereAre,
} from "../harness";
import { ours } from "../postfix/command";
import { byId, membersOf, operationsOf, values } from "./observe";

const agents = { bookworm: ["systemd:postfix", "systemd:postfix@-"], trixie: ["systemd:postfix"] };

const usual = { ip: "smtp_ip", service: "smtp_service", group: "smtp-stack" };

/**
 * Creates the stack with the usual pcs commands, and returns the node where it runs.
 *
 * @param monitor the monitor operation, or "" for the default of pcs
 */
async function byHand(
  lab: Lab,
  agent: string,
  { ip, service, group } = usual,
  monitor = "op monitor interval=30s",
): Promise<string> {
  const node = lab.nodes[0]!.name;
  await onEveryNode(lab, "systemctl stop postfix; systemctl disable postfix");
  const script = `
    pcs resource create ${ip} ocf:heartbeat:IPaddr2 ip=${lab.floatingAddress} cidr_netmask=24 ${monitor}
    pcs resource create ${service} ${agent} ${monitor}
    pcs resource group add ${group} ${ip} ${service}`;
  await onNode(lab, node, "/bin/sh", "-ec", script);
  return running(lab, [ip, service]);
}

/** Waits until the stack runs on one node. */
function running(lab: Lab, members = smtpStack.members): Promise<string> {
  return eventually("the stack to run on one node", async () => {
    try {
      return await whereAre(lab, members);
    } catch (error) {
      // Pacemaker 2.1 gives a wrapper two seconds, in which its instance may not have started on a busy machine.
      await sleep(3000);
      await onNode(lab, lab.nodes[0]!.name, "crm_resource", "--cleanup");
      throw error;
    }
  });
}

/** Postfix's master on a node: its process, and when it started. */
function master(lab: Lab, node: string): Promise<string> {
  const pid = "$(tr -d ' ' </var/spool/postfix/pid/master.pid)";
  const script = `cut -d ' ' -f 1,2,22 /proc/${pid}/stat`;
  return onNode(lab, node, "/bin/sh", "-ec", script);
}

for (const suite of suitesOr("trixie"))
  onLab(suite, "adoption of a manually created SMTP stack", (lab) => {
    for (const agent of agents[suite])
      test(`adopts a matching stack unchanged, and changes a differing one only with adopt: "update" (${agent})`, async (t) => {
        const node = await byHand(lab(), agent);
        const process = await master(lab(), node);
        const version = await epoch(lab());
        const taking = await makeProject(t, lab(), { program: smtpStack.program });
        const up = succeeded(await taking.up());
        t.diagnostic(`taken over: ${up.seconds.toFixed(1)} s`);
        nothingChanged(await taking.refresh(["--expect-no-changes"]));
        nothingChanged(await taking.up(["--expect-no-changes"]));
        assert.equal(await epoch(lab()), version);
        assert.equal(await master(lab(), node), process);
        assert.equal(await smtpStack.serves(lab()), node);
        if (agent !== agents[suite][0]) {
          succeeded(await taking.destroy());
          assert.equal(await byId(lab(), "smtp-stack"), undefined);
          return;
        }

        const script = `
          pcs resource update smtp_ip cidr_netmask=25 op monitor interval=15s
          pcs resource update smtp_service op monitor interval=1min
          pcs resource group remove smtp-stack smtp_ip
          pcs resource group add smtp-stack smtp_ip`;
        await onNode(lab(), node, "/bin/sh", "-ec", script);
        await running(lab());
        const differing = await configuration(lab());
        const program = (more = "") => `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask${more} });`;
        const other = await makeProject(t, lab(), { program: program() });
        // Pulumi stops at the first refused resource, which can be either of the two.
        failedWith(
          await other.up(),
          /smtp_(ip|service) exists in the cluster and differs from what is declared/,
          /its cidr_netmask is 25, but the program declares 24 - its monitor interval is 15s, but the program declares 30s|its monitor interval is 1min, but the program declares 30s/,
          'set adopt to "update"',
        );
        assert.equal(await configuration(lab()), differing);

        other.writeProgram(program(', adopt: "update"'));
        succeeded(await other.up());
        assert.equal(values(await byId(lab(), "smtp_ip")).cidr_netmask, "24");
        for (const id of smtpStack.members) assert.ok("monitor 30s" in (await operationsOf(lab(), id)), id);
        assert.deepEqual(await membersOf(lab(), "smtp-stack"), smtpStack.members);
        await smtpStack.serves(lab());
        nothingChanged(await other.up(["--expect-no-changes"]));
        succeeded(await other.destroy());
      });

    test("the adopt command declares it as an SmtpStack with its existing ids and intervals", async (t) => {
      const agent = `systemd:${hotUnits[suite]}`;
      const ids = { ip: "vip", service: "postfix", group: "mail" };
      const node = await byHand(lab(), agent, ids, "");
      const process = await master(lab(), node);
      const { program, project } = await takenOverWhole(t, lab());
      assert.match(program, /new pacemaker\.SmtpStack\("mail", /);
      assert.doesNotMatch(program, /FloatingIp|SystemdResource|ResourceGroup/);
      const version = await epoch(lab());
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      nothingChanged(await project.up(["--expect-no-changes"]));
      assert.equal(await epoch(lab()), version);
      assert.equal(await master(lab(), node), process);

      // An update would wait in vain for a port that nobody listens on.
      const listening = (interfaces: string) =>
        onNode(
          ...([lab(), node, "/bin/sh", "-ec"] as const),
          `postconf -e inet_interfaces=${interfaces}; postfix stop || true; postfix start`,
        );
      t.after(() => listening("all"));
      await listening("loopback-only");
      const { stdout } = await ours(lab(), ["adopt", "mail"]);
      assert.match(stdout, /listeningPorts: \[\]/);
    });
  });
