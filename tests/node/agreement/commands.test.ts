/** The answers of the TypeScript to the questions in cases.json. tests/node/test_agreement.py asks the agents. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { secrecyOf } from "../../../provider/src/common/secrecy";
import { printable } from "../../../provider/src/common/toolOutput";
import { isUnannounced } from "../../../provider/src/pacemaker/model/addresses";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { hasOneCopy, parseReplicaState } from "../../../provider/src/pacemaker/model/drbd/facts";
import { standingOf } from "../../../provider/src/pacemaker/model/healthCheck";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";
import { patienceSeconds } from "../../../provider/src/mail/intake/model/delivery";
import { ownNamePattern } from "../../../provider/src/mail/comparison/model/sameValue";
import { findPostfixStacks } from "../../../provider/src/mail/model/stacks";
import { evidence } from "../../inspect/lint/given";

interface Cases {
  readonly isUnannounced: Record<string, boolean>;
  readonly isFailingGrade: Record<string, boolean>;
  readonly hasOneCopy: Record<string, boolean>;
  readonly maskedUrls: Record<string, string>;
  readonly patienceSeconds: number;
  readonly ownNames: { names: string[]; text: string; masked: string }[];
  readonly servingNodes: { name: string; status: string; nodes: string[]; failed: boolean }[];
  readonly stackAddresses: { name: string; cib: string; addresses: string[] }[];
}

const cases = JSON.parse(readFileSync(join(__dirname, "cases.json"), "utf8")) as Cases;

function assertAnswers(expected: Record<string, boolean>, answer: (given: string) => boolean): void {
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((given) => [given, answer(given)])), expected);
}

test("which interfaces do not announce an address", () => assertAnswers(cases.isUnannounced, isUnannounced));

test("which grades mean that a node fails", () =>
  assertAnswers(cases.isFailingGrade, (grade) => {
    const { placement } = evidence({ failures: { "node-01": { check_grade: grade } } });
    return !standingOf(placement, "check", "node-01").isDoubted;
  }));

test("in which states of DRBD the mail is on one disk", () =>
  assertAnswers(cases.hasOneCopy, (line) => {
    const state = parseReplicaState(`7788: ${line}`);
    return state !== undefined && hasOneCopy(state);
  }));

for (const [line, masked] of Object.entries(cases.maskedUrls))
  test(`which part of a URL is a password: ${line}`, () => {
    assert.equal(printable({}, line), masked);
    assert.equal(secrecyOf({ kind: "text", value: line }) === "likely", masked.includes("[secret]"));
  });

test("how long mail may wait", () => assert.equal(patienceSeconds, cases.patienceSeconds));

for (const { names, text, masked } of cases.ownNames)
  test(`which words are the node's own name: ${text}`, () =>
    assert.equal(text.replace(ownNamePattern({ names }), "*"), masked));

for (const { name, status, nodes, failed } of cases.servingNodes)
  test(`where a resource serves while a node is unclean: ${name}`, () => {
    const resource = parseStatus(status).resources.get("r")!;
    assert.deepEqual([resource.nodes, resource.failed], [nodes, failed]);
  });

for (const { name, cib, addresses } of cases.stackAddresses)
  test(`which addresses belong to a Postfix: ${name}`, () =>
    assert.deepEqual(
      findPostfixStacks(parseCib(cib)).flatMap((stack) => stack.addresses.map(({ id }) => id)),
      addresses,
    ));
