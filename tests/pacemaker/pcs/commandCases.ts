/**
 * Every command by which the package changes a configuration, by purpose. The real plans generate them from sample
 * configurations. docs/internals/architecture.md lists them, and record.ts records them with several versions of pcs.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isFencingDevice, parseCib, type Cib, type Primitive } from "../../../provider/src/pacemaker/model/cib";
import { restoreGroupPosition } from "../../../provider/src/pacemaker/marks/groupPosition";
import {
  clearHotToColdCommands,
  hotToColdMeta,
  holdStoppedCommands,
  releaseHeldStoppedCommands,
} from "../../../provider/src/pacemaker/marks/staged";
import { markedStickiness, planYieldingStickiness } from "../../../provider/src/pacemaker/marks/stickiness";
import {
  ungroupCommands,
  deleteReferencesCommands,
  removeFromTagsCommands,
  deletePrimitiveCommand,
  deletePrimitiveByXPathCommands,
  removeMembersCommands,
  uncloneCommands,
} from "../../../provider/src/pacemaker/model/removal";
import { setMarks } from "../../../provider/src/pacemaker/model/cibEdits";
import {
  addRemoteNode,
  changeAgentType,
  cibadminWord,
  toStonithCommand,
  clearFailureRecords,
  createPlaceholderPrimitive,
  type PcsCommand,
} from "../../../provider/src/pacemaker/pcs/commands";
import { planAclRole, planAclRoleDeletion } from "../../../provider/src/pacemaker/plan/aclRole";
import { planAlert, planAlertDeletion } from "../../../provider/src/pacemaker/plan/alert";
import { planClone, planCloneDeletion } from "../../../provider/src/pacemaker/plan/clone";
import { planClusterProperties } from "../../../provider/src/pacemaker/plan/clusterProperties";
import {
  planConstraint,
  planConstraintDeletion,
  type DeclaredConstraint,
} from "../../../provider/src/pacemaker/plan/constraint";
import {
  planDefaults,
  planDefaultsDeletion,
  type DeclaredDefaults,
} from "../../../provider/src/pacemaker/plan/defaults";
import { planGroup } from "../../../provider/src/pacemaker/plan/group";
import { planNodeSettings } from "../../../provider/src/pacemaker/plan/nodeAttributes";
import {
  planPrimitive,
  adoptedPrimitiveBaseline,
  type DeclaredPrimitive,
} from "../../../provider/src/pacemaker/plan/primitive";
import { planGroupOrHotStandby } from "../../../provider/src/pacemaker/plan/hotStandby";
import { planFencingLevel, planFencingLevelDeletion } from "../../../provider/src/pacemaker/plan/stonithLevel";
import { planTag, planTagDeletion } from "../../../provider/src/pacemaker/plan/tag";

/** A configuration that holds one of each. Ids end in a digit, which no word of a command does. */
export const startText = readFileSync(join(__dirname, "fixtures/start.xml"), "utf8");
const start = parseCib(startText);

function changed(from: string | RegExp, to: string, of = startText): Cib {
  const text = of.replace(from, to);
  if (text === of) throw new Error(`start.xml has no ${String(from)}`);
  return parseCib(text);
}

/** The same, with a primitive that is made from a template. */
const templated = changed(
  `<primitive id="alone-1"`,
  `<template id="template-1" class="ocf" provider="pacemaker" type="Dummy"><operations>` +
    `<op id="template-1-monitor" name="monitor" interval="10s"/></operations></template>` +
    `<primitive id="made-1" template="template-1"/><primitive id="alone-1"`,
);

/** The same, with a level of two devices. */
const leveled = changed(`devices="device-1"`, `devices="device-1,other-1"`, templated.text);

/** The same, with an operation that says what follows when it fails. */
const stopping = changed(`<op id="several-1-5"`, `<op id="several-1-5" on-fail="stop"`);

const primitive = (id: string, more: Partial<DeclaredPrimitive> = {}): DeclaredPrimitive => ({
  id,
  agents: ["ocf:pacemaker:Dummy"],
  options: {},
  operations: {},
  meta: {},
  ...more,
});

const update = (cib: Cib, id: string, more: Partial<DeclaredPrimitive>): PcsCommand[] =>
  planPrimitive(cib, primitive(id, more), adoptedPrimitiveBaseline);

/** The same, with a role that one user has. */
const guarded = changed(
  "</tags>",
  `</tags><acls><acl_role id="role-1"><acl_permission id="role-1-read" kind="read" xpath="/cib"/></acl_role>` +
    `<acl_target id="user-1"><role id="role-1"/></acl_target></acls>`,
);
const role = {
  id: "role-1",
  users: ["user-1"],
  groups: [],
  permissions: [{ access: "read", xpath: "/cib" }] as const,
};

/** The same, with an alert. */
const alerted = changed(
  "</tags>",
  `</tags><alerts><alert id="alert-1" path="/a"><instance_attributes id="alert-1-options"><nvpair id="alert-1-x" name="x" value="1"/>` +
    `</instance_attributes><recipient id="recipient-1" value="a"/></alert></alerts>`,
);

const tagged = { id: "tag-1", resources: ["named-1", "third-1"] };

const on = (cib: Cib, commands: readonly PcsCommand[]): CommandCase => ({ to: cib.text, commands });

const found = (cib: Cib, id: string): Primitive => cib.primitives.get(id)!;

const group = (members: readonly string[], meta = {}) => ({ id: "group-1", members, meta });

const hot = { id: "mail-1", members: ["address-1", "unit-1"], meta: {}, standby: "hot" as const };
const standing = changed(
  /<primitive id="unit-1".*>/,
  `<clone id="unit-1-clone"><primitive id="unit-1" class="systemd" type="nginx"/></clone>`,
  startText.replace(
    "<constraints>",
    `<constraints><rsc_colocation id="c-1" rsc="address-1" with-rsc="unit-1-clone" score="INFINITY"/>` +
      `<rsc_order id="o-1" first="unit-1-clone" then="address-1"/>`,
  ),
);

let count = 0;
const constraint = (kind: DeclaredConstraint["kind"], attributes: Record<string, string>) =>
  planConstraint(start, { kind, id: `new-${(count += 1)}`, attributes });

const defaults = (
  of: "resources" | "operations",
  id: string,
  more: Partial<DeclaredDefaults> = {},
  previous?: DeclaredDefaults,
) => planDefaults(start, { of, id, values: {}, ...more }, previous, true);

const level = (id: string, devices: string[], previous?: string[]) =>
  planFencingLevel(
    start,
    { id, target: { node: "node-02" }, level: 1, devices },
    previous && { id, target: { node: "node-01" }, level: 1, devices: previous },
    true,
    () => true,
  );

const node = (cib: Cib, attributes: Record<string, string>, utilization: Record<string, string>) =>
  planNodeSettings(cib, {
    what: "new-1",
    node: "node-01",
    adopts: true,
    attributes,
    utilization,
    modes: { standby: true },
  }).commands;

const properties = (cib: Cib, values: Record<string, string>, gone = {}) =>
  planClusterProperties(cib, { what: "new-1", values, adopts: true }, { values: gone, before: {} }).commands;

/** A node with two sets of attributes, which both say where it stands. */
const twice = changed(
  `<node id="1" uname="node-01">`,
  `<node id="1" uname="node-01"><instance_attributes id="more-1"><nvpair id="more-1-rack" name="rack" value="a"/></instance_attributes>`,
);

const twoSets = changed("</crm_config>", `<cluster_property_set id="more-1"/></crm_config>`);

const stickiness = (id: string, value: string): string =>
  `<meta_attributes id="${id}"><nvpair id="${id}-0" name="resource-stickiness" value="${value}"/></meta_attributes>`;

const sticky = changed(
  `<primitive id="first-1" class="ocf" provider="pacemaker" type="Dummy"/>`,
  stickiness("m-1", "100") +
    `<primitive id="first-1" class="ocf" provider="pacemaker" type="Dummy">${stickiness("m-2", markedStickiness)}</primitive>`,
);

const marked = changed(
  `<primitive id="second-1" class="ocf" provider="pacemaker" type="Dummy"/>`,
  `<primitive id="second-1" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="m-1">` +
    Object.entries(hotToColdMeta("group-1"))
      .map(([name, value], index) => `<nvpair id="m-1-${index}" name="${name}" value="${value}"/>`)
      .join("") +
    `</meta_attributes></primitive>`,
);

export interface CommandCase {
  /** The configuration to which the commands are applied. */
  readonly to: string;
  /** In the words in which they reach a node. */
  readonly commands: readonly PcsCommand[];
}

const spelled = (commands: readonly PcsCommand[]): readonly PcsCommand[] =>
  commands.map((command) => toStonithCommand(command, (id) => isFencingDevice(start.primitives.get(id))));

/** By what it is for. */
export const commandCases: Readonly<Record<string, CommandCase>> = Object.fromEntries(
  Object.entries<readonly PcsCommand[] | CommandCase>({
    "a primitive is made": planPrimitive(
      start,
      primitive("new-1", {
        options: { state: "/run/new" },
        operations: { monitor: { interval: "30s" }, start: { timeout: "90s" } },
        meta: { priority: "1" },
        utilization: { memory: "64" },
        group: "group-1",
      }),
    ),
    "a fencing device is made": planPrimitive(
      start,
      primitive("new-1", {
        agents: ["stonith:fence_lab"],
        options: { switch: "a" },
        operations: { monitor: { interval: "30s" } },
        meta: { priority: "1" },
      }),
    ),
    "options change": [...update(start, "alone-1", { options: { state: "/run/other" } })],
    "options change, where there are several sets, a shared one, or a template": on(templated, [
      ...update(start, "several-1", { options: { fake: "b" } }),
      ...planPrimitive(start, primitive("several-1"), { ...adoptedPrimitiveBaseline, options: { state: "" } }),
      ...update(templated, "made-1", { options: { fake: "b" } }),
    ]),
    "a fencing device's options, operations or meta attributes change": [
      ...planPrimitive(
        start,
        primitive("device-1", {
          agents: ["stonith:fence_lab"],
          options: { switch: "b" },
          operations: { monitor: { interval: "20s" } },
          meta: { priority: "1" },
        }),
        adoptedPrimitiveBaseline,
      ),
    ],
    "an operation changes": [
      ...update(start, "alone-1", { operations: { monitor: { interval: "20s" }, stop: { timeout: "9s" } } }),
    ],
    "an operation changes, where there are several of its name, or something is nested in it": update(
      start,
      "several-1",
      { operations: { monitor: { interval: "30s" } } },
    ),
    "an operation has no longer what was declared of it, where there are several of its name, or something is nested in it":
      on(
        stopping,
        planPrimitive(
          stopping,
          primitive("several-1"),
          primitive("several-1", { operations: { monitor: { "on-fail": "stop" } } }),
        ),
      ),
    "an operation changes that a template has": on(
      templated,
      update(templated, "made-1", { operations: { monitor: { interval: "30s" } } }),
    ),
    "meta attributes change": [
      ...update(start, "alone-1", { meta: { priority: "1" } }),
      ...planGroup(start, group(["first-1", "second-1", "third-1"], { priority: "1" }), group([])),
      ...planClone(start, { id: "clone-1", content: "cloned-1", meta: { interleave: "true" } }, { meta: {} }),
    ],
    "meta attributes change, where there are several sets, a shared one, or a template": [
      ...update(start, "several-1", { meta: { priority: "2" } }),
      ...planClone(
        start,
        { id: "mixed-1", content: "content-1", meta: { priority: "2" } },
        { meta: { interleave: "true" } },
      ),
    ],
    "what it takes of a node's capacity changes": update(start, "alone-1", { utilization: { memory: "64" } }),
    "a service gets another unit": [changeAgentType("unit-1", "systemd", "other")],
    "a primitive goes that nothing names": [deletePrimitiveCommand(start, "alone-1")],
    "a primitive goes that something names, or out of a group": [
      ...removeFromTagsCommands(start, "named-1"),
      deletePrimitiveCommand(start, "named-1"),
      ...removeFromTagsCommands(start, "third-1"),
      deletePrimitiveCommand(start, "third-1"),
    ],
    "a fencing device goes": [deletePrimitiveCommand(start, "device-1")],
    "a primitive goes, where any primitive has a template": on(
      templated,
      deletePrimitiveByXPathCommands(templated, "named-1"),
    ),
    "a fencing device goes, where any primitive has a template": on(
      leveled,
      deletePrimitiveByXPathCommands(leveled, "device-1"),
    ),
    "a group is made": planGroup(start, { id: "new-1", members: ["alone-1", "address-1"], meta: { priority: "1" } }),
    "a member comes, goes, or moves in its group": [
      ...planGroup(start, group(["alone-1", "third-1", "second-1", "first-1"]), group([])),
      ...removeMembersCommands(start, start.groups.get("group-1")!, ["second-1"]),
    ],
    "a replaced member returns to its place": [
      ...planPrimitive(start, primitive("new-1", { group: "group-1" })),
      ...restoreGroupPosition(start, "new-1", {
        ...group(["first-1", "new-1", "second-1", "third-1"]),
        disabled: ["new-1"],
      }),
    ],
    "a group goes": ungroupCommands(start, start.groups.get("group-1")!),
    "a group goes, where any primitive has a template": on(
      templated,
      ungroupCommands(templated, templated.groups.get("group-1")!),
    ),
    "a clone is made": planClone(start, { id: "new-1", content: "alone-1", meta: { interleave: "true" } }, undefined),
    "a clone goes": planCloneDeletion(start, "clone-1"),
    "a clone goes, where any primitive has a template": on(
      templated,
      uncloneCommands(templated, templated.clones.get("clone-1")!),
    ),
    "a stack comes to stand by hot": planGroupOrHotStandby(start, hot, undefined),
    "a hot stack becomes a group": on(
      standing,
      planGroupOrHotStandby(standing, { id: "mail-1", members: hot.members, meta: {} }, hot),
    ),
    "a constraint is made": [
      ...constraint("location", { rsc: "alone-1", node: "node-01", score: "INFINITY" }),
      ...constraint("colocation", { rsc: "alone-1", "with-rsc": "named-1" }),
      ...constraint("order", { first: "alone-1", then: "named-1" }),
      ...constraint("ticket", { rsc: "alone-1", ticket: "site" }),
    ],
    "a constraint changes": planConstraint(
      start,
      { kind: "location", id: "location-1", attributes: { rsc: "named-1", node: "node-01", score: "20" } },
      { attributes: {} },
    ),
    "a constraint goes": planConstraintDeletion(start, "location", "location-1"),
    "constraints and permissions go with what they name": deleteReferencesCommands("named-1"),
    "a fencing level is made or changes": level("new-1", ["device-1"]),
    "a fencing level goes, or gets another node or number": [
      ...level("new-1", ["device-1"], ["device-1"]),
      ...planFencingLevelDeletion(start, {
        id: "level-1",
        target: { node: "node-01" },
        level: 1,
        devices: [],
      }),
    ],
    "a tag is made, or names more": planTag(start, tagged, undefined, true),
    "a tag names less": planTag(start, tagged, { id: "tag-1", resources: ["second-1"] }, true),
    "a tag goes": planTagDeletion(start, { id: "tag-1", resources: ["named-1", "second-1"] }).commands,
    "a role is made, or changes": on(
      guarded,
      planAclRole(guarded, { ...role, permissions: [{ access: "write", xpath: "//node" }] }, role, true),
    ),
    "a user or a group gets a role": on(
      guarded,
      planAclRole(guarded, { ...role, users: ["user-1", "user-2"], groups: ["users-1"] }, role, true),
    ),
    "a user loses a role, and goes with the last one": on(
      guarded,
      planAclRole(guarded, { ...role, users: [] }, role, true),
    ),
    "a role goes, from all who have it": on(guarded, planAclRoleDeletion(guarded, role).commands),
    "an alert is made, or changes": on(
      alerted,
      planAlert(
        alerted,
        {
          id: "alert-1",
          path: "/a",
          options: { y: "1" },
          meta: {},
          recipients: [{ value: "b", options: {}, meta: {} }],
        },
        {
          id: "alert-1",
          path: "/a",
          options: { x: "1" },
          meta: {},
          recipients: [{ value: "a", options: {}, meta: {} }],
        },
        true,
      ),
    ),
    "an alert goes": on(
      alerted,
      planAlertDeletion(alerted, {
        id: "alert-1",
        path: "/a",
        options: { x: "1" },
        meta: {},
        recipients: [{ value: "a", options: {}, meta: {} }],
      }).commands,
    ),
    "cluster properties": properties(start, { "no-quorum-policy": "freeze" }, { "stonith-enabled": "false" }),
    "cluster properties, where there are several sets": on(
      twoSets,
      properties(twoSets, { "no-quorum-policy": "freeze" }, { "stonith-enabled": "false" }),
    ),
    "a set of defaults is made": [
      ...defaults("resources", "new-1", {
        values: { "resource-stickiness": "100" },
        rule: "resource ocf:heartbeat:IPaddr2",
        score: "1",
      }),
      ...defaults("operations", "new-2", { values: { timeout: "60s" }, rule: "op monitor" }),
    ],
    "values of a set of defaults change": [
      ...defaults("resources", "stay-1", { values: { "resource-stickiness": "100" } }),
      ...defaults("operations", "patience-1", { values: { timeout: "60s" } }),
    ],
    "the score of a set of defaults changes": defaults("resources", "stay-1", { score: "5" }),
    "the rule of a set of defaults changes": defaults("resources", "stay-1", {
      rule: "resource ocf:heartbeat:IPaddr2",
    }),
    "a set of defaults goes": [
      ...planDefaultsDeletion(start, { of: "resources", id: "stay-1", values: { "resource-stickiness": "1" } })
        .commands,
      ...planDefaultsDeletion(start, { of: "operations", id: "patience-1", values: { timeout: "30s" } }).commands,
    ],
    "attributes, modes and capacity of a node": node(start, { rack: "a" }, { memory: "4096" }),
    "a remote or guest node gets its first attribute or capacity": on(start, [addRemoteNode("remote-01")]),
    "an attribute of a node, where several sets of it hold the name": on(
      twice,
      ["c", undefined].flatMap(
        (rack) =>
          planNodeSettings(
            twice,
            {
              what: "new-1",
              node: "node-01",
              adopts: true,
              modes: {},
              attributes: rack ? { rack } : {},
              utilization: {},
            },
            { attributes: { values: { rack: "b" }, before: {} }, utilization: { values: {}, before: {} } },
          ).commands,
      ),
    ),
    "what is to wait or to stop gets our marks": holdStoppedCommands(start, "alone-1"),
    "the same, where other meta attributes would hide them": [
      setMarks(start, found(start, "several-1"), { "target-role": "Stopped", "pulumi-staged": "several-1" }),
    ],
    "our marks go": on(marked, [
      ...releaseHeldStoppedCommands(["alone-1", "named-1"]),
      ...clearHotToColdCommands(marked, ["second-1"]),
    ]),
    "a default stickiness yields to that of its group": on(
      sticky,
      planYieldingStickiness(sticky, [["resource", "meta", "group-1", "resource-stickiness=100"]]),
    ),
    "preview, on its copy alone": [createPlaceholderPrimitive("new-1"), ...clearFailureRecords("alone-1")],
  }).map(([what, one]) => [
    what,
    "to" in one ? { to: one.to, commands: spelled(one.commands) } : { to: startText, commands: spelled(one) },
  ]),
);

/** The words that make it what it is, without what it is about: `pcs resource update op`, `cibadmin --modify <op>`. */
export function formOf(command: readonly string[]): string {
  const [first = "", verb = ""] = command;
  if (first !== cibadminWord) return ["pcs", ...command.filter(isWord)].join(" ");
  const xml = command.find((word) => word.startsWith("<"));
  return [first, verb, ...(xml === undefined ? [] : [pathOf(xml)])].join(" ");
}

/** Names of operations are none of pcs's words. */
const operations = ["monitor", "start", "stop"];

function isWord(word: string): boolean {
  return /^(--)?[a-z]+(-[a-z]+)*$/.test(word) && !operations.includes(word);
}

/** `<a><b>`: the nesting of the elements, without repetitions. */
function pathOf(xml: string): string {
  const names = [...xml.matchAll(/<([\w-]+)[^>]*?(\/?)>/g)];
  const end = names.findIndex(([, , slash]) => slash === "/");
  return names
    .slice(0, end < 0 ? 1 : end + 1)
    .map(([, name]) => `<${name}>`)
    .join("");
}
