/** For each rule: clusters in which it finds something, with what that is about, and what ends it; and some that only look like it. */
import { joinReports, type HostReport, type JointView } from "../../../provider/src/pacemaker/model/jointView";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";
import { statusXml } from "../onCall/fakeHosts";
import { fencingCases } from "./fencingCases";
import { gateCases } from "./gateCases";
import { address, bans, device, levels, meta, postfix, primitive, unit, type Case, type Given } from "./given";
import { described } from "../../machines/fencing/devices";

const web = (values?: Record<string, string>): string => primitive("web", "systemd:nginx", values ? { values } : {});
const clone = (id: string, content: string, values = {}): string =>
  `<clone id="${id}">${content}${meta(id, values)}</clone>`;
const monitor = (more = ""): string => `<op id="m" name="monitor" interval="30s"${more}/>`;
const constraint = (kind: string, attributes: Record<string, string>) =>
  `<rsc_${kind} ${Object.entries(attributes)
    .map(([name, value]) => `${name}="${value}"`)
    .join(" ")}/>`;
const order = (first: string, then: string, more = {}): string =>
  constraint("order", { id: "o", first, then, ...more });
const beside = (rsc: string, other: string, more = {}): string =>
  constraint("colocation", { id: "c", rsc, "with-rsc": other, score: "INFINITY", ...more });
const pair = web() + address("ip", "192.0.2.25");
const own = (ip: string) => ({ addresses: [{ ip, prefix: 24, nic: "eth0" }] });
const floating = { ip: "192.0.2.25", prefix: 24, nic: "eth0" };
const nginx = (state: string): string => `
  Id=nginx.service
  Names=nginx.service
  UnitFileState=${state}`;
/** Debian 12's unit that runs nothing, and starts the instances. */
const wrapper = (wants: string) =>
  unit(`
    Id=postfix.service
    UnitFileState=enabled
    Type=oneshot
    RemainAfterExit=yes
    Wants=${wants}`);
/** nginx as a resource, and another unit that one of its properties names. */
const startedBy = (property: string, other: string, otherState: string, state = "disabled"): Given => ({
  resources: web(),
  nodes: { "node-02": { units: [unit(`${nginx(state)}\n${property}=${other}`), unit(`Id=${other}\n${otherState}`)] } },
});
const mail = primitive("mail", "systemd:postfix@-");
const oracle = primitive("db", "ocf:heartbeat:oracle");
const stack = `<group id="stack">${address("ip", "192.0.2.25")}${mail}</group>`;

const spool = (directory = "/var/spool/postfix"): string =>
  primitive("disk", "ocf:heartbeat:Filesystem", { options: { directory } });
const unfenced = { "stonith-enabled": "false" };

/** A device that has answered for node-01, and has given these answers for node-02. */
const tried = (
  agent: string,
  options: Record<string, string>,
  ...answers: { code: number; isRoot?: boolean }[]
): Given => ({
  deviceTrials: [
    {
      device: described(agent, options),
      passed: ["node-01"],
      unasked: [],
      isDown: false,
      failures: answers.map((answer) => ({ node: "node-02", from: "node-01", output: "", isRoot: true, ...answer })),
    },
  ],
});
const plugs = { pcmk_host_map: "node-01:1;node-02:2" };
const bmc = primitive("bmc", "stonith:fence_ipmilan", { options: { pcmk_host_list: "node-03" } });
const spare = primitive("spare", "stonith:fence_lab");
const watchdog = { "have-watchdog": "true", "stonith-watchdog-timeout": "30s" };

const dkim = primitive("dkim", "systemd:opendkim");
const signedBy = (members: string): Given => ({
  resources: `<group id="stack">${members}</group>`,
  nodes: {
    "node-01": {
      postfix: postfix({}, [{ role: "milter", setting: "smtpd_milters", endpoint: { host: "127.0.0.1", port: 8891 } }]),
    },
  },
});

export const uncheckedStack = (): Given => ({ resources: device() + stack });

/** A cold stack with a health check. `operations` are those of Postfix. */
export function checkedStack({ operations = monitor(), values = {} } = {}): Given {
  const service = primitive("mail", "systemd:postfix@-", { operations });
  const ip = primitive("ip", "ocf:heartbeat:IPaddr2", {
    options: { ip: "192.0.2.25" },
    operations: `<op id="ip-m" name="monitor" interval="5s" timeout="5s"/>`,
  });
  const check = primitive("check", "ocf:pulumi-pacemaker:check", {
    options: { service: "mail", address: "ip", timeout: "3", failures: "3" },
    values: {},
    operations: `<op id="check-m" name="monitor" interval="5s" timeout="120s"/>`,
  });
  return {
    resources: `${device()}<group id="stack">${ip}${service}</group>${clone("check-clone", check, values)}`,
    constraints:
      `<rsc_location id="location-check-banned" rsc="ip"><rule id="ban" score="-INFINITY">` +
      `<expression id="ban-e" attribute="check" operation="eq" value="banned"/></rule></rsc_location>`,
  };
}

/** The view of a healthy node-01, and of a node-02 that has reported only this. */
function viewWith(second: Partial<HostReport>): JointView {
  const nodes = ["node-01", "node-02"];
  const status = parseStatus(statusXml(nodes, { members: nodes, isQuorate: true }));
  return joinReports([
    { address: "a", node: "node-01", status },
    { address: "b", node: "node-02", ...second },
  ])!;
}

export const cases: Readonly<Record<string, Case>> = {
  "no-fencing": {
    has: [
      ["cluster", "pcs property set stonith-enabled=true", { properties: { "stonith-enabled": "false" } }] as const,
      ["cluster", undefined, { resources: web() }],
      [
        "cluster",
        "pcs stonith enable power",
        { resources: primitive("power", "stonith:fence_lab", { values: { "target-role": "Stopped" } }) },
      ] as const,
    ],
    hasNot: [
      {},
      { properties: { "stonith-enabled": "false" }, count: 1 },
      { resources: web(), properties: { "have-watchdog": "true", "stonith-watchdog-timeout": "10" } },
    ],
  },
  "unfenced-node": {
    has: [["node-03", undefined, { resources: device({ pcmk_host_list: "node-01,NODE-02" }) }] as const],
    hasNot: [
      { resources: device({ pcmk_host_map: "node-01:1;node-02:2;node-03:3" }) },
      { resources: device() },
      { resources: device({ pcmk_host_list: "node-01", pcmk_host_check: "none" }) },
    ],
  },
  "same-machine": { has: [["power", undefined, tried("ipmilan", plugs)]], hasNot: [tried("apc_snmp", plugs)] },
  "power-status": {
    has: [
      ["power", undefined, tried("apc_snmp", plugs, { code: 1 })],
      ["power", undefined, tried("apc_snmp", {}, { code: 2 })],
    ],
    hasNot: [
      tried("apc_snmp", plugs),
      tried("apc_snmp", {}, { code: 1 }),
      tried("apc_snmp", plugs, { code: 1, isRoot: false }),
    ],
  },
  "banned-device": {
    has: [
      ["bmc", undefined, { resources: bmc, constraints: bans("bmc", "node-01", "node-02") }],
      ["bmc", undefined, { resources: bmc + device(), constraints: bans("bmc", "node-01", "node-02", "node-03") }],
      ["power", undefined, { constraints: bans("power", "node-01", "node-02") }],
      ["power", undefined, { properties: { "symmetric-cluster": "false" } }],
      [
        "power",
        undefined,
        { resources: device() + spare, constraints: bans("power", "node-01", "node-02"), more: levels("power") },
      ],
    ],
    hasNot: [
      { resources: bmc, constraints: bans("bmc", "node-02", "node-03") },
      { count: 2, resources: device() + spare, constraints: bans("power", "node-01") + bans("spare", "node-02") },
      { count: 1 },
      { properties: unfenced, constraints: bans("power", "node-01", "node-02") },
    ],
  },
  "watchdog-device": {
    has: [
      ["wd", undefined, { resources: primitive("wd", "stonith:fence_watchdog") }],
      ["watchdog", undefined, { resources: primitive("watchdog", "stonith:fence_lab") }],
    ],
    hasNot: [
      { resources: primitive("watchdog", "stonith:fence_watchdog") },
      { resources: primitive("watchdog", "systemd:watchdog") },
    ],
  },
  "watchdog-level": {
    has: [
      ["l2", undefined, { more: levels("power", "watchdog") }],
      ["l1", undefined, { properties: watchdog, more: levels("watchdog", "power") }],
      ["l1", undefined, { properties: watchdog, more: levels("power,watchdog") }],
    ],
    hasNot: [{ properties: watchdog, more: levels("power", "watchdog") }, { more: levels("power") }],
  },
  "nodes-disagree": {
    has: [["node-02", undefined, { view: viewWith({ isCorosyncHung: true }) }]],
    hasNot: [{ view: viewWith({}) }],
  },
  "quorum-ignored": {
    has: [
      ["cluster", "pcs property set no-quorum-policy=stop", { properties: { "no-quorum-policy": "ignore" } }] as const,
    ],
    hasNot: [{ properties: { "no-quorum-policy": "freeze" } }],
  },
  "two-node-quorum": {
    has: [["cluster", undefined, { count: 2, quorumFlags: ["Quorate"] }]],
    hasNot: [
      { count: 2, quorumFlags: ["2Node", "Quorate", "WaitForAll"] },
      { count: 2, quorumFlags: ["Quorate", "Qdevice"] },
      { quorumFlags: ["Quorate"] },
      { count: 2 },
    ],
  },
  "no-device-vote": {
    has: [["cluster", undefined, { count: 2, quorumFlags: ["Quorate"], nodesWithoutDeviceVote: ["node-01"] }]],
    hasNot: [{ count: 2, quorumFlags: ["Quorate", "Qdevice"], nodesWithoutDeviceVote: [] }],
  },
  "no-wait-for-all": {
    has: [["cluster", undefined, { count: 2, quorumFlags: ["2Node", "Quorate"] }]],
    hasNot: [{ count: 2, quorumFlags: ["2Node", "Quorate", "WaitForAll"] }],
  },
  maintenance: {
    has: [
      ["cluster", "pcs property set maintenance-mode=false", { properties: { "maintenance-mode": "true" } }] as const,
      ["node-02", "pcs node unmaintenance node-02", { attributes: { "node-02": { maintenance: "on" } } }] as const,
      ["web", "pcs resource meta web is-managed=", { resources: device() + web({ "is-managed": "false" }) }] as const,
    ],
    hasNot: [{ resources: device() + web({ "is-managed": "true" }) }],
  },
  standby: {
    has: [["node-03", "pcs node unstandby node-03", { attributes: { "node-03": { standby: "on" } } }] as const],
    hasNot: [{ attributes: { "node-03": { standby: "off" } } }],
  },
  "all-stopped": {
    has: [
      ["cluster", "pcs property set stop-all-resources=false", { properties: { "stop-all-resources": "1" } }] as const,
    ],
    hasNot: [{ properties: { "stop-all-resources": "false" } }],
  },

  "no-stickiness": {
    has: [
      ["web", "pcs resource meta web resource-stickiness=100", { resources: web({}) }] as const,
      // The one that the other follows is named.
      [
        "web",
        "pcs resource meta web resource-stickiness=100",
        {
          resources: primitive("ip", "ocf:heartbeat:IPaddr2", { values: {} }).concat(web({})),
          constraints: beside("ip", "web"),
        },
      ] as const,
    ],
    hasNot: [
      { resources: web() },
      { resources: web({}), count: 1 },
      { resources: clone("all", web({})) },
      { resources: web({}), more: `<rsc_defaults>${meta("d", { "resource-stickiness": "1" })}</rsc_defaults>` },
      // By day it stays, and by night it is to go back.
      {
        resources: web({}),
        more: `<rsc_defaults><meta_attributes id="day" score="2"><rule id="r" boolean-op="and" score="0"><date_expression id="e" operation="date_spec"><date_spec id="s" hours="9-16"/></date_expression></rule><nvpair id="n" name="resource-stickiness" value="INFINITY"/></meta_attributes>${meta("night", { "resource-stickiness": "0" })}</rsc_defaults>`,
      },
      { resources: web({}) + address("ip", "192.0.2.25"), constraints: beside("ip", "web") },
      // Somebody wants it back there.
      {
        resources: web({}),
        constraints: constraint("location", { id: "l", rsc: "web", node: "node-01", score: "50" }),
      },
    ],
  },
  "failures-kept": {
    has: [
      [
        "web",
        "pcs resource meta web failure-timeout=10min",
        { resources: web({ "migration-threshold": "3" }) },
      ] as const,
      [
        "d-meta_attributes",
        "pcs resource defaults set update d-meta_attributes meta failure-timeout=10min",
        { resources: web() + mail, more: `<rsc_defaults>${meta("d", { "migration-threshold": "3" })}</rsc_defaults>` },
      ],
    ],
    hasNot: [
      { resources: web() },
      { resources: web({ "migration-threshold": "INFINITY" }) },
      { resources: web({ "migration-threshold": "3", "failure-timeout": "1h" }) },
    ],
  },
  "barred-node": {
    has: [
      [
        "web",
        "pcs resource cleanup web",
        { resources: web(), failures: { "node-02": { "fail-count-web#start_0": "INFINITY" } } },
      ] as const,
    ],
    hasNot: [
      { resources: web(), failures: { "node-02": { "fail-count-web#monitor_30000": "2" } } },
      {
        resources: web({ "failure-timeout": "10min" }),
        failures: { "node-02": { "fail-count-web#start_0": "INFINITY" } },
      },
    ],
  },
  "no-monitor": {
    has: [
      [
        "web",
        "pcs resource op add web monitor interval=30s",
        { resources: primitive("web", "systemd:nginx", { operations: "" }) },
      ] as const,
      [
        "web",
        "pcs resource update web op monitor interval=30s",
        { resources: primitive("web", "systemd:nginx", { operations: monitor(' enabled="false"') }) },
      ] as const,
      [
        "web",
        "pcs resource update web op monitor interval=30s timeout=9s",
        {
          resources: primitive("web", "systemd:nginx", {
            operations: `<op id="m" name="monitor" interval="0" timeout="9s"/>`,
          }),
        },
      ] as const,
      [
        "db",
        "pcs resource op add db monitor interval=29s role=Promoted",
        { resources: clone("all", primitive("db", "ocf:pacemaker:Stateful"), { promotable: "true" }) },
      ],
    ],
    hasNot: [
      { resources: web() },
      {
        resources: clone(
          "all",
          primitive("db", "ocf:pacemaker:Stateful", {
            operations: monitor(' role="Unpromoted"') + `<op id="p" name="monitor" interval="20s" role="Master"/>`,
          }),
          { promotable: "true" },
        ),
      },
    ],
  },
  "slow-monitor": {
    has: [
      ["mail", undefined, { ...checkedStack(), longestOutage: 13_000 }],
      [
        "mail",
        "pcs resource update mail op monitor interval=5s timeout=10s",
        { ...checkedStack({ values: { "target-role": "Stopped" } }), longestOutage: 30_000 },
      ],
      [
        "web",
        undefined,
        {
          resources:
            `<template id="units" class="systemd" type="nginx"><operations><op id="m" name="monitor" interval="10min"/></operations></template>` +
            `<primitive id="web" template="units"/>`,
        },
      ],
      [
        "web",
        "pcs resource update web op monitor interval=30s timeout=60s on-fail=block",
        {
          resources: primitive("web", "systemd:nginx", {
            operations: `<op id="m" name="monitor" interval="10min" on-fail="block"/>`,
          }),
        },
      ],
      [
        "web",
        "pcs resource update web op monitor interval=10s timeout=20s",
        {
          longestOutage: 60_000,
          resources: primitive("web", "systemd:nginx", {
            operations: `<op id="m" name="monitor" interval="30s" timeout="100s"/>`,
          }),
        },
      ] as const,
      // The default of all operations is its timeout.
      [
        "web",
        "pcs resource update web op monitor interval=10s timeout=20s",
        {
          longestOutage: 60_000,
          resources: primitive("web", "systemd:nginx", { operations: monitor() }),
          more: `<op_defaults><meta_attributes id="all"><nvpair id="all-1" name="timeout" value="600"/></meta_attributes></op_defaults>`,
        },
      ] as const,
      [
        "db",
        undefined,
        {
          resources: primitive("db", "ocf:heartbeat:pgsql", {
            operations: `<op id="m" name="monitor" interval="10s" timeout="600s"/>`,
          }),
        },
      ] as const,
      // What takes no time need not be waited for.
      [
        "web",
        "pcs resource update web op monitor interval=10s timeout=60s on-fail=block",
        {
          resources: primitive("web", "systemd:nginx", {
            operations: `<op id="m" name="monitor" interval="10s" timeout="120s" on-fail="block"/>`,
          }),
        },
      ] as const,
      // Of the promoted instance, nobody would hear in time.
      [
        "db",
        undefined,
        {
          longestOutage: 60_000,
          resources: primitive("db", "ocf:heartbeat:pgsql", {
            operations: monitor() + `<op id="p" name="monitor" interval="50s" role="Promoted"/>`,
          }),
        },
      ] as const,
    ],
    hasNot: [
      {
        resources: primitive("web", "systemd:nginx", {
          operations: `<op id="m" name="monitor" interval="60" timeout="100"/>`,
        }),
      },
      {
        resources: primitive("web", "systemd:nginx", {
          operations: `<op id="m" name="monitor" interval="10s" timeout="60s"/>`,
        }),
      },
      // What looks deeper may come seldom.
      {
        longestOutage: 60_000,
        resources: primitive("db", "ocf:heartbeat:pgsql", {
          operations: monitor() + `<op id="d" name="monitor" interval="10min"/>`,
        }),
      },
      // Some databases are slow to tell how they are.
      {
        resources: primitive("hana", "ocf:suse:SAPHana", {
          operations: `<op id="m" name="monitor" interval="60" timeout="700"/>`,
        }),
      },
    ],
  },

  "leftover-move": {
    has: [
      [
        "fence",
        "pcs constraint delete cli-ban-fence-on-node-01",
        {
          resources: primitive("fence", "stonith:fence_lab"),
          constraints: constraint("location", {
            id: "cli-ban-fence-on-node-01",
            rsc: "fence",
            node: "node-01",
            score: "-INFINITY",
          }),
        },
      ] as const,
      [
        "web",
        "pcs resource clear web",
        {
          resources: web(),
          constraints: constraint("location", {
            id: "cli-ban-web-on-node-01",
            rsc: "web",
            node: "node-01",
            score: "-INFINITY",
          }),
        },
      ] as const,
      [
        "web",
        "pcs constraint delete pulumi-deleting-0a1b2c3d-near",
        {
          resources: web(),
          constraints: constraint("location", {
            id: "pulumi-deleting-0a1b2c3d-near",
            rsc: "web",
            node: "node-01",
            score: "INFINITY",
          }),
        },
      ] as const,
      // "pcs resource clear" does not end this one.
      [
        "web",
        "pcs resource relocate clear",
        {
          resources: web(),
          constraints: constraint("location", {
            id: "pcs-relocate-web",
            rsc: "web",
            node: "node-01",
            score: "INFINITY",
          }),
        },
      ] as const,
    ],
    hasNot: [
      {
        resources: web(),
        constraints: constraint("location", { id: "never", rsc: "web", node: "node-01", score: "-INFINITY" }),
      },
      {
        resources: web(),
        constraints: `<rsc_location id="cli-ban-web-on-node-01" rsc="web"><rule id="r" score="-INFINITY" boolean-op="and">
          <expression id="e" attribute="#uname" operation="eq" value="node-01" type="string"/>
          <date_expression id="t" operation="lt" end="2026-05-01 00:00:00Z"/></rule></rsc_location>`,
      },
    ],
  },
  "dangling-constraint": {
    has: [
      [
        "l",
        "pcs constraint delete l",
        {
          resources: web(),
          constraints: constraint("location", { id: "l", rsc: "web", node: "node-09", score: "5" }),
        },
      ] as const,
    ],
    hasNot: [
      {
        resources: web(),
        constraints: constraint("location", { id: "l", rsc: "web", node: "NODE-01", score: "5" }),
      },
      {
        resources: web() + primitive("far", "ocf:pacemaker:remote"),
        constraints: constraint("location", { id: "l", rsc: "web", node: "far", score: "5" }),
      },
    ],
  },
  "no-interleave": {
    has: [
      [
        "b",
        "pcs resource meta b interleave=true",
        { resources: clone("a", web()) + clone("b", mail), constraints: order("a", "b") },
      ] as const,
    ],
    hasNot: [
      { resources: clone("a", web()) + clone("b", mail, { interleave: "true" }), constraints: order("a", "b") },
      { resources: clone("a", web()) + address("ip", "192.0.2.25"), constraints: order("a", "ip") },
      // It waits for nothing that does not start anyway.
      { resources: clone("a", web()) + clone("b", mail), constraints: order("a", "b", { kind: "Optional" }) },
    ],
  },
  "no-order": {
    has: [
      ["c", "pcs constraint order ip then web", { resources: pair, constraints: beside("web", "ip") }] as const,
      [
        "c",
        "pcs constraint order all then ip",
        { resources: clone("all", web()) + address("ip", "192.0.2.25"), constraints: beside("ip", "all") },
      ] as const,
    ],
    hasNot: [
      { resources: pair, constraints: beside("web", "ip") + order("ip", "web") },
      {
        resources: pair,
        constraints: `${beside("web", "ip")}<rsc_order id="o"><resource_set id="s"><resource_ref id="ip"/><resource_ref id="web"/></resource_set></rsc_order>`,
      },
      { resources: pair, constraints: beside("web", "ip", { score: "-5" }) },
      { resources: address("a", "192.0.2.25") + address("b", "192.0.2.26"), constraints: beside("a", "b") },
      // Ordered through another one: an order of these two would close a loop.
      {
        resources: pair + mail,
        constraints: beside("ip", "web") + order("web", "mail") + order("mail", "ip", { id: "o2" }),
      },
      {
        resources: pair + mail,
        constraints: beside("web", "ip") + order("ip", "mail") + order("mail", "web", { id: "o2" }),
      },
    ],
  },
  "no-colocation": {
    has: [
      ["o", "pcs constraint colocation add web with ip", { resources: pair, constraints: order("ip", "web") }] as const,
    ],
    hasNot: [
      { resources: pair, constraints: order("ip", "web") + beside("web", "ip") },
      // It connects to the address of another service.
      { resources: pair + mail, constraints: order("ip", "web") + beside("ip", "mail") },
      { resources: web() + stack, constraints: order("stack", "web") },
      { resources: pair + clone("all", mail), constraints: order("ip", "web") + beside("ip", "all") },
      {
        resources: pair + clone("all", mail),
        constraints: `${order("ip", "web")}<rsc_colocation id="c"><resource_set id="s"><resource_ref id="all"/><resource_ref id="ip"/></resource_set></rsc_colocation>`,
      },
      // What runs with that address is not known here, but it does.
      { resources: pair + oracle, constraints: order("ip", "web") + beside("ip", "db") },
      {
        resources: `${web()}<group id="ora">${address("ip", "192.0.2.25")}${oracle}</group>`,
        constraints: order("ora", "web"),
      },
    ],
  },
  "no-stop-order": {
    has: [
      [
        "o",
        `cibadmin --modify --xml-text '<rsc_order id="o" symmetrical="true"/>'`,
        { resources: pair, constraints: order("ip", "web", { symmetrical: "false" }) + beside("web", "ip") },
      ],
    ],
    hasNot: [
      { resources: pair, constraints: order("ip", "web") + beside("web", "ip") },
      // As SAP's makers have it.
      { resources: web() + mail, constraints: order("web", "mail", { symmetrical: "false" }) + beside("mail", "web") },
    ],
  },

  "enabled-unit": {
    has: [
      [
        "web",
        "systemctl disable nginx",
        { resources: web(), nodes: { "node-02": { units: [unit(nginx("enabled"))] } } },
      ] as const,
      // On Debian 12, an empty wrapper starts Postfix.
      [
        "mail",
        "systemctl disable postfix",
        { resources: mail, nodes: { "node-02": { units: [wrapper("postfix@-.service")] } } },
      ] as const,
      // It starts another instance too, which is none of the cluster's.
      [
        "mail",
        "systemctl enable postfix@postfix-out && systemctl disable postfix",
        {
          resources: mail,
          nodes: { "node-02": { units: [wrapper("postfix@-.service postfix@postfix-out.service")] } },
        },
      ] as const,
    ],
    hasNot: [{ resources: web(), nodes: { "node-02": { units: [unit(nginx("disabled"))] } } }],
  },
  "short-stop": {
    has: [
      [
        "web",
        "pcs resource update web op stop timeout=100s",
        {
          resources: primitive("web", "systemd:nginx", { operations: monitor() }),
          nodes: { "node-02": { units: [unit(nginx("disabled"))] } },
        },
      ] as const,
      [
        "web",
        "pcs resource update web op stop timeout=100s on-fail=block",
        {
          resources: primitive("web", "systemd:nginx", {
            operations: monitor() + `<op id="s" name="stop" interval="0s" timeout="20s" on-fail="block"/>`,
          }),
          nodes: { "node-02": { units: [unit(nginx("disabled"))] } },
        },
      ] as const,
    ],
    hasNot: [
      { resources: web(), nodes: { "node-02": { units: [unit(nginx("disabled"))] } } },
      { resources: web(), nodes: { "node-02": { units: [unit(nginx("disabled"), Infinity)] } } },
    ],
  },
  "no-network": {
    has: [
      [
        "ip",
        undefined,
        { resources: address("ip", "198.51.100.25"), nodes: { "node-01": own("192.0.2.11") } },
      ] as const,
      // Its own network is there because it is there.
      [
        "ip",
        undefined,
        { resources: address("ip", "192.0.2.25"), nodes: { "node-01": { addresses: [floating] } } },
      ] as const,
    ],
    hasNot: [
      { resources: address("ip", "192.0.2.25"), nodes: { "node-01": own("192.0.2.11") } },
      { resources: address("ip", "198.51.100.25", { nic: "eth1" }), nodes: { "node-01": own("192.0.2.11") } },
      {
        resources: address("ip", "198.51.100.25"),
        nodes: { "node-01": { ...own("192.0.2.11"), routed: new Set(["198.51.100.25"]) } },
      },
    ],
  },
  "address-elsewhere": {
    has: [
      [
        "ip",
        "ip address delete 192.0.2.25/24 dev eth0",
        {
          resources: address("ip", "192.0.2.25"),
          active: { ip: ["node-01"] },
          nodes: { "node-02": { addresses: [floating] } },
        },
      ] as const,
      [
        "ip",
        undefined,
        {
          resources: address("ip", "192.0.2.25"),
          active: { ip: [] },
          nodes: { "node-02": { answering: new Set(["192.0.2.25"]) } },
        },
      ] as const,
    ],
    hasNot: [
      // A gateway's, in each of its networks.
      {
        resources: address("a", "fe80::1", { nic: "eth1" }) + address("b", "fe80::1", { nic: "eth2" }),
        active: { a: ["node-01"], b: ["node-02"] },
        nodes: {
          "node-01": { addresses: [{ ip: "fe80::1", prefix: 64, nic: "eth1" }] },
          "node-02": { addresses: [{ ip: "fe80::1", prefix: 64, nic: "eth2" }] },
        },
      },
      {
        resources: address("ip", "192.0.2.25"),
        active: { ip: ["node-02"] },
        nodes: { "node-02": { addresses: [floating] } },
      },
      {
        resources: address("ip", "192.0.2.25"),
        active: { ip: ["node-01"] },
        nodes: { "node-02": { addresses: [{ ...floating, nic: "lo" }] } },
      },
    ],
  },
  "address-twice": {
    has: [
      [
        "b",
        "pcs resource delete b",
        { resources: address("a", "2001:db8::25") + address("b", "2001:DB8:0::25") },
      ] as const,
      // What serves is not to go.
      [
        "old",
        "pcs resource delete old",
        {
          resources: address("old", "192.0.2.25") + address("mail_ip", "192.0.2.25"),
          active: { old: [], mail_ip: ["node-01"] },
        },
      ] as const,
      [
        "b",
        "pcs resource delete b",
        { resources: address("a", "fe80::1", { nic: "eth1" }) + address("b", "fe80::1", { nic: "eth1" }) },
      ] as const,
    ],
    hasNot: [
      { resources: address("a", "192.0.2.25") + address("b", "192.0.2.26") },
      // A server behind a balancer.
      { resources: address("vip", "192.0.2.25") + address("real", "192.0.2.25", { nic: "lo" }) },
      // A gateway's link-local address, in each of its networks.
      { resources: address("a", "fe80::1", { nic: "eth1" }) + address("b", "fe80::1", { nic: "eth2" }) },
    ],
  },
  "inet-interfaces": {
    has: [
      [
        "mail",
        "postconf -e inet_interfaces=all",
        { resources: stack, nodes: { "node-01": { postfix: postfix({ inet_interfaces: "loopback-only" }) } } },
      ] as const,
    ],
    hasNot: [
      { resources: stack, nodes: { "node-01": { postfix: postfix({ inet_interfaces: "192.0.2.25" }) } } },
      { resources: mail, nodes: { "node-01": { postfix: postfix({ inet_interfaces: "loopback-only" }) } } },
    ],
  },
  "nodes-differ": {
    has: [
      [
        "pacemaker",
        undefined,
        {
          nodes: {
            "node-01": { versions: new Map([["pacemaker", "2.1.5"]]) },
            "node-02": { versions: new Map([["pacemaker", "2.1.6"]]) },
          },
        },
      ] as const,
      [
        "mail",
        undefined,
        {
          resources: stack,
          nodes: {
            "node-01": { postfix: postfix({ relayhost: "a" }) },
            "node-02": { postfix: postfix({ relayhost: "b" }) },
          },
        },
      ] as const,
    ],
    hasNot: [
      {
        nodes: {
          "node-01": { versions: new Map([["pacemaker", "2.1.5"]]) },
          "node-02": { versions: new Map([["pacemaker", "2.1.5"]]) },
        },
      },
      // A node that could not say it.
      { nodes: { "node-01": { versions: new Map([["pacemaker", "2.1.5"]]) }, "node-02": {} } },
    ],
  },

  needrestart: {
    has: [
      [
        "needrestart",
        String.raw`printf '%s\n' '$nrconf{override_rc}{qr(^(corosync|postfix)\b)} = 0;' >>/etc/needrestart/conf.d/pacemaker.conf`,
        { resources: mail, nodes: { "node-02": { restartableUnits: ["corosync.service", "postfix@-.service"] } } },
      ],
    ],
    hasNot: [{ resources: mail, nodes: { "node-02": {} } }],
  },
  "started-by-unit": {
    has: [
      ["web", undefined, startedBy("UpheldBy", "a.service", "ActiveState=active")],
      ["web", undefined, startedBy("OnFailureOf", "a.service", "UnitFileState=enabled")],
      ["web", undefined, startedBy("WantedBy", "a.target", "ActiveState=active")],
      ["web", "systemctl disable a.service", startedBy("BoundBy", "a.service", "UnitFileState=enabled")],
      ["web", "systemctl disable --now a.socket", startedBy("TriggeredBy", "a.socket", "ActiveState=active")],
      ["web", "systemctl disable 'a\\x2db.service'", startedBy("WantedBy", "a\\x2db.service", "UnitFileState=enabled")],
      // The wrapper is upheld, and starts the instance.
      [
        "mail",
        undefined,
        {
          resources: mail,
          nodes: {
            "node-02": {
              units: [
                unit("Id=postfix@-.service\nWantedBy=postfix.service"),
                { ...wrapper("postfix@-.service"), startLinks: [{ by: "a.service", setting: "Upholds" }] },
                unit("Id=a.service\nActiveState=active"),
              ],
            },
          },
        },
      ],
    ],
    hasNot: [
      startedBy("UpheldBy", "a.service", "ActiveState=inactive"),
      // enabled-unit reports these two.
      startedBy("WantedBy", "a.target", "ActiveState=active", "enabled"),
      {
        resources: mail,
        nodes: {
          "node-02": { units: [unit("Id=postfix@-.service\nWantedBy=postfix.service"), wrapper("postfix@-.service")] },
        },
      },
    ],
  },
  "after-postfix": {
    has: [["dkim", undefined, signedBy(mail + dkim)]],
    hasNot: [signedBy(dkim + mail), signedBy(mail + web()), { ...signedBy(mail + dkim), nodes: {} }],
  },
  "open-relay": {
    has: [
      ["mail", undefined, { relaying: [{ service: "mail", byNode: new Map([["node-02", { faults: ["250"] }]]) }] }],
    ],
    hasNot: [{ relaying: [{ service: "mail", byNode: new Map([["node-02", { faults: [], error: "no root" }]]) }] }],
  },
  "unsafe-spool": {
    has: [
      ["disk", undefined, { resources: `<group id="g">${spool()}${mail}</group>`, properties: unfenced }],
      ["disk", "pcs resource group add g disk --before mail", { resources: `<group id="g">${mail}${spool()}</group>` }],
      [
        "disk",
        undefined,
        {
          resources: spool("/srv/queue") + mail,
          properties: unfenced,
          nodes: { "node-01": { postfix: postfix({ queue_directory: "/srv/queue" }) } },
        },
      ],
    ],
    hasNot: [
      { resources: `<group id="g">${spool()}${mail}</group>` },
      { resources: `<group id="g">${mail}${spool("/var/mail")}</group>`, properties: unfenced },
    ],
  },
  ...fencingCases,
  ...gateCases,
  "unlimited-stop": {
    has: [
      [
        "web",
        "mkdir -p /etc/systemd/system/nginx.service.d && " +
          "printf '[Service]\\nTimeoutStopSec=40\\n' >/etc/systemd/system/nginx.service.d/stop-limit.conf && systemctl daemon-reload",
        { resources: web(), nodes: { "node-02": { units: [unit(nginx("disabled"), Infinity)] } } },
      ],
    ],
    hasNot: [{ resources: web() }, { resources: web(), nodes: { "node-02": { units: [unit(nginx("disabled"))] } } }],
  },
};
