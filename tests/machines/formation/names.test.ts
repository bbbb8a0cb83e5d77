/** The check of ports, where corosync.conf has host names. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { checkPorts, type PortCheck } from "../../../provider/src/machines/setup/ports";
import { fourMachines } from "./fakeFirewalls";

/** n3 joins n1 and n2, whose addresses are names that only they can resolve. */
function joiningByName() {
  const machines = fourMachines();
  const [first, second, added] = machines;
  const names = { ring1: ["10.0.0.1"], ring2: ["10.0.0.2"] };
  for (const machine of machines) machine.hasUfw = false;
  first.names = second.names = names;
  const check: PortCheck = {
    peers: [
      { machine: first, name: "n1", addresses: ["ring1"], isNew: false },
      { machine: second, name: "n2", addresses: ["ring2"], isNew: false },
      { machine: added, name: "n3", addresses: ["10.0.0.3"], isNew: true },
    ],
    options: new Map(),
    deviceAddress: undefined,
  };
  return { first, added, names, check };
}

const listedIn = async (check: PortCheck): Promise<string[] | undefined> =>
  checkPorts(check).then(
    () => undefined,
    (error: Error) => error.message.split("\n").filter((line) => line.startsWith("- ")),
  );

for (const hasPython of [true, false])
  test(`names that a new node ${hasPython ? "with" : "without"} Python cannot resolve are reported as that`, async () => {
    const { added, check } = joiningByName();
    added.hasPython = hasPython;
    assert.deepEqual(await listedIn(check), [
      "- n3 (10.0.0.3) cannot resolve ring1, which is a corosync address of n1",
      "- n3 (10.0.0.3) cannot resolve ring2, which is a corosync address of n2",
    ]);
    await assert.rejects(checkPorts(check), { kind: "conflict", message: /Add them to DNS or to \/etc\/hosts/ });
  });

test("the name of the quorum device has to resolve on each node", async () => {
  const { first, added, names, check } = joiningByName();
  first.names = added.names = { ...names, arbiter: ["10.0.0.4"] };
  assert.deepEqual(await listedIn({ ...check, deviceAddress: "arbiter" }), [
    "- n2 (10.0.0.2) cannot resolve arbiter, which is the address of the quorum device",
  ]);
});

test("a new node has to resolve the name of a node that is down", async () => {
  const { added, names, check } = joiningByName();
  added.names = names;
  assert.deepEqual(await listedIn({ ...check, listedNodes: [{ name: "n4", addresses: ["ring4"] }] }), [
    "- n3 (10.0.0.3) cannot resolve ring4, which is a corosync address of n4",
  ]);
});

test("names that resolve are probed at an address of the other end's family", async () => {
  const { first, added, names, check } = joiningByName();
  first.names = added.names = { ...names, ring1: ["2001:db8::1", "10.0.0.1"] };
  await checkPorts(check);
  assert.deepEqual(first.probes[0]?.udp, [
    ["10.0.0.1", "10.0.0.3", 5405, true],
    ["10.0.0.3", "10.0.0.1", 5405, false],
  ]);
});
