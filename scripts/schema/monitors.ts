/** The input `monitors`, which the plugin has in place of a list in `operations.monitor` (provider/src/cli/plugin/monitors.ts). */
import type { Property, TypeSpec } from "./types";

const attributes: TypeSpec = {
  type: "object",
  additionalProperties: { oneOf: [{ type: "string" }, { type: "number" }, { type: "boolean" }] },
};

const monitors: Property = {
  name: "monitors",
  isRequired: false,
  spec: {
    type: "array",
    items: attributes,
    description:
      "The attributes of several monitors, one per `role`. Use it instead of `operations.monitor`. A promotable clone needs one " +
      'for "Promoted" and one for "Unpromoted", with different intervals. A resource that is created with declared monitors ' +
      "gets none of the agent's own. A monitor that you remove from the list is deleted.",
  },
};

/** Types `operations` as a map of maps, as released SDKs have it, and adds `monitors` after it. */
export function withMonitorsInput(inputs: readonly Property[]): Property[] {
  return inputs.flatMap((input) => {
    if (input.name !== "operations") return [input];
    // The later paragraphs describe the list of TypeScript programs.
    const [summary] = (input.spec.description ?? "").split("\n\n");
    const spec = {
      type: "object",
      additionalProperties: attributes,
      description: `${summary} For one monitor per role, use \`monitors\`.`,
    };
    return [{ ...input, spec }, monitors];
  });
}
