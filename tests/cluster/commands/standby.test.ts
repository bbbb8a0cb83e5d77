/** `standby` and `unstandby` on a relay of two nodes. tests/inspect/onCall/standby.test.ts has further refusals. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { epoch, succeeded } from "../../../harness/cluster";
import { checkLine, ours } from "../../../harness/commands/command";
import { underLoad } from "../../../harness/delivery/load";
import { recipient } from "../../../harness/delivery/stack";
import { waitOn } from "../../../harness/machines/observe";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import { addressNode, handIn, otherNodes, sh } from "../../../harness/postfix/stack";
import { defaultTiming, deployRelay, relayProgram } from "../../../harness/withoutQuorum/stack";
import { startNode, stopNode } from "../../../lab";

const timing = { ...defaultTiming(2), toleratedPauseMs: 10_000 };

test("a node is taken out for maintenance, and brought back", async (t) => {
  const { lab, project } = await deployRelay(t, 2, { timing });
  const first = await addressNode(lab);
  const second = otherNodes(lab, first)[0]!;
  const run = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await ours(lab, [...args, "--seconds", "120"]);
    console.log(`${args.join(" ")}:\n${stderr}${stdout}`);
    return `${code} ${code === 0 ? stdout : stderr}`;
  };
  const json = async (...args: string[]) => {
    const printed = await run(...args, "--json");
    assert.match(printed, /^0 /);
    return JSON.parse(printed.slice(2));
  };
  const inStandby = async (): Promise<string[]> => {
    const nodes = await sh(lab, second, "crm_mon --output-as=xml");
    return [...nodes.matchAll(/<node name="([^"]+)"[^>]* standby="true"/g)].map(([, name]) => name!);
  };

  await t.test("of two commands at once, one is refused", async () => {
    const printed = await Promise.all([run("standby", first), run("standby", second)]);
    const [done = "", refused = ""] = printed.toSorted();
    assert.match(done, /^0 /);
    assert.match(refused, /^1 .*no other node is available/s);
    const out = [first, second][printed.indexOf(done)]!;
    assert.deepEqual(await inStandby(), [out]);
    assert.match(await run("unstandby", out), /^0 .* is back/s);
  });

  await t.test("a takeover that fails is undone, and then refused", async () => {
    const node = otherNodes(lab, await addressNode(lab))[0]!;
    // Only this node has the folder in which the agent keeps its state.
    await sh(
      lab,
      node,
      `mkdir /root/job; pcs resource create job ocf:pacemaker:Dummy state=/root/job/state meta resource-stickiness=1000; crm_resource --wait`,
    );
    await sh(
      lab,
      node,
      "crm_resource --resource job --locate | grep $(crm_node --name); crm_resource --cleanup; crm_resource --wait",
    );
    assert.match(await run("standby", node), /^1 .*no node runs job.* was ended again/s);
    assert.deepEqual(await inStandby(), []);
    assert.match(await run("standby", node), /^1 .*no other node would run job.*pcs resource disable job/s);
    await sh(lab, node, "pcs resource delete job");
  });

  const active = await addressNode(lab);
  const passive = otherNodes(lab, active)[0]!;
  const relay = await startRelay(lab);
  t.after(() => relay.stop());

  await t.test("the active node is upgraded, and no client sees an error", async () => {
    const { errors, accepted } = await underLoad(lab, { recipient }, async () => {
      const { changed, mail } = await json("standby", active);
      assert.deepEqual([changed, mail], [true, [{ address: lab.floatingAddress, node: passive }]]);
      assert.equal(await sh(lab, active, "pgrep -x master || :"), "");
      // An upgrade can leave the cluster's daemons stopped, and start Postfix.
      await sh(lab, active, "systemctl stop pacemaker corosync; systemctl start postfix@-");
      const { startedUnits, stoppedUnits, readyFor } = await json("unstandby", active);
      assert.deepEqual(startedUnits, ["corosync", "pacemaker"]);
      assert.deepEqual(stoppedUnits, ["postfix@-.service"]);
      assert.deepEqual(readyFor, ["smtp_service"]);
    });
    assert.deepEqual(errors, []);
    assert.deepEqual(await missingAfter(relay, accepted, 60_000), []);
    assert.match(await checkLine(lab), /^0 .* with a standby/);
  });

  await t.test("the queue is named while its next hop is away, and then delivered", async () => {
    assert.match(await run("standby", active), /^0 .* is empty.* is in standby/s);
    const version = await epoch(lab);
    const message = await handIn(lab, active, recipient);
    await sh(
      lab,
      active,
      "nft 'add table inet away; add chain inet away out { type filter hook output priority 0; }; add rule inet away out tcp dport 2525 reject with tcp reset'",
    );
    assert.match(await run("standby", active), /^0 .* keeps 1 message .*Connection refused.* was already in standby/s);
    await sh(lab, active, "nft delete table inet away");
    assert.match(await run("standby", active), /^0 .* is empty \(1 delivered/s);
    assert.deepEqual(await missingAfter(relay, [message], 10_000), []);
    assert.equal(await epoch(lab), version);
  });

  await t.test("a node with a broken Postfix stays in standby", async () => {
    const broken = "smtpd_client_restrictions = check_client_access hash:/etc/postfix/missing";
    await sh(lab, active, `cp -a /etc/postfix/main.cf /root/; echo '${broken}' >>/etc/postfix/main.cf`);
    const printed = await run("unstandby", active);
    await sh(lab, active, "cp -a /root/main.cf /etc/postfix/; sync");
    assert.match(printed, /^1 .*missing.* It stays in standby/s);
    assert.deepEqual(await inStandby(), [active]);
  });

  await t.test(
    "a node is awaited while it is off, and is not ready until it has the files that it has missed",
    async () => {
      await stopNode(lab, active);
      await waitOn(lab, passive, `the loss of ${active}`, "crm_mon -1 | grep -q OFFLINE");
      project.writeProgram(relayProgram({ timing, main: { mail_name: "Changed" } }));
      succeeded(await project.up());
      const { code, stderr } = await ours(lab, ["unstandby", active, "--seconds", "180"], async (child) => {
        await new Promise((resolve) => child.stderr!.once("data", resolve));
        await startNode(lab, active);
      });
      console.log(stderr);
      assert.equal(code, 1);
      assert.match(stderr, /^Waiting for .* to join.* lacks the current files.*pulumi up --refresh/s);
      assert.match(await run("standby", passive), /^1 .*no other node would take the mail.* lacks the current files/s);
      succeeded(await project.up(["--refresh"]));
      assert.match(await run("unstandby", active), /^0 .* was not in standby\. It could take over/s);
    },
  );

  await t.test("a stack that an operator has stopped is not waited for", async () => {
    await sh(lab, active, "pcs resource disable smtp_service-clone --wait=90");
    assert.deepEqual((await json("standby", active)).mail, []);
    assert.deepEqual((await json("unstandby", active)).readyFor, []);
  });
});
