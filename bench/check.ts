/** How long `explain --check` takes on the cold program while it is healthy, for `bench:compare`. */
import { join } from "node:path";
import type { TestContext } from "node:test";
import { eventually } from "../harness/cluster";
import { makeProject } from "../harness/cluster/project";
import { runInLab, succeeded } from "../harness/cluster/pulumi";
import { coldInputs } from "../harness/delivery/stack";
import { program } from "../harness/postfix/stack";
import { labReset, type Lab } from "../lab";

const withHosts = "explain --check with --host";
export const checkNames = [withHosts, "explain --check in the project"];

/** Returns the seconds of one check with the package in `modules`. It throws unless the result is OK. */
type Measure = (name: string, modules: string) => Promise<number>;

/** Creates the stack with the package in `nodeModules`, and waits until it is healthy. */
export async function prepareChecks(lab: Lab, nodeModules: string, cleanUp: (() => void)[]): Promise<Measure> {
  await labReset(lab);
  // The harness uses a test only to register what is to be done at its end.
  const context = { after: (work: () => void) => cleanUp.push(work) } as unknown as TestContext;
  const project = await makeProject(context, lab, { program: program(coldInputs), nodeModules });
  succeeded(await project.up());
  const connection = [
    ...lab.hosts.flatMap((host) => ["--host", host]),
    "--identity",
    lab.privateKeyPath,
    "--known-hosts",
    lab.knownHostsPath,
  ];
  const measure: Measure = async (name, modules) => {
    const command = [process.execPath, join(modules, "pulumi-pacemaker/dist/commands/main.js"), "explain", "--check"];
    const argv = [...command, ...(name === withHosts ? connection : [])];
    return succeeded(await runInLab(lab, argv, { cwd: project.dir, env: project.env, timeoutSeconds: 120 })).seconds;
  };
  await eventually("a healthy stack", () => measure(withHosts, nodeModules), 120);
  return measure;
}
