import assert from "node:assert/strict";
import { test } from "node:test";
import type { ShadowCluster } from "../../../provider/src/engine/preview/shadow/cluster";
import { unmanagedAddressEffects } from "../../../provider/src/engine/preview/unmanaged";
import { cibWith } from "../../pacemaker/model/fixtures";

const address = (ip: string, more = "") =>
  cibWith(
    `<primitive id="web_ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="i">` +
      `<nvpair id="i-ip" name="ip" value="${ip}"/>${more}</instance_attributes></primitive>`,
  );

const shadow = (before: string, after: string, { managed = false, maintenance = false } = {}) =>
  ({
    initial: { text: before },
    now: () => ({
      text: after,
      status: {
        maintenance,
        nodes: [{ name: "node-02", maintenance: false }],
        resources: new Map([
          ["web_ip", { id: "web_ip", agent: "ocf:heartbeat:IPaddr2", managed, active: true, nodes: ["node-02"] }],
        ]),
      },
    }),
  }) as unknown as ShadowCluster;

test("a changed ip of an unmanaged address is reported, because its monitor will not find the new address", () => {
  const [one, other] = [address("192.0.2.31"), address("192.0.2.32")];
  assert.deepEqual(unmanagedAddressEffects(shadow(one, other)), [
    { resource: "web_ip", what: "is lost from sight", from: ["node-02"], to: [] },
  ]);
  const quiet = address("192.0.2.31", `<nvpair id="i-n" name="arp_count" value="3"/>`);
  const named = address("192.0.2.31", `<nvpair id="i-n" name="nic" value="eth0"/>`);
  for (const same of [shadow(one, named), shadow(one, one), shadow(one, quiet), shadow(one, other, { managed: true })])
    assert.deepEqual(unmanagedAddressEffects(same), []);
  // No monitor runs in maintenance mode.
  const idle = shadow(one, other, { maintenance: true });
  assert.deepEqual(unmanagedAddressEffects(idle), []);
});
