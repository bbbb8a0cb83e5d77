import assert from "node:assert/strict";
import { test } from "node:test";
import { resourceRules } from "../../../provider/src/inspect/lint/rules/resources";
import { evidence, meta, primitive } from "./given";

function findings(role: string, isPromotable: boolean) {
  const db = primitive("db", "ocf:pacemaker:Stateful", {
    operations: `<op id="m" name="monitor" interval="30s" role="${role}"/>`,
  });
  const resources = isPromotable ? `<clone id="all">${db}${meta("all", { promotable: "true" })}</clone>` : db;
  return resourceRules["no-monitor"](evidence({ resources })).map(({ why, command }) => [why, command]);
}

const add = "pcs resource op add db monitor interval=29s";

test("no-monitor reports a promotable clone that has only a Promoted monitor", () => {
  assert.deepEqual(findings("Promoted", true), [
    ["Pacemaker does not notice when an unpromoted instance fails: only the promoted instance is monitored.", add],
  ]);
});

test("no-monitor reports a plain primitive whose only monitor is for the Promoted or Stopped role", () => {
  for (const role of ["Promoted", "Stopped"])
    assert.deepEqual(findings(role, false), [
      [`Pacemaker does not notice when it fails: it has a monitor only for the role ${role}.`, add],
    ]);
});
