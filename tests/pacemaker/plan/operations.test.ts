import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { readOperations } from "../../../provider/src/pacemaker/plan/operations";
import {
  planPrimitive,
  type DeclaredPrimitive,
  type PreviousPrimitive,
} from "../../../provider/src/pacemaker/plan/primitive";
import { cibWith } from "../model/fixtures";

const found = parseCib(
  cibWith(`<primitive id="some" class="ocf" provider="pacemaker" type="Dummy">
    <instance_attributes id="some-options"><nvpair id="some-passwd" name="passwd" value="SECRET"/></instance_attributes>
    <operations>
      <op id="some-monitor-20s" name="monitor" interval="20s" timeout="15s" on-fail="block"/>
      <op id="some-start-0s" name="start" interval="0s" timeout="20s"/>
    </operations>
    <utilization id="some-utilization"><nvpair id="some-memory" name="memory" value="100"/><nvpair id="some-cpu" name="cpu" value="2"/></utilization>
  </primitive>`),
);

const declared: DeclaredPrimitive = {
  id: "some",
  agents: ["ocf:pacemaker:Dummy"],
  meta: {},
  options: { passwd: "SECRET" },
  hidesOptions: true,
  operations: { monitor: { interval: "20s", timeout: "15s" } },
  utilization: { memory: "100" },
};

const changes = (more: Partial<DeclaredPrimitive>, previous: PreviousPrimitive = declared) =>
  planPrimitive(found, { ...declared, ...more }, previous).map((command) => command.join(" "));

describe("a primitive with any agent", () => {
  test("is left unchanged if it matches the declaration", () => {
    assert.deepEqual(planPrimitive(found, declared), []);
    assert.deepEqual(changes({}), []);
  });

  test("gets an operation for its probe as XML, because pcs would replace the monitor", () => {
    const monitor = [
      { interval: "20s", timeout: "15s" },
      { interval: "0s", "on-fail": "ignore" },
    ] as const;
    const [command, ...others] = changes({ operations: { monitor } });
    assert.match(command!, /<op id="some-probe" name="monitor" interval="0s" on-fail="ignore"/);
    assert.deepEqual(others, []);
  });

  test("keeps undeclared attributes of an operation and of its utilization", () => {
    assert.deepEqual(
      changes({ operations: { monitor: { interval: "10s", timeout: "15s" } }, utilization: { memory: "200" } }),
      [
        "resource update some op monitor interval=10s on-fail=block timeout=15s",
        "resource utilization some memory=200",
      ],
    );
  });

  test("drops attributes that are no longer declared, except the interval", () => {
    assert.deepEqual(changes({ operations: {}, utilization: {} }), [
      "resource update some op monitor interval=20s on-fail=block",
      "resource utilization some memory=",
    ]);
  });

  test("keeps its stop timeout, because the agent's default is unknown and 20 s may be too short", () => {
    const stop = { stop: { interval: "0s", timeout: "300s" } };
    const slow = parseCib(
      cibWith(
        `<primitive id="some" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="s" name="stop" interval="0s" timeout="300s"/></operations></primitive>`,
      ),
    );
    const own = { ...declared, options: {}, utilization: {}, operations: {} };
    assert.deepEqual(planPrimitive(slow, own, { ...own, operations: stop }), []);
  });

  test("drops an attribute without losing nested elements or other operations of that name, as pcs would", () => {
    const nested = `<instance_attributes id="i"><nvpair id="n" name="OCF_CHECK_LEVEL" value="10"/></instance_attributes>`;
    const op = (attributes: string) => `<op id="m" name="monitor" interval="20s"${attributes}>${nested}</op>`;
    const deep = parseCib(
      cibWith(
        `<primitive id="some" class="ocf" provider="pacemaker" type="Dummy"><operations>${op(` timeout="15s" on-fail="fence"`)}</operations></primitive>`,
      ),
    );
    const own = {
      id: "some",
      agents: ["ocf:pacemaker:Dummy"],
      meta: {},
      options: {},
      operations: { monitor: { interval: "20s" } },
    };
    const before = { ...own, operations: { monitor: { interval: "20s", "on-fail": "fence" } } };
    assert.deepEqual(planPrimitive(deep, own, before), [
      [
        "cibadmin",
        "--replace",
        "--force",
        "--xpath",
        `/cib/configuration/resources//op[@id="m"]`,
        "--xml-text",
        op(` timeout="15s"`),
      ],
    ]);
  });

  test("stores a check level as a nested attribute", () => {
    const op = (level: string, ids = { set: "i", pair: "n" }) =>
      `<op id="m" name="monitor" interval="20s"><instance_attributes id="${ids.set}">` +
      `<nvpair id="${ids.pair}" name="OCF_CHECK_LEVEL" value="${level}"/></instance_attributes></op>`;
    const deep = parseCib(
      cibWith(
        `<primitive id="some" class="ocf" provider="pacemaker" type="Dummy"><operations>${op("10")}</operations></primitive>`,
      ),
    );
    const own = (monitor: Readonly<Record<string, string>>) => ({
      id: "some",
      agents: ["ocf:pacemaker:Dummy"],
      meta: {},
      options: {},
      operations: { monitor: { interval: "20s", ...monitor } },
    });
    const before = own({ OCF_CHECK_LEVEL: "10" });
    const text = (monitor: Readonly<Record<string, string>>) =>
      planPrimitive(deep, own(monitor), before).map((one) => one.at(-1));
    assert.deepEqual(planPrimitive(deep, before), []);
    assert.deepEqual(planPrimitive(deep, before, before), []);
    assert.deepEqual(text({ OCF_CHECK_LEVEL: "20" }), [op("20", { set: "m-check-level", pair: "m-OCF_CHECK_LEVEL" })]);
    assert.deepEqual(text({}), [`<op id="m" name="monitor" interval="20s"/>`]);
  });

  test("overrides the timeout of a template's operation, and keeps its other attributes", () => {
    const nested = (holder: string) =>
      `<instance_attributes id="${holder}i"><nvpair id="${holder}n" name="OCF_CHECK_LEVEL" value="10"/></instance_attributes>`;
    const templated = parseCib(
      cibWith(
        `<template id="kind" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="m" name="monitor" interval="20s" timeout="15s">${nested("")}</op></operations></template>` +
          `<primitive id="some" template="kind"/>`,
      ),
    );
    const own = {
      id: "some",
      agents: ["ocf:pacemaker:Dummy"],
      meta: {},
      options: {},
      operations: { monitor: { interval: "20s", timeout: "30s" } },
    };
    assert.deepEqual(planPrimitive(templated, own, { ...own, operations: {} }), [
      [
        "cibadmin",
        "--modify",
        "--xml-text",
        `<primitive id="some"><operations><op id="some-monitor-own" name="monitor" interval="20s" timeout="30s">` +
          `${nested("some-monitor-own-")}</op></operations></primitive>`,
      ],
    ]);
  });

  test("matches the monitor of the declared role under either name of the role", () => {
    const promotable = (schema: string, second = "") =>
      parseCib(
        cibWith(
          `<primitive id="some" class="ocf" provider="pacemaker" type="Dummy"><operations>` +
            `<op id="m" name="monitor" interval="20s" role="Master" on-fail="block"/>${second}</operations></primitive>`,
        ).replace(/validate-with="[^"]*"/, `validate-with="${schema}"`),
      );
    const own = (monitor: Record<string, string>) => ({
      id: "some",
      agents: ["ocf:pacemaker:Dummy"],
      meta: {},
      options: {},
      operations: { monitor },
    });
    const declared = own({ interval: "20s", role: "Promoted" });
    const old = promotable("pacemaker-3.5");
    assert.deepEqual(planPrimitive(old, declared), []);
    assert.deepEqual(readOperations(old.primitives.get("some")!, declared.operations), declared.operations);
    const changes = (cib: typeof old, monitor: Record<string, string>) =>
      planPrimitive(cib, own(monitor), declared).map((one) => one.join(" "));
    assert.deepEqual(changes(old, { interval: "10s", role: "Promoted" }), [
      `cibadmin --modify --xml-text <op id="m" interval="10s"/>`,
    ]);
    assert.deepEqual(changes(old, { interval: "20s", role: "Unpromoted" }), [
      `cibadmin --modify --xml-text <op id="m" role="Slave"/>`,
    ]);
    assert.deepEqual(changes(old, { interval: "20s" }), [
      `cibadmin --replace --force --xpath /cib/configuration/resources//op[@id="m"] --xml-text ` +
        `<op id="m" name="monitor" interval="20s" on-fail="block"/>`,
    ]);
    const both = promotable("pacemaker-3.9", `<op id="s" name="monitor" interval="30s" role="Unpromoted"/>`);
    assert.deepEqual(changes(both, { interval: "10s", role: "Promoted" }), [
      `cibadmin --modify --xml-text <op id="m" interval="10s"/>`,
    ]);
  });

  test("is refused if it differs, without showing an option value", () => {
    assert.throws(
      () => planPrimitive(found, { ...declared, options: { passwd: "OTHER" } }),
      ({ message }: Error) => {
        assert.match(message, /- its passwd differs from the declared value\n/);
        return !/SECRET|OTHER/.test(message);
      },
    );
  });

  test("is read in its declared form if that is equivalent", () => {
    const primitive = found.primitives.get("some")!;
    assert.deepEqual(
      readOperations(primitive, { monitor: { interval: "20000ms", timeout: 15, "on-fail": "ignore" } }),
      { monitor: { interval: "20000ms", timeout: 15, "on-fail": "block" } },
    );
  });
});
