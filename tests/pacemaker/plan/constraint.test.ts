import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import {
  constraintForRefresh,
  adoptedConstraintBaseline,
  planConstraint,
  planConstraintDeletion,
  readConstraint,
  stopOrderPairs,
  type DeclaredConstraint,
} from "../../../provider/src/pacemaker/plan/constraint";
import { cibWith } from "../model/fixtures";
import { refusalBy } from "./refusal";

const primitive = (id: string, mark?: string) =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy">` +
  (mark === undefined
    ? ""
    : `<meta_attributes id="${id}-m"><nvpair id="${id}-m-r" name="target-role" value="Stopped"/>` +
      `<nvpair id="${id}-m-s" name="pulumi-staged" value="${mark}"/></meta_attributes>`) +
  `</primitive>`;

const cib = (constraints = "", mark?: string) =>
  parseCib(cibWith(primitive("a", mark) + ["b", "c", "d"].map((id) => primitive(id)).join(""), { constraints }));

const plan = (...values: Parameters<typeof planConstraint>): string[] =>
  planConstraint(...values).map((command) => command.join(" "));

const near: DeclaredConstraint = {
  kind: "location",
  id: "near",
  attributes: { rsc: "a", node: "node-01", score: "INFINITY" },
};
const ruled: DeclaredConstraint = {
  kind: "location",
  id: "near",
  attributes: { rsc: "a" },
  rule: { text: "defined x", attributes: { score: "5", role: "Promoted" } },
};
const sets: DeclaredConstraint = {
  kind: "order",
  id: "sets",
  attributes: {},
  sets: [
    { resources: ["a", "b"], attributes: { sequential: "false" } },
    { resources: ["c"], attributes: {} },
  ],
};
const made = `<rsc_location id="near" rsc="a" node="node-01" score="INFINITY"/>`;
const madeSets =
  `<rsc_order id="sets"><resource_set id="sets_set" sequential="false"><resource_ref id="a"/><resource_ref id="b"/></resource_set>` +
  `<resource_set id="sets_set-1"><resource_ref id="c"/></resource_set></rsc_order>`;

const created = (xml: string) => `cibadmin --create --scope constraints --xml-text ${xml}`;
const replaced = (id: string, xml: string) =>
  `cibadmin --replace --force --xpath /cib/configuration/constraints/*[@id="${id}"] --xml-text ${xml}`;

const refusal = refusalBy(planConstraint);

describe("a constraint", () => {
  test("on a clone's content refers to the clone, and is then stable", () => {
    const held = (constraints = "") => parseCib(cibWith(`<clone id="all">${primitive("a")}</clone>`, { constraints }));
    const right = made.replace('rsc="a"', 'rsc="all"');
    assert.deepEqual(plan(held(), near), [created(right)]);
    assert.deepEqual(plan(held(right), near), []);
    assert.deepEqual(plan(held(right), near, near), []);
    assert.deepEqual(plan(held(made), near, near), [replaced("near", right)]);
    assert.deepEqual(plan(held(made), near), [replaced("near", right)]);
    const seen = (text: string) => {
      const found = held(text);
      return readConstraint(constraintForRefresh(found, found.constraints[0]!, near), near).attributes.rsc;
    };
    assert.equal(seen(right), "a");
    // The constraint differs from the declaration, and is updated.
    assert.equal(seen(made), "all");
  });

  test("is created as declared, and then left unchanged", () => {
    assert.deepEqual(plan(cib(), near), [created(made)]);
    assert.deepEqual(plan(cib(made), near), []);
    assert.deepEqual(plan(cib(made), near, near), []);
    assert.deepEqual(plan(cib(), sets), [created(madeSets)]);
    assert.deepEqual(plan(cib(madeSets), sets), []);
    assert.deepEqual(plan(cib(), ruled), [
      created(
        `<rsc_location id="near" rsc="a"><rule id="near-rule" boolean-op="and" score="5" role="Promoted">` +
          `<expression id="near-rule-expr" attribute="x" operation="defined"/></rule></rsc_location>`,
      ),
    ]);
  });

  test("uses the role names of the CIB's schema version", () => {
    const old = parseCib(cibWith(primitive("a")).replace(/validate-with="[^"]*"/, 'validate-with="pacemaker-3.1"'));
    assert.match(plan(old, ruled)[0]!, /role="Master"/);
  });

  test("is unchanged if the program declares default values", () => {
    const found = `<rsc_order id="o" first="a" then="b" kind="Serialize"/>`;
    const attributes = { first: "a", then: "b", kind: "Serialize" };
    const declared = (symmetrical: string): DeclaredConstraint => ({
      kind: "order",
      id: "o",
      attributes: { ...attributes, symmetrical },
    });
    assert.deepEqual(plan(cib(found), declared("false")), []);
    assert.throws(() => plan(cib(found), declared("true")), /symmetrical/);
  });

  test("is adopted as pcs created it, including its ids and attribute order", () => {
    const found =
      `<rsc_order id="o" kind="Serialize"><resource_set sequential="false" id="o_set"><resource_ref id="a"/><resource_ref id="b"/>` +
      `</resource_set><resource_set require-all="false" id="o_set-1"><resource_ref id="c"/><resource_ref id="d"/></resource_set>` +
      `</rsc_order>`;
    const declared: DeclaredConstraint = {
      kind: "order",
      id: "o",
      attributes: { kind: "Serialize" },
      sets: [
        { resources: ["a", "b"], attributes: { sequential: "false" } },
        { resources: ["c", "d"], attributes: { "require-all": "false" } },
      ],
    };
    assert.deepEqual(plan(cib(found), declared), []);
    assert.deepEqual(plan(cib(found), declared, adoptedConstraintBaseline), []);
    assert.deepEqual(plan(cib(found), declared, declared), []);
  });

  test("is unchanged in an equivalent notation or with explicit defaults", () => {
    const order: DeclaredConstraint = {
      kind: "order",
      id: "o",
      attributes: { first: "a", then: "b", kind: "Mandatory" },
    };
    const found = `<rsc_order id="o" first="a" then="b" first-action="start" then-action="start" symmetrical="yes"/>`;
    assert.deepEqual(plan(cib(found), order), []);
    const infinite = made.replace('"INFINITY"', '"+INFINITY"');
    assert.deepEqual(plan(cib(infinite), near), []);
    const master: DeclaredConstraint = {
      kind: "ticket",
      id: "t",
      attributes: { ticket: "x", rsc: "a", "rsc-role": "Promoted" },
    };
    const ticket = `<rsc_ticket id="t" ticket="x" rsc="a" rsc-role="Master" loss-policy="demote"/>`;
    assert.deepEqual(plan(cib(ticket), master), []);
  });

  test("is unchanged if the CIB contains default values", () => {
    const beside: DeclaredConstraint = {
      kind: "colocation",
      id: "w",
      attributes: { rsc: "a", "with-rsc": "b", score: "INFINITY" },
    };
    const found = (influence: string) =>
      cib(`<rsc_colocation id="w" rsc="a" with-rsc="b" score="INFINITY" influence="${influence}"/>`);
    assert.deepEqual(plan(found("true"), beside), []);
    assert.match(refusal(found("false"), beside), /- its influence is false, but the program declares true\n/);
  });

  test("uses Pacemaker's defaults for omitted attributes, which depend on the other attributes", () => {
    const promoted: DeclaredConstraint = {
      kind: "order",
      id: "o",
      attributes: { first: "a", then: "b", "first-action": "promote" },
    };
    const start = { ...promoted, attributes: { ...promoted.attributes, "then-action": "start" } };
    const found = `<rsc_order id="o" first="a" then="b" first-action="promote"/>`;
    const explicit = found.replace("/>", ` then-action="start"/>`);
    assert.match(refusal(cib(found), start), /- its then-action is promote, but the program declares start\n/);
    assert.deepEqual(plan(cib(found), start, promoted), [replaced("o", explicit)]);
    assert.deepEqual(plan(cib(explicit), promoted, start), [replaced("o", found)]);
    assert.deepEqual(plan(cib(found.replace("promote", "stop")), start, start), [replaced("o", explicit)]);
    assert.equal(readConstraint(cib(found).constraints[0]!, start).attributes["then-action"], "promote");
    const role: DeclaredConstraint = {
      kind: "ticket",
      id: "t",
      attributes: { ticket: "x", rsc: "a", "rsc-role": "Promoted" },
    };
    const stop = { ...role, attributes: { ...role.attributes, "loss-policy": "stop" } };
    const ticket = `<rsc_ticket id="t" ticket="x" rsc="a" rsc-role="Promoted"/>`;
    assert.deepEqual(plan(cib(ticket), stop, role), [replaced("t", ticket.replace("/>", ` loss-policy="stop"/>`))]);
  });

  test("keeps the rules that others have added", () => {
    const rule = (id: string, attribute: string, score: string) =>
      `<rule id="${id}" score="${score}"><expression id="${id}-e" attribute="${attribute}" operation="defined"/></rule>`;
    const found = (score: string, ...more: string[]) =>
      `<rsc_location id="near" rsc="a">${[rule("r", "x", score), ...more].join("")}</rsc_location>`;
    const own = { ...ruled, rule: { text: "defined x", attributes: { score: "5" } } };
    const changed = { ...ruled, rule: { text: "defined x", attributes: { score: "6" } } };
    const theirs = rule("theirs", "y", "-INFINITY");
    assert.deepEqual(plan(cib(found("5", theirs)), changed, own), [replaced("near", found("6", theirs))]);
    // Wherever it stands, the one that says the same is ours.
    const before = found("5").replace("<rule", `${theirs}<rule`);
    assert.deepEqual(plan(cib(before), own, own), []);
    const other = { text: "defined z", attributes: { score: "5" } };
    assert.deepEqual(plan(cib(before), own, { ...own, rule: other }), []);
    assert.equal(readConstraint(cib(before).constraints[0]!, own).rule?.text, "defined x");
    assert.deepEqual(plan(cib(found("5", theirs)), near, own), [replaced("near", made)]);
  });

  test("keeps what others have added, and drops what is no longer declared", () => {
    const more = made.replace("/>", ` resource-discovery="never"/>`);
    assert.deepEqual(plan(cib(more), { ...near, attributes: { ...near.attributes, score: "5" } }, near), [
      replaced("near", more.replace("INFINITY", "5")),
    ]);
    const declared = { ...near, attributes: { ...near.attributes, "resource-discovery": "never" } };
    assert.deepEqual(plan(cib(more), near, declared), [replaced("near", made)]);
    // Somebody's resource in our set, and somebody's set after ours.
    const added = madeSets
      .replace(`<resource_ref id="c"/>`, `<resource_ref id="c"/><resource_ref id="d"/>`)
      .replace("</rsc_order>", `<resource_set id="more"><resource_ref id="d"/></resource_set></rsc_order>`);
    assert.deepEqual(plan(cib(added), sets, sets), []);
    const [first, second] = sets.sets!;
    assert.deepEqual(plan(cib(added), { ...sets, sets: [{ ...first!, resources: ["b", "a"] }, second!] }, sets), [
      replaced(
        "sets",
        added.replace(`<resource_ref id="a"/><resource_ref id="b"/>`, `<resource_ref id="b"/><resource_ref id="a"/>`),
      ),
    ]);
  });

  test("keeps the position of elements that others have inserted among the declared ones", () => {
    const set = (id: string, ...members: string[]) =>
      `<resource_set id="${id}">${members.map((one) => `<resource_ref id="${one}"/>`).join("")}</resource_set>`;
    const order = (...all: string[]) => `<rsc_order id="sets">${all.join("")}</rsc_order>`;
    const own = (...all: string[][]): DeclaredConstraint => ({
      kind: "order",
      id: "sets",
      attributes: {},
      sets: all.map((resources) => ({ resources, attributes: {} })),
    });
    const before = own(["a", "b"]);
    const found = cib(order(set("s", "a", "d", "b")));
    assert.deepEqual(plan(found, before, before), []);
    assert.deepEqual(plan(found, own(["a", "b", "c"]), before), [
      replaced("sets", order(set("s", "a", "d", "b", "c"))),
    ]);
    assert.deepEqual(plan(found, own(["b"]), before), [replaced("sets", order(set("s", "d", "b")))]);
    const between = cib(order(set("s", "a"), set("t", "d"), set("u", "b")));
    const two = own(["a"], ["b"]);
    assert.deepEqual(plan(between, two, two), []);
    assert.deepEqual(plan(between, own(["a"], ["b", "c"]), two), [
      replaced("sets", order(set("s", "a"), set("t", "d"), set("u", "b", "c"))),
    ]);
  });

  test("gives a new set an id that no remaining set has", () => {
    // pcs has removed the second set together with its only resource.
    const rest = madeSets.replace(/<resource_set id="sets_set-1".*_set>/, "");
    const [first] = sets.sets!;
    const next = { ...sets, sets: [first!, { resources: ["d"], attributes: {} }] };
    assert.deepEqual(plan(cib(rest), next, sets), [replaced("sets", madeSets.replace(`id="c"`, `id="d"`))]);
  });

  test("gives a changed rule an id that no remaining rule has", () => {
    const rule = (id: string, attribute: string) =>
      `<rule id="${id}" score="5"><expression id="${id}-expr" attribute="${attribute}" operation="defined"/></rule>`;
    const defined = (attribute: string): DeclaredConstraint => ({
      ...ruled,
      rule: { text: `defined ${attribute}`, attributes: { score: "5" } },
    });
    const found = `<rsc_location id="near" rsc="a">${rule("near-rule", "other")}${rule("own", "x")}</rsc_location>`;
    const [command] = plan(cib(found), defined("y"), defined("x"));
    assert.deepEqual(command!.match(/(?<=<rule id=")[^"]+/g), ["near-rule", "near-rule-1"]);
  });

  test("replaces a score attribute with the declared score", () => {
    const expression = `<expression id="e" attribute="x" operation="defined"/>`;
    const found = (score: string) =>
      `<rsc_location id="near" rsc="a"><rule id="r" ${score}>${expression}</rule></rsc_location>`;
    const own = { ...ruled, rule: { text: "defined x", attributes: { score: "5" } } };
    assert.match(
      refusal(cib(found(`score-attribute="pingd"`)), own),
      /- rule: its score is not set, but the program declares 5\n- rule: its score-attribute is pingd, but the program declares none\n/,
    );
    assert.deepEqual(plan(cib(found(`score-attribute="pingd"`)), own, adoptedConstraintBaseline), [
      replaced("near", found(`score="5"`)),
    ]);
  });

  test("replaces a score with the declared kind, and is unchanged if they are equivalent", () => {
    const found = (more: string) => `<rsc_order id="o" first="a" then="b" ${more}/>`;
    const own = (kind?: string): DeclaredConstraint => ({
      kind: "order",
      id: "o",
      attributes: { first: "a", then: "b", ...(kind ? { kind } : {}) },
    });
    const [always, never] = [`score="INFINITY"`, `score="0"`].map((score) => cib(found(score)));
    for (const kind of [undefined, "Mandatory"]) assert.deepEqual(plan(always!, own(kind)), []);
    assert.deepEqual(plan(never!, own("Optional")), []);
    assert.match(refusal(never!, own()), /- its kind is Optional, but the program declares Mandatory\n/);
    for (const [cluster, kind] of [
      [always!, "Optional"],
      [never!, "Mandatory"],
    ] as const)
      assert.deepEqual(plan(cluster, own(kind), adoptedConstraintBaseline), [replaced("o", found(`kind="${kind}"`))]);
  });

  test("changes its form and keeps its id", () => {
    const rule = `<rule id="near-rule" boolean-op="and" score="5" role="Promoted"><expression id="near-rule-expr" attribute="x" operation="defined"/></rule>`;
    const withRule = `<rsc_location id="near" rsc="a">${rule}</rsc_location>`;
    assert.deepEqual(plan(cib(made), ruled, near), [replaced("near", withRule)]);
    assert.deepEqual(plan(cib(withRule), near, ruled), [replaced("near", made)]);
  });

  test("is created even if an operator's temporary ban is equivalent", () => {
    const ban = `<rsc_location id="cli-ban-a-on-node-01" rsc="a" role="Started" node="node-01" score="-INFINITY"/>`;
    const attributes = { ...near.attributes, score: "-INFINITY" };
    const away = { ...near, attributes };
    assert.deepEqual(plan(cib(ban), away), plan(cib(), away));
  });

  test("is refused if its id is in use or an equivalent constraint exists", () => {
    assert.equal(
      refusal(cib(), { ...near, id: "b" }),
      `b: the cluster's configuration already uses this id for a <primitive>. Choose another resourceId. Nothing was changed.`,
    );
    assert.equal(
      refusal(cib(made), { ...near, id: "other" }),
      `other: the cluster already has an equivalent constraint, near. Set resourceId to "near" to adopt it, or delete ` +
        `it ("pcs constraint delete near"). Nothing was changed.`,
    );
    assert.equal(
      refusal(cib(), { ...near, attributes: { rsc: "x", node: "node-01" } }),
      `near refers to x, which the cluster's configuration does not contain. Nothing was changed.`,
    );
    const found = made.replace("INFINITY", "7").replace("/>", ` role="Stopped"/>`);
    assert.equal(
      refusal(cib(found), near),
      `near exists in the cluster and differs from what is declared:\n- its score is 7, but the program declares INFINITY\n` +
        `- its role is Stopped, but the program declares Started\nDeclare what the cluster has, choose another resourceId, or set adopt to "update" to ` +
        `adopt and change it. Nothing was changed.`,
    );
    assert.equal(plan(cib(found), near, adoptedConstraintBaseline).length, 1);
    assert.match(
      refusal(cib(madeSets.replaceAll("sets", "near").replaceAll("rsc_order", "rsc_colocation")), {
        ...near,
        kind: "colocation",
        attributes: { rsc: "a", "with-rsc": "b" },
      }),
      /its sets are a b sequential=false; c, but the program declares none/,
    );
  });

  test("starts the resources that wait only for it", () => {
    const starts = (...values: Parameters<typeof plan>) =>
      plan(...values).some((command) => command.includes("target-role"));
    assert.ok(starts(cib("", "near"), near));
    assert.ok(!starts(cib("", "near,then"), near));
    assert.ok(!starts(cib("", "g"), near));
    const then = `<rsc_order id="then" first="a" then="b"/>`;
    assert.ok(starts(cib(then, "near,then"), near));
    assert.ok(starts(cib(then + made, "near,then"), near, near));
  });

  test("is read in its declared form if that matches, and otherwise as it is in the CIB", () => {
    const found = (text: string) => cib(text).constraints[0]!;
    assert.deepEqual(readConstraint(found(made), near), { attributes: near.attributes });
    assert.deepEqual(readConstraint(found(made.replace("INFINITY", "7")), near).attributes, {
      ...near.attributes,
      score: "7",
    });
    // A text that pcs would not take is read again all the same.
    const text = `x eq "a b"`;
    const spaced = found(
      `<rsc_location id="near" rsc="a"><rule id="r" score="5"><expression id="e" attribute="x" operation="eq" value="a b"/></rule></rsc_location>`,
    );
    for (const rule of [ruled.rule!, { ...ruled.rule!, text }])
      assert.equal(readConstraint(spaced, { ...ruled, rule }).rule?.text, text);
    const [first] = sets.sets!;
    assert.deepEqual(
      readConstraint(found(madeSets.replace(`<resource_ref id="b"/>`, `<resource_ref id="d"/>`)), sets).sets?.[0],
      { ...first, resources: ["a"] },
    );
  });

  test("is deleted and recognized as deleted by its id and kind", () => {
    const gone = (...values: Parameters<typeof planConstraintDeletion>) => planConstraintDeletion(...values).length;
    assert.equal(gone(cib(made), "location", "near"), 1);
    assert.equal(gone(cib(made), "order", "near"), 0);
    assert.equal(gone(cib(), "location", "near"), 0);
  });
});

describe("an order constraint stops resources in reverse order", () => {
  const order = (attributes: Record<string, string>): DeclaredConstraint => ({
    kind: "order",
    id: "o",
    attributes: { first: "a", then: "b", ...attributes },
  });

  test("for two resources and for sets", () => {
    assert.deepEqual(stopOrderPairs(order({})), [["a", "b"]]);
    assert.deepEqual(stopOrderPairs(sets), [
      ["a", "c"],
      ["b", "c"],
    ]);
    const [first, second] = sets.sets!;
    const inTurn = { ...sets, sets: [{ ...first!, attributes: {} }, second!] };
    assert.deepEqual(stopOrderPairs(inTurn), [
      ["a", "b"],
      ["a", "c"],
      ["b", "c"],
    ]);
  });

  test("unless it applies only to starts or is not an order constraint", () => {
    for (const [name, value] of [
      ["symmetrical", "false"],
      ["kind", "Optional"],
      ["first-action", "stop"],
    ] as const)
      assert.deepEqual(stopOrderPairs(order({ [name]: value })), []);
    assert.deepEqual(stopOrderPairs(near), []);
  });
});
