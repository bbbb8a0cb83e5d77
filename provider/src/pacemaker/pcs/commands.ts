/** Builds the pcs and cibadmin commands that change a CIB. The functions return commands and do not run them. */
import { escapeXml } from "../../common/escapeXml";

/**
 * A command that changes a copy of the CIB. These commands never run against a live cluster. A pcs command is its
 * argument list without `pcs` and `-f FILE`, in syntax that pcs 0.10, 0.11 and 0.12 all accept. A change that pcs
 * cannot express is a cibadmin command, with "cibadmin" as its first word.
 */
export type PcsCommand = readonly string[] & {
  /**
   * Values in the command that must not appear in any message. If this is set, even to an empty list, the object that
   * the command changes may already contain secrets.
   */
  readonly secrets?: readonly string[];
  /** Whether the command deletes a resource or a reference to it. A transaction runs such commands last. */
  readonly deletesResource?: true;
  /** The marks that the command writes, if it does nothing else. A transaction merges such commands into one. */
  readonly clusterMarks?: Readonly<Record<string, string>>;
};

/** Marks the commands that delete a resource and the references to it. */
export function asResourceDeletion(commands: readonly PcsCommand[]): PcsCommand[] {
  return commands.map((command) => Object.assign([...command], command, { deletesResource: true } as const));
}

/** Returns a copy of the command that lists the values which must not appear in any message. */
export function withSecrets(command: PcsCommand, secrets: readonly string[]): PcsCommand {
  return Object.assign([...command], { secrets });
}

/** Formats a command for a message, as an operator would type it. Possible secrets are replaced with "...". */
export function formatCommand(command: PcsCommand): string {
  const { secrets = [] } = command;
  const words = command.map((word) => {
    // XML that was copied from the CIB may contain secrets that the command does not list.
    const mayContainSecret = secrets.length > 0 || /<(instance_attributes|recipient)\b/.test(word);
    if (mayContainSecret && word.startsWith("<")) return "...";
    const secret = secrets.find((value) => word.endsWith(`=${value}`));
    return secret === undefined ? word : `${word.slice(0, word.length - secret.length)}...`;
  });
  return [...(command[0] === cibadminWord ? [] : ["pcs"]), ...words].join(" ");
}

/** Like `formatCommand`, for an error. XML and the words beyond one line are left out, and no word is cut. */
export function summarizeCommand(command: PcsCommand): string {
  const words = command.map((word) => (word.startsWith("<") ? "..." : word));
  const format = (count: number): string => formatCommand(withSecrets(words.slice(0, count), command.secrets ?? []));
  const count = words.findIndex((_, index) => format(index + 1).length > 120);
  return count < 0 ? format(words.length) : `${format(count)} ...`;
}

const fencingAgentPrefix = "stonith:";

/**
 * Rewrites a "pcs resource" command on a fencing device as a "pcs stonith" command, and returns other commands
 * unchanged. pcs 0.12 requires this form, and all earlier versions accept it.
 */
export function toStonithCommand(command: PcsCommand, isDevice: (id: string) => boolean): PcsCommand {
  const [tool, verb = "", id = "", ...rest] = command;
  if (tool !== "resource") return command;
  const { secrets } = command;
  const keepSecrets = (words: readonly string[]): PcsCommand => (secrets ? withSecrets(words, secrets) : words);
  if (verb === "create" && rest[0]?.startsWith(fencingAgentPrefix))
    return keepSecrets(["stonith", "create", id, rest[0].slice(fencingAgentPrefix.length), ...rest.slice(1)]);
  if (!isDevice(id)) return command;
  if (verb === "meta") return keepSecrets(["stonith", "update", id, verb, ...rest]);
  if (verb === "delete")
    // From 0.11.10 and 0.12.1 on, pcs requires --force to delete the last fencing device.
    return keepSecrets(["stonith", verb, id, "--force"]);
  return verb === "update" ? keepSecrets(["stonith", verb, id, ...rest]) : command;
}

/**
 * The nodes that a fencing level applies to: one node, the nodes that match a name pattern, or those with a given node
 * attribute.
 */
export type FencingTarget =
  { readonly node: string } | { readonly pattern: string } | { readonly attribute: string; readonly value: string };

/** Creates or updates a fencing level with the given id. Uses cibadmin, because pcs before 0.12 cannot set the id. */
export function writeFencingLevel(
  id: string,
  target: FencingTarget,
  level: number,
  devices: readonly string[],
): PcsCommand {
  const [[name, value], ...otherTargetPairs] =
    "node" in target
      ? [["target", target.node] as const]
      : "pattern" in target
        ? [["target-pattern", target.pattern] as const]
        : [["target-attribute", target.attribute] as const, ["target-value", target.value] as const];
  const pairs = [
    ["id", id] as const,
    [name!, value!] as const,
    ...otherTargetPairs,
    ["index", `${level}`] as const,
    ["devices", devices.join(",")] as const,
  ].map(([key, text]) => `${key}="${escapeXml(text)}"`);
  return [
    cibadminWord,
    "--modify",
    "--allow-create",
    "--xml-text",
    `<configuration><fencing-topology><fencing-level ${pairs.join(" ")}/></fencing-topology></configuration>`,
  ];
}

/** Replaces the device list of a fencing level. */
export function changeFencingLevel(id: string, devices: readonly string[]): PcsCommand {
  return modify(
    `<configuration><fencing-topology><fencing-level id="${escapeXml(id)}" devices="${escapeXml(devices.join(","))}"/></fencing-topology></configuration>`,
  );
}

/** The first word of a cibadmin command. Any other command is run with pcs. */
export const cibadminWord = "cibadmin";

/** Formats values as the `name=value` arguments of pcs. An empty value makes pcs remove the attribute. */
function assignments(values: Readonly<Record<string, string>>): string[] {
  return Object.entries(values).map(([name, value]) => `${name}=${value}`);
}

export interface NewPrimitive {
  readonly id: string;
  readonly agent: string;
  readonly options: Readonly<Record<string, string>>;
  /**
   * Maps an operation name, such as `monitor`, to its attributes, such as `interval` and `timeout`. A list defines
   * several operations with that name.
   */
  readonly operations: Readonly<
    Record<string, Readonly<Record<string, string>> | readonly Readonly<Record<string, string>>[]>
  >;
  readonly meta: Readonly<Record<string, string>>;
}

/** Creates a primitive. pcs adds the agent's default operations for those that are not given. */
export function createPrimitive(primitive: NewPrimitive): PcsCommand {
  const meta = assignments(primitive.meta);
  const operations = Object.entries(primitive.operations)
    .flatMap(([name, definitions]) => [definitions].flat().map((attributes) => [name, ...assignments(attributes)]))
    .filter((words) => words.length > 1);
  return [
    "resource",
    "create",
    primitive.id,
    primitive.agent,
    ...assignments(primitive.options),
    ...(operations.length > 0 ? ["op", ...operations.flat()] : []),
    ...(meta.length > 0 ? ["meta", ...meta] : []),
  ];
}

export function setOptions(id: string, options: Readonly<Record<string, string>>): PcsCommand {
  return ["resource", "update", id, ...assignments(options)];
}

/**
 * Creates an operation, or replaces the first operation with that name. Pass all attributes, including the unchanged
 * ones.
 */
export function setOperation(id: string, operation: string, attributes: Readonly<Record<string, string>>): PcsCommand {
  return ["resource", "update", id, "op", operation, ...assignments(attributes)];
}

/**
 * Sets attributes of the operation with the given id. Uses cibadmin, because pcs would change the first operation with
 * the same name, and would drop its nested elements.
 */
export function changeOperation(id: string, attributes: Readonly<Record<string, string>>): PcsCommand {
  return modify(`<op${formatAttributes({ id, ...attributes })}/>`);
}

/**
 * Replaces an operation's XML in one step. Unlike `changeOperation`, this can also remove attributes and nested
 * elements.
 */
export function replaceOperation(id: string, xml: string): PcsCommand {
  return replaceByXPath(`/cib/configuration/resources//op[@id="${id}"]`, xml);
}

/** Sets a primitive's utilization attributes. Returns no command if `values` is empty. */
export function setUtilization(id: string, values: Readonly<Record<string, string>>): PcsCommand[] {
  return Object.keys(values).length === 0 ? [] : [["resource", "utilization", id, ...assignments(values)]];
}

/** Sets meta attributes of a primitive or a group. */
export function setMeta(id: string, meta: Readonly<Record<string, string>>): PcsCommand {
  return ["resource", "meta", id, ...assignments(meta)];
}

/**
 * Removes meta attributes from several primitives in one command, and deletes the sets that become empty. pcs would
 * need one command per primitive. Sets with a rule are not changed, and a set that an `id-ref` points to is never
 * deleted.
 *
 * @param companion Also removes the attribute `name` from each set that contains the attribute `besides`.
 */
export function clearMeta(
  ids: readonly string[],
  names: readonly string[],
  companion?: { readonly name: string; readonly besides: string },
): PcsCommand {
  const pairFilter = [
    ...names.map((name) => `@name="${name}"`),
    ...(companion ? [`(@name="${companion.name}" and ../nvpair/@name="${companion.besides}")`] : []),
  ].join(" or ");
  const sets = `//primitive[${anyOf("id", ids)}]/meta_attributes[not(rule)]`;
  return deleteByXPath(removalXPath(sets, pairFilter));
}

/** Removes a meta attribute with this value from the primitives for which the XPath `condition` holds. */
export function clearMetaValue(condition: string, name: string, value: string): PcsCommand {
  const sets = `//primitive[${condition}]/meta_attributes`;
  return deleteByXPath(removalXPath(sets, `@name="${name}" and @value="${value}"`));
}

/**
 * Removes instance or meta attributes from one resource, and deletes the sets that become empty. Sets with a rule and
 * sets that an `id-ref` points to are not changed.
 */
export function clearAttributes(
  elementName: string,
  id: string,
  setName: string,
  names: readonly string[],
): PcsCommand {
  const sets = `//${elementName}[@id="${id}"]/${setName}[not(rule) and not(@id=//@id-ref)]`;
  return deleteByXPath(removalXPath(sets, anyOf("name", names)));
}

/**
 * Returns an XPath that selects the `<nvpair>` elements that match `pairFilter` in the given sets. If a set contains
 * nothing else and no `id-ref` points to it, the whole set is selected instead.
 */
function removalXPath(sets: string, pairFilter: string): string {
  const setIsKept = `*[not(${pairFilter})] or @id=//@id-ref`;
  return `${sets}[nvpair[${pairFilter}] and not(${setIsKept})]` + ` | ${sets}[${setIsKept}]/nvpair[${pairFilter}]`;
}

/** Returns an XPath condition that is true if the attribute has any of the values. */
function anyOf(attribute: string, values: readonly string[]): string {
  return values.map((value) => `@${attribute}="${value}"`).join(" or ");
}

/** Deletes all elements that match the XPath. The command also succeeds if nothing matches. */
export function deleteByXPath(xpath: string): PcsCommand {
  // cibadmin requires --force with --delete-all.
  return [cibadminWord, "--delete-all", "--force", "--xpath", xpath];
}

/** Sets values in one attribute set of a resource, and creates the set if it does not exist. */
export function modifyResourceSet(
  elementName: string,
  id: string,
  setName: string,
  set: { readonly id: string; readonly score?: string },
  values: readonly { id: string; name: string; value: string }[],
): PcsCommand {
  const score = set.score === undefined ? "" : ` score="${set.score}"`;
  return modify(
    `<${elementName} id="${escapeXml(id)}"><${setName} id="${escapeXml(set.id)}"${score}>${formatPairs(values)}</${setName}></${elementName}>`,
  );
}

/** Sets cluster properties. An empty value removes the property. */
export function setProperties(values: Readonly<Record<string, string>>): PcsCommand {
  return ["property", "set", ...assignments(values)];
}

/** The id of the property set that holds our marks for the whole cluster. Pacemaker ignores their names. */
export const clusterMarksSetId = "pulumi-cluster-marks";

/** Sets marks of the cluster, and creates their set if it does not exist. The name of a mark is also its id. */
export function writeClusterMarks(marks: Readonly<Record<string, string>>): PcsCommand {
  const values = Object.entries(marks).map(([name, value]) => ({ id: name, name, value }));
  const set = `<cluster_property_set id="${clusterMarksSetId}">${formatPairs(values)}</cluster_property_set>`;
  return Object.assign(mergeInto("crm_config", set), { clusterMarks: marks });
}

/** Removes marks of the cluster, and their set if it becomes empty. */
export function removeClusterMarks(names: readonly string[]): PcsCommand {
  return deleteByXPath(removalXPath(`//crm_config/*[@id="${clusterMarksSetId}"]`, anyOf("name", names)));
}

/** Sets a cluster property in the set of our marks, where any other set overrides it. Its id is the mark. */
export function writeMarkedProperty(id: string, name: string, value: string): PcsCommand {
  const pair = formatPairs([{ id, name, value }]);
  return mergeInto("crm_config", `<cluster_property_set id="${clusterMarksSetId}">${pair}</cluster_property_set>`);
}

/** @param condition an XPath that must hold for the CIB at that point of the transaction */
export function removeMarkedProperty(id: string, condition?: string): PcsCommand {
  const set = `//crm_config/*[@id="${clusterMarksSetId}"]${condition === undefined ? "" : `[${condition}]`}`;
  return deleteByXPath(removalXPath(set, anyOf("id", [id])));
}

/** Sets a resource default in a set of its own, whose id is the mark. It has the lowest score, so any other set overrides it. */
export function writeMarkedDefault(id: string, name: string, value: string): PcsCommand {
  const pair = formatPairs([{ id: `${id}-${name}`, name, value }]);
  return mergeInto(
    "rsc_defaults",
    `<meta_attributes id="${escapeXml(id)}" score="-INFINITY">${pair}</meta_attributes>`,
  );
}

/** The set stays if an operator has added a value. `pcs resource defaults update` does that if there is no other set. */
export function removeMarkedDefault(id: string, name: string): PcsCommand {
  return deleteByXPath(removalXPath(`//rsc_defaults/*[@id="${id}"]`, anyOf("name", [name])));
}

/** Sets a mark of a node, in the set that pcs and crm_attribute use too. */
export function writeNodeMark(nodeId: string, name: string, value: string): PcsCommand {
  return mergeInto("nodes", `<node id="${escapeXml(nodeId)}">${formatNodeSet(`nodes-${nodeId}`, name, value)}</node>`);
}

/** Removes a mark of a node, and its set if that becomes empty. */
export function removeNodeMark(nodeId: string, name: string): PcsCommand {
  return deleteByXPath(removalXPath(`//nodes/node[@id="${nodeId}"]/instance_attributes`, anyOf("name", [name])));
}

/** Sets a mark in the status section. Pacemaker removes it when the node leaves the cluster. */
export function writeTransientNodeMark(nodeId: string, name: string): PcsCommand {
  const id = escapeXml(nodeId);
  const attributes = `<transient_attributes id="${id}">${formatNodeSet(`status-${nodeId}`, name, "true")}</transient_attributes>`;
  return modify(`<node_state id="${id}">${attributes}</node_state>`, "--scope", "status");
}

export function removeTransientNodeMark(nodeId: string, name: string): PcsCommand {
  return deleteByXPath(`//node_state[@id="${nodeId}"]/transient_attributes//nvpair[@name="${name}"]`);
}

function formatNodeSet(id: string, name: string, value: string): string {
  return `<instance_attributes id="${escapeXml(id)}">${formatPairs([{ id: `${id}-${name}`, name, value }])}</instance_attributes>`;
}

/** Sets values in an attribute set that is a direct child of a configuration section, such as `crm_config`. */
export function modifySectionSet(
  section: string,
  setName: string,
  setId: string,
  values: readonly { id: string; name: string; value: string }[],
): PcsCommand {
  return modify(`<${setName} id="${escapeXml(setId)}">${formatPairs(values)}</${setName}>`, "--scope", section);
}

/** Adds a remote or guest node to `<nodes>`. The entry is needed to store the node's attributes and utilization. */
export function addRemoteNode(node: string): PcsCommand {
  const name = escapeXml(node);
  return mergeInto("nodes", `<node id="${name}" uname="${name}" type="remote"/>`);
}

/** Sets a node attribute. An empty value removes the attribute, which must exist in that case. */
export function setNodeAttribute(node: string, name: string, value: string): PcsCommand {
  return ["node", "attribute", node, `${name}=${value}`];
}

/** Changes the value of the `<nvpair>` with the given id, anywhere in the CIB. */
export function changeNvpair(id: string, value: string): PcsCommand {
  return modify(`<nvpair id="${escapeXml(id)}" value="${escapeXml(value)}"/>`);
}

/**
 * Sets a node's utilization attributes (its capacity). An empty value removes the attribute. Returns no command if
 * `values` is empty.
 */
export function setNodeUtilization(node: string, values: Readonly<Record<string, string>>): PcsCommand[] {
  return Object.keys(values).length === 0 ? [] : [["node", "utilization", node, ...assignments(values)]];
}

/** Selects resource defaults (`rsc_defaults`) or operation defaults (`op_defaults`). */
export type DefaultsScope = "resources" | "operations";

const defaultsSetArgs = (scope: DefaultsScope): string[] => [
  ...(scope === "resources" ? ["resource"] : ["resource", "op"]),
  "defaults",
  "set",
];

export interface NewDefaults {
  readonly of: DefaultsScope;
  readonly id: string;
  readonly values: Readonly<Record<string, string>>;
  /** A rule in pcs syntax, such as "resource ocf:heartbeat:IPaddr2". */
  readonly rule?: string | undefined;
  readonly score?: string | undefined;
}

/** Creates a set of resource defaults or operation defaults. */
export function createDefaults(set: NewDefaults): PcsCommand {
  const { of, id, values, rule, score } = set;
  return [
    ...defaultsSetArgs(of),
    "create",
    `id=${id}`,
    ...(score === undefined ? [] : [`score=${score}`]),
    "meta",
    ...assignments(values),
    ...(rule === undefined ? [] : ["rule", rule]),
  ];
}

/** Sets values in a set of defaults. An empty value removes the attribute. */
export function setDefaults(scope: DefaultsScope, id: string, values: Readonly<Record<string, string>>): PcsCommand {
  return [...defaultsSetArgs(scope), "update", id, "meta", ...assignments(values)];
}

export function deleteDefaults(scope: DefaultsScope, id: string): PcsCommand {
  return [...defaultsSetArgs(scope), "delete", id];
}

/** Changes the score of an attribute set. Uses cibadmin, because pcs cannot change the score. */
export function changeSetScore(section: string, setName: string, id: string, score: string): PcsCommand {
  return modify(`<${setName} id="${escapeXml(id)}" score="${escapeXml(score)}"/>`, "--scope", section);
}

/**
 * Adds an operation, given as XML, to the primitive itself. Operations from a template or an `id-ref` are not changed.
 */
export function addOperation(resource: string, xml: string): PcsCommand {
  return modify(`<primitive id="${escapeXml(resource)}"><operations>${xml}</operations></primitive>`);
}

/** Adds members to a group, at the end or at the given position. Creates the group if it does not exist. */
export function addToGroup(
  group: string,
  members: readonly string[],
  position?: { after: string } | { before: string },
): PcsCommand {
  const positionArgs =
    position === undefined ? [] : "after" in position ? ["--after", position.after] : ["--before", position.before];
  return ["resource", "group", "add", group, ...positionArgs, ...members];
}

export function removeFromGroup(group: string, members: readonly string[]): PcsCommand {
  return ["resource", "group", "remove", group, ...members];
}

/** Creates a clone with the id `clone` of a primitive or group. */
export function cloneResource(id: string, clone: string): PcsCommand {
  return ["resource", "clone", id, clone];
}

/** Removes a clone and keeps the primitive or group inside it. */
export function uncloneResource(id: string): PcsCommand {
  return ["resource", "unclone", id];
}

/**
 * Creates a colocation or order constraint. Uses cibadmin, because the syntax for scores and kinds differs between pcs
 * versions.
 */
export function createConstraint(
  name: "rsc_colocation" | "rsc_order",
  attributes: Readonly<Record<string, string>>,
): PcsCommand {
  return createIn("constraints", `<${name}${formatAttributes(attributes)}/>`);
}

/** Creates any type of constraint from its XML. */
export function addConstraint(xml: string): PcsCommand {
  return createIn("constraints", xml);
}

/** Replaces a constraint's XML in one step. */
export function replaceConstraint(id: string, xml: string): PcsCommand {
  return replaceByXPath(`/cib/configuration/constraints/*[@id="${id}"]`, xml);
}

/** Removes a group and keeps its members. */
export function dissolveGroup(group: string): PcsCommand {
  return ["resource", "ungroup", group];
}

export function deleteResource(id: string): PcsCommand {
  return ["resource", "delete", id];
}

/**
 * Removes a resource's operation history and fail counts from a copy of the CIB, as `crm_resource --cleanup` does on a
 * live cluster.
 */
export function clearFailureRecords(id: string): PcsCommand[] {
  return [
    deleteByXPath(`//lrm_resource[@id="${id}"]`),
    deleteByXPath(
      `//transient_attributes//nvpair[starts-with(@name,"fail-count-${id}#") or starts-with(@name,"last-failure-${id}#")]`,
    ),
  ];
}

/** Creates a Dummy primitive in a copy of the CIB, as a placeholder for a primitive that does not exist yet. */
export function createPlaceholderPrimitive(id: string): PcsCommand {
  return createIn("resources", `<primitive id="${escapeXml(id)}" class="ocf" provider="pacemaker" type="Dummy"/>`);
}

/**
 * Deletes a top-level primitive that nothing refers to. This is faster than pcs 0.11, which runs cibadmin a dozen times
 * to search for references.
 */
export function deleteUnreferencedPrimitive(id: string): PcsCommand {
  return [cibadminWord, "--delete", "--xpath", `/cib/configuration/resources/primitive[@id="${id}"]`];
}

/**
 * Replaces the element that the XPath selects with the given XML. The replacement is one step, so references to a
 * resource in the new XML stay valid throughout.
 */
export function replaceByXPath(xpath: string, xml: string): PcsCommand {
  return [cibadminWord, "--replace", "--force", "--xpath", xpath, "--xml-text", xml];
}

/**
 * Adds resources to a tag, and creates the tag if it does not exist. One command covers both cases, because any tag is
 * deleted when it loses its last resource.
 */
export function writeTag(id: string, resources: readonly string[]): PcsCommand {
  const references = resources.map((resource) => `<obj_ref id="${escapeXml(resource)}"/>`);
  return mergeInto("tags", `<tag id="${escapeXml(id)}">${references.join("")}</tag>`);
}

/** An attribute set to write to an alert or to an alert recipient. */
export interface AlertAttributeSet {
  readonly kind: "instance_attributes" | "meta_attributes";
  readonly id: string;
  readonly pairs: readonly { id: string; name: string; value: string }[];
}

/** The parts of an alert, or of an alert recipient, that `writeAlert` writes. */
export interface AlertElement {
  readonly id: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly description?: string | undefined;
  readonly sets: readonly AlertAttributeSet[];
}

/**
 * Creates an alert with its recipients, or updates the given parts. Uses cibadmin, because pcs needs separate commands
 * for the alert and for each recipient, and their ids would have to be queried first.
 */
export function writeAlert(alert: AlertElement, recipients: readonly AlertElement[]): PcsCommand {
  const renderElement = (tag: string, { id, attributes, description, sets }: AlertElement, inner = ""): string =>
    `<${tag}${formatAttributes({ id, ...attributes, description })}>` +
    sets
      .map(({ kind, id: set, pairs }) => `<${kind}${formatAttributes({ id: set })}>${formatPairs(pairs)}</${kind}>`)
      .join("") +
    `${inner}</${tag}>`;
  const inner = recipients.map((recipient) => renderElement("recipient", recipient)).join("");
  return withSecrets(
    mergeInto("alerts", renderElement("alert", alert, inner)),
    // Treat all instance attribute values as secrets, because this function cannot tell which of them are.
    [alert, ...recipients].flatMap(({ sets }) =>
      sets.flatMap(({ kind, pairs }) => (kind === "instance_attributes" ? pairs.map(({ value }) => value) : [])),
    ),
  );
}

/**
 * A permission of an ACL role. It applies either to the elements that match `xpath` or to the object with the id
 * `reference`.
 */
export interface AclPermission {
  readonly access: "read" | "write" | "deny";
  readonly xpath?: string | undefined;
  readonly reference?: string | undefined;
}

/** The CIB element that assigns ACL roles to a user (`acl_target`) or to a group (`acl_group`) of the nodes. */
export type AclSubject = "acl_target" | "acl_group";

/**
 * Adds permissions to an ACL role, and creates the role if it does not exist. Uses cibadmin, because pcs cannot change
 * a role's description.
 */
export function writeAclRole(
  id: string,
  description: string | undefined,
  permissions: readonly (AclPermission & { readonly id: string })[],
): PcsCommand {
  const inner = permissions.map(
    ({ id: permissionId, access, xpath, reference }) =>
      `<acl_permission${formatAttributes({ id: permissionId, kind: access, xpath, reference })}/>`,
  );
  return mergeInto("acls", `<acl_role${formatAttributes({ id, description })}>${inner.join("")}</acl_role>`);
}

/** Assigns an ACL role to a user or group, and adds the user or group to the CIB if it is missing. */
export function assignAclRole(kind: AclSubject, id: string, companion: string): PcsCommand {
  return mergeInto("acls", `<${kind} id="${escapeXml(id)}"><role id="${escapeXml(companion)}"/></${kind}>`);
}

/**
 * Removes a resource from a tag, or deletes the tag if this is its last resource. pcs 0.11 refuses to delete a tagged
 * resource.
 */
export function removeFromTag(tag: string, resource: string, isLast: boolean): PcsCommand {
  return isLast ? ["tag", "remove", tag] : ["tag", "update", tag, "remove", resource];
}

/**
 * Changes the class and type of a primitive's agent in place. pcs could only delete and re-create the primitive, which
 * would drop all references to it.
 */
export function changeAgentType(id: string, standard: string, type: string): PcsCommand {
  return modify(`<primitive id="${escapeXml(id)}" class="${escapeXml(standard)}" type="${escapeXml(type)}"/>`);
}

const modify = (xml: string, ...flags: string[]): PcsCommand => [cibadminWord, "--modify", ...flags, "--xml-text", xml];

/** Merges XML into a section of the configuration, and creates the elements that are missing. */
function mergeInto(section: string, xml: string): PcsCommand {
  return modify(`<configuration><${section}>${xml}</${section}></configuration>`, "--allow-create");
}

function createIn(section: string, xml: string): PcsCommand {
  return [cibadminWord, "--create", "--scope", section, "--xml-text", xml];
}

function formatAttributes(attributes: Readonly<Record<string, string | undefined>>): string {
  return Object.entries(attributes)
    .flatMap(([name, value]) => (value === undefined ? [] : [` ${name}="${escapeXml(value)}"`]))
    .join("");
}

function formatPairs(pairs: readonly { id: string; name: string; value: string }[]): string {
  return pairs.map(({ id, name, value }) => `<nvpair${formatAttributes({ id, name, value })}/>`).join("");
}
