import assert from "node:assert/strict";
import { test } from "node:test";
import {
  agentOptionsOf,
  findSharedMachines,
  type DescribedDevice,
} from "../../../provider/src/pacemaker/model/fenceAgent";
import { described } from "./devices";

const map = { ip: "bmc", pcmk_host_map: "a:1;b:2" };
const bmc = (node: string, options: Record<string, string>) =>
  described("ipmilan", { pcmk_host_list: node, ...options }, node);

/** Returns a device for the node a and one for b, which differ in the last options. */
const pair = (agent: string, common: Record<string, string>, ofB: Record<string, string>): DescribedDevice[] => [
  described(agent, { pcmk_host_map: "a:1", ...common }, "a"),
  described(agent, { pcmk_host_map: "b:1", ...common, ...ofB }, "b"),
];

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
  ["one id of a Proxmox machine", [described("pve", { ip: "pve", pcmk_host_map: "a:100;b:100;c:101" })], "a,b"],
  ["one id on two Proxmox nodes", pair("pve", { ip: "pve", pve_node: "x" }, { pve_node: "y" }), "a,b"],
  ["one id in two Proxmox clusters", pair("pve", { ip: "1" }, { ip: "2" }), ""],
  ["delays that are declared as text", pair("virt", {}, { delay: "5", timeout: "60" }), "a,b"],
  ["one name on two hypervisors", pair("virt", { ipaddr: "1" }, { ipaddr: "2" }), ""],
  ["one name in two accounts", pair("openstack", { username: "x" }, { username: "y" }), ""],
  ["a fixed UUID", [described("openstack", { pcmk_host_map: "a:1;b:2", uuid: "1" })], "a,b"],
  ["fence_vmware with plugs", [described("vmware", map)], ""],
  ["fence_powerman with plugs", [described("powerman", { ip: "server" })], ""],
  ["fence_vmware with one plug", [described("vmware", { ip: "esx", pcmk_host_map: "a:1;b:1" })], "a,b"],
  ["fence_crosslink with plugs", [described("crosslink", { crosscableip: "1", pcmk_host_map: "a:1;b:2" })], "a,b"],
  ["two logins to one BMC", pair("ipmilan", { ip: "1" }, { username: "x", password: "y", lanplus: "1" }), "a,b"],
  ["a verbose copy", pair("ipmilan", { ip: "1" }, { verbose: "1" }), "a,b"],
  ["a default that is written out", pair("ipmilan", { ip: "1" }, { ipport: "623" }), "a,b"],
  ["the old name of the address", [bmc("a", { ip: "1" }), bmc("b", { ipaddr: "1" })], "a,b"],
  ["a BMC's address as a plug", [bmc("a", { ip: "1" }), bmc("b", { plug: "1", port_as_ip: "1" })], "a,b"],
  ["two machines behind one BMC", pair("ipmilan", { ip: "1" }, { target: "0x82" }), ""],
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
