/** What programs in other languages need besides the CLI: for the tests alone. */
import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { compile, findGo, goObstacle, type Log } from "./build";
import { cacheRoot } from "../places";
import { flags, recipeHash, type GoProgram } from "./recipe";
import { OWN_VERSION } from "./version";

const module = join(__dirname, "languages");
const generator = join(module, "generate");

/** Of the same modules as the engine, and with its flags, so that little is left to compile where that was built. */
const common = { module, flags: flags(OWN_VERSION, "-tags", "osusergo,grpcnotrace") };

const PROGRAMS: readonly GoProgram[] = [
  { ...common, name: "pulumi-language-yaml", package: "github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml" },
  { ...common, name: "pulumi-generate-sdk", package: "./generate" },
];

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
  const folder = join(cacheRoot(), "languages", `${OWN_VERSION}-${hash}`);
  const found = { yaml: join(folder, "yaml"), generators: join(folder, "generators") };
  if (existsSync(folder)) return found;
  const { withLock } = await import("../../lab/processLock.mjs");
  await withLock(
    `${folder}.lock`,
    (pid) => log(`waiting for process ${pid}, which builds language hosts`),
    async () => {
      if (!existsSync(folder)) await build(folder, log);
    },
  );
  return found;
}

async function build(folder: string, log: Log): Promise<void> {
  const go = findGo();
  const obstacle = await goObstacle(go);
  if (obstacle !== undefined) throw new Error(`The language hosts cannot be built from their Go modules: ${obstacle}.`);
  log(`building the hosts of other languages from their Go modules, once`);
  const aside = `${folder}.building`;
  rmSync(aside, { recursive: true, force: true });
  const [yaml, generators] = ["yaml", "generators"].map((name) => {
    mkdirSync(join(aside, name), { recursive: true });
    return join(aside, name);
  }) as [string, string];
  await compile(go!, PROGRAMS[0]!, yaml, log);
  await compile(go!, PROGRAMS[1]!, generators, log);
  for (const language of ["python", "nodejs"])
    symlinkSync(PROGRAMS[1]!.name, join(generators, `pulumi-language-${language}`));
  renameSync(aside, folder);
}
