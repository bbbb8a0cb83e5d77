// npm run test:faults -- [--title PATTERN] [NAME...]
// Applies each fault of list.ts to a copy of the checkout, and reports whether a test on its subject fails.
// With --title, only the tests whose title matches run.
// Exits with 1 if a fault is not caught, and with 2 if the check itself fails.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { linkDependencies } from "../../harness/cluster/modules";
import { REPO } from "../../harness/places";
import { abortOnSignals } from "../../harness/runner/signals";
import { findFirstFailure, type RunOptions } from "./firstFailure";
import { faults, type Fault } from "./list";

/** Copies the working tree and the build, so that an interrupted run leaves no fault in the checkout. */
function copyCheckout(copy: string): void {
  const argv = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  const paths = execFileSync("git", argv, { cwd: REPO, encoding: "utf8" }).split("\0");
  for (const path of [...paths.filter((path) => path !== "" && existsSync(join(REPO, path))), "dist"])
    cpSync(join(REPO, path), join(copy, path), { recursive: true });
  symlinkSync("..", join(linkDependencies(copy), "pulumi-pacemaker"));
}

/** Puts the fault into the source of the copy, which the unit tests import. Returns the function that takes it out. */
function applyFault(copy: string, { name, file, text, replacement }: Fault): () => void {
  const path = join(copy, file);
  const source = readFileSync(path, "utf8");
  const parts = source.split(text);
  if (parts.length !== 2) throw new Error(`The text of ${name} occurs ${parts.length - 1} times in ${file}.`);
  writeFileSync(path, parts.join(replacement));
  return () => writeFileSync(path, source);
}

/** Returns the first test that fails while the copy has the fault. */
async function findCatchingTest(
  copy: string,
  fault: Fault,
  options: RunOptions,
): Promise<{ file: string; title: string } | undefined> {
  const revert = applyFault(copy, fault);
  try {
    for (const file of fault.tests) {
      const title = await findFirstFailure(copy, file, options);
      if (title !== undefined) return { file, title };
    }
    return undefined;
  } finally {
    revert();
  }
}

async function countCaught(copy: string, chosen: readonly Fault[], options: RunOptions): Promise<number> {
  const passingFiles = new Set<string>();
  let count = 0;
  for (const fault of chosen) {
    const test = await findCatchingTest(copy, fault, options);
    if (test === undefined) {
      console.log(`${fault.name}: NOT CAUGHT. ${fault.harm}`);
      continue;
    }
    // A file that fails for another reason says nothing about the fault.
    const failure = passingFiles.has(test.file) ? undefined : await findFirstFailure(copy, test.file, options);
    if (failure !== undefined) throw new Error(`${test.file} also fails without a fault: "${failure}"`);
    passingFiles.add(test.file);
    console.log(`${fault.name}: caught by ${test.file}, "${test.title}"`);
    count += 1;
  }
  return count;
}

function faultNamed(name: string): Fault {
  const fault = faults.find((one) => one.name === name);
  if (!fault) throw new Error(`No fault is named "${name}".`);
  return fault;
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({ options: { title: { type: "string" } }, allowPositionals: true });
  const chosen = positionals.length === 0 ? faults : positionals.map(faultNamed);
  const options = { signal: abortOnSignals(), titlePattern: values.title };
  const copy = mkdtempSync(join(tmpdir(), "pacemaker-faults-"));
  try {
    copyCheckout(copy);
    const count = await countCaught(copy, chosen, options);
    console.log(`${count} of ${chosen.length} faults were caught`);
    return count === chosen.length ? 0 : 1;
  } finally {
    // A process that a killed test has started may still write to its temporary folder.
    rmSync(copy, { recursive: true, force: true, maxRetries: 3 });
  }
}

main().then(
  (code) => (process.exitCode = code),
  (error: Error) => {
    console.error(error.message);
    process.exitCode = 2;
  },
);
