/** A program in YAML: a folder without any node_modules, and the plugin somewhere else. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Lab } from "../../lab";
import { pathWith } from "../pulumiCli";
import { ensureLanguages } from "../pulumiCli/languages";
import { snapshotModules } from "./modules";
import { makeProject, type Project } from "./project";

/** The folder that the plugin is in. */
export const pluginFolder = (): string => join(snapshotModules(), "pulumi-pacemaker");

export interface YamlProgram {
  readonly resources: object;
  readonly outputs?: object;
}

export function writeYaml(project: Project, name: string, program: YamlProgram): void {
  // JSON is YAML.
  const text = JSON.stringify({
    name,
    runtime: "yaml",
    plugins: { providers: [{ name: "pacemaker", path: pluginFolder() }] },
    ...program,
  });
  writeFileSync(join(project.dir, "Pulumi.yaml"), text);
}

export async function makeYamlProject(
  test: TestContext,
  lab: Lab,
  name: string,
  program: YamlProgram,
): Promise<Project> {
  const { yaml } = await ensureLanguages(console.log);
  const project = await makeProject(test, lab, { program: "", name });
  for (const file of ["node_modules", "package.json", "index.js"]) rmSync(join(project.dir, file));
  project.env.PATH = pathWith(yaml, project.env.PATH);
  writeYaml(project, name, program);
  return project;
}
