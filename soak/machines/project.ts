/** A Pulumi project in the lab's folder. It lasts as long as the machines, so a later run can continue with its state. */
import { mkdirSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import type { Lab, Log } from "../../lab";
import { ensurePulumi, offlineEnv, pathWith } from "../../scripts/cli";
import { snapshotModules } from "../../tests/cluster/harness/modules";
import { labConnection, Project } from "../../tests/cluster/harness/project";
import { succeeded } from "../../tests/cluster/harness/pulumi";

/** The stack on which `Project` operates. */
const stack = "test";

const upSeconds = 2700;

/** Creates the project or opens it again. Its program sees the provider as it is built now. */
export async function openProject(lab: Lab, say: Log): Promise<Project> {
  const folder = (name: string): string => {
    const path = join(dirname(lab.path), "pulumi", name);
    mkdirSync(path, { recursive: true });
    return path;
  };
  const { bin } = await ensurePulumi(say);
  const env = {
    PATH: pathWith(bin, [dirname(process.execPath), process.env.PATH ?? ""].join(delimiter)),
    HOME: folder("home"),
    LANG: "C.UTF-8",
    ...offlineEnv(folder("state")),
    // The CLI accepts --event-log only with this variable.
    PULUMI_DEBUG_COMMANDS: "true",
    LAB: JSON.stringify({ connection: labConnection(lab), ip: lab.floatingAddress, cidrNetmask: lab.cidrNetmask }),
  };
  const project = new Project(lab, folder("project"), env, "javascript");
  project.writeSettings("machines");
  project.useModules(snapshotModules());
  succeeded(await project.pulumi(["stack", "select", "--create", stack]));
  // An interrupted run has left the stack locked.
  succeeded(await project.pulumi(["cancel", "--yes", "--stack", stack]));
  return project;
}

/** Runs `pulumi up`, and shows its output as it comes, because it takes minutes. */
export async function deploy(project: Project, source: string, args: readonly string[]): Promise<void> {
  project.writeProgram(source);
  let shown = 0;
  const onOutput = (output: string): void => {
    process.stdout.write(output.slice(shown));
    shown = output.length;
  };
  const { code, stderr } = await project.up(args, { timeoutSeconds: upSeconds, onOutput });
  if (code !== 0) throw new Error(`"pulumi up" ended with code ${code}. ${stderr.trim()}`);
}
