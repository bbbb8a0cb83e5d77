/** Creates, updates and deletes the test's resources by calling the handlers as Pulumi does, and checks each step. */
import fc from "fast-check";
import type { Piece } from "../../harness/generated/shapes";
import { dateRule } from "../../harness/generated/shapes";
import { differenceOf, marksIn, unrelatedConfiguration, statesOf } from "./unrelated";
import type { Call, SimulatedCluster } from "./simulated";

export const changes = ["options", "meta", "operations", "reorder", "leave and join"] as const;
export type Change = (typeof changes)[number];

export interface Lifecycle {
  /** The form in which own_ip already exists in the CIB, if it does. */
  readonly existing?: keyof typeof existingForms;
  readonly adopt: boolean;
  readonly changes: readonly Change[];
  readonly isGrouped: boolean;
}

const ip = (inside: string, attributes = `class="ocf" provider="heartbeat" type="IPaddr2"`): string =>
  `<primitive id="own_ip" ${attributes}>${inside}</primitive>`;
const options = (mask: string): string =>
  `<instance_attributes id="own_ip-options"><nvpair id="own_ip-options-ip" name="ip" value="192.0.2.31"/>` +
  `<nvpair id="own_ip-options-mask" name="cidr_netmask" value="${mask}"/></instance_attributes>`;
const monitor = `<operations><op id="own_ip-monitor" name="monitor" interval="PT30S" timeout="20"/></operations>`;
const meta = (id: string, name: string, before = ""): string =>
  `<meta_attributes id="${id}">${before}<nvpair id="${id}-${name}" name="${name}" value="7"/></meta_attributes>`;

export const existingForms = {
  plain: { resources: ip(options("24") + monitor) },
  "dotted mask": { resources: ip(options("255.255.255.0") + monitor) },
  "rule first": {
    resources: ip(
      options("24") +
        meta("own_ip-ruled", "migration-threshold", dateRule("own_ip-rule", false)) +
        meta("own_ip-meta", "x-kept") +
        monitor,
    ),
  },
  "rule last": {
    resources: ip(
      options("24") +
        meta("own_ip-meta", "x-kept") +
        meta("own_ip-ruled", "migration-threshold", dateRule("own_ip-rule", true)) +
        monitor,
    ),
  },
  "attribute set referenced by another resource": {
    resources:
      ip(options("24") + meta("own_ip-meta", "x-shared") + monitor) +
      `<primitive id="sharer" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id-ref="own_ip-meta"/></primitive>`,
  },
  "reference to another resource's attribute set": {
    resources:
      `<primitive id="sharer" class="ocf" provider="pacemaker" type="Dummy">${meta("sharer-meta", "x-shared")}</primitive>` +
      ip(`${options("24")}<meta_attributes id-ref="sharer-meta"/>${monitor}`),
  },
  template: {
    resources:
      `<template id="ip-template" class="ocf" provider="heartbeat" type="IPaddr2">${monitor.replaceAll("own_ip", "ip-template")}</template>` +
      ip(options("24"), `template="ip-template"`),
  },
  "undeclared group": {
    resources: `<group id="theirs"><primitive id="theirs-first" class="ocf" provider="pacemaker" type="Dummy"/>${ip(options("24") + monitor)}</group>`,
  },
  clone: { resources: `<clone id="cloned">${ip(options("24") + monitor)}</clone>` },
  "cloned group": { resources: `<clone id="cloned"><group id="theirs">${ip(options("24") + monitor)}</group></clone>` },
  "referenced by constraints, tags and ACLs": {
    resources: ip(options("24") + monitor) + `<primitive id="namer" class="ocf" provider="pacemaker" type="Dummy"/>`,
    constraints:
      `<rsc_colocation id="named-beside" rsc="own_ip" with-rsc="namer" score="10"/>` +
      `<rsc_order id="named-after" first="namer" then="own_ip" kind="Optional"/>` +
      `<rsc_location id="named-pattern" rsc-pattern="^own_" node="node-02" score="2"/>` +
      `<rsc_location id="named-ban" rsc="own_ip" role="Started" node="node-03" score="-INFINITY"/>`,
    tags: `<tag id="named-tag"><obj_ref id="own_ip"/><obj_ref id="namer"/></tag>`,
    acls: `<acl_role id="named-role"><acl_permission id="named-may" kind="write" reference="own_ip"/><acl_permission id="named-path" kind="read" xpath="//primitive[@id='own_ip']"/></acl_role>`,
  },
} satisfies Record<string, Piece>;

export const lifecycles: fc.Arbitrary<Lifecycle> = fc.record({
  existing: fc.option(fc.constantFrom(...(Object.keys(existingForms) as (keyof typeof existingForms)[])), {
    nil: undefined,
  }),
  adopt: fc.boolean(),
  changes: fc.shuffledSubarray([...changes], { maxLength: 3 }),
  isGrouped: fc.boolean(),
});

/** Runs the lifecycle, and returns the problems, the refusals and a log of the steps. */
export async function runLifecycle(
  cluster: SimulatedCluster,
  lifecycle: Lifecycle,
): Promise<{ wrong: string[]; refused: string[]; steps: string[] }> {
  const wrong: string[] = [];
  const refused: string[] = [];
  const steps: string[] = [];
  const first = await cluster.text();
  const unrelated = unrelatedConfiguration(first);
  const states = statesOf(await cluster.status());
  const connection = cluster.connection();
  const adopt = lifecycle.adopt ? { adopt: "update" } : {};
  const created = new Map<string, { kind: Call["kind"]; state: Record<string, unknown> }>();

  const step = async (
    what: string,
    kind: Call["kind"],
    verb: "create" | "update" | "delete",
    inputs: Record<string, unknown>,
  ): Promise<boolean> => {
    const id = String(inputs.resourceId);
    const before = await cluster.text();
    const state = created.get(id)?.state;
    let error: string | undefined;
    let checked: Record<string, unknown> = inputs;
    if (verb !== "delete") {
      const answer = await cluster.call({
        kind,
        verb: "check",
        inputs: { connection, ...inputs },
        ...(state ? { state } : {}),
      });
      if ("error" in answer) error = answer.error;
      else {
        const { inputs: validInputs, failures } = answer.value as {
          inputs: Record<string, unknown>;
          failures: { reason: string }[];
        };
        checked = validInputs;
        if (failures.length > 0) error = failures.map(({ reason }) => reason).join("; ");
      }
    }
    if (error === undefined) {
      const answer = await cluster.call({ kind, verb, inputs: checked, ...(state ? { state } : {}) });
      if ("error" in answer) error = answer.error;
      else if (verb === "delete") created.delete(id);
      else created.set(id, { kind, state: answer.value });
    }
    steps.push(`${what}${error === undefined ? "" : `: ${error.split("\n")[0]}`}`);
    const now = await cluster.text();
    if (error !== undefined) {
      refused.push(`${what}: ${error}`);
      if (!/^\[conflict\]/.test(error)) wrong.push(`${what} failed: ${error}`);
      if (configurationOf(now) !== configurationOf(before))
        wrong.push(`${what} was refused, and has changed the configuration`);
    }
    const [unrelatedNow, statesNow] = [unrelatedConfiguration(now), statesOf(await cluster.status())];
    if (unrelatedNow !== unrelated)
      wrong.push(`${what}: the unrelated configuration has changed:\n${differenceOf(unrelated, unrelatedNow)}`);
    if (statesNow !== states)
      wrong.push(`${what}: the state of unrelated resources has changed:\n${differenceOf(states, statesNow)}`);
    return error === undefined;
  };

  const group = lifecycle.isGrouped ? { group: "own-group" } : {};
  let address: Record<string, unknown> = {
    resourceId: "own_ip",
    ip: "192.0.2.31",
    cidrNetmask: 24,
    ...adopt,
    ...group,
  };
  const service = { resourceId: "own_service", unit: "chaos-ours", ...group };
  let members = ["own_ip", "own_service"];
  const groupInputs = () => ({ resourceId: "own-group", members });
  const isCreated =
    (await step("create own_ip", "floatingIp", "create", address)) &&
    (await step("create own_service", "systemdResource", "create", service)) &&
    (!lifecycle.isGrouped || (await step("create own-group", "resourceGroup", "create", groupInputs())));
  for (const change of isCreated ? lifecycle.changes : []) {
    if (change === "options") address = { ...address, ip: "192.0.2.32" };
    if (change === "meta") address = { ...address, meta: { "migration-threshold": "5", "x-ours": "a b" } };
    if (change === "operations")
      address = { ...address, monitorInterval: "20s", timeouts: { start: "33s", monitor: "44s" } };
    if (["options", "meta", "operations"].includes(change)) await step(change, "floatingIp", "update", address);
    else if (lifecycle.isGrouped && change === "reorder") {
      members = [...members].reverse();
      await step(change, "resourceGroup", "update", groupInputs());
    } else if (lifecycle.isGrouped) {
      const ungrouped = { ...address };
      delete ungrouped.group;
      const all = members;
      await step("leave: own_ip", "floatingIp", "update", ungrouped);
      members = ["own_service"];
      await step("leave: own-group", "resourceGroup", "update", groupInputs());
      members = all;
      await step("join: own_ip", "floatingIp", "update", address);
      await step("join: own-group", "resourceGroup", "update", groupInputs());
    }
  }
  if (isCreated && marksIn(await cluster.text()).length > 0)
    wrong.push(`marks are left: ${marksIn(await cluster.text()).join(", ")}`);
  for (const [id, { kind }] of [...created].reverse()) await step(`delete ${id}`, kind, "delete", { resourceId: id });
  const last = await cluster.text();
  const verdict = await cluster.verify();
  if (verdict.trim() !== "") wrong.push(`crm_verify: ${verdict}`);
  if (created.size === 0 && marksIn(last).length > 0)
    wrong.push(`marks are left at the end: ${marksIn(last).join(", ")}`);
  return { wrong, refused, steps };
}

const configurationOf = (cib: string): string => /<configuration>[^]*<\/configuration>/.exec(cib)?.[0] ?? "";
