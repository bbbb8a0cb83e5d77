import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { readOperations, type Operations } from "../../../provider/src/pacemaker/plan/operations";
import { planPrimitive } from "../../../provider/src/pacemaker/plan/primitive";
import { cibWith } from "../model/fixtures";
import { refusalBy } from "./refusal";

const op = (id: string, interval: string, role?: string) =>
  `<op id="${id}" name="monitor" interval="${interval}" timeout="10s"${role ? ` role="${role}"` : ""}/>`;

const perRole = op("p", "15s", "Promoted") + op("u", "16s", "Unpromoted");

const cibOf = (monitors: string) =>
  parseCib(
    cibWith(
      `<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"><operations>${monitors}</operations></primitive>`,
    ),
  );

const declared = (operations: Operations) => ({
  id: "db",
  agents: ["ocf:pacemaker:Stateful"],
  options: {},
  meta: {},
  operations,
});

/** Returns the last argument of each command, which is its XML or XPath. */
const plan = (monitors: string, now: Operations, before?: Operations) =>
  planPrimitive(cibOf(monitors), declared(now), before && declared(before)).map((command) => command.at(-1));

const refusal = refusalBy(plan);

const both = {
  monitor: [
    { role: "Promoted", timeout: "30s" },
    { role: "Unpromoted", timeout: "30s" },
  ],
};

describe("one monitor per role", () => {
  test("a new resource gets each monitor, with different intervals", () => {
    const [create] = planPrimitive(
      parseCib(cibWith("")),
      declared({ monitor: [{ role: "Promoted" }, { role: "Unpromoted", interval: "1min" }] }),
    );
    assert.equal(
      create!.join(" "),
      "resource create db ocf:pacemaker:Stateful op monitor interval=61s role=Promoted monitor role=Unpromoted interval=1min",
    );
  });

  test("a list changes the monitor of each role", () => {
    assert.deepEqual(plan(perRole, both, {}), [`<op id="p" timeout="30s"/>`, `<op id="u" timeout="30s"/>`]);
  });

  test("a single monitor without a role is refused, and the error shows the list to declare", () => {
    const earlier: (Operations | undefined)[] = [undefined, {}, both, { monitor: { role: "Promoted" } }];
    for (const previous of earlier)
      assert.equal(
        refusal(perRole, { monitor: { timeout: "30s" } }, previous),
        `db has a monitor per role in the cluster, and operations.monitor names no role. Declare a list with one monitor per role:\n` +
          `    monitor: [{ role: "Promoted", timeout: "30s", interval: "15s" }, { role: "Unpromoted", timeout: "30s", interval: "16s" }]\n` +
          `In languages other than TypeScript, pass the list as the monitors input. Nothing was changed.`,
      );
  });

  test("a third monitor that an earlier version added stays until the program declares a list", () => {
    const three = perRole + op("third", "60s");
    const old = { monitor: { timeout: "10s" } };
    assert.deepEqual(plan(three, old, old), []);
    assert.deepEqual(plan(three, both, old), [
      `/cib/configuration/resources//op[@id="third"]`,
      `<op id="p" timeout="30s"/>`,
      `<op id="u" timeout="30s"/>`,
    ]);
  });

  test("a monitor without a role and an Unpromoted one stand in for each other", () => {
    assert.deepEqual(plan(op("p", "15s", "Master") + op("u", "16s"), both, {}), [
      `<op id="p" timeout="30s"/>`,
      `<op id="u" role="Unpromoted" timeout="30s"/>`,
    ]);
    assert.deepEqual(plan(perRole, { monitor: [{ role: "Promoted" }, { timeout: "30s" }] }, {}), [
      `<op id="u" timeout="30s"/>`,
    ]);
  });

  test("a missing role is added with an unused interval", () => {
    assert.deepEqual(plan(op("u", "60s"), { monitor: [{}, { role: "master" }] }, {}), [
      `<primitive id="db"><operations><op id="db-monitor-promoted" name="monitor" interval="61s" role="Promoted"/></operations></primitive>`,
    ]);
  });

  test("a duplicate monitor interval is refused, but two monitors can swap their intervals", () => {
    assert.match(
      refusal(perRole, { monitor: { role: "Promoted", interval: "16s" } }, {}),
      /^db would have two monitors with the interval 16s/,
    );
    const monitor = [
      { role: "Promoted", interval: "16s" },
      { role: "Unpromoted", interval: "15s" },
    ];
    assert.deepEqual(plan(perRole, { monitor }, {}), [`<op id="p" interval="16s"/>`, `<op id="u" interval="15s"/>`]);
  });

  test("monitors keep their roles when the program no longer declares any", () => {
    const monitor: Record<string, string>[] = [{ role: "Promoted", interval: "15s" }, { role: "Unpromoted" }];
    assert.deepEqual(plan(perRole, {}, { monitor }), []);
    assert.deepEqual(plan(perRole, {}, { monitor: monitor[0]! }), []);
  });

  test("an adoption error names the role whose monitor differs", () => {
    assert.match(
      refusal(op("p", "15s", "Promoted"), both),
      /- its Promoted monitor timeout is 10s, but the program declares 30s\n- it has no Unpromoted monitor\n/,
    );
  });

  test("a refresh reads each monitor, and drops one that was deleted", () => {
    const read = (monitors: string) => readOperations(cibOf(monitors).primitives.get("db")!, both);
    assert.deepEqual(read(op("p", "15s", "Master")), { monitor: [{ role: "Promoted", timeout: "10s" }] });
    assert.deepEqual(read(perRole.replaceAll("10s", "30000ms")), both);
    assert.deepEqual(read(""), {});
  });
});
