import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { describeTransitionDiff } from "../../../provider/src/engine/preview/transitionDiff";
import { findPostfixMoves } from "../../../provider/src/mail/queues/moveWarnings";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { parseSimulatedActions } from "../../../provider/src/pacemaker/model/simulation";
import { cibWith } from "../../pacemaker/model/fixtures";
import { joinWithAnd } from "../../../provider/src/inspect/diagnosis/causes/evidence";

const simulated = (...actions: string[]) =>
  parseSimulatedActions(
    `<pacemaker-result><actions>${actions.map((one) => `<rsc_action ${one}/>`).join("")}</actions></pacemaker-result>`,
  );

describe("the description of the actions that a change causes", () => {
  const table: [what: string, actions: string[], words: string | undefined][] = [
    ["nothing", [], undefined],
    [
      "a restart names its node as its source",
      [`action="Restart" resource="ip" source="n1"`, `action="Restart" resource="service" source="n1" dest="n1"`],
      "restart ip and service on n1",
    ],
    ["a move", [`action="Move" resource="a" source="n1" dest="n2"`], "move a from n1 to n2"],
    [
      "several things, each once, in the order in which they are printed",
      [
        `action="Start" resource="new" node="n1"`,
        `action="Stop" resource="old" node="n2"`,
        `action="Start" resource="newer" node="n1"`,
        `action="Start" resource="other" node="n3"`,
      ],
      "start new and newer on n1, stop old on n2 and start other on n3",
    ],
    ["what cannot be done", [`action="Stop" resource="a" node="n1" blocked="true"`], "be unable to stop a on n1"],
  ];
  for (const [what, actions, words] of table)
    test(what, () => {
      const after = simulated(...actions);
      assert.equal(describeTransitionDiff({ before: [], after }), words);
    });

  test("omits actions that are also scheduled without the change", () => {
    const alreadyPending = `action="Start" resource="theirs" node="n1"`;
    const elsewhere = `action="Start" resource="theirs" node="n2"`;
    const before = simulated(alreadyPending);
    assert.equal(describeTransitionDiff({ before, after: simulated(alreadyPending) }), undefined);
    assert.equal(describeTransitionDiff({ before, after: simulated(elsewhere) }), "start theirs on n2");
  });
});

test("joinWithAnd joins words with commas and a final 'and'", () => {
  assert.equal(joinWithAnd([]), "");
  assert.equal(joinWithAnd(["a"]), "a");
  assert.equal(joinWithAnd(["a", "b"]), "a and b");
  assert.equal(joinWithAnd(["a", "b", "c"]), "a, b and c");
});

describe("the moves of Postfix", () => {
  const address = (id: string, ip: string) =>
    `<primitive class="ocf" provider="heartbeat" type="IPaddr2" id="${id}"><instance_attributes id="${id}-o">` +
    `<nvpair id="${id}-i" name="ip" value="${ip}"/></instance_attributes></primitive>`;
  const service = `<primitive class="systemd" type="postfix@-" id="smtp_service"/>`;
  const other = `<primitive class="systemd" type="nginx" id="web"/>`;
  const cold = parseCib(
    cibWith(`<group id="smtp-stack">${address("smtp_ip", "192.0.2.25")}${service}</group>${other}`),
  );
  const move = (id: string, to: string) => simulated(`action="Move" resource="${id}" source="n1" dest="${to}"`);
  const found = { service: "smtp_service", instance: "-", from: "n1", addresses: ["192.0.2.25"] };

  test("are the moves of its address or service that the change causes", () => {
    for (const id of ["smtp_ip", "smtp_service"])
      assert.deepEqual(findPostfixMoves(cold, { before: [], after: move(id, "n2") }), [{ ...found, to: "n2" }]);
    const after = move("smtp_ip", "n2");
    assert.deepEqual(findPostfixMoves(cold, { before: after, after }), []);
    assert.deepEqual(findPostfixMoves(cold, { before: move("smtp_ip", "n3"), after }), [{ ...found, to: "n2" }]);
    assert.deepEqual(findPostfixMoves(cold, { before: [], after: move("web", "n2") }), []);
    const restart = simulated(`action="Restart" resource="smtp_ip" source="n1" dest="n1"`);
    assert.deepEqual(findPostfixMoves(cold, { before: [], after: restart }), []);
  });
});
