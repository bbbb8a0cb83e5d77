import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import {
  planFencingLevel,
  planFencingLevelDeletion,
  type DeclaredFencingLevel,
} from "../../../provider/src/pacemaker/plan/stonithLevel";
import { deletePrimitiveByXPathCommands } from "../../../provider/src/pacemaker/model/removal";
import { cibWith } from "../model/fixtures";

const cib = parseCib(
  cibWith(
    `<primitive id="a" class="stonith" type="fence_x"/><primitive id="b" class="stonith" type="fence_x"/><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/>`,
  )
    .replace(
      /<nodes\s*\/>|<nodes>[\s\S]*<\/nodes>/,
      `<nodes><node id="1" uname="one"/><node id="2" uname="two"/></nodes>`,
    )
    .replace(
      "</configuration>",
      `<fencing-topology><fencing-level id="fl-one-1" target="one" index="1" devices="a,b"/></fencing-topology></configuration>`,
    ),
);

const declared: DeclaredFencingLevel = { id: "ours", target: { node: "one" }, level: 1, devices: ["a", "b"] };
const plan = (given: Partial<DeclaredFencingLevel>, previous?: DeclaredFencingLevel, adopts = false) =>
  planFencingLevel(cib, { ...declared, ...given }, previous, adopts, (device) => device === "coming").map((command) =>
    command.join(" "),
  );

const written = (id: string, attributes: string) =>
  `cibadmin --modify --allow-create --xml-text <configuration><fencing-topology><fencing-level id="${id}" ${attributes}/></fencing-topology></configuration>`;

describe("a fencing level", () => {
  test("keeps its previous level if another resource now declares it", () => {
    const before = { ...declared, id: "fl-one-1" };
    const planned = (target: string) =>
      planFencingLevel(cib, { ...before, target: { node: target } }, before, false, () => false, true).map((command) =>
        command.join(" "),
      );
    assert.deepEqual(planned("two"), [written("fl-one-1-1", `target="two" index="1" devices="a,b"`)]);
    assert.deepEqual(planned("one"), []);
  });

  test("is created for a node, a pattern or an attribute", () => {
    assert.deepEqual(plan({ target: { node: "two" }, devices: ["coming"] }), [
      written("ours", `target="two" index="1" devices="coming"`),
    ]);
    assert.deepEqual(plan({ target: { pattern: "t.*" }, level: 2 }), [
      written("ours", `target-pattern="t.*" index="2" devices="a,b"`),
    ]);
    assert.deepEqual(plan({ target: { attribute: "rack", value: "x" } }), [
      written("ours", `target-attribute="rack" target-value="x" index="1" devices="a,b"`),
    ]);
  });

  test("is adopted if it exists and matches, and updated if adoption allows that", () => {
    assert.deepEqual(plan({}), []);
    assert.throws(() => plan({ devices: ["b"] }), {
      kind: "conflict",
      message:
        `ours: level 1 of one exists in the cluster and differs from what is declared:\n` +
        `- its devices are a, b, but the program declares b\n` +
        `Declare what the cluster has, or set adopt to "update" to adopt and change it. Nothing was changed.`,
    });
    const changed = [written("fl-one-1", `target="one" index="1" devices="b"`)];
    assert.deepEqual(plan({ devices: ["b"] }, undefined, true), changed);
    assert.deepEqual(plan({ devices: ["b"] }, declared), changed);
  });

  test("never overwrites someone else's level that has its id", () => {
    assert.throws(
      () => plan({ id: "fl-one-1", target: { node: "two" } }),
      /fl-one-1: the cluster's configuration already uses this id for a <fencing-level>/,
    );
    assert.throws(() => plan({ id: "fl-one-1", devices: ["b"] }), /- its devices are a, b, but the program declares b/);
    const before = { ...declared, id: "fl-one-1" };
    assert.equal(plan({ id: "fl-one-1", level: 2 }, before).length, 2);
  });

  test("removes its previous level when its node or index changes", () => {
    assert.deepEqual(plan({ level: 2 }, declared), [
      `cibadmin --delete-all --force --xpath //fencing-topology/fencing-level[@id="fl-one-1"]`,
      written("ours", `target="one" index="2" devices="a,b"`),
    ]);
    assert.equal(planFencingLevelDeletion(cib, declared).length, 1);
    assert.equal(planFencingLevelDeletion(cib, { ...declared, level: 2 }).length, 0);
  });

  test("is created for a remote node that appears only among the resources", () => {
    const remote = parseCib(
      cib.text.replace(
        "<resources>",
        `<resources><primitive id="far" class="ocf" provider="pacemaker" type="remote"/>`,
      ),
    );
    const level = { ...declared, target: { node: "far" } };
    assert.equal(planFencingLevel(remote, level, undefined, false, () => false).length, 1);
  });

  test("may have the watchdog as its only device, in a cluster that waits for watchdogs", () => {
    const timeout = `<nvpair id="timeout" name="stonith-watchdog-timeout" value="30s"/>`;
    const waiting = parseCib(cib.text.replace("</cluster_property_set>", `${timeout}</cluster_property_set>`));
    const planned = (...devices: string[]) =>
      planFencingLevel(waiting, { ...declared, level: 2, devices }, undefined, false, () => false).map((command) =>
        command.join(" "),
      );
    assert.deepEqual(planned("watchdog"), [written("ours", `target="one" index="2" devices="watchdog"`)]);
    assert.throws(() => planned("a", "watchdog"), /Give "watchdog" a level of its own, after all others/);
    assert.throws(() => plan({ level: 2, devices: ["watchdog"] }), /Give the Cluster the input "watchdog"/);
  });

  test("continues without a device that is deleted through XML", () => {
    const [change] = deletePrimitiveByXPathCommands(cib, "b");
    assert.match(change!.at(-1)!, /<fencing-level id="fl-one-1" devices="a"\/>/);
  });

  test("is refused if it refers to something that does not exist", () => {
    assert.throws(() => plan({ target: { node: "three" } }), /ours: the cluster has no node three: it has one, two/);
    assert.throws(() => plan({ level: 2, devices: ["a", "ip"] }), /ours: there is no fencing device ip\. /);
    assert.throws(
      () => plan({ id: "ip", level: 2 }),
      /ip: the cluster's configuration already uses this id for a <primitive>/,
    );
  });
});
