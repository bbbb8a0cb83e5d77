/** How long `status` and `explain --check` take on the healthy cold program with a table, for `bench:compare`. */
import { join } from "node:path";
import type { TestContext } from "node:test";
import { eventually } from "../harness/cluster";
import { makeProject } from "../harness/cluster/project";
import { runInLab, succeeded } from "../harness/cluster/pulumi";
import { coldInputs } from "../harness/delivery/stack";
import { program } from "../harness/postfix/stack";
import { labReset, type Lab } from "../lab";
import { domain, tableLine } from "./daily/generate";
import { median } from "./measure";

const withHosts = "explain --check with --host";
export const checkNames = [withHosts, "explain --check in the project", "status in the project"] as const;
type CheckName = (typeof checkNames)[number];

interface Checks {
  /** Deploys the stack with the package in `modules`, and waits until it is healthy. */
  readonly deploy: (modules: string, isAnew: boolean) => Promise<void>;
  /** Returns the median seconds of three runs with that package. It throws unless each succeeds. */
  readonly measure: (name: CheckName) => Promise<number>;
}

export async function prepareChecks(lab: Lab, cleanUp: (() => void)[]): Promise<Checks> {
  await labReset(lab);
  const postfix = {
    main: { relay_domains: domain, relay_recipient_maps: "hash:/etc/postfix/recipients" },
    maps: { recipients: { content: Array.from({ length: 5000 }, (_, index) => tableLine(index)).join("") } },
  };
  // The harness uses a test only to register what is to be done at its end.
  const context = { after: (work: () => void) => cleanUp.push(work) } as unknown as TestContext;
  const project = await makeProject(context, lab, { program: program({ ...coldInputs, postfix }), ownProcesses: true });
  const connection = [
    ...lab.hosts.flatMap((host) => ["--host", host]),
    "--identity",
    lab.privateKeyPath,
    "--known-hosts",
    lab.knownHostsPath,
  ];
  const argsOf: Record<CheckName, string[]> = {
    [withHosts]: ["explain", "--check", ...connection],
    "explain --check in the project": ["explain", "--check"],
    "status in the project": ["status"],
  };
  const { dir: cwd, env } = project;
  const time = async (name: CheckName): Promise<number> => {
    const argv = [
      process.execPath,
      join(cwd, "node_modules/pulumi-pacemaker/bin/pulumi-pacemaker.js"),
      ...argsOf[name],
    ];
    return succeeded(await runInLab(lab, argv, { cwd, env, timeoutSeconds: 120 })).seconds;
  };
  let isDeployed = false;
  return {
    async deploy(modules, isAnew) {
      // The version that has written a state destroys it.
      if (isAnew && isDeployed) succeeded(await project.destroy());
      project.useModules(modules);
      isDeployed = true;
      succeeded(await project.up());
      await eventually("a healthy stack", () => time(withHosts), 120);
    },
    measure: async (name) => median([await time(name), await time(name), await time(name)]),
  };
}
