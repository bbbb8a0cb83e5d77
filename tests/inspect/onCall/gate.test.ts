/** What the commands say about a stack with `waitForQuorum: false`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { warnIfServedNowhere } from "../../../provider/src/mail/intake/awaitIntake";
import { findQuorumRefusal } from "../../../provider/src/cli/drill/preflight";
import { joinReports } from "../../../provider/src/pacemaker/model/jointView";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";
import { newCluster } from "../../resources/fakeSsh";
import { startRun } from "../../support/deployment";
import { ip } from "./fakeHosts";
import { gatedStatusXml, runOnGated, transportTo, type GatedHost } from "./gatedHosts";

const [first, second, third] = ["node-01", "node-02", "node-03"];
const serving = (active: string, ...members: string[]): GatedHost[] =>
  members.map((node) => ({ node, belief: { members, active } }));
const closed = (gate: string, ...members: string[]): GatedHost[] =>
  members.map((node) => ({ node, belief: { members, gate } }));
const off = (...nodes: string[]): GatedHost[] => nodes.map((node) => ({ node, isOff: true }));
const check = (...sides: GatedHost[][]): Promise<string> => runOnGated(sides.flat(), "explain", "--check");

const whole = serving(first, first, second);
const last = [...off(first, second), ...serving(third, third)];
const withoutPacemaker: GatedHost[] = [{ node: first, hasAddress: true }];

test("a whole cluster is OK, also after a takeover", async () => {
  const taken = whole.map((host) => ({ ...host, belief: { ...host.belief!, gate: "taken" } }));
  for (const hosts of [whole, taken, serving(first, first, second, third)])
    assert.equal(await check(hosts), `0 PACEMAKER OK - ${ip} takes mail on node-01, with a standby`);
});

test("a missing node is a warning, also for the last node without quorum", async () => {
  assert.equal(await check(whole, off(third)), "1 PACEMAKER WARNING - node-03 is offline");
  assert.equal(
    await check(last),
    "1 PACEMAKER WARNING - node-01 and node-02 are offline; no node can take over from node-03",
  );
});

test("each command describes the last node", async () => {
  const mail = `^0 Mail is taken at ${ip} on node-03\\. .* Mail may wait on node-01 and node-02, which are offline`;
  assert.match(await runOnGated(last, "explain"), RegExp(`${mail}.* ip on node-03.* Mail does not need it`));
  assert.match(await runOnGated(last, "status"), RegExp(`${mail}.* 1 of 3 nodes ready.* helpers running: mail_check`));
  assert.match(await runOnGated(last, "graph"), /^0 .*<svg.*mail_gate/);
  assert.match(await runOnGated(last, "lint"), /^1 No problems found\. .*node-01 is offline/);
});

test("in a split, the side with the address counts, also against a majority", async () => {
  assert.match(
    await check(closed("served", first, second), serving(third, third)),
    /^1 .* the view of node-03.* the cluster is split: Pacemaker also runs on node-01 and node-02/,
  );
  assert.match(await check(closed("served", first), serving(second, second)), /^1 .* the view of node-02/);
});

test("an update on one side of a split does not say that no mail is accepted while the other side has the address", async (t) => {
  const warningOf = async (...sides: GatedHost[][]): Promise<string> => {
    const hosts = sides.flat();
    const connection = { ...newCluster().connection, hosts: hosts.map(({ node }) => `${node}.invalid`) };
    const session = startRun(transportTo(hosts)).session(connection);
    const warn = t.mock.method(session.reporter, "warn", () => undefined);
    await warnIfServedNowhere(session, "mail");
    return warn.mock.calls.map(({ arguments: [, text] }) => text).join();
  };
  const outside = (holder: string) =>
    new RegExp(`^its address ip is on ${holder}, with which .* node-01 has no contact`);
  assert.match(await warningOf(closed("served", first), serving(second, second)), outside(second));
  assert.match(await warningOf(closed("served", first), off(second)), outside("another machine"));
  assert.match(await warningOf(closed("cut-off", first), off(second)), /^its address ip runs on no node that node-01 /);
  assert.match(await warningOf(closed("cut-off", first), closed("cut-off", second)), /so no mail is accepted/);
  assert.equal(await warningOf(whole), "");
});

test("two nodes with the address are critical", async () =>
  assert.match(await check(serving(first, first), serving(second, second)), /^2 .* on node-01 and node-02 at once/));

test("a machine that serves outside the cluster is tested, and is a warning only if it takes mail", async () => {
  const waiting = closed("served", second);
  const warning = (holder: string): string =>
    `1 PACEMAKER WARNING - ${ip} takes mail on ${holder}, with which Pacemaker on node-02 has no contact; node-01 is offline`;
  assert.equal(await check(withoutPacemaker, waiting), warning(first));
  assert.equal(await check(off(first), waiting), warning("another machine"));
  assert.match(
    await check(withoutPacemaker, [{ ...waiting[0]!, outcome: "closed" }]),
    /^2 .* Postfix does not answer at .* \(seen from node-02\)/,
  );
});

test("lint does not take the address from the only machine that has it", async () =>
  assert.match(await runOnGated([...withoutPacemaker, ...closed("served", second)], "lint"), /^1 No problems found/));

test("a closed gate is explained, and its constraints are never to be deleted", async () => {
  assert.equal(
    await check(off(first), closed("cut-off", second)),
    "2 PACEMAKER CRITICAL - ip does not run: node-02 does not take ip as long as it does not reach its network",
  );
  const waiting = await runOnGated([...off(first), ...closed("served", second)], "explain");
  assert.match(waiting, /node-02 does not take ip as long as another machine serves at the address/);
  assert.doesNotMatch(waiting + (await runOnGated(whole, "explain", "mail_gate")), /constraint delete/);
});

test("the drills that would move nothing are refused with that reason", async () => {
  assert.match(await runOnGated(whole, "drill", "--kind", "cut"), /^1 .* node-01 would keep the address/);
  assert.match(await runOnGated(whole, "drill", "--kind", "fence"), /^1 .* the cluster fences no node/);
});

test("quorum is no reason to refuse a drill", () => {
  const status = parseStatus(gatedStatusXml([first, second], { members: [first, second], active: first }));
  const quorum = "Total votes: 2\nQuorum: 2\n";
  const view = joinReports([first, second].map((node) => ({ address: node, node, status, quorum })))!;
  assert.equal(findQuorumRefusal(view, status, "stop-node", first), undefined);
  assert.match(findQuorumRefusal(view, { ...status, resources: new Map() }, "stop-node", first)!, /would lose quorum/);
});
