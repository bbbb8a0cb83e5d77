import assert from "node:assert/strict";
import { test } from "node:test";
import { agentOptionsOf, findSharedMachines, type DescribedDevice } from "../../provider/src/model/fenceAgent";
import { described } from "./devices";

const map = { ip: "bmc", pcmk_host_map: "a:1;b:2" };
const bmc = (node: string, options: Record<string, string>) =>
  described("ipmilan", { pcmk_host_list: node, ...options }, node);

const cases: [name: string, devices: DescribedDevice[], shared: string][] = [
  ["a BMC with plugs", [described("ipmilan", map)], "a,b"],
  ["a BMC that names no node", [described("ipmilan", { ip: "bmc" })], "a,b,c"],
  ["port_as_ip", [described("ipmilan", { ...map, port_as_ip: "true" })], ""],
  [
    "the address as the host argument",
    [described("ipmilan", { pcmk_host_map: "a:1;b:2", pcmk_host_argument: "ip" })],
    "",
  ],
  ["an address that overrides the host argument", [described("ipmilan", { ...map, pcmk_host_argument: "ip" })], "a,b"],
  ["a BMC for each node", [bmc("a", { ip: "1" }), bmc("b", { ip: "2" })], ""],
  ["a copied address", [bmc("a", { ip: "1", delay: "5" }), bmc("b", { ip: "1" })], "a,b"],
  ["two BMCs behind one address", [bmc("a", { ip: "1", ipport: "6230" }), bmc("b", { ip: "1" })], ""],
  ["a plug for each node", [described("apc_snmp", map)], ""],
  ["plugs with the names of the nodes", [described("apc_snmp", { ip: "pdu" })], ""],
  ["plugs with spaces", [described("apc_snmp", { pcmk_host_map: "a:vm\\ 1;b:vm\\ 2" })], ""],
  ["plugs that overlap", [described("apc_snmp", { pcmk_host_map: "A:1,2;b:3;c:2,4" })], "a,c"],
  ["a fixed plug", [described("apc_snmp", { ...map, plug: "1" })], "a,b"],
  ["no host argument", [described("apc_snmp", { ...map, pcmk_host_argument: "none" })], "a,b"],
  ["a shared disk", [described("scsi", { plug: "1" })], ""],
  ["kdump", [described("kdump", { pcmk_host_argument: "none" })], ""],
];

for (const [name, devices, shared] of cases)
  test(`the nodes that share a machine: ${name}`, () => {
    assert.equal(
      findSharedMachines(devices, ["a", "b", "c"])
        .map(({ nodes }) => nodes)
        .join(" "),
      shared,
    );
  });

test("agents for a disk and for kdump have no power status", () => {
  const having = ["ipmilan", "apc_snmp", "scsi", "kdump"].filter((one) => described(one, {}).metadata.hasPowerStatus);
  assert.deepEqual(having, ["ipmilan", "apc_snmp"]);
});

test("the agent gets the node's plug, and no action from the options", () => {
  const device = described("apc_snmp", { ...map, action: "off", pcmk_status_action: "off" });
  assert.deepEqual(agentOptionsOf(device, "b"), { nodename: "b", port: "2", ip: "bmc" });
});
