import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { isClusterManagedInterface, assertAddressNotInUse } from "../../../provider/src/pacemaker/model/addresses";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { cibWith } from "./fixtures";

const holder = (id: string, ip: string, type = "IPaddr2") =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="${type}"><instance_attributes id="${id}-i"><nvpair id="${id}-ip" name="ip" value="${ip}"/></instance_attributes></primitive>`;
const look = (resources: string, ip: string) => () => assertAddressNotInUse(parseCib(cibWith(resources)), "mine", ip);

describe("an address that another resource manages", () => {
  test("is refused with that resource's id and instructions to adopt it", () => {
    assert.throws(look(holder("theirs", "192.0.2.80"), "192.0.2.80"), {
      kind: "conflict",
      message:
        `mine: the cluster's resource theirs already manages the address 192.0.2.80. Set resourceId to "theirs" to adopt it, ` +
        `or remove it first ("pcs resource delete theirs"). If it is the same resource under another Pulumi name, keep its id ` +
        `(idPrefix for an SmtpStack) and list the old name in aliases. Nothing was changed.`,
    });
  });

  test("does not lead to advice to change the id of an existing resource", () => {
    const both = holder("theirs", "192.0.2.80") + holder("mine", "192.0.2.81");
    assert.throws(
      look(both, "192.0.2.80"),
      /already manages the address 192\.0\.2\.80\. Choose another address.*give one of them a free address first/,
    );
  });

  test("is detected in any notation, with any agent, and in a group or a clone", () => {
    assert.throws(look(holder("a", "2001:DB8:0::25"), "2001:db8::25"), /a already manages/);
    assert.throws(look(holder("a", "192.0.2.80", "IPaddr"), "192.0.2.80"));
    const grouped = `<group id="g">${holder("a", "192.0.2.80")}</group>`;
    assert.throws(look(grouped, "192.0.2.80"));
    const cloned = `<clone id="c">${holder("a", "192.0.2.80")}</clone>`;
    assert.throws(look(cloned, "192.0.2.80"), /It is in the clone c: let that clone manage the address/);
  });

  test("is not reported for the resource's own address, a different address, or one that is only used", () => {
    const harmless = holder("mine", "192.0.2.80") + holder("a", "192.0.2.81") + holder("b", "192.0.2.80", "IPsrcaddr");
    look(harmless, "192.0.2.80")();
    assert.throws(look(harmless + holder("c", "192.0.2.80"), "192.0.2.80"), /resource c already manages/);
  });
});

test("a link-local address conflicts only on the same interface, and a loopback address never conflicts", () => {
  const held = (ip: string) =>
    parseCib(
      cibWith(holder("a", ip).replace("</instance_attributes>", `<nvpair id="a-nic" name="nic" value="eth1"/>$&`)),
    );
  const refused = (ip: string, nic: string) => () => assertAddressNotInUse(held(ip), "mine", ip, nic);
  refused("fe80::1", "eth2")();
  assert.throws(refused("fe80::1", "eth1"), /a already manages/);
  assert.throws(refused("192.0.2.80", "eth2"), /a already manages/);
  refused("192.0.2.80", "lo")();
});

test("recognizes an interface that a cluster resource creates", () => {
  const vlan = parseCib(
    cibWith(
      holder("v", "", "iface-vlan").replace(
        /<nvpair[^>]*>/,
        `<nvpair id="v-1" name="vlan_interface" value="eth0"/><nvpair id="v-2" name="vlan_id" value="10"/>`,
      ),
    ),
  );
  assert.ok(isClusterManagedInterface(vlan.primitives, "eth0.10"));
  assert.ok(!isClusterManagedInterface(vlan.primitives, "eth0"));
  assert.ok(!isClusterManagedInterface(vlan.primitives, undefined));
});
