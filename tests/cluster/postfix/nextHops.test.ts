/** A next hop that refuses a node. tests/node/test_next_hops.py has the variants of the replies and of the pauses. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import { eventually, makeProject, onEveryNode, oneSuite, succeeded } from "../../../harness/cluster";
import { installPackage } from "../../../harness/cluster/packages";
import { checkLine } from "../../../harness/commands/command";
import { coldInputs, recipient } from "../../../harness/delivery/stack";
import { missingAfter, relayHost } from "../../../harness/mail/relay";
import { startSelectiveRelay } from "../../../harness/mail/selectiveRelay";
import {
  addressLeaves,
  addressNode,
  freshLabForChecks,
  handIn,
  otherNodes,
  program,
  sh,
} from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");

/** Postfix's own first retry comes after five minutes. */
const patienceSeconds = 200;

const attributeOf = async (lab: Lab, node: string, ending: string): Promise<string> =>
  (await sh(lab, node, `crm_attribute -q -l reboot -N ${node} -n smtp_check_${ending} -G 2>/dev/null || :`)).trim();

async function awaitAttribute(lab: Lab, node: string, ending: string, pattern: RegExp): Promise<void> {
  const look = async (): Promise<true> => (assert.match(await attributeOf(lab, node, ending), pattern), true);
  await eventually(`smtp_check_${ending} on ${node}`, look, patienceSeconds);
}

async function awaitStandby(lab: Lab): Promise<void> {
  const look = async (): Promise<true> => (assert.match(await checkLine(lab), /^0 .*, with a standby/), true);
  await eventually("a standby", look, patienceSeconds);
}

test(`a next hop that refuses a node (${suite})`, async (t) => {
  const lab = await freshLabForChecks(t, suite);
  await onEveryNode(lab, "rm -rf /run/pulumi-pacemaker-hops");
  const relay = startSelectiveRelay(lab);
  t.after(() => relay.stop());
  const names = lab.nodes.map(({ name }) => name);
  const addressesOf = (nodes: readonly string[]): string[] => lab.hosts.filter((_, at) => nodes.includes(names[at]!));
  const refuse = (...nodes: string[]) => relay.apply({ refuses: addressesOf(nodes) });
  const stack = (inputs: object = {}, main: object = {}, maps: object = {}, trial = true): string =>
    program({
      ...coldInputs,
      ...inputs,
      postfix: { main: { relay_domains: "dest.test", relayhost: relayHost, ...main }, maps, trial },
    });
  const project = await makeProject(t, lab, { program: stack() });
  const up = async (text: string): Promise<string> => {
    project.writeProgram(text);
    return succeeded(await project.up()).output;
  };

  await t.test("the update and the check name the refused nodes, which are no standby", async () => {
    await refuse("node-02", "node-03");
    const output = await up(stack());
    const finding = "refuses node-02 and node-03, although it serves node-01 \\(.* 554 5.7.1 Relay access denied";
    assert.match(output, new RegExp(finding));
    await eventually("the address on node-01", async () => (await addressNode(lab)) === "node-01" || undefined, 120);
    await awaitAttribute(lab, "node-02", "alerts", /hop-refuses/);
    await awaitAttribute(lab, "node-02", "reason", /^doubted: a next hop refuses this node, and serves node-01$/);
    await awaitAttribute(lab, "node-01", "alerts", /no-standby/);
    assert.match(await checkLine(lab), new RegExp(`^1 PACEMAKER WARNING - .*${finding}.*no node can take over`));
    assert.deepEqual(relay.arrived(), []);
  });

  await t.test("they are a standby again after the repair", async () => {
    await refuse();
    await awaitStandby(lab);
    for (const ending of ["reason", "alerts"]) await awaitAttribute(lab, "node-02", ending, /^$/);
  });

  await t.test("a next hop that refuses the addresses of the trial on all nodes is no fault", async () => {
    await relay.apply({ rules: [{ command: "RCPT", reply: "550 5.1.1 User unknown" }] });
    assert.match(await checkLine(lab), /^0 .*, with a standby/);
    assert.ok(relay.recorded("refusal").includes("550 5.1.1 User unknown"));
  });

  await t.test("the active node notices by itself and gives way, and its mail leaves after the repair", async () => {
    const active = await addressNode(lab);
    await refuse(active);
    const waiting = await handIn(lab, active, recipient);
    await eventually("the move", async () => (await addressNode(lab)) !== active || undefined, patienceSeconds);
    assert.deepEqual(relay.arrived(), []);
    await refuse();
    assert.deepEqual(await missingAfter(relay, [waiting], patienceSeconds * 1000), []);
    await awaitStandby(lab);
  });

  await t.test("if all nodes are refused, the active one stays, and keeps the mail until the repair", async () => {
    const active = await addressNode(lab);
    await refuse(...names);
    assert.match(await checkLine(lab), /^1 .*the next hop \S+ refuses node-01, node-02 and node-03 \(/);
    const waiting = await handIn(lab, active, recipient);
    for (const node of names) await awaitAttribute(lab, node, "alerts", /hop-refuses/);
    await refuse();
    assert.deepEqual(await missingAfter(relay, [waiting], patienceSeconds * 1000), []);
    assert.equal(await addressNode(lab), active);
  });

  await t.test("a refused login is not repeated, unless the password changes", async () => {
    await Promise.all(names.map((node) => installPackage(lab, node, "libsasl2-modules", ":")));
    const main = {
      smtp_sasl_auth_enable: "yes",
      smtp_sasl_security_options: "noanonymous",
      smtp_sasl_password_maps: "hash:/etc/postfix/passwords",
    };
    // The trial would refuse the wrong password.
    const withPassword = (password: string) =>
      stack({}, main, { passwords: { content: `${relayHost} u:${password}\n` } }, false);
    const wrong = `AUTH PLAIN .*${Buffer.from("\0u\0bad").toString("base64")}`;
    await relay.apply({ offersLogin: true, rules: [{ command: wrong, reply: "535 5.7.8 Wrong password" }] });
    relay.forget();
    assert.match(await up(withPassword("bad")), /535 5.7.8 Wrong password\)\. The login is tried again in/);
    for (let round = 0; round < 3; round++) assert.match(await checkLine(lab), /^1 .*535 5.7.8 Wrong password/);
    assert.equal(relay.recorded("refusal").length, names.length);
    await up(withPassword("good"));
    await awaitStandby(lab);
    assert.equal(relay.recorded("refusal").length, names.length);
  });

  await t.test("with a gate, a refused node gives way, and serves again once it is the last one", async () => {
    await refuse();
    await up(stack({ standby: "hot", waitForQuorum: false }, { smtp_sasl_auth_enable: "no" }));
    const refused = await addressNode(lab);
    await refuse(refused);
    assert.match(await checkLine(lab), new RegExp(`^1 .*refuses ${refused}, although it serves`));
    await addressLeaves(lab, refused);
    const others = otherNodes(lab, refused);
    await sh(lab, refused, others.map((node) => `crm_attribute -N ${node} -n standby -v on`).join("\n"));
    await eventually("the way back", async () => (await addressNode(lab)) === refused || undefined, patienceSeconds);
    const waiting = await handIn(lab, refused, recipient);
    await awaitAttribute(lab, refused, "reason", /^$/);
    await refuse();
    assert.deepEqual(await missingAfter(relay, [waiting], patienceSeconds * 1000), []);
  });

  succeeded(await project.destroy());
  const left = await onEveryNode(lab, "attrd_updater -Q -n smtp_check_hops 2>/dev/null | grep relayhost || :");
  assert.equal(Object.values(left).join("").trim(), "");
});
