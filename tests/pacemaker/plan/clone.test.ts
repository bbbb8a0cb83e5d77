import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { planClone, planCloneDeletion, assertNoCloneConflict } from "../../../provider/src/pacemaker/plan/clone";
import { cibWith } from "../model/fixtures";
import { refusalBy } from "./refusal";

const primitive = (id: string, mark?: string) =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy">` +
  (mark === undefined
    ? ""
    : `<meta_attributes id="${id}-m"><nvpair id="${id}-m-r" name="target-role" value="Stopped"/>` +
      `<nvpair id="${id}-m-s" name="pulumi-staged" value="${mark}"/></meta_attributes>`) +
  `</primitive>`;

const cib = (resources: string, constraints = "") => parseCib(cibWith(resources, { constraints }));

const clone = (content: string, meta = "", id = "all") =>
  `<clone id="${id}">${content}<meta_attributes id="${id}-m">${meta}</meta_attributes></clone>`;
const value = (name: string, text: string) => `<nvpair id="all-m-${name}" name="${name}" value="${text}"/>`;

const plan = (...values: Parameters<typeof planClone>): string[] =>
  planClone(...values).map((command) => command.join(" "));

const declared = { id: "all", content: "a", meta: { interleave: "true" } };

const refusal = refusalBy(planClone);

describe("a clone", () => {
  test("is created and starts its staged content", () => {
    assert.deepEqual(plan(cib(primitive("a")), declared, undefined), [
      "resource clone a all",
      "resource meta all interleave=true",
    ]);
    const [, , start] = plan(cib(primitive("a", "all")), declared, undefined);
    assert.match(start!, /@id="a".*pulumi-staged/);
    const waiting = cib(primitive("a", "all,away"));
    assert.equal(plan(waiting, declared, undefined, ["away"]).length, 2);
  });

  test("replaces its content in the program's constraints, which return to the content afterwards", () => {
    const ticket = (on: string) => `<rsc_ticket id="t" rsc="${on}" ticket="berlin"/>`;
    const made = cib(clone(primitive("a")), ticket("a"));
    const isOwn = () => true;
    assert.equal(
      plan(made, { ...declared, meta: {} }, undefined, [], isOwn)[0],
      `cibadmin --replace --force --xpath /cib/configuration/constraints/*[@id="t"] --xml-text ${ticket("all")}`,
    );
    assert.deepEqual(plan(made, { ...declared, meta: {} }, undefined), [], "others' are theirs");
    const named = cib(clone(primitive("a")), ticket("all"));
    const [first] = planCloneDeletion(named, "all", isOwn);
    assert.equal(first!.at(-1), ticket("a"));
  });

  test("is neither promotable nor unique by default", () => {
    const meta = { promotable: "false", "globally-unique": "false" };
    const found = cib(`<clone id="all">${primitive("a")}</clone>`);
    assertNoCloneConflict(found, { ...declared, meta }, false);
    for (const name of Object.keys(meta))
      assert.throws(() => assertNoCloneConflict(found, { ...declared, meta: { ...meta, [name]: "true" } }, false), {
        message: new RegExp(`its ${name} is not set, but the program declares true`),
      });
  });

  test("is left unchanged if it matches the declaration, and keeps other people's settings", () => {
    const found = cib(clone(primitive("a"), value("interleave", "yes") + value("priority", "3")));
    assert.deepEqual(plan(found, declared, undefined), []);
    assert.deepEqual(plan(found, { ...declared, meta: {} }, { meta: declared.meta }), [
      "resource meta all interleave=",
    ]);
  });

  test("is promotable if it is a legacy master element, and is updated as one", () => {
    const set = (id: string, name: string, text: string) =>
      `<meta_attributes id="${id}"><nvpair id="${id}-1" name="${name}" value="${text}"/></meta_attributes>`;
    const master = cib(
      `<master id="all">${set("one", "interleave", "true")}${set("two", "notify", "true")}${primitive("a")}</master>`,
    );
    const promotable = { ...declared.meta, promotable: "true" };
    const given = (meta: Record<string, string>) => ({ ...declared, meta });
    assert.deepEqual(plan(master, given(promotable), undefined), []);
    assert.match(refusal(master, declared, undefined), /- its promotable is true, but the program declares none\n/);
    for (const previous of [undefined, { meta: promotable }])
      assert.match(
        refusal(master, given({ promotable: "false" }), previous),
        /:\n- it is a legacy <master> element, .*: set promotable to true\nNothing/,
      );
    assert.deepEqual(
      plan(master, given({ ...promotable, interleave: "false", notify: "false" }), { meta: promotable }),
      [
        `cibadmin --modify --xml-text <master id="all"><meta_attributes id="two"><nvpair id="two-interleave" name="interleave" value="false"/>` +
          `<nvpair id="two-1" name="notify" value="false"/></meta_attributes></master>`,
      ],
    );
  });

  test("is deleted as a master element if it is one and pcs cannot remove it", () => {
    const templated = cib(
      `<template id="kind" class="ocf" provider="pacemaker" type="Stateful"/><master id="all"><primitive id="a" template="kind"/></master>`,
    );
    assert.equal(
      planCloneDeletion(templated, "all").at(-1)!.join(" "),
      `cibadmin --replace --force --xpath /cib/configuration/resources//master[@id="all"] --xml-text <primitive id="a" template="kind"/>`,
    );
  });

  test("of a group starts all of its members", () => {
    const group = `<group id="g">${primitive("a", "all")}${primitive("b", "all")}</group>`;
    const commands = plan(cib(group), { ...declared, content: "g" }, undefined);
    assert.equal(commands[0], "resource clone g all");
    assert.match(commands[2]!, /@id="a" or @id="b"/);
  });

  test("starts content that an earlier clone with another id left stopped", () => {
    assert.match(plan(cib(primitive("a", "older")), declared, undefined).at(-1)!, /@id="a".*pulumi-staged/);
  });

  test("is refused if its id or its content belongs to another object", () => {
    const words = (text: string) => `all cannot be configured as the declared clone:\n- ${text}\nNothing was changed.`;
    assert.equal(
      refusal(cib(primitive("a") + primitive("all")), declared, undefined),
      words("the cluster's configuration already uses this id for a <primitive>"),
    );
    assert.equal(
      refusal(cib(primitive("b")), declared, undefined),
      words("a is not a resource or group in the cluster's configuration"),
    );
    // Content that is about to be created is not reported as missing, but the id conflict is still reported.
    assertNoCloneConflict(cib(primitive("b")), declared, false, true);
    assert.throws(
      () => assertNoCloneConflict(cib(primitive("all")), declared, false, true),
      /already uses this id for a <primitive>\n/,
    );
    assert.match(
      refusal(cib(clone(primitive("a"), "", "other")), declared, undefined),
      /a is part of the clone other, /,
    );
    assert.equal(
      refusal(cib(`<group id="g">${primitive("a")}</group>`), declared, undefined),
      words("a is a member of the group g: clone the group instead"),
    );
    assert.equal(
      refusal(cib(clone(primitive("a"), value("promotable", "true"))), { ...declared, meta: {} }, undefined),
      words("its promotable is true, but the program declares none"),
    );
    assert.equal(
      refusal(cib(clone(primitive("a"))), declared, undefined),
      words(`its interleave is not set, but the program declares true (adopt: "update" changes it)`),
    );
    assert.equal(
      refusal(cib(clone(primitive("b")) + primitive("a")), declared, { meta: {} }),
      words("the clone all contains b, but the program declares a: choose another resourceId"),
    );
  });

  test("is deleted with the references to it, and its content is kept", () => {
    const found = cib(clone(primitive("a")), `<rsc_location id="l" rsc="all" node="node-01" score="1"/>`);
    const commands = planCloneDeletion(found, "all").map((one) => one.join(" "));
    assert.equal(commands.at(-1), "resource unclone a");
    assert.ok(commands.some((one) => one.includes(`@rsc="all"`)));
    assert.deepEqual(planCloneDeletion(found, "none"), []);
  });
});
