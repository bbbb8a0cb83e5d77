import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { brokenRules, servicesThatMustRun } from "../../soak/constraints/allowed";
import { nodeNames } from "../../soak/constraints/generate";
import { isPlaceable } from "../../soak/constraints/placeable";
import { constraintId, generatedId, primitivesOf, type Constraint, type Program } from "../../soak/constraints/program";
import { sourceOf } from "../../soak/constraints/source";
import { constraintRounds } from "../../soak/preview/constraintPlan";

const nodes = nodeNames(3);

describe("random programs with constraints", () => {
  const rounds = [1, 2, 3, 4, 5].flatMap((seed) => constraintRounds(seed, 100, 3));
  const programs = rounds.map(({ deployment }) => deployment.program);

  test("a round is the same however many rounds follow it", () => {
    assert.deepEqual(constraintRounds(1, 10, 3), rounds.slice(0, 8));
  });

  test("every operation occurs", () => {
    const kinds = rounds.flatMap(({ operations }) => operations.map((one) => one.split(" ")[0]));
    assert.deepEqual([...new Set(kinds)].sort(), [
      "add-constraint",
      "add-member",
      "add-service",
      "change-constraint",
      "create-all",
      "delete-constraint",
      "delete-member",
      "delete-service",
      "destroy",
      "replace-agent",
      "replace-id",
    ]);
  });

  test("every kind of constraint occurs", () => {
    const source = programs.map(sourceOf).join("");
    for (const pattern of [
      ...["Primitive", "ResourceGroup", "Clone"].flatMap((type) =>
        ["prefers", "avoids", "with", "after"].map((input) => `\\.${type}\\(.* ${input}: `),
      ),
      "LocationConstraint.* node: ",
      "LocationConstraint.* rule: ",
      'LocationConstraint.* role: "Promoted"',
      'ColocationConstraint.* score: "-INFINITY"',
      'ColocationConstraint.* resourceRole: "Promoted"',
      'ColocationConstraint.* withResourceRole: "Promoted"',
      "ColocationConstraint.* sets: ",
      'OrderConstraint.* firstAction: "promote"',
      "OrderConstraint.* requireAll: false",
      "TicketConstraint.* sets: ",
      'TicketConstraint.* role: "Promoted"',
      "Clone.* resource: p_\\d+_group",
    ])
      assert.ok(new RegExp(pattern).test(source), pattern);
  });

  test("all ids are distinct, and are recognized as generated", () => {
    for (const program of programs) {
      const ids = [
        ...primitivesOf(program).map(({ id }) => id),
        ...program.constraints.map((one) => constraintId(program, one)),
      ];
      assert.equal(new Set(ids).size, ids.length);
      for (const id of ids) assert.match(id, generatedId);
    }
  });
});

/** The primitives "a", "b" and "c", the promotable "db", and a group "g" of "g1" and "g2". */
function programWith(...constraints: object[]): Program {
  const primitive = (name: string) => ({ name, id: name, agent: "ocf:pacemaker:Dummy" });
  const service = (name: string) => ({ name, primitives: [primitive(name)], stickiness: 0 });
  return {
    services: [
      { ...service("db"), clone: { name: "dbs", id: "dbs", promotable: true } },
      { ...service("g"), primitives: ["g1", "g2"].map(primitive), group: { name: "g", id: "g" } },
      ...["a", "b", "c"].map(service),
    ],
    constraints: constraints.map((one) => ({ name: "x", form: "class", ...one }) as Constraint),
  };
}

const ban = (service: string, ...banned: string[]) => ({
  kind: "location",
  services: [service],
  score: "-INFINITY",
  nodes: banned,
});
const together = (...services: string[]) => ({ kind: "colocation", services, score: "INFINITY" });
const apart = (...services: string[]) => ({ ...together(...services), score: "-INFINITY" });
const order = (...services: string[]) => ({ kind: "order", services, firstAction: "start" });
const ticket = (...services: string[]) => ({ kind: "ticket", services, ticket: "east" });
const promoted = { role: "Promoted" };

describe("what a program allows on node-01", () => {
  // An instance is written as "db@1", and as "db@1!" if it is promoted.
  const cases: [string, object, string, string[], string?][] = [
    ["a ban", ban("a", "node-01"), "start a", [], "it is banned from node-01"],
    ["a ban from another node", ban("a", "node-02"), "start a", []],
    ["a finite score", { ...ban("a", "node-01"), score: "-50" }, "start a", []],
    ["a ban of the group", ban("g", "node-01"), "start g1", [], "it is banned from node-01"],
    ["a ban of the Promoted role", { ...ban("db", "node-01"), ...promoted }, "start db", []],
    [
      "a ban of the Promoted role",
      { ...ban("db", "node-01"), ...promoted },
      "promote db",
      [],
      "it is banned from node-01",
    ],
    ["a colocation", together("a", "b"), "start b", ["a@1"]],
    ["a colocation", together("a", "b"), "start b", ["a@2"], "a is not placed on node-01"],
    ["a colocation", together("a", "b"), "start a", []],
    ["a colocation set", together("a", "b", "c"), "start c", ["a@1"], "b is not placed on node-01"],
    ["an anti-colocation", apart("a", "b"), "start b", ["a@1"], "a is placed on node-01"],
    ["an anti-colocation", apart("a", "b"), "start b", ["a@2"]],
    [
      "a colocation with the Promoted role",
      { ...together("db", "a"), withRole: "Promoted" },
      "start a",
      ["db@1", "db@2!"],
      "db is not promoted on node-01",
    ],
    ["a colocation with the Promoted role", { ...together("db", "a"), withRole: "Promoted" }, "start a", ["db@1!"]],
    ["an order", order("a", "b"), "start b", ["a@2"]],
    ["an order after a group", order("g", "a"), "start a", ["g1@1"], "g must be started first"],
    ["an optional order", { ...order("a", "b"), isOptional: true }, "start b", []],
    [
      "an order after a promotion",
      { ...order("db", "a"), firstAction: "promote" },
      "start a",
      ["db@1"],
      "db must be promoted first",
    ],
    [
      "an order after all of a set",
      { ...order("a", "b", "c"), waitsFor: "all" },
      "start c",
      ["b@1"],
      "a must be started first",
    ],
    ["an order after any of a set", { ...order("a", "b", "c"), waitsFor: "any" }, "start c", ["a@1"]],
    ["a ticket that is not granted", ticket("a"), "start a", [], "the ticket east is not granted"],
    ["a ticket that is granted", { ...ticket("a"), ticket: "west" }, "start a", []],
    ["a ticket for the Promoted role", { ...ticket("db"), ...promoted }, "start db", []],
  ];
  const ask = (program: Program, action: string, instances: string[]) => {
    const [task, id] = action.split(" ") as ["start", string];
    const running = instances.map((text) => {
      const [name = "", number] = text.split(/[@!]/);
      return { id: name, node: `node-0${number}`, isPromoted: text.endsWith("!") };
    });
    return brokenRules(program, { task, id, node: "node-01" }, { running, placed: running, tickets: ["west"] });
  };
  for (const [what, constraint, action, instances, reason] of cases)
    test(`${what} ${reason ? "forbids" : "allows"} "${action}" beside [${instances.join(", ")}]`, () =>
      assert.deepEqual(ask(programWith(constraint), action, instances), reason ? [`${reason} (x)`] : []));

  test("a member of a group needs the member before it on the same node", () => {
    assert.deepEqual(ask(programWith(), "start g2", ["g1@1"]), []);
    assert.deepEqual(ask(programWith(), "start g2", ["g1@2"]), ["g1, the member before it, does not run on node-01"]);
  });
});

test("a missing ticket holds back its service and what depends on it", () => {
  const program = programWith(
    { ...ticket("db"), ...promoted },
    { ...order("db", "a"), firstAction: "promote" },
    together("a", "b"),
    together("db", "c"),
  );
  const names = (tickets: string[]) => servicesThatMustRun(program, tickets).map(({ name }) => name);
  assert.deepEqual(names([]), ["db", "g", "c"]);
  assert.deepEqual(names(["east"]), ["db", "g", "a", "b", "c"]);
});

test("a program is not placeable if its constraints may leave a service without a node", () => {
  const twoBans = ban("b", "node-01", "node-02");
  const placeable = (...constraints: object[]) => isPlaceable(programWith(...constraints), nodes);
  assert.equal(placeable(twoBans, together("a", "b")), true);
  assert.equal(placeable(twoBans, together("a", "b"), ban("a", "node-03")), false);
  assert.equal(placeable(twoBans, apart("a", "b")), false);
  assert.equal(placeable(together("a", "c"), together("b", "c")), false);
});
