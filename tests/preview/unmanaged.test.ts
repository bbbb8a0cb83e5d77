import assert from "node:assert/strict";
import { test } from "node:test";
import type { Paper } from "../../provider/src/preview/shadow/cluster";
import { lostFromSight } from "../../provider/src/preview/unmanaged";
import { cibWith } from "../model/fixtures";

const address = (ip: string, more = "") =>
  cibWith(
    `<primitive id="web_ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="i">` +
      `<nvpair id="i-ip" name="ip" value="${ip}"/>${more}</instance_attributes></primitive>`,
  );

const paper = (
  before: string,
  after: string,
  { managed = false, maintenance = false } = {},
) =>
  ({
    first: { text: before },
    now: () => ({
      text: after,
      status: {
        ...{ maintenance, nodes: [{ name: "node-02", maintenance: false }] },
        resources: new Map([
          [
            "web_ip",
            {
              ...{ id: "web_ip", agent: "ocf:heartbeat:IPaddr2", managed },
              ...{ active: true, nodes: ["node-02"] },
            },
          ],
        ]),
      },
    }),
  }) as unknown as Paper;

test("an unmanaged address is lost from sight where the cluster looks for another one", () => {
  const [one, other] = [address("192.0.2.31"), address("192.0.2.32")];
  assert.deepEqual(lostFromSight(paper(one, other)), [
    {
      ...{ resource: "web_ip", what: "is lost from sight" },
      ...{ from: ["node-02"], to: [] },
    },
  ]);
  const quiet = address(
    "192.0.2.31",
    `<nvpair id="i-n" name="arp_count" value="3"/>`,
  );
  const named = address(
    "192.0.2.31",
    `<nvpair id="i-n" name="nic" value="eth0"/>`,
  );
  for (const same of [
    paper(one, named),
    paper(one, one),
    paper(one, quiet),
    paper(one, other, { managed: true }),
  ])
    assert.deepEqual(lostFromSight(same), []);
  // In maintenance nobody looks for it.
  const idle = paper(one, other, { maintenance: true });
  assert.deepEqual(lostFromSight(idle), []);
});
