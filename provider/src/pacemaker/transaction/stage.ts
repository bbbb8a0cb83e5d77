/** Builds the script that applies pcs commands to a copy of the CIB on a node. */
import { randomBytes } from "node:crypto";
import { readNodeScript } from "../../common/nodeScripts";
import { quoteArgv } from "../../common/quote";
import { scaleLimit, type TimeoutScale } from "../../common/timeoutFactor";
import { cibadminWord, type PcsCommand } from "../pcs/commands";
import { simulateCommand } from "../cib/simulate";
import { writeFileLines, workDirPrologue, exitNoSpace } from "./script";
import { referenceCib } from "./verifyCib";

/** The first and the last lines of every staging script. */
const scriptHeader = "# Applies commands to a copy of the configuration.\n{\n";
const scriptFooter = "exit 0\n}\n";

/**
 * Appends lines to a staging script, or returns undefined if `script` is not a staging script. The lines run only if no
 * command was rejected. At that point `$work/out` holds the CIB diff, and `$code` is 1 if the diff is not empty.
 */
export function extendStagingScript(script: string, lines: readonly string[]): string | undefined {
  return script.startsWith(scriptHeader)
    ? `${script.slice(0, -scriptFooter.length)}${lines.join("\n")}\n${scriptFooter}`
    : undefined;
}

/**
 * Returns a shell script that applies pcs commands to a copy of the CIB, verifies the result and prints the diff. The
 * live cluster is not changed. The script is sent on standard input and passes values through files, so no secret
 * appears in a process's arguments and the CIB can have any size.
 *
 * @param boundary a delimiter that must not occur in the CIB or the commands
 * @param runnerId identifies the pcs runner (runner.py). Scripts with the same id share it. It must be hard to guess.
 * @param shouldSimulate whether to also run crm_simulate on the old and the new CIB
 */
export function buildStagingScript(
  cib: string,
  commands: readonly PcsCommand[],
  boundary: string,
  runnerId = randomBytes(12).toString("hex"),
  shouldSimulate = false,
  scale: TimeoutScale = {},
): string {
  // The braces in `scriptHeader` and `scriptFooter` make the shell read the whole script before it runs any of it, so
  // no command can consume the rest of the script from standard input.
  const lines = [
    ...workDirPrologue,
    ...assignments({
      BOUNDARY: boundary,
      ROOM_BYTES: spareBytes + 6 * Buffer.byteLength(cib),
      EXIT_NO_SPACE: exitNoSpace,
    }),
    readNodeScript(__dirname, "stage.sh"),
    "requireRoom",
    ...writeFileLines("old.xml", cib, boundary),
    ...runnerLines(commands, boundary, runnerId, scale),
    ...writeFileLines("reference.xml", referenceCib(cib), boundary),
    "runCommands() { :",
    ...commands.flatMap((command, index) => [...commandLines(command, index, boundary), `exitIfRefused ${index}`]),
    "}",
    "finishStaging",
    ...(shouldSimulate ? [simulationLines("old"), simulationLines("new")].flat() : []),
  ];
  return `${scriptHeader}${lines.join("\n")}\n${scriptFooter}`;
}

/** Returns the script lines that run crm_simulate on the old or the new copy of the CIB. */
function simulationLines(copy: "old" | "new"): string[] {
  return [`run ${simulateCommand(`"$work/${copy}.xml"`)}`, `section simulate-${copy} "$code"`];
}

/**
 * Returns a shell script that starts the pcs runner with this id, unless it is running, and waits until it is ready.
 */
export function buildWarmUpScript(boundary: string, runnerId: string, scale: TimeoutScale = {}): string {
  const lines = [
    "{",
    ...workDirPrologue,
    `: >"$work/old.xml"`,
    ...runnerLines([], boundary, runnerId, scale),
    "exit 0",
    "}",
  ];
  return `${lines.join("\n")}\n`;
}

/** The disk space that staging needs in addition to the copies of the CIB, for the runner and the tools' output. */
const spareBytes = 512 * 1024;

function assignments(variables: Readonly<Record<string, string | number>>): string[] {
  return Object.entries(variables).map(([name, value]) => `${name}=${quoteArgv([String(value)])}`);
}

/** Returns runnerClient.sh, after the files and the variables that it needs. */
function runnerLines(
  commands: readonly PcsCommand[],
  boundary: string,
  runnerId: string,
  scale: TimeoutScale,
): string[] {
  return [
    ...writeFileLines("commands.json", JSON.stringify(commands), boundary),
    ...writeFileLines("runner.py", readNodeScript(__dirname, "runner.py"), boundary),
    ...assignments({
      RUNNER_FOLDER: `pacemaker-${runnerId}`,
      SUPERVISOR: readNodeScript(__dirname, "supervisor.sh"),
      ANSWER_SECONDS: scaleLimit(scale, 20 + 4 * commands.length),
    }),
    readNodeScript(__dirname, "runnerClient.sh"),
  ];
}

/**
 * Returns the script lines that run one command on the CIB copy without the runner. Values that may be secrets are
 * never passed as process arguments.
 */
function commandLines(command: PcsCommand, index: number, boundary: string): string[] {
  if (command[0] !== cibadminWord) {
    const commandLine = `pcs -f "$work/new.xml" ${quoteArgv(command)}`;
    return [...(command.secrets ? [`requirePython ${index}`] : []), `ordinary ${index} ${commandLine}`];
  }
  const xmlOptionIndex = command.indexOf("--xml-text");
  const xmlText = xmlOptionIndex < 0 ? undefined : command[xmlOptionIndex + 1];
  const argv =
    xmlText === undefined
      ? command
      : [...command.slice(0, xmlOptionIndex), "--xml-pipe", ...command.slice(xmlOptionIndex + 2)];
  return [
    ...(xmlText === undefined ? [] : writeFileLines("in", xmlText, boundary)),
    `run env CIB_file="$work/new.xml" ${quoteArgv(argv)}`,
    `: >"$work/in"`,
  ];
}
