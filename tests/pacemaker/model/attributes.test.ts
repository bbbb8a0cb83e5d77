import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib, type Cib } from "../../../provider/src/pacemaker/model/cib";
import { holdStoppedCommands } from "../../../provider/src/pacemaker/marks/staged";
import { canEditWithPcs, setAttributes } from "../../../provider/src/pacemaker/model/cibEdits";
import { cibWith } from "./fixtures";

const dummy = `class="ocf" provider="pacemaker" type="Dummy"`;
const set = (id: string, values: Record<string, string>, more = "", inner = "") =>
  `<meta_attributes id="${id}"${more}>${inner}${Object.entries(values)
    .map(([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`)
    .join("")}</meta_attributes>`;
const night = `<rule id="night" score="INFINITY"><date_expression id="e" operation="gt" start="2026-01-01"/></rule>`;

const cibOf = (resources: string): Cib => parseCib(cibWith(resources));
const metaOf = (resources: string, id = "a") => cibOf(resources).primitives.get(id)!.meta;

describe("reading the effective configuration of a primitive", () => {
  test("the attribute set with the highest score wins, and the last one if scores are equal", () => {
    const sets = [set("one", { x: "1" }), set("two", { x: "2" }), set("three", { x: "3" }, ` score="-5"`)];
    assert.deepEqual(metaOf(`<primitive id="a" ${dummy}>${sets.join("")}</primitive>`), { x: "2" });
    const high = set("high", { x: "9" }, ` score="INFINITY"`);
    assert.deepEqual(metaOf(`<primitive id="a" ${dummy}>${high}${sets.join("")}</primitive>`), { x: "9" });
  });

  test("a primitive inherits its template's agent, and overrides its meta attributes and operations", () => {
    const cib = cibOf(`
      <template id="t" class="systemd" type="demo">${set("t-m", { x: "1", y: "1" })}
        <operations><op id="t-mon" name="monitor" interval="PT30S"/><op id="t-start" name="start" interval="0" timeout="50"/></operations>
      </template>
      <primitive id="a" template="t">${set("a-m", { x: "2" })}
        <operations><op id="a-mon" name="monitor" interval="30" timeout="9"/></operations></primitive>`);
    const found = cib.primitives.get("a")!;
    assert.equal(found.agent, "systemd:demo");
    assert.equal(found.template, "t");
    assert.deepEqual(found.meta, { x: "2", y: "1" });
    assert.deepEqual(
      found.operations.map(({ id }) => id),
      ["a-mon", "t-start"],
    );
    assert.ok(cib.hasTemplates);
  });

  test("a template is still resolved when a tag refers to its id", () => {
    const named = cibWith(`<template id="t" class="systemd" type="demo"/><primitive id="a" template="t"/>`).replace(
      "</configuration>",
      `<tags><tag id="x"><obj_ref id="t"/></tag></tags></configuration>`,
    );
    assert.equal(parseCib(named).primitives.get("a")!.agent, "systemd:demo");
  });

  test("a primitive's monitor replaces the template's monitor for the same role, even if the intervals differ", () => {
    const monitor = (id: string, interval: string, more = "") =>
      `<operations><op id="${id}" name="monitor" interval="${interval}"${more}/></operations>`;
    const operations = (more: string) =>
      cibOf(
        `<template id="t" class="systemd" type="demo">${monitor("t-mon", "10s")}</template>` +
          `<primitive id="a" template="t">${monitor("a-mon", "600s", more)}</primitive>`,
      )
        .primitives.get("a")!
        .operations.map(({ id }) => id);
    assert.deepEqual(operations(""), ["a-mon"]);
    assert.deepEqual(operations(` role="Promoted"`), ["a-mon", "t-mon"]);
  });

  test("a referenced element inside a group member is a shared part of the member, not of the group", () => {
    const cib = cibOf(
      `<group id="g"><primitive id="m" ${dummy}><operations id="m-ops"/></primitive></group>` +
        `<primitive id="b" ${dummy}><operations id-ref="m-ops"/></primitive>`,
    );
    assert.deepEqual(cib.groups.get("g")!.source!.sharedParts, []);
    assert.deepEqual(cib.primitives.get("m")!.source!.sharedParts, [{ part: "m-ops", by: ["b"] }]);
  });

  test("id-ref is resolved for attribute sets, nvpairs and operations", () => {
    const cib = cibOf(`
      <primitive id="b" ${dummy}>${set("b-m", { x: "1" })}
        <operations id="b-ops"><op id="b-mon" name="monitor" interval="7s"/></operations></primitive>
      <primitive id="a" ${dummy}><meta_attributes id-ref="b-m"/>
        <meta_attributes id="a-m"><nvpair id-ref="b-m-x" name="y"/></meta_attributes>
        <operations id-ref="b-ops"/></primitive>`);
    const found = cib.primitives.get("a")!;
    assert.deepEqual(found.meta, { x: "1", y: "1" });
    assert.equal(found.operations[0]!.interval, "7s");
    assert.deepEqual(cib.primitives.get("b")!.source!.sharedParts, [
      { part: "b-m", by: ["a"] },
      { part: "b-m-x", by: ["a"] },
      { part: "b-ops", by: ["a"] },
    ]);
  });

  test("an attribute set with a rule is ignored, regardless of its position", () => {
    const ruled = set("r", { "target-role": "Stopped" }, "", night);
    const plain = set("p", { x: "1" });
    for (const sets of [ruled + plain, plain + ruled])
      assert.deepEqual(metaOf(`<primitive id="a" ${dummy}>${sets}</primitive>`), { x: "1" });
  });

  test("a primitive's parent is the enclosing clone or bundle, even if the primitive is in a group", () => {
    const cib = cibOf(`
      <clone id="c1"><primitive id="a" ${dummy}/></clone>
      <clone id="c2"><group id="g"><primitive id="b" ${dummy}/></group></clone>
      <bundle id="bu"><podman image="i"/><primitive id="d" ${dummy}/></bundle>
      <primitive id="e" ${dummy}/>`);
    const parents = ["a", "b", "d", "e"].map((id) => cib.primitives.get(id)!.parent);
    assert.deepEqual(parents, [
      { kind: "clone", id: "c1" },
      { kind: "clone", id: "c2" },
      { kind: "bundle", id: "bu" },
      undefined,
    ]);
    assert.deepEqual(cib.groups.get("g")!.parent, { kind: "clone", id: "c2" });
  });
});

describe("writing attributes", () => {
  const stop = (sets: string): string => {
    const cib = cibOf(`<primitive id="a" ${dummy}>${sets}</primitive>`);
    return holdStoppedCommands(cib, "a")
      .map((one) => one.join(" "))
      .join("\n");
  };
  const marks =
    `cibadmin --modify --xml-text <primitive id="a"><meta_attributes id="a-pulumi" score="INFINITY">` +
    `<nvpair id="a-pulumi-target-role" name="target-role" value="Stopped"/>` +
    `<nvpair id="a-pulumi-pulumi-staged" name="pulumi-staged" value="a"/></meta_attributes></primitive>`;

  test("staging marks are set with pcs if the primitive has no meta attributes or one plain set", () => {
    const words = "resource meta a target-role=Stopped pulumi-staged=a";
    assert.equal(stop(""), words);
    assert.equal(stop(set("p", { x: "1" })), words);
  });

  test("staging marks get their own set if there is a set with a rule, a shared set or an operator's target-role", () => {
    const ruled = set("r", { "target-role": "Stopped" }, "", night);
    assert.equal(stop(ruled), marks);
    assert.equal(stop(ruled + set("p", { x: "1" })), marks);
    assert.equal(stop(set("p", { x: "1" }) + ruled), marks);
    assert.equal(stop(set("p", { "target-role": "Started" })), marks);
    const shared = cibOf(
      `<primitive id="a" ${dummy}>${set("p", { x: "1" })}</primitive>` +
        `<primitive id="b" ${dummy}><meta_attributes id-ref="p"/></primitive>`,
    );
    assert.equal(holdStoppedCommands(shared, "a")[0]!.join(" "), marks);
  });

  test("a value is written to the set with the highest precedence, or to a new set if that one is shared", () => {
    const write = (sets: string, more = "") => {
      const cib = cibOf(`<primitive id="a" ${dummy}>${sets}</primitive>${more}`);
      const found = cib.primitives.get("a")!;
      return setAttributes(cib, found, "meta_attributes", { x: "9" })
        .map((one) => one.at(-1))
        .join("\n");
    };
    const one = set("one", { x: "1" });
    const two = set("two", { x: "2" });
    const pair = (id: string) => `<nvpair id="${id}" name="x" value="9"/>`;
    const into = (attributes: string, id: string) =>
      `<primitive id="a"><meta_attributes ${attributes}>${pair(id)}</meta_attributes></primitive>`;
    assert.equal(write(one), "x=9");
    assert.equal(write(one + two), into(`id="two"`, "two-x"));
    assert.equal(
      write(one + set("two", { y: "2" }, ` score="7"`)),
      into(`id="two" score="7"`, "two-x").replace(` score="7"`, ""),
    );
    const other = `<primitive id="b" ${dummy}>${set("theirs", { x: "1" }, ` score="3"`)}</primitive>`;
    assert.equal(
      write(`${one}<meta_attributes id-ref="theirs"/>`, other),
      into(`id="a-meta_attributes-own" score="3"`, "a-meta_attributes-own-x"),
    );
    const user = `<primitive id="b" ${dummy}><meta_attributes id-ref="one"/></primitive>`;
    assert.equal(write(one, user), into(`id="a-meta_attributes-own"`, "a-meta_attributes-own-x"));
  });

  test("a primitive in the form that pcs creates can be edited with pcs", () => {
    const cib = cibOf(`<primitive id="a" ${dummy}>${set("a-meta_attributes", { x: "1" })}</primitive>`);
    assert.ok(canEditWithPcs(cib.primitives.get("a")!, "meta_attributes"));
    assert.ok(canEditWithPcs(cib.primitives.get("a")!, "instance_attributes"));
  });
});
