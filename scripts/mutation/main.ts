/** Runs operands.py with the Python and the pytest of the tests. tests/README.md has the command. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { REPO } from "../../harness/places";
import { ensurePython36 } from "../../harness/tools/python36";

async function main(): Promise<void> {
  const python = await ensurePython36(console.log);
  const { status, error } = spawnSync(python, ["-B", join(__dirname, "operands.py")], { cwd: REPO, stdio: "inherit" });
  if (error) throw error;
  process.exitCode = status ?? 2;
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
});
