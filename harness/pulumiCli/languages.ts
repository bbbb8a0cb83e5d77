/** What programs in other languages need besides the CLI: for the tests alone. */
import { copyFileSync, existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { compile, findGo, goObstacle, sourcesOf, type Log } from "./build";
import { cacheRoot } from "../places";
import { flags, HOSTS, recipeHash, type GoProgram } from "./recipe";
import { OWN_VERSION } from "./version";

const module = join(__dirname, "languages");
const generator = join(module, "generate");

/** Of the same modules as the engine, and with its flags, so that little is left to compile where that was built. */
const common = { module, flags: flags(OWN_VERSION, "-tags", "osusergo,grpcnotrace") };

const PROGRAMS: readonly GoProgram[] = [
  { ...common, name: "pulumi-language-yaml", package: "github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml" },
  { ...common, name: "pulumi-generate-sdk", package: "./generate" },
];

const PYTHON_HOST: GoProgram = {
  ...HOSTS,
  name: "pulumi-language-python",
  package: "github.com/pulumi/pulumi/sdk/v3/python/cmd/pulumi-language-python",
};

/** Folders to put first in the PATH. */
export interface Languages {
  /** It has the host of programs in YAML. */
  readonly yaml: string;
  /** Its hosts of Python and Node.js make SDKs, and run no program. */
  readonly generators: string;
}

/** Finds what an earlier run has built, or builds it; throws where it cannot. */
export async function ensureLanguages(log: Log): Promise<Languages> {
  const hash = recipeHash(PROGRAMS, join(generator, "main.go"));
  const folder = await ensureBuilt(`${OWN_VERSION}-${hash}`, log, async (go, aside) => {
    const [yaml, generators] = ["yaml", "generators"].map((name) => {
      mkdirSync(join(aside, name));
      return join(aside, name);
    }) as [string, string];
    await compile(go, PROGRAMS[0]!, yaml, log);
    await compile(go, PROGRAMS[1]!, generators, log);
    for (const language of ["python", "nodejs"])
      symlinkSync(PROGRAMS[1]!.name, join(generators, `pulumi-language-${language}`));
  });
  return { yaml: join(folder, "yaml"), generators: join(folder, "generators") };
}

/**
 * Returns the folder of the host that runs programs in Python. The engine does not pass it the option `virtualenv`, so
 * it takes the `python3` of the PATH.
 */
export function ensurePythonHost(log: Log): Promise<string> {
  return ensureBuilt(`python-${recipeHash([PYTHON_HOST])}`, log, async (go, aside) => {
    await compile(go, PYTHON_HOST, aside, log);
    const sdk = await sourcesOf(go, PYTHON_HOST, "github.com/pulumi/pulumi/sdk/v3");
    const starter = "pulumi-language-python-exec";
    copyFileSync(join(sdk, "python/cmd", starter), join(aside, starter));
  });
}

/** Returns a folder of the cache. If it is missing, `fill` builds it aside first. */
async function ensureBuilt(
  name: string,
  log: Log,
  fill: (go: string, aside: string) => Promise<void>,
): Promise<string> {
  const folder = join(cacheRoot(), "languages", name);
  if (existsSync(folder)) return folder;
  const { withLock } = await import("../../lab/processLock.mjs");
  await withLock(
    `${folder}.lock`,
    (pid) => log(`waiting for process ${pid}, which builds language hosts`),
    async () => {
      if (existsSync(folder)) return;
      const go = findGo();
      const obstacle = await goObstacle(go);
      if (obstacle !== undefined)
        throw new Error(`The language hosts cannot be built from their Go modules: ${obstacle}.`);
      log(`building the hosts of other languages from their Go modules, once`);
      const aside = `${folder}.building`;
      rmSync(aside, { recursive: true, force: true });
      mkdirSync(aside, { recursive: true });
      await fill(go!, aside);
      renameSync(aside, folder);
    },
  );
  return folder;
}
