import assert from "node:assert/strict";
import { test } from "node:test";
import { isDisabledByOperator } from "../../../provider/src/cli/adopt/command";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { cibWith } from "../../pacemaker/model/fixtures";
import { dummy } from "./primitives";

const disabled = (id: string) =>
  `<meta_attributes id="${id}-m"><nvpair id="${id}-t" name="target-role" value="Stopped"/></meta_attributes>`;

test("a primitive counts as disabled by an operator if it, an earlier group member, its group or its clone has target-role=Stopped", () => {
  const cib = parseCib(
    cibWith(
      `<group id="g">${dummy("a")}${dummy("b", { meta: { "target-role": "Stopped" } })}${dummy("c")}</group>` +
        `<group id="h">${disabled("h")}${dummy("d")}</group>` +
        `<clone id="k">${disabled("k")}${dummy("e")}</clone>`,
    ),
  );
  const held = [..."abcde"].filter((id) => isDisabledByOperator(cib, id));
  assert.deepEqual(held, [..."bcde"]);
});
