/** Gives a node the habits of another distribution's Postfix. */

import { readFileSync } from "node:fs";
import { join } from "node:path";

import { run } from "./command";
import type { NodePlan, Variant } from "./plan";

/** The command that applies a variant inside the root of a machine with this short name. */
export function variantCommand(variant: Variant, name: string): string[] {
  return ["sh", "-c", readFileSync(join(__dirname, "recipe", `${variant}.sh`), "utf8"), variant, `${name}.lab.example`];
}

/** The node must not have booted, so that its Postfix has never run. */
export async function applyVariant(root: string, node: NodePlan, variant: Variant): Promise<void> {
  await run(["chroot", root, ...variantCommand(variant, node.name)]);
}
