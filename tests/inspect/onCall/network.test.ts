import assert from "node:assert/strict";
import { test } from "node:test";
import { explainResources, requestedPrimitives } from "../../../provider/src/cli/explain/answer";
import { judge } from "../../../provider/src/cli/explain/check";
import { diagnoseFailedConnection, diagnoseNetwork } from "../../../provider/src/mail/diagnosis/network";
import type { NetworkFault, Survey } from "../../../provider/src/mail/intake/model/network";
import { nightOn } from "./situations";

const ip = "192.0.2.25";

const site = (isHolding: boolean, fault?: NetworkFault, fields: object = {}): Survey => ({
  report: {
    [ip]: {
      interface: "eth1",
      gateways: ["192.0.2.1"],
      routes: ["0.0.0.0/0"],
      mute: fault === "no-gateway" ? ["192.0.2.1"] : [],
      ...(fault && { fault }),
      ...fields,
    },
  },
  held: isHolding ? [ip] : [],
});

/** The stack runs on node-02, and node-03 is in standby. */
async function check(surveys: Record<string, Survey | { error: string }>) {
  const inspection = nightOn("bookworm");
  const all = new Map(Object.entries({ "node-01": site(false), "node-02": site(true), ...surveys }));
  const remarks = diagnoseNetwork(inspection, { addresses: [{ id: "mail_ip", ip, nic: "" }], surveys: all });
  const explanation = explainResources(inspection, ["mail"], [], [], remarks);
  const requested = requestedPrimitives(inspection, ["mail"]);
  const { state, summary } = await judge(
    { inspection, explanation, requested, missing: [], unread: [] },
    async () => [],
  );
  return `${explanation.answers[0]!.state} ${state} ${summary}`;
}

test("a fault is critical on the active node, a warning on a passive one, and nothing on one in standby", async () => {
  assert.equal(
    await check({ "node-02": site(true, "down") }),
    `failed CRITICAL on node-02, the interface eth1 is down or missing, so clients cannot reach ${ip} there: run "ip link" on node-02`,
  );
  assert.match(await check({ "node-01": site(false, "down") }), /^runs WARNING on node-01, .* could not reach/);
  assert.match(await check({ "node-03": site(false, "down") }), /^runs OK/);
});

test("a silent gateway is critical only if another node hears it", async () => {
  const active = { "node-02": site(true, "no-gateway") };
  assert.match(await check(active), /^failed CRITICAL on node-02, the gateway 192.0.2.1 does not answer on eth1/);
  assert.match(await check({ ...active, "node-01": site(false, "no-gateway") }), /^runs WARNING .* may not reach/);
});

test("a silent gateway of another route than the default is a warning", async () => {
  const vias = { "0.0.0.0/0": ["192.0.2.1"], "10.0.0.0/8": ["192.0.2.2"] };
  assert.match(
    await check({ "node-02": site(true, "no-gateway", { vias, mute: ["192.0.2.2"] }) }),
    /^runs WARNING on node-02, the gateway 192.0.2.2 does not answer/,
  );
});

test("a node does not lack a route whose gateway is dead", async () => {
  const routes = ["10.0.0.0/8"];
  assert.doesNotMatch(
    await check({
      "node-01": site(false, "no-gateway", { routes }),
      "node-02": site(true, "no-route", { lost: routes }),
    }),
    /is missing/,
  );
});

test("a flushed address is critical", async () => {
  assert.match(await check({ "node-02": site(false) }), /^failed CRITICAL node-02 does not have 192.0.2.25, although/);
});

test("a node that could not be tested is not OK", async () => {
  assert.equal(
    await check({ "node-01": { error: "no ip" } }),
    "runs WARNING the network of node-01 could not be tested: no ip",
  );
});

test("a failed connection is blamed on the firewall only if the node's own test has passed", () => {
  const place = { service: "mail_service", addressId: "mail_ip", address: ip, node: "node-02", from: "node-02" };
  const textFor = (intake: object) =>
    diagnoseFailedConnection({ ...place, port: 25, reason: "timed out", ...intake } as never).text;
  assert.match(textFor({ outcome: "answered" }), /\(timed out\)\. Look at the firewall of node-02/);
  assert.match(textFor({ outcome: "silent" }), /\(timed out\)\. The test on node-02 has not passed either$/);
});
