/**
 * Validates the values of the meta attributes and operation attributes that Pacemaker defines. Other names are
 * accepted, because Pacemaker stores and ignores them.
 */
import { expectedOptionValue, type AgentParameter } from "./metadata";
import type { Values } from "./values";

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
