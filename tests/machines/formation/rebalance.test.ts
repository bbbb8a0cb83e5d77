import assert from "node:assert/strict";
import { test } from "node:test";
import { mayRebalance } from "../../../provider/src/pacemaker/marks/stickiness";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { cibWith } from "../../pacemaker/model/fixtures";

const resource = (id: string, stickiness?: string) =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="Dummy">` +
  (stickiness === undefined
    ? ""
    : `<meta_attributes id="${id}-m"><nvpair id="${id}-s" name="resource-stickiness" value="${stickiness}"/></meta_attributes>`) +
  "</primitive>";

test("a stack's default stickiness holds its group, but no other resource", () => {
  const stack = `<group id="stack">${resource("ip", "+01")}${resource("service")}</group>`;
  const others = ["", resource("job"), resource("job", "100")];
  assert.deepEqual(
    others.map((other) => mayRebalance(parseCib(cibWith(stack + other)))),
    [false, true, false],
  );
});
