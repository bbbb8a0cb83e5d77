/** Parses OCF metadata, and validates agent options, cluster options and meta attributes. */
import { parseDuration, parseBoolean, type Values } from "./values";
import { child, children, parseXml, type XmlElement } from "./xml";

/** A parameter as described in a resource agent's metadata. */
export interface AgentParameter {
  readonly isRequired: boolean;
  /** Whether the agent can apply a new value by a reload, without a restart of the resource. */
  readonly isReloadable: boolean;
  readonly isDeprecated: boolean;
  /** The parameters that replace this deprecated one. Empty if there are none. */
  readonly replacedWith: readonly string[];
  /** The type in the agent's metadata, such as "string", "integer", "boolean" or "select". */
  readonly type: string;
  /** The allowed values, if the type is "select". */
  readonly choices: readonly string[];
}

/** An agent's parameters by name. */
export type AgentMetadata = ReadonlyMap<string, AgentParameter>;

/**
 * Parses the parameters in the output of `crm_resource --show-metadata`.
 *
 * @returns undefined if the text is not resource agent metadata.
 */
export function parseAgentMetadata(text: string): AgentMetadata | undefined {
  const root = parseIfXml(text);
  if (root?.name !== "resource-agent") return undefined;
  return parseParameters(root);
}

/**
 * An action in an agent's metadata, with the attributes that the agent recommends, such as `interval`, `timeout` and
 * `role`.
 */
export interface AgentAction {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string>>;
}

/**
 * Parses the actions in the output of `crm_resource --show-metadata`. Returns an empty list if the text is not agent
 * metadata.
 */
export function parseAgentActions(text: string): AgentAction[] {
  const root = parseIfXml(text);
  return children(child(root, "actions"), "action").map(({ attributes: { name = "", ...attributes } }) => ({
    name,
    attributes,
  }));
}

/**
 * Parses the metadata of Pacemaker's cluster options. The text is the output of `crm_attribute --list-options` or,
 * before Pacemaker 2.1.8, the concatenated output of the daemons' `metadata` commands.
 */
export function parseClusterOptionMetadata(text: string): AgentMetadata {
  const documents = text.match(/<resource-agent[\s>][\s\S]*?<\/resource-agent>/g);
  return new Map((documents ?? []).flatMap((document) => [...(parseAgentMetadata(document) ?? [])]));
}

function parseParameters(root: XmlElement): AgentMetadata {
  const parameters = children(child(root, "parameters"), "parameter");
  /** Fence agents declare a replacement on the new parameter, in its `obsoletes` attribute. */
  const successorsOf = (oldName: string): string[] =>
    parameters.flatMap(({ attributes: { name, obsoletes } }) =>
      name !== undefined && obsoletes === oldName ? [name] : [],
    );
  return new Map(
    parameters.map((parameter) => {
      const { name = "", required, reloadable } = parameter.attributes;
      const deprecated = child(parameter, "deprecated");
      const content = child(parameter, "content");
      return [
        name,
        {
          isRequired: parseBoolean(required ?? "") === true,
          isReloadable: parseBoolean(reloadable ?? "") === true,
          isDeprecated: deprecated !== undefined || parseBoolean(parameter.attributes.deprecated ?? "") === true,
          replacedWith: [
            ...children(deprecated, "replaced-with").flatMap(({ attributes }) => attributes.name ?? []),
            ...successorsOf(name),
          ],
          type: parameterType(content),
          choices: children(content, "option").flatMap(({ attributes }) => attributes.value ?? []),
        },
      ];
    }),
  );
}

/**
 * Returns a parameter's declared type, or "string" if the agent's own default is not of that type. For example,
 * ocf:pacemaker:ping declares an integer whose default is "5s".
 */
function parameterType(content: XmlElement | undefined): string {
  const { type = "string", default: defaultValue = "" } = content?.attributes ?? {};
  return !/^$|INFINITY$/.test(defaultValue) && expectedAgentValue({ type, choices: [] }, defaultValue) !== undefined
    ? "string"
    : type;
}

/** The options that every agent of the resource-agents package accepts, but that none lists in its metadata. */
const implicitAgentOptions = /^trace_(ra|file)$/;

/**
 * The options of a fencing device that Pacemaker interprets itself, or that it passes to the agent, such as the node
 * name in "port" and the operation in "action".
 */
const implicitFencingOptions = /^(pcmk_\w+|priority|provides|stonith-timeout|action|port|plug|nodename)$/;

/**
 * Validates options against an agent's metadata, and returns one message for each problem. The messages never include a
 * value, because it may be a secret.
 *
 * @param currentOptions The options that the resource has in the CIB, or undefined for a new resource. As in pcs, only
 *   changes are validated, so an existing resource stays valid if a later version of the agent is stricter.
 */
export function validateAgentOptions(
  metadata: AgentMetadata,
  options: Readonly<Record<string, string>>,
  isFencing = false,
  currentOptions?: Readonly<Record<string, string>>,
): string[] {
  const implicitOptions = isFencing ? implicitFencingOptions : implicitAgentOptions;
  const current = currentOptions ?? {};
  /** Whether `values` has the option, either by its name or by a deprecated name that the resource already uses. */
  const hasOption = (values: Readonly<Record<string, string>>, name: string) =>
    name in values ||
    Object.keys(values).some((key) => key in current && metadata.get(key)?.replacedWith.includes(name));
  const missing = [...metadata]
    // Fence agents also mark the deprecated name of a required parameter as required.
    .filter(([, { isRequired, isDeprecated }]) => isRequired && !isDeprecated)
    .filter(([name]) => !hasOption(options, name) && (!currentOptions || hasOption(current, name)))
    .filter(([name]) => !(isFencing && implicitOptions.test(name)))
    .map(([name]) => `${name} is missing: the agent requires it`);
  const invalid = Object.entries(options).flatMap(([name, value]) => {
    if (current[name] === value) return [];
    const parameter = metadata.get(name);
    if (!parameter)
      return name in current || implicitOptions.test(name)
        ? []
        : [`${name} is not a parameter of the agent: check the spelling`];
    const { isDeprecated, replacedWith } = parameter;
    if (isDeprecated && !(name in current))
      return [
        `${name} is deprecated: ${replacedWith.length > 0 ? `use ${replacedWith.join(" or ")}` : "leave it out"}`,
      ];
    const expected = expectedAgentValue(parameter, value);
    return expected === undefined || extraValidValues[name]?.test(value) ? [] : [`${name} must be ${expected}`];
  });
  return [...missing, ...invalid];
}

/**
 * Values that are valid although they do not fit the declared type. Filesystem's force_unmount accepts "safe", but is
 * declared as a boolean in resource-agents 4.12. A negative watchdog timeout makes Pacemaker calculate the timeout.
 */
const extraValidValues: Readonly<Record<string, RegExp>> = {
  force_unmount: /^safe$/,
  "stonith-watchdog-timeout": /^-\d/,
  "fencing-watchdog-timeout": /^-\d/,
};

/** Returns undefined if `value` is valid for an agent parameter, and otherwise a description of the valid values. */
function expectedAgentValue(
  { type, choices }: Pick<AgentParameter, "type" | "choices">,
  value: string,
): string | undefined {
  if (type === "integer") return /^[+-]?\d+$/.test(value) ? undefined : "a whole number";
  if (type === "boolean") return parseBoolean(value) === undefined ? "true or false" : undefined;
  if (type === "select" && choices.length > 0)
    return choices.includes(value) ? undefined : `one of ${choices.join(", ")}`;
  return undefined;
}

/**
 * Returns undefined if `value` is valid for one of Pacemaker's own options, and otherwise a description of the valid
 * values. Any value is valid for an unknown type.
 */
export function expectedOptionValue(name: string, parameter: AgentParameter, value: string): string | undefined {
  if (extraValidValues[name]?.test(value)) return undefined;
  switch (parameter.type) {
    case "integer":
    case "score":
      return /^[+-]?(\d+|INFINITY)$/.test(value) ? undefined : "a whole number, INFINITY or -INFINITY";
    case "nonnegative_integer":
      return /^\+?(\d+|INFINITY)$/.test(value) ? undefined : "a whole number that is not negative";
    case "percentage":
      return /^\d+%$/.test(value) ? undefined : `a percentage, such as "80%"`;
    case "duration":
    case "time":
    case "timeout":
      return parseDuration(value) === undefined ? `a time with its unit, such as "30s"` : undefined;
    default:
      return expectedAgentValue(parameter, value);
  }
}

function parseIfXml(text: string): XmlElement | undefined {
  try {
    return parseXml(text);
  } catch {
    return undefined;
  }
}

// Validates the values of the meta attributes and operation attributes that Pacemaker defines. Other names are
// accepted, because Pacemaker stores and ignores them.

/** Maps an attribute name to its type, or to the list of its allowed values. */
type AttributeTypes = Readonly<Record<string, string | readonly string[]>>;

/** https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/resources.html#resource-meta-attributes */
const resourceMetaTypes: AttributeTypes = {
  priority: "score",
  critical: "boolean",
  "target-role": ["Stopped", "Started", "Promoted", "Unpromoted", "Master", "Slave"],
  "is-managed": "boolean",
  maintenance: "boolean",
  "resource-stickiness": "score",
  requires: ["nothing", "quorum", "fencing", "unfencing"],
  "migration-threshold": "score",
  "failure-timeout": "duration",
  "multiple-active": ["block", "stop_only", "stop_start", "stop_unexpected"],
  "allow-migrate": "boolean",
  "allow-unhealthy-nodes": "boolean",
};

/** https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/operations.html#operation-properties */
const operationAttributeTypes: AttributeTypes = {
  timeout: "duration",
  "start-delay": "duration",
  "on-fail": ["ignore", "block", "stop", "restart", "standby", "fence", "demote", "restart-container"],
  enabled: "boolean",
  "record-pending": "boolean",
};

type Validator = (values: Values) => [name: string, message: string][];

const createValidator =
  (types: AttributeTypes): Validator =>
  (values) =>
    Object.entries(values).flatMap(([name, value]) => {
      const type = types[name];
      if (type === undefined) return [];
      const expected = expectedOptionValue(name, toParameter(type), value);
      return expected === undefined ? [] : [[name, `is ${value}, but must be ${expected}`]];
    });

function toParameter(type: string | readonly string[]): AgentParameter {
  const isChoice = typeof type !== "string";
  return {
    isRequired: false,
    isReloadable: false,
    isDeprecated: false,
    replacedWith: [],
    type: isChoice ? "select" : type,
    choices: isChoice ? type : [],
  };
}

/** Validates a resource's meta attributes. Returns the name and an error message for each invalid value. */
export const validateResourceMeta = createValidator(resourceMetaTypes);

/** Validates an operation's attributes. Returns the name and an error message for each invalid value. */
export const validateOperationAttributes = createValidator(operationAttributeTypes);
