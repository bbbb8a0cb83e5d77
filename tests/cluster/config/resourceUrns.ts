/** Looks up URNs in a project's state. */
import assert from "node:assert/strict";
import type { Project } from "../../../harness/cluster";

/** The URN of a resource by its Pulumi name. */
export async function urnOf(project: Project, name: string): Promise<string> {
  const found = (await project.resources()).find(({ urn }) => urn.endsWith(`::${name}`));
  assert.ok(found, `${name} is not in the state`);
  return found.urn;
}

export const urnsOf = (project: Project, names: readonly string[]) =>
  Promise.all(names.map((name) => urnOf(project, name)));
