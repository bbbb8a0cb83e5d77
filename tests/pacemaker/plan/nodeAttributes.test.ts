import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { planNodeSettings, type DeclaredNodeSettings } from "../../../provider/src/pacemaker/plan/nodeAttributes";
import { formatCommand } from "../../../provider/src/pacemaker/pcs/commands";
import { cibWith } from "../model/fixtures";

const cib = parseCib(
  cibWith("").replace(
    /<nodes\s*\/>|<nodes>[\s\S]*<\/nodes>/,
    `<nodes><node id="1" uname="a"><instance_attributes id="i"><nvpair id="p" name="standby" value="true"/><nvpair id="q" name="rack" value="x"/></instance_attributes></node><node id="2" uname="b"/></nodes>`,
  ),
);

const declared: DeclaredNodeSettings = {
  what: "ours",
  node: "b",
  attributes: {},
  utilization: {},
  modes: {},
  adopts: false,
};
const plan = (given: Partial<DeclaredNodeSettings>, owned?: Parameters<typeof planNodeSettings>[2]) => {
  const { commands, before } = planNodeSettings(cib, { ...declared, ...given }, owned);
  return { commands: commands.map((one) => one.join(" ")), before };
};

describe("node attributes", () => {
  test("are set as declared", () => {
    assert.deepEqual(
      plan({ attributes: { rack: "y" }, utilization: { memory: "5" }, modes: { standby: true, maintenance: false } }),
      {
        commands: ["node attribute b rack=y", "node attribute b standby=on", "node utilization b memory=5"],
        before: { attributes: { standby: "off", maintenance: "off" }, utilization: {} },
      },
    );
  });

  test("are set without passing a secret as a command line argument", () => {
    const given = (node: string, value: string) =>
      planNodeSettings(cib, { ...declared, node, attributes: { token: value } }).commands;
    const [command] = given("b", "canary");
    assert.equal(
      command?.join(" "),
      `cibadmin --modify --xml-text <node id="2"><instance_attributes id="nodes-2"><nvpair id="nodes-2-token" name="token" value="canary"/></instance_attributes></node>`,
    );
    assert.doesNotMatch(formatCommand(command!), /canary/);
    assert.match(given("a", "x")[0]!.join(" "), /<instance_attributes id="i">/);
  });

  test("are compared literally, because rules compare strings", () => {
    const one = parseCib(cib.text.replace('value="x"', 'value="1"'));
    const wanted = { ...declared, node: "a", adopts: true, attributes: { rack: "true" } };
    assert.deepEqual(
      planNodeSettings(one, wanted, undefined).commands.map((command) => command.join(" ")),
      ["node attribute a rack=true"],
    );
  });

  test("do not end an operator's standby unless adoption allows that", () => {
    assert.throws(
      () => plan({ node: "a", modes: { standby: false } }),
      /ours \(a\): the cluster's values differ from what is declared:\n- standby is true, but the program declares off/,
    );
    assert.deepEqual(plan({ node: "a", modes: { standby: true } }).commands, []);
    assert.deepEqual(plan({ node: "a", modes: { standby: false }, adopts: true }), {
      commands: ["node attribute a standby="],
      before: { attributes: { standby: "true" }, utilization: {} },
    });
  });

  test("are restored to their previous values", () => {
    const nothing = { values: {}, before: {} };
    assert.deepEqual(
      plan(
        { node: "a" },
        {
          attributes: { values: { rack: "x", standby: "on" }, before: { rack: "z", standby: "off" } },
          utilization: nothing,
        },
      ).commands,
      ["node attribute a rack=z", "node attribute a standby="],
    );
  });

  test("are changed in the effective set if they are in several sets", () => {
    const twice = parseCib(
      cib.text.replace(
        `<node id="2" uname="b"/>`,
        `<node id="2" uname="b"><instance_attributes id="one"><nvpair id="one-rack" name="rack" value="x"/></instance_attributes>` +
          `<instance_attributes id="two"><nvpair id="two-rack" name="rack" value="y"/></instance_attributes></node>`,
      ),
    );
    const commands = (attributes: Record<string, string>) =>
      planNodeSettings(
        twice,
        { ...declared, attributes },
        { attributes: { values: { rack: "y" }, before: {} }, utilization: { values: {}, before: {} } },
      ).commands.map((one) => one.join(" "));
    assert.deepEqual(commands({ rack: "y" }), []);
    assert.deepEqual(commands({ rack: "z" }), [`cibadmin --modify --xml-text <nvpair id="two-rack" value="z"/>`]);
    assert.deepEqual(commands({}), [
      `cibadmin --delete-all --force --xpath //nodes/node/instance_attributes/nvpair[@id="two-rack"]`,
    ]);
  });

  test("that are secret show neither value in an error", () => {
    const given = { node: "a", attributes: { rack: "canary" } };
    assert.throws(() => plan(given), /rack is .*, but the program declares canary/);
    assert.throws(
      () => plan({ node: "a", attributes: { rack: "https://me:canary@example.org/" } }),
      (error: Error) =>
        error.message.includes("- rack differs from the declared value\n") && !error.message.includes("canary"),
    );
  });

  test("of a remote node create its node entry first", () => {
    const remote = parseCib(cibWith(`<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>`));
    const commands = (given: Partial<DeclaredNodeSettings>) =>
      planNodeSettings(remote, { ...declared, node: "far", ...given }).commands.map((one) => one.join(" "));
    assert.deepEqual(commands({ utilization: { cpu: "2" } }), [
      `cibadmin --modify --allow-create --xml-text <configuration><nodes><node id="far" uname="far" type="remote"/></nodes></configuration>`,
      "node utilization far cpu=2",
    ]);
    assert.deepEqual(commands({ modes: { standby: false } }), []);
  });

  test("are refused for an unknown node", () => {
    assert.throws(() => plan({ node: "c" }), /ours: the cluster has no node c: it has a, b\. Correct "node"/);
  });
});
