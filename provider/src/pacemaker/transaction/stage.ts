/** Builds the script that applies pcs commands to a copy of the CIB on a node, and parses its output. */
import { randomBytes } from "node:crypto";
import { readNodeScript } from "../../common/nodeScripts";
import { quoteArgv } from "../../common/quote";
import { scaleLimit, type TimeoutScale } from "../../common/timeoutFactor";
import { cibadminWord, summarizeCommand, type PcsCommand } from "../pcs/commands";
import { simulateCommand } from "../cib/simulate";
import { referenceCib, findAddedErrors } from "./verifyCib";
import { PacemakerError } from "../../common/errors";
import { maskSecrets } from "../../common/secretSet";
import { quoteOutput, type OutputSource } from "../../common/toolOutput";
import { propertyNames } from "../model/propertyNames";
import { parseSimulatedActions, type SimulatedAction, type TransitionDiff } from "../model/simulation";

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

/** The outcome of staging. */
export type StagingResult =
  /** Success: the output of crm_diff against the observed CIB, and the simulated actions if they were requested. */
  | { readonly diff: string; readonly simulation?: TransitionDiff }
  /** The command at this index was rejected. The other commands may succeed without it. */
  | { readonly refusedCommand: number; readonly error: PacemakerError }
  /** Every command succeeded, but the resulting configuration is invalid. */
  | { readonly error: PacemakerError }
  /** The node cannot stage anything, for example because its /tmp is full. The commands may still be valid. */
  | { readonly isNodeFault: true; readonly error: PacemakerError };

/** The shell's exit codes for a program that is not executable (126) or not found (127). */
const cannotRunExitCodes = [126, 127];

/** Whether a word of a command removes a property: an empty value for pcs, or an XPath for cibadmin. */
const isPropertyRemoval = (word: string): boolean => word.endsWith("=") || word.startsWith("//");

/**
 * Parses the output of a staging script.
 *
 * @param hasResources whether the CIB had any primitive before the change
 */
export function parseStagingOutput(
  output: string,
  commands: readonly PcsCommand[],
  boundary: string,
  node: string,
  hasResources = true,
  source: OutputSource = {},
): StagingResult {
  const list = (): string[] => [...(source.secrets?.list() ?? []), ...commands.flatMap(({ secrets = [] }) => secrets)];
  const quote = (text: string): string => quoteOutput({ secrets: { list } }, text);
  const nameOf = (command: PcsCommand): string => maskSecrets(summarizeCommand(command), source.secrets?.list() ?? []);
  const refuse = (text: string) => new PacemakerError("cluster", `${text}\nNothing was changed in the cluster.`);
  const sections = new Map(parseScriptSections(output, boundary).map((section) => [section.name, section]));
  for (const [index, command] of commands.entries()) {
    if (sections.has(`bare-${index}`))
      return {
        isNodeFault: true,
        error: refuse(
          `${node}: pcs on this node is not run directly by Python, so it would receive the options of "${nameOf(command)}" as ` +
            `command line arguments, which every user on the node can read. Restore the distribution's original /usr/sbin/pcs.`,
        ),
      };
    const refused = sections.get(`command-${index}`);
    if (refused)
      return {
        ...(cannotRunExitCodes.includes(refused.code) ? ({ isNodeFault: true } as const) : { refusedCommand: index }),
        error: refuse(`${node} refused "${nameOf(command)}" (exit code ${refused.code}):\n${quote(refused.output)}`),
      };
  }
  const old = sections.get("verify-old");
  const reference = sections.get("verify-reference");
  const verified = sections.get("verify");
  const diff = sections.get("diff");
  const isDiffComplete = diff?.code !== 1 || /<\/diff>|<diff[^>]*\/>/.test(diff.output);
  if (!verified || !diff || (verified.code !== 0 && !reference) || !isDiffComplete)
    return {
      isNodeFault: true,
      error: refuse(
        // Do not print a partial diff: it contains option values, which may be secrets.
        `the change could not be prepared on ${node}: the script ended early and printed\n` +
          quote(diff ? "part of the CIB diff, which is omitted here. Check the free space in /tmp." : output),
      ),
    };
  // Fencing may briefly have no device while the only device is replaced, and running resources are not affected. But a
  // change that sets the fencing property needs a device first. A cluster without resources may return to the default,
  // which is how it was installed.
  const setsFencing = commands
    .flat()
    .filter((word) => hasResources || !isPropertyRemoval(word))
    .some((word) => propertyNames("stonith-enabled").some((name) => word.includes(name)));
  const errors = old && reference && findAddedErrors({ old, changed: verified, reference }, !setsFencing);
  if (errors !== undefined)
    return {
      error: refuse(
        `crm_verify on ${node} rejected the changed configuration (exit code ${verified.code}):\n${quote(errors)}`,
      ),
    };
  // crm_diff exits with 1 if it found a difference, so only higher codes are failures.
  if (diff.code > 1)
    return {
      isNodeFault: true,
      error: refuse(`crm_diff on ${node} failed (exit code ${diff.code}):\n${quote(diff.output)}`),
    };
  const simulatedActions = (copy: "old" | "new"): SimulatedAction[] | undefined => {
    const simulation = sections.get(`simulate-${copy}`);
    if (simulation && simulation.code !== 0)
      throw refuse(`crm_simulate on ${node} failed (exit code ${simulation.code}):\n${quote(simulation.output)}`);
    return simulation && parseSimulatedActions(extractXmlResult(simulation.output));
  };
  const [withoutChange, withChange] = [simulatedActions("old"), simulatedActions("new")];
  return {
    diff: diff.code === 0 ? "" : diff.output,
    ...(withoutChange && withChange ? { simulation: { before: withoutChange, after: withChange } } : {}),
  };
}

/** Returns the XML result of a Pacemaker tool, without any messages that follow it. */
function extractXmlResult(output: string): string {
  const closingTag = "</pacemaker-result>";
  return output.slice(0, output.indexOf(closingTag) + closingTag.length);
}

/** The exit code of a script that cannot start or continue because the node is out of disk space. */
const exitNoSpace = 70;

/** The first lines of a script. They create a private temporary directory, `$work`, which is removed on exit. */
export const workDirPrologue = [
  "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
  // pcs runs Pacemaker's tools in the C locale, in which GLib refuses an argument that is not ASCII.
  "export CHARSET=UTF-8",
  "umask 077",
  `work=$(mktemp -d) || exit ${exitNoSpace}`,
  `trap 'rm -rf "$work"' EXIT`,
  // The shell skips the EXIT trap if a signal kills it, such as SIGPIPE after the SSH connection has closed.
  "trap 'exit 129' HUP INT PIPE TERM",
];

/** Returns the script lines that write `text` to a file in `$work`. `boundary` must not occur in the text. */
export function writeFileLines(name: string, text: string, boundary: string): string[] {
  return [`cat >"$work/${name}" <<'${boundary}'`, text.endsWith("\n") ? text.slice(0, -1) : text, boundary];
}

/** The exit code and the output of one step of a script. */
export interface ScriptSection {
  readonly name: string;
  readonly code: number;
  readonly output: string;
}

/** Splits a script's output into sections. Each section starts with a line of the form "BOUNDARY NAME EXIT_CODE". */
export function parseScriptSections(output: string, boundary: string): ScriptSection[] {
  return output
    .split(`${boundary} `)
    .slice(1)
    .map((part) => {
      const end = part.indexOf("\n");
      const [name = "", code = ""] = part.slice(0, end).split(" ");
      return { name, code: Number(code), output: part.slice(end + 1) };
    });
}
