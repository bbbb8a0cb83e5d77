/**
 * examples/nfs-mail-spool: mail that one node has accepted is in the queue of the next one, and mail that was
 * handed in on a passive node is delivered. A folder that all nodes of the lab see stands in for the NFS export, and the
 * agent bind-mounts it.
 */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { Lab } from "../../../lab";
import { installFenceAgentFor } from "../everyType/program";
import {
  addresses,
  banner,
  eventually,
  fenceAgent,
  onEveryNode,
  onNode,
  shareFolder,
  whereAre,
} from "../../../harness/cluster";
import { membersOf } from "../../../harness/life/observe";
import { oursIn } from "../../../harness/commands/command";
import { exampleLife } from "../../../harness/examples/life";

const ip = "192.0.2.25";
const members = ["mail_spool", "mail_ip", "mail_postfix"];
const spool = "/var/spool/postfix";
/** The domain cannot be resolved, so a message for it stays in the queue. */
const recipient = "somebody@elsewhere.example";
const device = "/srv/mail-spool";

/** The nodes where the queue's file system is mounted. */
async function mounted(lab: Lab): Promise<string[]> {
  const found = await onEveryNode(lab, `findmnt -n ${spool} || true`);
  return Object.keys(found).filter((node) => found[node] !== "");
}

/** The node that has all three, and on which Postfix answers. */
async function serves(lab: Lab): Promise<string> {
  const node = await whereAre(lab, members);
  assert.deepEqual(await mounted(lab), [node]);
  assert.ok((await addresses(lab, node)).includes(`${ip}/24`));
  assert.match(await banner(lab), new RegExp(`^220 ${node}\\.`));
  return node;
}

/** The recipients in the queue of a node's Postfix. */
async function queued(lab: Lab, node: string): Promise<string[]> {
  const lines = (await onNode(lab, node, "postqueue", "-j")).split("\n");
  // postqueue reads one queue after the other, so it lists a message twice if that moves on meanwhile.
  const byId = new Map<string, { address: string }[]>();
  for (const { queue_id, recipients } of lines.filter(Boolean).map((line) => JSON.parse(line)))
    byId.set(queue_id, recipients);
  return [...byId.values()].flat().map(({ address }) => address);
}

/** A message for the node's own user root, as cron hands it in. */
const handIn = (subject: string, body = "echo"): string =>
  `{ echo 'Subject: ${subject}'; echo; ${body}; } | /usr/sbin/sendmail root@localhost`;

/** Waits until root's mailbox on the node has the message, and asserts that it has it once. */
async function awaitDelivery(lab: Lab, node: string, subject: string): Promise<void> {
  const count = await eventually(`the delivery of "${subject}"`, async () => {
    const found = await onNode(lab, node, "sh", "-c", `cat /var/mail/* | grep -cx 'Subject: ${subject}' || true`);
    return Number(found) || undefined;
  });
  assert.equal(count, 1);
}

export async function testNfsMailSpool(t: TestContext, lab: Lab): Promise<void> {
  await installFenceAgentFor(t, lab);
  await shareFolder(t, lab, device);
  const nodes = lab.nodes.map(({ name }) => name);
  const mount = { mount: spool };
  const address = { address: ip };
  await exampleLife(t, lab, {
    folder: "nfs-mail-spool",
    config: {
      ip,
      device,
      fstype: "none",
      mountOptions: "bind",
      fenceAgent: fenceAgent.name,
      "fenceOptions.switch": "one",
      ...Object.fromEntries(nodes.map((node) => [`plugs.${node}`, node])),
    },
    secrets: { "fenceOptions.password": fenceAgent.password },
    watched: [
      { active: address, holds: mount },
      { active: { program: "postfix" }, holds: address },
    ],
    whileUp: async (project, watch) => {
      const node = await serves(lab);
      assert.deepEqual(await membersOf(lab, "mail"), members);
      assert.deepEqual(await project.outputs(), { activeNode: node, endpoint: `${ip}:25` });

      await onNode(
        lab,
        node,
        "swaks",
        "--silent",
        "2",
        "--server",
        "127.0.0.1",
        "--from",
        "root@lab.example",
        "--to",
        recipient,
      );
      assert.deepEqual(await queued(lab, node), [recipient]);

      // Until the end, the mail of a passive node waits for a failover or for the command.
      await onNode(lab, node, "pcs", "resource", "disable", "--wait", "mail_postfix_drain-clone");

      // Each passive node gets a message, and one whose sendmail ends only when the file "finished" exists.
      const run = Date.now();
      const finished = `/run/finished-${run}`;
      const longJob = handIn(`late ${run}`, `timeout 600 sh -c 'until [ -e ${finished} ]; do sleep 1; done'`);
      const passive = nodes.filter((one) => one !== node);
      for (const one of passive) {
        await onNode(lab, one, "sh", "-c", handIn(`early ${run}`));
        await onNode(lab, one, "systemd-run", "--collect", "--unit=long-job", "sh", "-c", longJob);
      }
      const queues = await oursIn(project, ["queues"]);
      assert.match(
        queues.stdout,
        new RegExp(`The queue of ${node} is on the spool mail_spool, and moves with Postfix`),
      );
      const explained = await oursIn(project, ["explain", "--json"]);
      for (const one of passive) assert.match(explained.stdout, new RegExp(`${one} has mail in its own queue`));

      await onNode(lab, node, "pcs", "node", "standby", node);
      const other = await eventually("Postfix elsewhere", async () => {
        const now = await serves(lab);
        return now === node ? undefined : now;
      });
      assert.ok((await queued(lab, other)).includes(recipient));
      await awaitDelivery(lab, other, `early ${run}`);
      await onEveryNode(lab, `touch ${finished}`);
      await awaitDelivery(lab, other, `late ${run}`);

      // The node that has stayed passive delivers its mail in a drain.
      const third = passive.find((one) => one !== other)!;
      await eventually("the end of the job", async () => {
        const state = await onNode(lab, third, "systemctl", "show", "--property=ActiveState", "--value", "long-job");
        return state.trim() === "inactive" || undefined;
      });
      // A drain runs Postfix without the address.
      await watch.end(third);
      const drained = await oursIn(project, ["queues", "--drain", third]);
      assert.equal(drained.stdout, `${third}: 2 delivered, 0 left.\n`, drained.stderr);
      await onNode(lab, third, "sh", "-c", handIn(`automatic ${run}`));
      await onNode(lab, third, "pcs", "resource", "enable", "mail_postfix_drain-clone");
      await awaitDelivery(lab, third, `automatic ${run}`);

      await onNode(lab, other, "pcs", "node", "unstandby", node);
      assert.equal(await serves(lab), other);
    },
  });
  assert.deepEqual(await mounted(lab), []);
  const left = await onEveryNode(
    lab,
    `find /etc/systemd/system -name '*mail_spool*'; cd ${device}; grep -rl ${recipient} incoming active deferred | wc -l`,
  );
  assert.deepEqual(
    Object.values(left).map((text) => text.trim()),
    nodes.map(() => "1"),
    "the units are gone, and the message is not",
  );
}
