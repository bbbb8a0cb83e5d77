/**
 * examples/nfs-mail-spool: mail that one node has accepted is in the queue of the next one. A folder that all nodes of
 * the lab see stands in for the NFS export, and the agent bind-mounts it.
 */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { Lab } from "../../../lab";
import { installFenceAgentFor } from "../everyType/program";
import { addresses, banner, eventually, fenceAgent, onEveryNode, onNode, shareFolder, whereAre } from "../harness";
import { membersOf } from "../life/observe";
import { exampleLife } from "./life";

const ip = "192.0.2.25";
const members = ["mail_spool", "mail_ip", "mail_postfix"];
const spool = "/var/spool/postfix";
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
  return lines.filter(Boolean).flatMap((line) => {
    const { recipients } = JSON.parse(line) as { recipients: { address: string }[] };
    return recipients.map(({ address }) => address);
  });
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
      ...{ ip, device, fstype: "none", mountOptions: "bind" },
      fenceAgent: fenceAgent.name,
      "fenceOptions.switch": "one",
      ...Object.fromEntries(nodes.map((node) => [`plugs.${node}`, node])),
    },
    secrets: { "fenceOptions.password": fenceAgent.password },
    watched: [
      { active: address, holds: mount },
      { active: { program: "postfix" }, holds: address },
    ],
    whileUp: async (project) => {
      const node = await serves(lab);
      assert.deepEqual(await membersOf(lab, "mail"), members);
      assert.deepEqual(await project.outputs(), { activeNode: node, endpoint: `${ip}:25` });

      // The domain cannot be resolved, so the message stays in the queue.
      const recipient = "somebody@elsewhere.example";
      await onNode(
        lab,
        node,
        ...["swaks", "--silent", "2", "--server", "127.0.0.1"],
        ...["--from", "root@lab.example", "--to", recipient],
      );
      assert.deepEqual(await queued(lab, node), [recipient]);
      await onNode(lab, node, "pcs", "node", "standby", node);
      const other = await eventually("Postfix elsewhere", async () => {
        const now = await serves(lab);
        return now === node ? undefined : now;
      });
      assert.deepEqual(await queued(lab, other), [recipient]);
      await onNode(lab, other, "pcs", "node", "unstandby", node);
      assert.equal(await serves(lab), other);
    },
  });
  assert.deepEqual(await mounted(lab), []);
}
