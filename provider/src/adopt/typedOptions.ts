/** The options of agents that the class Primitive knows by name: a program that gives others does not compile. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { shipped } from "../common/nodeScripts";
import type { Inputs } from "./declaration";

const folder = join(__dirname, "../sdk");

/** As the package ships its types, or as they stand in the repository. */
const file = existsSync(join(folder, "agentOptions.d.ts"))
  ? "agentOptions.d.ts"
  : "agentOptions.ts";

/** Every agent takes these. */
const common = ["trace_ra", "trace_file"];

interface Typed {
  readonly options: Inputs;
  /** Whether they compile only where the agent is any text, and not this one. */
  readonly isAnyAgent: boolean;
}

/**
 * The same options. Those that the types do not know stand in an object of their own, which any may; but TypeScript refuses that
 * where it knows none of them.
 */
export function typedOptions(agent: string, options: Inputs): Typed {
  const text = shipped(folder, file);
  const start = text.indexOf(`"${agent}": {`);
  if (start < 0) return { options, isAnyAgent: false };
  const names = text.slice(start, text.indexOf("};", start));
  const isTyped = (name: string) =>
    common.includes(name) || new RegExp(`\\n\\s*"?${name}"?\\?:`).test(names);
  const entries = Object.entries(options);
  const others = entries.filter(([name]) => !isTyped(name));
  if (others.length === 0 || others.length === entries.length)
    return { options, isAnyAgent: others.length > 0 };
  return {
    options: {
      ...Object.fromEntries(entries.filter(([name]) => isTyped(name))),
      "...": Object.fromEntries(others),
    },
    isAnyAgent: false,
  };
}
