/**
 * Makes the options of an adopted Primitive compile. The SDK has option types for well-known agents, and TypeScript
 * rejects an option that these types do not list.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { readNodeScript } from "../../common/nodeScripts";
import type { Inputs } from "./declaration";

const sdkFolder = join(__dirname, "../../resources/primitive");

/** The file with the option types: a declaration file in the installed package, or the source in the repository. */
const typesFile = existsSync(join(sdkFolder, "agentOptions.d.ts")) ? "agentOptions.d.ts" : "agentOptions.ts";

/** Options that every agent accepts. */
const commonOptions = ["trace_ra", "trace_file"];

interface CompilableOptions {
  readonly options: Inputs;
  /** Whether the options compile only if `agent` is cast to `string`. */
  readonly isAnyAgent: boolean;
}

/**
 * Moves the options that the agent's type does not list into a spread object, which TypeScript does not check for
 * excess properties. If the type lists none of the options, TypeScript rejects the spread too, so `isAnyAgent` is set
 * instead.
 */
export function makeOptionsCompile(agent: string, options: Inputs): CompilableOptions {
  const source = readNodeScript(sdkFolder, typesFile);
  const start = source.indexOf(`"${agent}": {`);
  if (start < 0) return { options, isAnyAgent: false };
  const agentType = source.slice(start, source.indexOf("};", start));
  const isTyped = (name: string) =>
    commonOptions.includes(name) || new RegExp(`\\n\\s*"?${name}"?\\?:`).test(agentType);
  const entries = Object.entries(options);
  const untyped = entries.filter(([name]) => !isTyped(name));
  if (untyped.length === 0 || untyped.length === entries.length) return { options, isAnyAgent: untyped.length > 0 };
  return {
    options: { ...Object.fromEntries(entries.filter(([name]) => isTyped(name))), "...": Object.fromEntries(untyped) },
    isAnyAgent: false,
  };
}
