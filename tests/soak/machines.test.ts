/** The options and the verdicts of the soak on virtual machines. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { parseArguments } from "../../soak/arguments";
import { parseState, parseUptimes, type NodeState } from "../../soak/machines/observe";
import { judgeOrder, judgeState, type Takeover } from "../../soak/machines/verdict";

describe("the options of the machines soak", () => {
  test("the steps up to the cut of the network run by default, on machines that are not kept", () => {
    const { steps, keep } = parseArguments(["machines"]);
    assert.deepEqual({ steps, keep }, { steps: ["boot", "form", "power", "return", "cut"], keep: false });
  });

  test("a run that continues on kept machines keeps them", () => {
    const { steps, keep } = parseArguments(["machines", "--from", "power", "--to", "return"]);
    assert.deepEqual({ steps, keep }, { steps: ["power", "return"], keep: true });
    assert.deepEqual(parseArguments(["machines", "--from", "disable"]).steps, ["disable", "enable"]);
  });

  test("unknown or reversed steps, and other machines, are refused", () => {
    assert.throws(() => parseArguments(["machines", "--from", "2"]), /--from takes one of the steps/);
    assert.throws(() => parseArguments(["machines", "--from", "cut", "--to", "form"]), /comes before/);
    assert.throws(() => parseArguments(["machines", "--lab", "mine"]), /cannot use --lab/);
    assert.throws(() => parseArguments(["machines", "--suite", "trixie"]), /only the suite bookworm/);
    assert.throws(() => parseArguments(["chaos", "--to", "3"]), /Only the machines soak/);
  });
});

describe("the state of a node", () => {
  const fenced = parseState(`<observation sbd-unit="active" sbd-processes="3" votes="3">
    <pacemaker-result><nodes><node name="node-01" online="true"/><node name="node-02" online="true"/></nodes></pacemaker-result>
    <crm_config><nvpair name="have-watchdog" value="true"/><nvpair name="stonith-watchdog-timeout" value="60s"/></crm_config>
    </observation>`);
  const unfenced = { ...fenced, sbdUnit: "inactive", sbdProcesses: 0, properties: { "stonith-enabled": "false" } };

  test("holds only for the fencing that it has", () => {
    assert.deepEqual(judgeState("node-01", fenced, "watchdog"), []);
    assert.deepEqual(judgeState("node-01", unfenced, "none"), []);
    assert.equal(judgeState("node-01", fenced, "none").length, 3);
    assert.equal(judgeState("node-01", unfenced, "watchdog").length, 4);
  });

  test("names what is missing", () => {
    const cases: [Partial<NodeState>, string][] = [
      [{ online: ["node-01"] }, "node-02 is not online"],
      [{ votes: 2 }, "corosync has 2 of 3 votes"],
      [{ sbdProcesses: 0 }, "sbd is active with 0 processes"],
      [{ properties: { "have-watchdog": "true" } }, "stonith-watchdog-timeout is 0"],
    ];
    for (const [change, text] of cases)
      assert.deepEqual(judgeState("node-01", { ...fenced, ...change }, "watchdog"), [`On node-01, ${text}.`]);
  });
});

describe("the order of the reset and the takeover", () => {
  // The other node booted at the host's time 1,000,000. It mounted the spool soon after that, and again at 1,160,000.
  const takeover: Takeover = {
    resetAt: 1_150_000,
    before: { host: 1_100_000, uptime: 100_000 },
    after: { host: 1_200_000, uptime: 200_000 },
    mounts: parseUptimes('{"_SOURCE_MONOTONIC_TIMESTAMP":"40000000"}\n{"_SOURCE_MONOTONIC_TIMESTAMP":"160000000"}\n'),
  };
  const verdict = (change: Partial<Takeover>): string => judgeOrder({ ...takeover, ...change }).join();

  test("holds if the reset comes before the first mount after the cut", () => {
    assert.equal(verdict({}), "");
    assert.match(verdict({ mounts: [140_000, 160_000] }), /may have mounted/);
  });

  test("does not hold if the clocks cannot tell", () => {
    assert.match(verdict({ resetAt: 1_159_500 }), /may have mounted/);
    assert.match(verdict({ after: { host: 1_200_000, uptime: 215_000 } }), /may have mounted/);
  });

  test("does not hold without a reset or without a mount", () => {
    assert.match(verdict({ resetAt: undefined }), /has not reset/);
    assert.match(verdict({ mounts: [40_000] }), /no mount of the spool/);
  });
});
