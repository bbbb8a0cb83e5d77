import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test, { describe } from "node:test";
import { runLintRules, runRecommendationRules, lintRules } from "../../../provider/src/inspect/lint";
import { cases, checkedStack, uncheckedStack } from "./cases";
import { gatedStack } from "./gateCases";
import { evidence, primitive, type Given } from "./given";

const only = (name: string, given: Given) =>
  [runLintRules, runRecommendationRules].flatMap((find) =>
    find(
      evidence(given),
      Object.keys(lintRules).filter((one) => one !== name),
    ),
  );

describe("lint rules", () => {
  test("the test cases cover exactly the existing rules", () => {
    assert.deepEqual(Object.keys(cases).sort(), Object.keys(lintRules).sort());
  });

  for (const [name, { has, hasNot }] of Object.entries(cases)) {
    test(`${name} reports the object, a reason and a fix`, () => {
      for (const [object, command, given] of has) {
        const found = only(name, given);
        assert.deepEqual(
          found.map((one) => [one.name, one.object, one.command]),
          [[name, object, command]],
        );
        const [{ why, otherwise, command: ends }] = found as [(typeof found)[number]];
        assert.match(why, /^\S.*\.$/s);
        assert.ok(ends !== undefined || otherwise !== undefined);
      }
    });

    test(`${name} reports nothing for clusters without the problem`, () => {
      for (const given of hasNot) assert.deepEqual(only(name, given), []);
    });
  }

  test("a healthy cluster has no findings", () => {
    assert.deepEqual(runLintRules(evidence({})), []);
  });

  test("a stack causes no findings, with or without a health check", () => {
    assert.deepEqual(runLintRules(evidence(uncheckedStack())), []);
    assert.deepEqual(runLintRules(evidence({ ...checkedStack(), longestOutage: 30_000 })), []);
  });

  test("a stack with a gate causes no findings, whatever corosync's flags and the gate's agent are", () => {
    const votes: Given[] = [
      {},
      ...[[], ["2Node"], ["2Node", "WaitForAll"]].map((quorumFlags) => ({ count: 2, quorumFlags })),
    ];
    for (const stack of [gatedStack(), gatedStack({ agent: "ocf:pacemaker:Dummy" })])
      for (const given of votes) assert.deepEqual(runLintRules(evidence({ ...stack, ...given })), []);
  });

  test("the marks of a deleted gate do not excuse the lack of quorum and fencing", () => {
    assert.deepEqual(
      runLintRules(evidence({ ...gatedStack(), resources: "", constraints: "" })).map(({ name }) => name),
      ["no-fencing", "quorum-ignored", "unsafe-gate"],
    );
  });

  test("the gate's preference does not stand in for stickiness", () => {
    const ip = primitive("ip", "ocf:heartbeat:IPaddr2", { options: { ip: "192.0.2.25" }, values: {} });
    assert.equal(only("no-stickiness", gatedStack({ ip })).length, 1);
  });
});

describe("docs/reference/cli.md", () => {
  const page = readFileSync(join(__dirname, "../../../docs/reference/cli.md"), "utf8");

  test("lists each rule once", () => {
    const list = /^## Lint rules\n[^]*?^(- [^]*?)\n\n/m.exec(page)![1]!;
    const listed = [...list.matchAll(/`([^`]+)`/g)].map(([, name]) => name);
    assert.deepEqual(listed.sort(), Object.keys(lintRules).sort());
  });
});
