/** The project of the preview soak, and the preview of its program. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../../lab";
import { labConnection, makeProject, type Project } from "../../harness/cluster/project";
import type { Effects } from "../../harness/life/happened";
import { oursIn } from "../../harness/commands/command";
import type { Cleanup } from "../chaos/run";

/** What `pulumi-pacemaker preview --json` prints. */
export interface Printed extends Effects {
  readonly results: readonly { readonly resourceId: string; readonly outcome: string; readonly why?: string }[];
  readonly stopped: Readonly<Record<string, readonly string[]>>;
}

/** Makes a project and applies its program. */
export async function deploy(lab: Lab, cleanup: Cleanup, program: string): Promise<Project> {
  const project = await makeProject(cleanup.context, lab, { program, name: "predicted" });
  writeFileSync(join(project.dir, "connection.json"), JSON.stringify(labConnection(lab)));
  const { code, output } = await project.up();
  if (code !== 0) throw new Error(`the stack cannot be deployed:\n${program}\n${output}`);
  return project;
}

export async function preview(project: Project): Promise<Printed> {
  const { code, stdout, stderr } = await oursIn(project, ["preview", "--json", "--connection", "connection.json"]);
  // Where no preview can be made, the output has only the errors.
  if (!stdout.includes('"effects"')) throw new Error(`the preview ended with code ${code}:\n${stdout}${stderr}`);
  return JSON.parse(stdout) as Printed;
}

/** What the preview says would be refused, or would not run. */
export function warningsIn({ results, stopped }: Printed): string[] {
  return [
    ...results.flatMap(({ resourceId, outcome, why }) =>
      outcome === "refused" ? [`${resourceId} is refused: ${why ?? ""}`] : [],
    ),
    ...Object.entries(stopped).map(([id, why]) => `${id} would not run: ${why.join("; ")}`),
  ];
}
