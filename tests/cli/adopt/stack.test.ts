/** Checks that an adopted SmtpStack declares exactly the objects that the cluster has. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { printProgram } from "../../../provider/src/cli/adopt/program";
import { SmtpStack, type SmtpStackArgs } from "../../../provider/src";
import { adoptCib, mapDeclarations } from "../../../provider/src/cli/adopt";
import { selectObjects, findUnknownIds } from "../../../provider/src/cli/adopt/select";
import { buildStatements } from "../../../provider/src/cli/adopt/statements";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import {
  desiredRequirementConstraints,
  desiredStandbyConstraints,
} from "../../../provider/src/pacemaker/model/hotStandby";
import { desiredNetworkConstraints } from "../../../provider/src/pacemaker/model/networkMembers";
import { drainInputs } from "../../../provider/src/pacemaker/model/stackAgents";
import { planPrimitive } from "../../../provider/src/pacemaker/plan/primitive";
import { declaredOperations } from "../../../provider/src/resources/primitive/operationsSchema";
import { renderXml } from "../../../provider/src/pacemaker/model/xml";
import { cibWith, suites } from "../../pacemaker/model/fixtures";
import { dummy, primitive } from "./primitives";
import { resourceTypes } from "../../../provider/src/registry";

const address = (id: string, ip: string, monitor = "30s") =>
  primitive(id, "ocf:heartbeat:IPaddr2", { options: { ip, cidr_netmask: "24" }, monitor });

const ip = address("smtp_ip", "192.0.2.25");
const service = (agent: string, monitor = "30s", meta = {}) => primitive("smtp_service", agent, { monitor, meta });
const group = (...members: string[]) => `<group id="smtp-stack">${members.join("")}</group>`;

function agent(task: string, interval: string, options = {}, stopTimeout = "60s", meta = {}): string {
  const id = `smtp_${task}`;
  return primitive(id, `ocf:pulumi-pacemaker:${id}`, {
    options: { task, service: "smtp_service", ...options },
    meta,
  }).replace(
    "</primitive>",
    `<operations><op id="${id}-m" name="monitor" interval="${interval}" timeout="60s" on-fail="ignore"/>
      <op id="${id}-p" name="monitor" interval="0s" on-fail="restart"/>
      <op id="${id}-a" name="start" interval="0s" timeout="60s" on-fail="ignore"/>
      <op id="${id}-o" name="stop" interval="0s" timeout="${stopTimeout}" on-fail="ignore"/></operations></primitive>`,
  );
}

const drain = { resources: `<clone id="smtp_drain-clone">${agent("drain", "10s")}</clone>`, constraints: "" };

const grace = (first: string, ports = "25") => ({
  resources:
    agent("grace", "30s", { ports, seconds: "10" }, "70s", { critical: "false", "resource-stickiness": "0" }) +
    `<clone id="smtp_noreset-clone">${agent("noreset", "5s", { ports })}</clone>`,
  constraints: `<rsc_colocation id="colocation-smtp_grace" rsc="smtp_grace" with-rsc="smtp_ip" score="INFINITY"/>
    <rsc_order id="order-smtp_grace" first="${first}" then="smtp_grace"/>
    <rsc_order id="order-smtp_noreset" first="smtp_noreset-clone" then="smtp_ip" kind="Optional" symmetrical="false"/>`,
});

/** As an SmtpStack makes it with `standby: "hot"`. */
const hot = {
  resources: `${ip}<clone id="smtp_service-clone"><meta_attributes id="cm"><nvpair id="cm-i" name="interleave" value="true"/></meta_attributes>${service(
    "systemd:postfix@-",
    "30s",
    { "migration-threshold": "1", "failure-timeout": "60s" },
  )}</clone>`,
  constraints: `
    <rsc_colocation id="colocation-smtp_ip-smtp_service-clone-INFINITY" rsc="smtp_ip" with-rsc="smtp_service-clone" score="INFINITY"/>
    <rsc_order id="order-smtp_service-clone-smtp_ip-mandatory" first="smtp_service-clone" then="smtp_ip" first-action="start" then-action="start" kind="Mandatory"/>`,
};

/**
 * What `pcs resource create vip ocf:heartbeat:IPaddr2 ip=... cidr_netmask=24 --group mail` and `pcs resource create postfix
 * systemd:postfix --group mail` write: the operations that the agents advise, in their spelling.
 *
 * @param times of Postfix: its monitor's interval, and how long each operation may take
 */
function byPcs([interval, timeout]: readonly [string, string], meta = "") {
  const operations = (id: string, times: string[][]) =>
    times
      .map(
        ([name, interval, timeout]) =>
          `<op name="${name}" interval="${interval}" timeout="${timeout}" id="${id}-${name}-interval-${interval}"/>`,
      )
      .join("");
  const vip = primitive("vip", "ocf:heartbeat:IPaddr2", { options: { cidr_netmask: "24", ip: "192.0.2.25" } }).replace(
    "</primitive>",
    `<operations>${operations("vip", [
      ["monitor", "10s", "20s"],
      ["start", "0s", "20s"],
      ["stop", "0s", "20s"],
    ])}</operations></primitive>`,
  );
  const postfix = primitive("postfix", "systemd:postfix").replace(
    "</primitive>",
    `<operations>${operations("postfix", [
      ["monitor", interval, timeout],
      ["start", "0s", timeout],
      ["stop", "0s", timeout],
    ])}</operations></primitive>`,
  );
  return `<group id="mail">${vip}${postfix}${meta}</group>`;
}

/** The objects of `healthCheck`. @param monitor its interval and its timeout */
function check({ id = "smtp_check", options = {}, meta = {}, monitor = ["5s", "143s"] } = {}) {
  const operations = `<operations>
    <op id="${id}-m" name="monitor" interval="${monitor[0]}" timeout="${monitor[1]}" on-fail="ignore"/>
    <op id="${id}-p" name="monitor" interval="0s" on-fail="restart"/>
      <op id="${id}-a" name="start" interval="0s" timeout="60s" on-fail="ignore"/>
    <op id="${id}-z" name="stop" interval="0s" on-fail="ignore"/></operations>`;
  const own = primitive(id, `ocf:pulumi-pacemaker:${id}`, {
    options: {
      service: "smtp_service",
      address: "smtp_ip",
      ip: "192.0.2.25",
      port: "25",
      timeout: "3",
      failures: "3",
      ...options,
    },
    meta,
  }).replace("</primitive>", `${operations}</primitive>`);
  return {
    resources: `<clone id="${id}-clone">${own}</clone>`,
    constraints: `<rsc_location id="location-${id}-banned" rsc="smtp_ip"><rule id="r" score="-INFINITY">
      <expression id="e" attribute="${id}" operation="eq" value="banned"/></rule></rsc_location>`,
  };
}

/** Gives the objects what `waitForFencing: false` adds, and the check its test of the network. */
function withoutWait({ resources, constraints }: typeof cold) {
  const pair = (id: string) => `<nvpair id="${id}-requires" name="requires" value="quorum"/>`;
  const marked = resources.replace(
    /<primitive id="(smtp_(?:ip|service|grace|opendkim))"[^]*?<\/primitive>/g,
    (text, id: string) =>
      text.includes("</meta_attributes>")
        ? text.replace("</meta_attributes>", `${pair(id)}$&`)
        : text.replace("</primitive>", `<meta_attributes id="${id}-early">${pair(id)}</meta_attributes>$&`),
  );
  const level = `<instance_attributes id="l"><nvpair id="l-1" name="OCF_CHECK_LEVEL" value="1"/></instance_attributes>`;
  return {
    resources: marked.replace(/(<op id="smtp_check-m"[^>]*)\/>/, `$1>${level}</op>`),
    constraints,
    marks: `<cluster_property_set id="pulumi-cluster-marks"><nvpair id="pulumi-no-wait-smtp_ip" name="load-threshold" value="10000%"/></cluster_property_set>`,
  };
}

/** Gives a hot standby with a health check what `waitForQuorum: false` adds. */
function withoutQuorum({ resources, constraints }: typeof cold, members = ["smtp_ip"]) {
  const level = `<instance_attributes id="l"><nvpair id="l-1" name="OCF_CHECK_LEVEL" value="2"/></instance_attributes>`;
  const set = (name: string, ids: string[], more = "") =>
    `<resource_set id="set-${name}"${more}>${ids.map((id) => `<resource_ref id="${id}"/>`).join("")}</resource_set>`;
  const is = (value: string) =>
    `<expression id="${value}" attribute="smtp_check_gate" operation="eq" value="${value}"/>`;
  return {
    resources:
      resources.replace(/(<op id="smtp_check-m"[^>]*)\/>/, `$1>${level}</op>`) +
      agent("gate", "60s", { check: "smtp_check" }, "60s", { critical: "false", "resource-stickiness": "0" }),
    constraints: `${constraints}
      <rsc_colocation id="colocation-smtp_gate" rsc="smtp_gate" with-rsc="smtp_ip" score="INFINITY"/>
      <rsc_order id="order-smtp_gate" kind="Optional" symmetrical="false">${set("check", ["smtp_check-clone"])}
        ${set("gate", ["smtp_gate"])}${set("members", members, ' sequential="false"')}</rsc_order>
      <rsc_location id="location-smtp_gate-closed" rsc="smtp_ip">
        <rule id="r1" score="-INFINITY" boolean-op="or">${is("served")}${is("cut-off")}</rule></rsc_location>
      <rsc_location id="location-smtp_gate-taken" rsc="smtp_ip"><rule id="r2" score="100000">${is("taken")}</rule></rsc_location>`,
  };
}

const secondHotAddress = {
  resources: address("second", "192.0.2.26"),
  constraints: desiredStandbyConstraints(["smtp_ip", "second"], "smtp_service-clone")
    .slice(2)
    .map(({ name, id, attributes }) => renderXml({ name, attributes: { id, ...attributes }, children: [] }))
    .join(""),
};

const preference = (withResource: string, score = 999999) => ({
  resources: "",
  constraints: `<rsc_colocation id="colocation-smtp_check" rsc="smtp_check-clone" with-rsc="${withResource}" score="${score}"/>`,
});

const cold = { resources: group(ip, service("systemd:postfix")), constraints: "" };

const joined = (...parts: (typeof cold)[]) => ({
  resources: parts.map(({ resources }) => resources).join(""),
  constraints: parts.map(({ constraints }) => constraints).join(""),
});

const unit = (name: string, meta = {}, id = `smtp_${name}`) =>
  primitive(id, `systemd:${name}`, { monitor: "30s", meta });
const hotMeta = { "migration-threshold": "1", "failure-timeout": "60s" };

/** A hot standby that requires these units, each with its meta attributes. */
const hotRequiring = (units: Record<string, object>) =>
  joined(hot, {
    resources: Object.entries(units)
      .map(
        ([name, meta]) =>
          `<clone id="smtp_${name}-clone"><meta_attributes id="${name}-m"><nvpair id="${name}-i" name="interleave" value="true"/></meta_attributes>${unit(name, meta)}</clone>`,
      )
      .join(""),
    constraints: desiredRequirementConstraints(
      Object.keys(units).map((name) => `smtp_${name}`),
      "smtp_service",
    )
      .map(({ name, id, attributes }) => renderXml({ name, attributes: { id, ...attributes }, children: [] }))
      .reverse()
      .join(""),
  });

const timesOf = { bookworm: ["60", "100"], trixie: ["60s", "100s"] } as const;

const cases: Record<
  string,
  {
    resources: string;
    constraints?: string;
    marks?: string;
    /** What the cluster has, as inputs. Undefined: it is no stack. */
    args: Partial<SmtpStackArgs> | undefined;
  }
> = {
  "a default stack": { resources: group(ip, service("systemd:postfix")), args: {} },
  "a stack with a shorter monitor interval and the instance's unit name": {
    resources: group(address("smtp_ip", "192.0.2.25", "10s"), service("systemd:postfix@-.service", "10s")),
    args: { monitorInterval: "10s" },
  },
  "a stack with additional members": {
    resources: group(ip, address("second", "192.0.2.26"), service("systemd:postfix"), dummy("after")),
    args: { members: [{ id: "second", place: "before" }, "after"] },
  },
  "a stack for one of several Postfix instances": {
    resources: group(ip, service("systemd:postfix@mx")) + primitive("other", "systemd:postfix@-", { monitor: "30s" }),
    args: { unit: "postfix@mx" },
  },
  "a known network agent before the address": {
    resources: group(primitive("lb", "ocf:heartbeat:azure-lb"), ip, service("systemd:postfix")),
    args: { members: [{ id: "lb", place: "beforeAddress" }] },
  },
  "network members that autoDrain names": {
    resources:
      group(dummy("a"), ip, dummy("b"), dummy("c"), service("systemd:postfix")) +
      `<clone id="smtp_drain-clone">${agent("drain", "10s", {}, "60s", { "network-members": "a b" })}</clone>`,
    args: {
      autoDrain: true,
      members: [
        { id: "a", place: "beforeAddress" },
        { id: "b", place: "afterAddress" },
        { id: "c", place: "before" },
      ],
    },
  },
  "a hot standby with network members": {
    ...joined(hot, {
      resources: dummy("b") + dummy("a"),
      constraints: desiredNetworkConstraints({
        members: ["a", "smtp_ip", "b", "smtp_service"],
        networkMembers: ["a", "b"],
      })
        .map(({ name, id, attributes }) => renderXml({ name, attributes: { id, ...attributes }, children: [] }))
        .join(""),
    }),
    args: {
      standby: "hot",
      members: [
        { id: "a", place: "beforeAddress" },
        { id: "b", place: "afterAddress" },
      ],
    },
  },
  "a hot standby": { ...hot, args: { standby: "hot" } },
  "only the services directly before Postfix are required": {
    resources: group(
      ip,
      unit("cron"),
      dummy("disk"),
      unit("opendkim"),
      unit("amavis", { priority: "1" }, "filter"),
      service("systemd:postfix"),
      unit("nginx"),
    ),
    args: {
      members: [{ id: "smtp_cron", place: "before" }, { id: "disk", place: "before" }, "smtp_nginx"],
      requires: ["opendkim", { unit: "amavis", resourceId: "filter", meta: { priority: 1 } }],
    },
  },
  "a required service with another interval than the stack": {
    resources: group(address("smtp_ip", "192.0.2.25", "10s"), unit("opendkim"), service("systemd:postfix", "10s")),
    args: { monitorInterval: "10s", requires: [{ unit: "opendkim", monitorInterval: "30s" }] },
  },
  "a hot standby with required services": {
    ...hotRequiring({
      opendkim: { ...hotMeta, "target-role": "Stopped" },
      amavis: { ...hotMeta, "migration-threshold": "3" },
    }),
    args: { standby: "hot", requires: ["opendkim", { unit: "amavis", meta: { "migration-threshold": 3 } }] },
  },
  "a hot standby with a clone that requires would change": {
    ...hotRequiring({ opendkim: hotMeta, amavis: {} }),
    args: { standby: "hot", requires: ["opendkim"] },
  },
  "a hot standby without interleave": {
    ...hot,
    resources: hot.resources.replace('value="true"', 'value="false"'),
    args: undefined,
  },
  "a hot standby without its constraints": { resources: hot.resources, args: undefined },
  "a stack whose members have different monitor intervals": {
    resources: group(ip, service("systemd:postfix", "10s")),
    args: { monitorInterval: "10s", ipMonitorInterval: "30s" },
  },
  ...Object.fromEntries(
    suites.map((suite) => [
      `a stack created by pcs with custom ids (${suite})`,
      {
        resources: byPcs(timesOf[suite]),
        args: {
          monitorInterval: "60s",
          ipMonitorInterval: "10s",
          timeouts: { monitor: "100s" },
          ids: { ip: "vip", service: "postfix", group: "mail" },
        },
      },
    ]),
  ),
  "a stack created by pcs with a meta attribute on the group": {
    resources: byPcs(
      timesOf.trixie,
      '<meta_attributes id="m"><nvpair id="m-s" name="resource-stickiness" value="5"/></meta_attributes>',
    ),
    args: {
      monitorInterval: "60s",
      ipMonitorInterval: "10s",
      timeouts: { monitor: "100s" },
      meta: { "resource-stickiness": 5 },
      ids: { ip: "vip", service: "postfix", group: "mail" },
    },
  },
  "with one other id": {
    resources: `<group id="smtp-stack">${ip}${primitive("postfix", "systemd:postfix", { monitor: "30s" })}</group>`,
    args: { ids: { service: "postfix" } },
  },
  "with gracePeriod and autoDrain": {
    ...joined(cold, joined(grace("smtp_service"), drain)),
    args: { gracePeriod: "10s", autoDrain: true },
  },
  "a hot standby with gracePeriod on two ports": {
    ...joined(hot, grace("smtp_ip", "25,587")),
    args: { standby: "hot", listeningPorts: [25, 587], gracePeriod: "10s" },
  },
  "a cold stack that does not wait for the fencing": {
    ...withoutWait(joined(check(), cold, preference("smtp_service"), grace("smtp_service"))),
    args: { healthCheck: { network: true }, gracePeriod: "10s", waitForFencing: false },
  },
  "a hot standby with a milter that does not wait for the fencing": {
    ...withoutWait(joined(check(), hotRequiring({ opendkim: hotMeta }), preference("smtp_ip"))),
    args: {
      standby: "hot",
      healthCheck: { network: true },
      requires: [{ unit: "opendkim", reportCrashes: false }],
      waitForFencing: false,
    },
  },
  "a hot standby without quorum": {
    ...withoutQuorum(joined(check(), hot, preference("smtp_ip"), grace("smtp_ip"))),
    args: { standby: "hot", healthCheck: { network: true }, gracePeriod: "10s", waitForQuorum: false },
  },
  "a hot standby without quorum, with a second address": {
    ...withoutQuorum(joined(check(), hot, secondHotAddress, preference("smtp_ip")), ["smtp_ip", "second"]),
    args: {
      standby: "hot",
      healthCheck: { network: true },
      members: [{ id: "second", place: "before" }],
      waitForQuorum: false,
    },
  },
  "with a gate that lacks a constraint": {
    ...withoutQuorum(joined(check(), hot, preference("smtp_ip"))),
    constraints: joined(check(), hot, preference("smtp_ip")).constraints,
    args: undefined,
  },
  "with a gracePeriod that lacks its constraints": {
    ...joined(cold, { ...grace("smtp_service"), constraints: "" }),
    args: {},
  },
  "with the health check of an earlier release": { ...joined(check(), cold), args: { healthCheck: {} } },
  "with a health check": { ...joined(check(), cold, preference("smtp_service")), args: { healthCheck: {} } },
  "with a health check that knows the ports": {
    ...joined(check({ meta: { "listening-ports": "25,587" } }), cold, preference("smtp_service")),
    args: { listeningPorts: [25, 587], healthCheck: {} },
  },
  "a hot standby with a health check": {
    ...joined(check(), hot, preference("smtp_ip")),
    args: { standby: "hot", healthCheck: {} },
  },
  "with a health check whose colocation was changed": {
    ...joined(check(), cold, preference("smtp_service", 5)),
    args: undefined,
  },
  "a hot standby whose health check has custom values and a custom id": {
    ...joined(
      hot,
      check({ id: "probe", options: { port: "587", timeout: "1", failures: "2" }, monitor: ["1s", "102s"] }),
    ),
    args: {
      standby: "hot",
      healthCheck: { interval: "1s", timeout: "1s", failures: 2, port: 587 },
      ids: { check: "probe" },
    },
  },
  "with a health check whose monitor was changed": {
    ...joined(cold, check({ monitor: ["5s", "20s"] })),
    args: undefined,
  },
  "with a health check that lacks its constraint": {
    ...joined(cold, { ...check(), constraints: "" }),
    args: undefined,
  },
  "with Postfix before the address": { resources: group(service("systemd:postfix"), ip), args: undefined },
  "of another service": { resources: group(ip, service("systemd:exim4")), args: undefined },
};

test("a stack with a spool and a health check is declared by its parts", () => {
  const options = { device: "/dev/shared", directory: "/var/spool/postfix", fstype: "ext4" };
  const spool = primitive("smtp_spool", "ocf:heartbeat:Filesystem", { options, monitor: "20s" });
  const { resources, constraints } = joined(check(), {
    resources: group(spool, ip, unit("opendkim"), service("systemd:postfix")),
    constraints: "",
  });
  const { sections } = adoptCib(parseCib(cibWith(resources, { constraints })), new Map());
  const statements = buildStatements(sections.flatMap(({ declarations }) => declarations));
  assert.deepEqual(statements.map(({ className }) => className).sort(), [
    "Clone",
    "ClusterProperties",
    "FloatingIp",
    "LocationConstraint",
    "Primitive",
    "Primitive",
    "ResourceGroup",
    "SystemdResource",
    "SystemdResource",
  ]);
});

/** By resourceId, as the last program has registered them. */
const registered = new Map<unknown, Record<string, unknown>>();

// A message that a program has not sent yet would otherwise reach the mocks of the next file.
after(() => pulumi.runtime.disconnect());

before(() =>
  pulumi.runtime.setMocks({
    call: () => ({}),
    newResource: ({ name, inputs }) => {
      const given = inputs as Record<string, unknown>;
      registered.set(given.resourceId, given);
      return { id: name, state: given };
    },
  }),
);

/** Returns the inputs of a stack that has only the given features: the other defaults are turned off. */
function withOnly({ healthCheck, autoDrain, standby, ...others }: Partial<SmtpStackArgs>): object {
  const { network, ...settings } = typeof healthCheck === "object" ? healthCheck : {};
  return {
    ip: "192.0.2.25",
    cidrNetmask: 24,
    meta: { "resource-stickiness": "" },
    healthCheck: healthCheck ? { acceptsMail: false, ...(!network && { network: false }), ...settings } : false,
    ...(!autoDrain && standby !== "hot" && { autoDrain: false }),
    ...(standby && others.waitForQuorum !== false && { standby }),
    ...others,
  };
}

for (const [what, { resources, constraints, marks = "", args }] of Object.entries(cases))
  test(what, async () => {
    const cib = parseCib(cibWith(resources, { constraints: constraints ?? "" }).replace("</crm_config>", `${marks}$&`));
    const declarations = adoptCib(cib, new Map()).sections.flatMap((section) => section.declarations);
    const stack = buildStatements(declarations).find(({ className }) => className === "SmtpStack");
    if (args === undefined) return assert.equal(stack, undefined);
    assert.deepEqual(stack?.inputs, withOnly(args));

    const made = new SmtpStack(stack.name, {
      connection: { hosts: ["192.0.2.11"] },
      ...(stack.inputs as unknown as SmtpStackArgs),
    });
    await new Promise((resolve) => made.group.resourceId.apply(resolve));
    for (const { kind, id, inputs } of stack.parts) {
      const given = Object.entries(registered.get(id)!).filter(
        ([name]) => !["connection", "crashReportIsOptional"].includes(name) && !name.startsWith("__"),
      );
      const { normalize } = resourceTypes.get(kind)!;
      assert.deepEqual(normalize(Object.fromEntries(given)), normalize({ ...inputs, resourceId: id }));
    }
  });

test("a stack with all defaults is only an address, with its own stickiness or with that of the cluster", () => {
  const pair = (value: string) =>
    `<meta_attributes id="s"><nvpair id="s-1" name="resource-stickiness" value="${value}"/></meta_attributes>`;
  const level = `<instance_attributes id="l"><nvpair id="l-1" name="OCF_CHECK_LEVEL" value="11"/></instance_attributes>`;
  const all = joined(cold, check({ monitor: ["5s", "482s"] }), preference("smtp_service"), drain);
  const resources = all.resources.replace(/(<op id="smtp_check-m"[^>]*)\/>/, `$1>${level}</op>`);
  const { constraints } = all;
  for (const text of [
    cibWith(resources.replace("<operations>", `${pair("+01")}$&`), { constraints }),
    cibWith(resources, { constraints, tags: `<rsc_defaults>${pair("100")}</rsc_defaults>` }),
  ]) {
    const declarations = adoptCib(parseCib(text), new Map()).sections.flatMap((section) => section.declarations);
    const stack = buildStatements(declarations).find(({ className }) => className === "SmtpStack");
    assert.deepEqual(stack?.inputs, { ip: "192.0.2.25", cidrNetmask: 24 });
  }
});

test("neither a gate nor its marks are declared beside their stack", () => {
  const { resources, constraints } = withoutQuorum(joined(check(), hot, preference("smtp_ip")));
  const properties = `<cluster_property_set id="pulumi-cluster-marks">
    <nvpair id="pulumi-no-quorum-smtp_gate" name="no-quorum-policy" value="ignore"/></cluster_property_set>`;
  const defaults = `<rsc_defaults><meta_attributes id="pulumi-keep-one-smtp_gate" score="-INFINITY">
    <nvpair id="pulumi-keep-one-smtp_gate-multiple-active" name="multiple-active" value="stop_unexpected"/>
    </meta_attributes></rsc_defaults>`;
  const text = cibWith(resources, { constraints, tags: defaults }).replace(
    /<crm_config>[^]*<\/crm_config>/,
    `<crm_config>${properties}</crm_config>`,
  );
  const { sections, undeclared } = adoptCib(parseCib(text), new Map());
  const statements = buildStatements(sections.flatMap(({ declarations }) => declarations));
  assert.deepEqual([statements.map(({ className }) => className), undeclared], [["SmtpStack"], []]);
});

test("the agents of 0.3.0 are recognized, and their adoption updates their operations", () => {
  const { resources, constraints } = joined(cold, check(), preference("smtp_service"), grace("smtp_service"), drain);
  const released = resources
    .replace(/<op id="\w+-p"[^>]*>/g, "")
    .replace(/(name="(?:monitor|start)"[^>]*on-fail=)"ignore"/g, '$1"restart"');
  const cib = parseCib(cibWith(released, { constraints }));
  const declarations = adoptCib(cib, new Map()).sections.flatMap((section) => section.declarations);
  const stack = buildStatements(declarations).find(({ className }) => className === "SmtpStack");
  assert.deepEqual(stack?.inputs, withOnly({ healthCheck: {}, gracePeriod: "10s", autoDrain: true }));

  const inputs = drainInputs("smtp_service");
  const declared = {
    id: "smtp_drain",
    clone: "smtp_drain-clone",
    agents: [inputs.agent],
    meta: {},
    options: {},
    operations: declaredOperations(inputs)!,
  };
  assert.match(planPrimitive(cib, declared).join("\n"), /smtp_drain-probe/);
});

test("keeps an empty listeningPorts in the inputs of a stack", () => {
  const all = adoptCib(parseCib(cibWith(group(ip, service("systemd:postfix")))), new Map());
  const silent = mapDeclarations(all, (one) =>
    one.kind === "resourceGroup" ? { ...one, inputs: { ...one.inputs, listeningPorts: [] } } : one,
  );
  const stack = buildStatements(silent.sections.flatMap((one) => one.declarations)).find(
    ({ className }) => className === "SmtpStack",
  );
  assert.deepEqual(stack?.inputs.listeningPorts, []);
});

test("gives two stacks different names, regardless of their group ids", () => {
  const stack = (group: string, last: number, unit: string) =>
    `<group id="${group}">${address(`${group}_a`, `192.0.2.${last}`)}${primitive(`${group}_p`, `systemd:${unit}`, { monitor: "30s" })}</group>`;
  const cib = parseCib(cibWith(stack("mail", 25, "postfix@-") + stack("mail-stack", 26, "postfix@mx")));
  const { sections } = adoptCib(cib, new Map());
  const all = buildStatements(sections.flatMap((one) => one.declarations));
  assert.deepEqual(
    all.filter(({ className }) => className === "SmtpStack").map(({ name, inputs }) => [name, inputs.ids]),
    [
      ["mail", { ip: "mail_a", service: "mail_p", group: "mail" }],
      ["mail-stack", { ip: "mail-stack_a", service: "mail-stack_p", group: "mail-stack" }],
    ],
  );
});

const hotCib = (more = "") =>
  parseCib(
    cibWith(hot.resources.replace("<operations>", `${more}<operations>`), {
      constraints: `${hot.constraints}<rsc_location id="l" rsc="smtp_service-clone" node="node-03" score="-INFINITY"/>`,
    }),
  );

test("selects a whole hot standby by the id of any part, including the clone", () => {
  const cib = hotCib();
  const all = adoptCib(cib, new Map());
  for (const id of ["smtp_ip", "smtp_service", "smtp_service-clone", "smtp-stack"]) {
    assert.deepEqual(findUnknownIds(all, [id]), []);
    const { sections } = selectObjects(cib, all, [id]);
    const [first] = buildStatements(sections.flatMap((one) => one.declarations));
    assert.equal(first?.className, "SmtpStack", id);
  }
});

test("declares a constraint on the clone of a hot standby after the stack", () => {
  const { sections } = adoptCib(hotCib(), new Map());
  const all = buildStatements(sections.flatMap((one) => one.declarations));
  const { dependsOn } = all.find(({ name }) => name === "l")!;
  assert.deepEqual(dependsOn, ["smtp-stack"]);
});

function written({ resources, constraints }: typeof cold, ids: string[] = []) {
  const cib = parseCib(cibWith(resources + dummy("other"), { constraints }));
  const all = adoptCib(cib, new Map());
  const { sections } = ids.length > 0 ? selectObjects(cib, all, ids) : all;
  return buildStatements(sections.flatMap((one) => one.declarations));
}

test("the clone of a required service selects its stack, and a constraint on it comes after the stack", () => {
  const constraints = `<rsc_location id="l" rsc="smtp_opendkim-clone" node="node-03" score="-INFINITY"/>`;
  const cluster = joined(hotRequiring({ opendkim: hotMeta, amavis: hotMeta }), { resources: "", constraints });
  assert.deepEqual(
    written(cluster, ["smtp_amavis-clone"]).map(({ name, dependsOn }) => [name, dependsOn]),
    [
      ["smtp", undefined],
      ["l", ["smtp-stack"]],
    ],
  );
});

test("a required service without a crash report does not get one from the health check", () => {
  const [stack] = written(joined(hotRequiring({ opendkim: hotMeta }), check()), ["smtp-stack"]);
  assert.deepEqual(stack?.inputs.requires, [{ unit: "opendkim", reportCrashes: false }]);
});

test("a stack and its health check are chosen together, by the id of either", () => {
  for (const stack of [cold, hot])
    for (const id of ["smtp-stack", "smtp_ip", "smtp_check", "smtp_check-clone"])
      assert.deepEqual(
        written(joined(stack, check()), [id]).map(({ className, inputs }) => [className, inputs.healthCheck]),
        [["SmtpStack", { acceptsMail: false, network: false }]],
      );
  assert.deepEqual(
    written(joined(cold, check()), ["other"]).map(({ name }) => name),
    ["other"],
  );
});

test("the health check of a group that is no SmtpStack is declared by its objects", () => {
  const resources = group(ip, service("systemd:postfix", "30s", { priority: 1 }));
  const all = written(joined({ ...cold, resources }, check()), ["smtp-stack"]);
  assert.deepEqual(
    all.map(({ className }) => className),
    ["FloatingIp", "SystemdResource", "ResourceGroup", "Primitive", "Clone", "LocationConstraint"],
  );
  assert.equal(all[1]!.inputs.reportCrashes, true);
  assert.match(all[3]!.left.join(), /^its agent's files on the nodes/);
});

test("the program text has the primitive of a check that is declared by its objects", () => {
  const { resources } = joined(cold, check());
  const { sections } = adoptCib(parseCib(cibWith(resources)), new Map());
  assert.match(
    printProgram(sections, [], () => "head"),
    /agent: "ocf:pulumi-pacemaker:smtp_check"/,
  );
});
