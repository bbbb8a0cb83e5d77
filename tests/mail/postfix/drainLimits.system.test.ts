/** What a passive node lacks. The provider and the agent, on Python 3.6, must find the same storage. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { ensurePython36 } from "../../../harness/tools/python36";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { networkAgents } from "../../../provider/src/pacemaker/model/networkMembers";
import { filelessAgents, findBoundAddresses } from "../../../provider/src/mail/queues/model/drainLimits";
import { primitive } from "../../cli/adopt/primitives";
import { needsPython36 } from "../../node/node";
import { findDrainLimits } from "../../../provider/src/mail/queues/model/drainTies";

const queue = "/var/spool/postfix";
const mount = (directory: string) => primitive("disk", "ocf:heartbeat:Filesystem", { options: { directory } });
const disk = mount("/var/mail");
const order = (first: string, then = "g") => `<rsc_order id="${first}-${then}" first="${first}" then="${then}"/>`;
const colocation = (score: string) => `<rsc_colocation id="c" rsc="disk" with-rsc="mx" score="${score}"/>`;
const set = `<rsc_order id="o"><resource_set id="s"><resource_ref id="disk"/><resource_ref id="g"/></resource_set></rsc_order>`;
const tags = `<tag id="t"><obj_ref id="disk"/><obj_ref id="mx"/></tag>`;
const template = `<template id="t" class="ocf" provider="heartbeat" type="ZFS"/><primitive id="disk" template="t"/>`;
const cloud = primitive("disk", "ocf:lab:cloud");
const drain = primitive("mx_drain", "ocf:pulumi-pacemaker:mx_drain", {
  options: { task: "drain", service: "mx" },
  meta: { "network-members": "other disk" },
});

const cibOf = ({ members = "", others = disk, constraints = "", tags = "" }) =>
  `<cib><configuration><resources><group id="g">${primitive("mx", "systemd:postfix")}${members}</group>${others}</resources>
  <constraints>${constraints}</constraints><tags>${tags}</tags></configuration></cib>`;

for (const [title, parts, isStorage] of [
  ["a member after Postfix", { members: disk, others: "" }, true],
  ["a file system in an order", { constraints: order("disk") }, true],
  ["a file system that follows Postfix", { constraints: colocation("100") }, true],
  ["a file system in a set", { constraints: set }, true],
  ["a tagged file system", { constraints: order("t"), tags }, true],
  ["a pool with a template", { others: template, constraints: order("t") }, true],
  ["a cloned file system", { others: `<clone id="k">${disk}</clone>`, constraints: order("k") }, true],
  ["a mount unit", { others: primitive("disk", "systemd:var-mail.mount"), constraints: order("disk") }, true],
  [
    "the file system of a tied service",
    { others: disk + primitive("imap", "systemd:dovecot"), constraints: order("imap") + order("disk", "imap") },
    true,
  ],
  ["an unknown agent", { members: cloud, others: "" }, true],
  ["a network member with an unknown agent", { members: cloud, others: drain }, false],
  ["a file system that is declared as a network member", { members: disk, others: drain }, true],
  ["a known network agent", { members: primitive("disk", "ocf:heartbeat:openstack-virtual-ip"), others: "" }, false],
  ["an unrelated file system", { tags }, false],
  ["a file system that avoids Postfix", { constraints: colocation("-INFINITY") }, false],
  [
    "a replicated spool",
    { members: mount(queue), others: primitive("r", "ocf:linbit:drbd"), constraints: order("r") },
    false,
  ],
] as const)
  test(`${title} ${isStorage ? "may hold" : "does not hold"} mailboxes`, needsPython36, async () => {
    const cib = cibOf(parts);
    assert.deepEqual(
      findDrainLimits(parseCib(cib), "mx", queue),
      isStorage ? [{ kind: "storage", subject: "disk" }] : [],
    );
    const script =
      "from pulumi_pacemaker.pacemaker import ties; import sys, xml.etree.ElementTree as t; cib = t.XML(sys.argv[1]); " +
      "print(*ties.storage_of(cib, *sys.argv[2:5], ties.network_ids(cib, 'mx_drain', sys.argv[5])))";
    const output = execFileSync(
      await ensurePython36(console.log),
      ["-Bc", script, cib, "mx", queue, filelessAgents.source, networkAgents.source],
      {
        encoding: "utf8",
        env: { PYTHONPATH: join(__dirname, "../../../provider/src/node") },
      },
    );
    assert.equal(output.trim(), isStorage ? "disk" : "");
  });

test("IPsrcaddr limits a drain", () => {
  const cib = parseCib(cibOf({ members: primitive("source", "ocf:heartbeat:IPsrcaddr") }));
  assert.deepEqual(findDrainLimits(cib, "mx", queue), [{ kind: "route", subject: "source" }]);
});

test("a floating source address is found in main.cf and master.cf", () => {
  const ip = "192.0.2.25";
  const isBound = (main: Record<string, string>, options = "") =>
    findBoundAddresses({ main, master: { "out/unix": `out unix - - y - - smtp ${options}` } }, [ip]).length > 0;
  assert.ok(isBound({ smtp_bind_address: "$mine", mine: ip }));
  assert.ok(isBound({}, `-o smtp_bind_address=${ip}`));
  assert.ok(isBound({ inet_interfaces: `${ip}, [::1]` }));
  assert.ok(!isBound({ inet_interfaces: `${ip}, localhost` }));
  assert.ok(!isBound({ inet_interfaces: ip, smtp_bind_address: "0.0.0.0" }));
});
