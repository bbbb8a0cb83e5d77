/** When a stop waits for sessions, and when a drain begins, on Python 3.6 and on the node "a" of a simulated cluster. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { ensurePython36 } from "../../harness/tools/python36";
import { primitive } from "../adopt/primitives";
import { agentPath, needsPython36 } from "./node";

async function decide(facts: object): Promise<unknown> {
  const argv = ["-B", join(__dirname, "stackAgents.py")];
  return JSON.parse(
    execFileSync(await ensurePython36(console.log), argv, {
      input: JSON.stringify(facts),
      encoding: "utf8",
      env: { PYTHONPATH: agentPath },
    }),
  );
}

const address = primitive("ip", "ocf:heartbeat:IPaddr2", { options: { ip: "192.0.2.25" } });
const postfix = primitive("mx", "systemd:postfix");
const check = primitive("check", "ocf:pulumi-pacemaker:check", { options: { service: "mx" } });
const cold = `<resources><group id="g">${address}${primitive("milter", "systemd:opendkim")}${postfix}</group>${check}</resources>`;
const hot = `<resources>${address}<clone id="c">${postfix}</clone></resources>
  <constraints><rsc_colocation rsc="ip" with-rsc="c" score="INFINITY"/>
  <rsc_colocation id="colocation-vip-ip-network" rsc="vip" with-rsc="ip" score="INFINITY"/></constraints>`;
const stop = (id: string, node = "a") => `<rsc_action resource="${id}" op="stop" node="${node}"/>`;

function cluster({
  configuration = cold,
  actions = stop("mx") + stop("ip"),
  failed = "",
  verdict = "passed",
  quorum = true,
}) {
  const resources = ["ip", "milter", "mx", "vip"].map(
    (id) => `<resource id="${id}" role="Started" managed="true" failed="${id === failed}"><node name="a"/></resource>`,
  );
  return {
    crm_mon: `<r><summary><current_dc with_quorum="${quorum}"/></summary>${resources.join("")}</r>`,
    crm_simulate: `<r><transition>${actions}</transition></r>`,
    cibadmin: `<cib><configuration>${configuration}</configuration><status><node_state uname="a"><transient_attributes>
      <instance_attributes><nvpair name="check" value="${verdict}"/></instance_attributes></transient_attributes></node_state></status></cib>`,
  };
}

for (const [title, facts, expected] of [
  ["a move", {}, ["ip", "mx"]],
  ["a restart of Postfix", { actions: stop("mx") }, ["mx"]],
  ["a move in hot standby", { configuration: hot, actions: stop("ip") + stop("mx:1", "b") }, ["ip"]],
  ["the agent's own stop", { actions: stop("grace") }, []],
  ["a change from hot to cold standby", { actions: stop("grace") + stop("mx", "b") }, []],
  ["a crash", { failed: "mx" }, []],
  ["a failed milter", { failed: "milter" }, []],
  ["a failed network member in hot standby", { configuration: hot, failed: "vip" }, []],
  ["a ban by the health check", { verdict: "banned" }, []],
  ["a loss of quorum", { quorum: false }, []],
] as const)
  test(`${title} ${expected.length > 0 ? "waits" : "does not wait"} for sessions`, needsPython36, async () => {
    assert.deepEqual(await decide(cluster(facts)), expected);
  });

for (const [title, facts, expected] of [
  ["new mail from cron", { queue: "maildrop", dueIn: 0 }, true],
  ["mail that the last drain has just left in maildrop", { queue: "maildrop", dueIn: -90, endedAgo: 30 }, false],
  ["deferred mail whose time has come", { queue: "deferred", dueIn: -1, endedAgo: 310 }, true],
  ["deferred mail before its time", { queue: "deferred", dueIn: 600 }, false],
  ["deferred mail before the next queue run", { queue: "deferred", dueIn: -1, endedAgo: 200 }, false],
  ["mail on hold", { queue: "hold", dueIn: -600 }, false],
] as const)
  test(`${title} ${expected ? "starts a" : "starts no"} drain`, needsPython36, async () => {
    assert.equal(await decide(facts), expected);
  });
