/** The provider processes that outlive a CLI. */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Project } from "../../harness/cluster/project";
import { settles } from "./check";

/** The environment under which `leftProviders` can tell which processes have loaded the provider. */
export const recordingProviders = { NODE_OPTIONS: `--require ${JSON.stringify(join(__dirname, "noteProvider.cjs"))}` };

/** A provider finishes its current change for up to 60 seconds after its CLI has gone, and then closes its connections. */
const secondsToEnd = 70;

/**
 * Reports the processes that have loaded the provider and do not end, and kills all that are left.
 *
 * A process that never had a call is not reported. Pulumi loads this package with the first call, so the package cannot
 * end such a process when its CLI is killed. `up --refresh` always has one: Pulumi starts a second provider process for
 * the program, and then goes on using that of the refresh.
 */
export async function leftProviders(project: Project): Promise<string[]> {
  const folder = dirname(project.dir);
  const noted = (): string[] => readdirSync(project.env.HOME!).filter((name) => /^provider-/.test(name));
  if (noted().length === 0) return ["no process has recorded that it loaded the provider"];
  const left = await settles(
    async () =>
      processesIn(folder)
        .filter((pid) => noted().includes(`provider-${pid}`))
        .map((pid) => `the provider process ${pid} is left`),
    secondsToEnd,
  );
  for (const pid of processesIn(folder)) process.kill(pid, "SIGKILL");
  return left;
}

/** The processes for dynamic providers that run in a folder. */
function processesIn(folder: string): number[] {
  return readdirSync("/proc").flatMap((name) => {
    if (!/^\d+$/.test(name)) return [];
    try {
      const argv = readFileSync(`/proc/${name}/cmdline`, "utf8");
      const isOurs = argv.includes("dynamic-provider") && readlinkSync(`/proc/${name}/cwd`).startsWith(folder);
      return isOurs ? [Number(name)] : [];
    } catch {
      return []; // The process has already exited.
    }
  });
}
