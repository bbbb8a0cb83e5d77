import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test, { describe } from "node:test";
import { runLintRules, runRecommendationRules, lintRules } from "../../../provider/src/inspect/lint";
import { mailLint } from "../../../provider/src/mail/lint";
import { cases, checkedStack, uncheckedStack } from "./cases";
import { gatedStack } from "./gateCases";
import { evidence, primitive, type Given } from "./given";

const ruleNames = Object.keys(lintRules(mailLint));

function only(name: string, given: Given) {
  const others = ruleNames.filter((one) => one !== name);
  return [...runLintRules(mailLint, evidence(given), others), ...runRecommendationRules(evidence(given), others)];
}

describe("lint rules", () => {
  test("the test cases cover exactly the existing rules", () => {
    assert.deepEqual(Object.keys(cases).sort(), ruleNames.toSorted());
  });

  for (const [name, { has, hasNot }] of Object.entries(cases)) {
    test(`${name} reports the object, a reason and a fix`, () => {
      for (const [object, command, given] of has) {
        const found = only(name, given);
        assert.deepEqual(
          found.map((one) => [one.code, one.subject, one.remedy?.commands[0]]),
          [[name, object, command]],
        );
        const [{ text, advice, remedy }] = found as [(typeof found)[number]];
        assert.match(text, /^\S.*\.$/s);
        assert.ok(remedy !== undefined || advice !== undefined);
      }
    });

    test(`${name} reports nothing for clusters without the problem`, () => {
      for (const given of hasNot) assert.deepEqual(only(name, given), []);
    });
  }

  test("a healthy cluster has no findings", () => {
    assert.deepEqual(runLintRules(mailLint, evidence({})), []);
  });

  test("a stack causes no findings, with or without a health check", () => {
    assert.deepEqual(runLintRules(mailLint, evidence(uncheckedStack())), []);
    assert.deepEqual(runLintRules(mailLint, evidence({ ...checkedStack(), longestOutage: 30_000 })), []);
  });

  test("a stack with a gate causes no findings, whatever corosync's flags and the gate's agent are", () => {
    const votes: Given[] = [
      {},
      ...[[], ["2Node"], ["2Node", "WaitForAll"]].map((quorumFlags) => ({ count: 2, quorumFlags })),
    ];
    for (const stack of [gatedStack(), gatedStack({ agent: "ocf:pacemaker:Dummy" })])
      for (const given of votes) assert.deepEqual(runLintRules(mailLint, evidence({ ...stack, ...given })), []);
  });

  test("the marks of a deleted gate do not excuse the lack of quorum and fencing", () => {
    assert.deepEqual(
      runLintRules(mailLint, evidence({ ...gatedStack(), resources: "", constraints: "" })).map(({ code }) => code),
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
    assert.deepEqual(listed.sort(), [...ruleNames].sort());
  });
});
