/** Runs `pulumi-pacemaker preview` in a project whose program has the lab's connection as an input. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { cliPreviewVariable } from "../../../provider/src/engine/pulumi/host";
import { labConnection, succeeded, type Outcome, type Project } from "../../../harness/cluster";
import { oursIn } from "../../../harness/commands/command";
import type { Effects } from "../../../harness/life/happened";

export interface Report extends Effects {
  results: { resourceId: string; outcome: string; why?: string }[];
  after: Record<string, string[]>;
  stopped: Record<string, string[]>;
  losses?: { lost: string[]; noQuorum?: string; stopped: Record<string, string[]> }[];
}

export function runPreviewCommand(project: Project, args: readonly string[]) {
  writeFileSync(join(project.dir, "connection.json"), JSON.stringify(labConnection(project.lab)));
  return oursIn(project, ["preview", "--connection", "connection.json", ...args]);
}

export async function previewReport(project: Project, args: readonly string[] = [], exitCode = 0): Promise<Report> {
  const { code, stdout, stderr } = await runPreviewCommand(project, ["--json", ...args]);
  assert.equal(code, exitCode, stdout + stderr);
  return JSON.parse(stdout) as Report;
}

/** Runs `pulumi preview --json`, and writes the plan to plan.json. `--plan` then saves the command a run of Pulumi. */
export async function savePlan(project: Project): Promise<void> {
  project.env[cliPreviewVariable] = "1";
  const outcome = await project.preview(["--json", "--show-sames"]);
  delete project.env[cliPreviewVariable];
  writeFileSync(join(project.dir, "plan.json"), succeeded(outcome).stdout);
}

export const savedPlan = ["--plan", "plan.json"];

/** The lines that `pulumi preview` prints after "expected: ", sorted. */
export function predictionsIn({ diagnostics }: Outcome): string[] {
  return diagnostics
    .flatMap(({ message }) => message.split("\n"))
    .filter((line) => line.startsWith("expected: "))
    .map((line) => line.replace("expected: ", ""))
    .sort();
}
