/** A stack in a network that needs an API call. config/networkMembers.test.ts has the changes of such a program. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  banner,
  eventually,
  makeProject,
  oneSuite,
  onEveryNode,
  succeeded,
  whereAre,
  withOnly,
} from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";
import { underLoad } from "../../../harness/delivery/load";
import { recipient, relayingParameters } from "../../../harness/delivery/stack";
import { awaitIdle, ignoreHostLoad, makeSticky } from "../../../harness/intake/stack";
import { Operations } from "../../../harness/life/operations";
import { missingAfter, relayPort, startRelay } from "../../../harness/mail/relay";
import { addressLeaves, addressNode, freshLabForChecks, handIn, otherNodes, sh } from "../../../harness/postfix/stack";
import { addServiceNetwork, remoteClientAddress, serviceAddressOf } from "../../../lab/serviceNetwork";
import { declare, deploy } from "../config/helpers";
import { cloudAgent, installCloudAgent, refusalFile, startCloudApi } from "./cloud";

const suite = oneSuite("bookworm");

test(`network members (${suite})`, async (t) => {
  const lab = await addServiceNetwork(await freshLabForChecks(t, suite));
  await Promise.all([makeSticky(lab), ignoreHostLoad(lab), installCloudAgent(t, lab)]);
  const api = await startCloudApi(t, lab);
  const relay = await startRelay(lab, remoteClientAddress(4));
  t.after(() => relay.stop());
  const project = await makeProject(t, lab, { program: "" });

  function program(standby: string, cloudPlace: string, source: string): string {
    const group = "smtp-stack";
    const main = {
      ...relayingParameters,
      relayhost: `[${remoteClientAddress(4)}]:${relayPort}`,
      smtp_bind_address: source,
    };
    const inputs = { standby, gracePeriod: "10s", autoDrain: true, strandedMail: "leave", postfix: { main } };
    const members = `[{ id: cloud.resourceId, place: "${cloudPlace}" }, { id: lb.resourceId, place: "afterAddress" }]`;
    return (
      declare("Primitive", "cloud", { agent: cloudAgent, options: api, group }) +
      declare("Primitive", "lb", { agent: "ocf:heartbeat:azure-lb", options: { port: 61000 }, group }) +
      declare("SmtpStack", "smtp", `ip, cidrNetmask, members: ${members}, ...${JSON.stringify(withOnly(inputs))}`)
    );
  }
  const passiveNode = async () => otherNodes(lab, await addressNode(lab))[0]!;
  const sourceOf = (messageId: string) => eventually("the message", () => Promise.resolve(relay.sourceOf(messageId)));

  /** Moves the stack under load, and returns the messages that it has accepted. */
  async function assertCleanMove(to: string, startOrder: string[]): Promise<readonly string[]> {
    const [from, operations] = [await addressNode(lab), await Operations.watch(lab)];
    const { errors, accepted } = await underLoad(lab, { recipient }, async () => {
      await sh(lab, to, `crm_resource --move --resource smtp_ip --node ${to}`);
      await addressLeaves(lab, from);
      await awaitIdle(lab);
    });
    await sh(lab, to, "crm_resource --clear --resource smtp_ip");
    assert.deepEqual(errors, []);
    assert.deepEqual(await operations.words(), [
      ...startOrder.toReversed().map((id) => `stop ${id} ${from}`),
      ...startOrder.map((id) => `start ${id} ${to}`),
    ]);
    const listeners = await onEveryNode(lab, "ss -Hltn 'sport = :61000'");
    assert.deepEqual(
      Object.keys(listeners).filter((node) => listeners[node]!.trim()),
      [to],
    );
    assert.deepEqual(await missingAfter(relay, accepted, 60_000), []);
    return accepted;
  }

  await deploy(project, program("cold", "beforeAddress", lab.floatingAddress));
  const passive = await passiveNode();
  const kept = await handIn(lab, passive, recipient);

  await t.test("autoDrain delivers to a mailbox, and keeps the mail that needs the source address", async () => {
    const local = await handIn(lab, passive, "nobody@localhost");
    await eventually("the delivery", () => sh(lab, passive, `grep -F '${local}' /var/mail/nobody`), 120);
    await eventually("a deferred message", () => sh(lab, passive, "find /var/spool/postfix/deferred -type f | grep ."));
    assert.equal(relay.sourceOf(kept), undefined);
  });

  await t.test("a cold move breaks no session, and all mail comes from the floating address", async () => {
    const accepted = await assertCleanMove(passive, ["cloud", "smtp_ip", "lb", "smtp_service", "smtp_grace"]);
    for (const messageId of [kept, ...accepted]) assert.equal(await sourceOf(messageId), lab.floatingAddress);
  });

  await deploy(project, program("hot", "afterAddress", ""));

  await t.test("a hot move breaks no session, and each node sends from its own address", async () => {
    await assertCleanMove(await passiveNode(), ["smtp_ip", "cloud", "lb", "smtp_grace"]);
    for (const node of lab.nodes)
      assert.equal(await sourceOf(await handIn(lab, node.name, recipient)), serviceAddressOf(4, node));
  });

  const restartAgent = (node: string) => sh(lab, node, `crm_resource --fail --resource cloud --node ${node}`);

  await t.test("the address leaves a node on which the agent cannot start", async () => {
    const node = await addressNode(lab);
    await sh(lab, node, `touch ${refusalFile}`);
    await restartAgent(node);
    const next = await addressLeaves(lab, node);
    await awaitIdle(lab);
    assert.equal(await whereAre(lab, ["smtp_ip", "cloud", "lb"]), next);
    assert.match(await eventually("a greeting", () => banner(lab)), new RegExp(`^220 ${next}`));
  });

  await t.test("explain of the address and the service reports an agent that fails everywhere", async () => {
    const operations = await Operations.watch(lab);
    await onEveryNode(lab, `touch ${refusalFile}`);
    await restartAgent(await addressNode(lab));
    await eventually(
      "two failed starts",
      async () => (await operations.tasks()).filter((one) => one === "start cloud failed").length >= 2 || undefined,
    );
    await awaitIdle(lab);
    assert.match(
      (await ours(lab, ["explain", "--check", "smtp_ip", "smtp_service"])).stdout,
      /CRITICAL - cloud and lb do not run/,
    );
    const { code, stdout } = await ours(lab, ["explain", "smtp_service"]);
    assert.equal(code, 1);
    assert.match(stdout, /cloud/);
  });

  succeeded(await project.destroy());
});
