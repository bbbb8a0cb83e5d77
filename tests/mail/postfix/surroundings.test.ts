/** How differences outside of Postfix are reported. tests/cluster/postfix finds them on real installations. */
import { newCluster } from "../../resources/fakeSsh";
import assert from "node:assert/strict";
import { test } from "node:test";
import { postfixSetup } from "../../../harness/generated/postfixSetup";
import { diagnoseDifferingNodes } from "../../../provider/src/mail/diagnosis/differingNodes";
import { findSetupDifferences } from "../../../provider/src/mail/comparison/model/setupDifferences";
import type { Surroundings } from "../../../provider/src/mail/comparison/model/surroundings";
import { sessionFor } from "../../support/deployment";

const account = (name: string) => ({ name, setting: "alias_maps" });

function compare(...nodes: Surroundings["accounts"][]) {
  const setups = nodes.map((accounts) => postfixSetup({ surroundings: { accounts, authorities: {}, hosts: {} } }));
  return findSetupDifferences(new Map(setups.map((setup, index) => [`node-0${index + 1}`, setup])));
}

test("an account is no difference if all nodes lack it, or if a node leads no mail to it", () => {
  assert.deepEqual(compare({ a: null, b: account("ben") }, { a: null }), []);
});

test("many accounts that a node lacks take one bounded line", () => {
  const names = Array.from({ length: 25 }, (_, index) => `user${index + 10}`);
  const differences = compare(
    Object.fromEntries(names.map((name) => [name, account(name)])),
    Object.fromEntries(names.map((name) => [name, null])),
  );
  assert.deepEqual(
    differences.map(({ subject, nodes }) => [subject, nodes]),
    [[`the accounts ${names.slice(0, 20).join(", ")} and 5 more`, ["node-02"]]],
  );
});

test("explain does not advise to declare an account", () => {
  const session = sessionFor(newCluster(["node-01", "node-02"]).connection);
  const differences = compare({ a: account("ann") }, { a: null });
  const stack = { service: "mail", active: "node-01", differences, unread: new Map<string, string>() };
  const [remark] = diagnoseDifferingNodes(session, stack, []);
  assert.equal(remark?.text, "Postfix on node-02 differs from the active node-01 in the account ann");
  assert.match(remark.remedy?.text ?? "", /^: "pulumi-pacemaker lint" shows what to add on each node\./);
});
