/** A Pulumi project in the lab's folder. It lasts as long as the machines, so a later run can continue with its state. */
import { mkdirSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { labUp, prepareLabs, type Lab, type LabOptions, type Log } from "../../lab";
import { virtualAmong } from "../../lab/plan";
import { ensurePulumi, offlineEnv, pathWith } from "../pulumiCli";
import { snapshotModules } from "../cluster/modules";
import { labConnection, Project } from "../cluster/project";
import { succeeded, type Outcome } from "../cluster/pulumi";
import { useRelay } from "./mail";
import { query } from "./observe";

/** The stack on which `Project` operates. */
const stack = "test";

const upSeconds = 1500;

/** Creates the project or opens it again. Its program sees the provider as it is built now. */
async function openProject(lab: Lab, say: Log): Promise<Project> {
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

/**
 * Brings machines up, or finds them, and opens their project. By default there are two, and a container for the quorum
 * device, which needs no kernel of its own.
 */
export async function openMachines(options: LabOptions, say: Log): Promise<Project> {
  const lab = await labUp({ stage: "bare", nodes: 3, virtual: 2, ...options }, say);
  // The client and the relay run in the base of a container.
  await prepareLabs([lab.suite], say);
  await Promise.all(virtualAmong(lab.nodes).map(({ name }) => useRelay(lab, name)));
  return openProject(lab, say);
}

export const update = (project: Project, args: readonly string[] = []): Promise<Outcome> =>
  project.up(args, { timeoutSeconds: upSeconds });

/** @throws if `pulumi up` fails. */
export async function deploy(project: Project, source: string): Promise<Project> {
  project.writeProgram(source);
  succeeded(await update(project));
  return project;
}

/** Runs the command that a refusal prints for accepting the data loss, which also tests that command. */
export async function acceptLoss(lab: Lab, { output }: Outcome): Promise<void> {
  const [, command, nodes] = /To accept the loss, run "([^"]+)" on ([^,]+),/.exec(output) ?? [];
  if (!command || !nodes) throw new Error(`"pulumi up" has not asked to accept a loss:\n${output}`);
  for (const node of nodes.split(" and ")) await query(lab, node, command);
}

/** Installs a package that the base of a virtual machine offers. */
export async function install(lab: Lab, nodes: readonly string[], name: string): Promise<void> {
  const script = `apt-get update; DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends ${name}`;
  await Promise.all(nodes.map((node) => query(lab, node, script, 900)));
}
