/** Finds the Pulumi CLI and the program among the machine's processes. Pulumi does not pass its command line to providers. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { isEngineCommand, mayBePreview, withEnvironmentOptions } from "./cliArgs";

/**
 * Returns the arguments of the Pulumi CLI, or undefined if they cannot be read. The CLI is the first ancestor of this
 * process that is not one of Pulumi's helpers: its script, its language host, or a shim such as Volta's, which has the
 * engine's address among its arguments.
 */
export function readCliArguments(engineAddress: string): readonly string[] | undefined {
  const isHelper = (argv: readonly string[]): boolean =>
    argv.some((word) => word.includes(engineAddress)) ||
    argv.slice(0, 2).some((word) => /pulumi-(resource|language)-/.test(word));
  try {
    let pid = String(process.ppid);
    while (isHelper(argvOf(pid))) pid = parentOf(pid);
    const args = argvOf(pid).slice(1);
    return isEngineCommand(args) ? withEnvironmentOptions(process.env, args) : undefined;
  } catch {
    return undefined;
  }
}

/** Whether exactly one program runs against this engine, and its command line shows that it is not a preview. */
export function isProgramUpdating(engineAddress: string): boolean {
  try {
    const programs = readdirSync("/proc")
      .filter((name) => /^\d+$/.test(name))
      .map(argvOf)
      .filter((argv) => argv[argv.indexOf("--engine") + 1] === engineAddress);
    return programs.length === 1 && !mayBePreview(programs[0]!);
  } catch {
    return false;
  }
}

function parentOf(pid: string): string {
  if (process.platform === "darwin") return readPsField("ppid", pid);
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[1] ?? "";
}

/** Returns an empty list for a process that has ended. */
function argvOf(pid: string): string[] {
  try {
    return process.platform === "darwin"
      ? readPsField("command", pid).split(" ")
      : readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
  } catch {
    return [];
  }
}

/** Reads one field of a process with `ps`. This is for macOS, which has no /proc. */
export const readPsField = (field: "ppid" | "command", pid: string): string =>
  execFileSync("ps", ["-ww", "-o", `${field}=`, "-p", pid], { encoding: "utf8" }).trim();
