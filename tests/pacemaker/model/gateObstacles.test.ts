import assert from "node:assert/strict";
import { test } from "node:test";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { findGateObstacles } from "../../../provider/src/pacemaker/model/gateObstacles";

type Values = Record<string, string>;

const pairs = (owner: string, values: Values): string =>
  Object.entries(values)
    .map(([name, value]) => `<nvpair id="${owner}-${name}" name="${name}" value="${value}"/>`)
    .join("");

const metaOf = (id: string, meta: Values): string =>
  `<meta_attributes id="${id}-meta">${pairs(id, meta)}</meta_attributes>`;

function primitive(id: string, agent: string, options: Values = {}, meta: Values = {}): string {
  const parts = agent.split(":");
  const provider = parts.length === 3 ? ` provider="${parts[1]}"` : "";
  return (
    `<primitive id="${id}" class="${parts[0]}"${provider} type="${parts.at(-1)}">` +
    `<instance_attributes id="${id}-options">${pairs(id, options)}</instance_attributes>${metaOf(id, meta)}</primitive>`
  );
}

const cloned = (id: string, agent: string, meta: Values = {}): string =>
  `<clone id="${id}-clone">${primitive(id, agent)}${metaOf(`${id}-clone`, meta)}</clone>`;

const address = "ocf:heartbeat:IPaddr2";
const colocation = (id: string, resource: string, other: string): string =>
  `<rsc_colocation id="${id}" rsc="${resource}" with-rsc="${other}" score="INFINITY"/>`;

function obstacles({
  resources = "",
  properties = {} as Values,
  defaults = {} as Values,
  addressMeta = {} as Values,
  members = [] as string[],
}): string[] {
  const cib = `<cib><configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">${pairs("options", properties)}</cluster_property_set>
    </crm_config>
    <nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
    <resources>
      ${primitive("smtp_ip", address, {}, addressMeta)}${primitive("second", address)}
      ${primitive("route", "ocf:heartbeat:awsvip")}
      ${cloned("smtp_service", "systemd:postfix")}${cloned("smtp_opendkim", "systemd:opendkim")}
      ${primitive("smtp_grace", "ocf:pulumi-pacemaker:smtp_grace", { task: "grace", service: "smtp_service" })}
      ${primitive("smtp_gate", "ocf:pulumi-pacemaker:smtp_gate", { task: "gate", service: "smtp_service" })}
      ${resources}
    </resources>
    <constraints>
      ${colocation("one", "smtp_ip", "smtp_service-clone")}${colocation("two", "second", "smtp_service-clone")}
      ${colocation("colocation-route-smtp_ip-network", "route", "smtp_ip")}
    </constraints>
    <rsc_defaults>${metaOf("mine", defaults)}</rsc_defaults>
  </configuration></cib>`;
  return findGateObstacles(parseCib(cib), members).map(({ kind, id }) => `${kind} ${id}`);
}

test("a stack with further addresses, network members, required services and agents has no obstacle", () => {
  assert.deepEqual(obstacles({}), []);
});

test("settings that agree with the marks are no obstacle", () => {
  const properties = { "stonith-enabled": "off", "no-quorum-policy": "ignore", "stonith-watchdog-timeout": "0" };
  assert.deepEqual(obstacles({ properties, defaults: { "multiple-active": "stop_unexpected" } }), []);
});

test("a resource outside the stack is an obstacle, unless the caller calls it a member", () => {
  const resources = primitive("web", address);
  assert.deepEqual(obstacles({ resources }), ["unprotected web"]);
  assert.deepEqual(obstacles({ resources, members: ["web"] }), []);
});

test("a clone is an obstacle only if its instances depend on each other", () => {
  const clone = (meta: Values): string[] => obstacles({ resources: cloned("db", "ocf:pacemaker:Stateful", meta) });
  assert.deepEqual(clone({}), []);
  assert.deepEqual(clone({ "clone-max": "2" }), []);
  for (const [name, value] of Object.entries({ promotable: "true", "globally-unique": "true", "clone-max": "1" }))
    assert.deepEqual(clone({ [name]: value }), ["unprotected db"], name);
  assert.deepEqual(obstacles({ resources: `<bundle id="box"/>` }), ["unprotected box"]);
});

test("storage is an obstacle, also in a clone or as a member", () => {
  const resources =
    primitive("disk", "ocf:heartbeat:Filesystem") +
    cloned("gfs", "ocf:heartbeat:Filesystem") +
    cloned("dlm", "ocf:pacemaker:controld");
  assert.deepEqual(obstacles({ resources, members: ["disk"] }), ["storage disk", "storage gfs", "storage dlm"]);
});

test("a fencing device and a watchdog are obstacles", () => {
  assert.deepEqual(obstacles({ resources: primitive("bmc", "stonith:fence_ipmilan") }), ["device bmc"]);
  for (const [name, value] of Object.entries({ "have-watchdog": "true", "stonith-watchdog-timeout": "-1" }))
    assert.deepEqual(obstacles({ properties: { [name]: value } }), ["watchdog watchdog"], name);
});

test("a property, a default or a meta attribute that overrides a mark is an obstacle", () => {
  const active = { "multiple-active": "block" };
  assert.deepEqual(
    obstacles({
      properties: { "no-quorum-policy": "stop", "fencing-enabled": "true" },
      defaults: active,
      addressMeta: active,
    }),
    ["meta smtp_ip", "property no-quorum-policy", "property fencing-enabled", "default mine-meta"],
  );
});
