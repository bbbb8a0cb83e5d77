/** Builds the script that applies pcs commands to a copy of the CIB on a node, and parses the script's output. */
import { randomBytes } from "node:crypto";
import { PacemakerError } from "../../common/errors";
import { cibadminWord, summarizeCommand, type PcsCommand } from "../../pcs/commands";
import { propertyNames } from "../../model/propertyNames";
import { parseSimulatedActions, type SimulatedAction, type TransitionDiff } from "../../model/simulatedActions";
import { quoteArgv } from "../../common/quote";
import { readNodeScript } from "../../common/nodeScripts";
import { scaleLimit, type TimeoutScale } from "../../common/timeoutFactor";
import { writeFileLines, workDirPrologue, parseScriptSections, exitNoSpace } from "./script";
import { findAddedErrors, referenceCib } from "./verifyCib";
import { simulateCommand } from "../simulate";
import { quoteOutput, type OutputSource } from "../../common/toolOutput";
import { maskSecrets } from "../../common/secretSet";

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
    `section() { printf '%s %s %s\\n' ${boundary} "$1" "$2"; cat "$work/out" "$work/err"; }`,
    `: >"$work/in"`,
    `run() { "$@" >"$work/out" 2>"$work/err" <"$work/in"; code=$?; }`,
    // `roomy` exits unless there is disk space for the CIB copies and the tools' output. On a full disk, a tool's
    // failure would be mistaken for a rejection of the command.
    `roomy() { head -c ${spareBytes + 6 * Buffer.byteLength(cib)} /dev/zero >"$work/room" && rm "$work/room" || exit ${exitNoSpace}; }`,
    "roomy",
    ...writeFileLines("old.xml", cib, boundary),
    ...runnerLines(commands, boundary, runnerId, scale),
    ...writeFileLines("reference.xml", referenceCib(cib), boundary),
    `verify() { run crm_verify --xml-file "$work/$1.xml" -V; }`,
    `check() { verify new; [ "$code" -eq 0 ] || roomy; section verify "$code" >"$work/verdict" || exit ${exitNoSpace}; }`,
    // `compare` runs right after the old CIB was verified. verifyCib.ts compares the three results.
    `compare() { cat "$work/verdict"; section verify-old "$code"; verify reference; section verify-reference "$code"; }`,
    "verified=",
    `if [ "$code" -eq 0 ]; then`,
    // The runner also verifies the result, and creates this file only if crm_verify reported nothing.
    `if [ -e "$work/verified" ]; then : >"$work/out"; : >"$work/err"; else check; fi`,
    `if [ "$code" -eq 0 ]; then verified=yes; section verify 0; else`,
    "verify old",
    // The runner skips some of pcs's checks. If the old CIB was valid, repeat the change with ordinary pcs calls, which
    // may name the mistake.
    `if [ "$code" -eq 0 ]; then code=1; else verified=yes; compare; code=0; fi`,
    "fi",
    "fi",
    `if [ "$code" -ne 0 ]; then`,
    `cp "$work/old.xml" "$work/new.xml"`,
    // Every user on the node can see a process's arguments. If pcs is a Python script, pass them in a file instead.
    "case $python in",
    `*python*) ordinary() { run $python "$work/runner.py" --ordinary "$pcs" "$work/new.xml" "$work/commands.json" "$1"; } ;;`,
    '*) ordinary() { shift; run "$@"; } ;;',
    "esac",
    ...commands.flatMap((command, index) => [
      ...commandLines(command, index, boundary),
      `if [ "$code" -ne 0 ]; then roomy; section command-${index} "$code"; exit 0; fi`,
    ]),
    "fi",
    `if [ -z "$verified" ]; then`,
    "check",
    `if [ "$code" -eq 0 ]; then cat "$work/verdict"; else verify old; compare; fi`,
    "fi",
    // If the runner's result was used, the runner has already computed the diff.
    `if [ -n "$verified" ] && mv "$work/difference" "$work/out" 2>/dev/null; then`,
    `: >"$work/err"`,
    `[ -s "$work/out" ] && code=1 || code=0`,
    "else",
    `run crm_diff --original "$work/old.xml" --new "$work/new.xml" --no-version`,
    "fi",
    `section diff "$code"`,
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

/** The shell's exit codes for a program that is not executable (126) or not found (127). */
const cannotRunExitCodes = [126, 127];

/**
 * A shell script that runs the pcs runner and cleans up after it. If the runner exits without answering, the script
 * reports a failure to the client. That write has a timeout, because the client may have exited.
 */
const supervisorScript = (scale: TimeoutScale): string =>
  [
    "home=$1 pcs=$2 work=$3",
    "shift 3",
    `echo $$ >"$home/pid"`,
    `"$@" "$work/runner.py" "$home" "$pcs"`,
    // `asker` holds the working directory of the latest client. The default is the client that started the runner.
    'asker=$(cat "$home/asker" 2>/dev/null)',
    "work=${asker:-$work}",
    // Remove the runner's directory only if a newer runner has not recreated it.
    `[ "$(cat "$home/pid" 2>/dev/null)" != $$ ] || rm -rf "$home"`,
    `[ ! -p "$work/answer" ] || timeout ${scaleLimit(scale, 10)} sh -c "echo 1 >\\"\\$0\\"" "$work/answer"`,
  ].join("\n");

/**
 * Returns the script lines that send all commands to the pcs runner, and start the runner first if necessary.
 * Afterwards, `$code` is 0 only if every command succeeded.
 */
function runnerLines(
  commands: readonly PcsCommand[],
  boundary: string,
  runnerId: string,
  scale: TimeoutScale,
): string[] {
  const timeoutSeconds = scaleLimit(scale, 20 + 4 * commands.length);
  return [
    ...writeFileLines("commands.json", JSON.stringify(commands), boundary),
    ...writeFileLines(
      "runner.py",
      ["alike.py", "runner.py"].map((name) => readNodeScript(__dirname, name)).join("\n"),
      boundary,
    ),
    // The runner gets its own copy of the CIB, because it may still write to the file after it has timed out.
    `cp "$work/old.xml" "$work/ahead.xml"`,
    "pcs=$(command -v pcs)",
    // Read the interpreter and its options from the shebang line of pcs.
    `python=$(sed -n '1s/^#! *//p' "$pcs")`,
    `home=$(dirname "$work")/pacemaker-${runnerId}`,
    "start() {",
    `rm -rf "$home"`,
    `mkdir "$home" && mkfifo "$home/requests" || return`,
    `setsid /bin/sh -c '${supervisorScript(scale)}' sh "$home" "$pcs" "$work" $python >/dev/null &`,
    "}",
    "ask() {",
    // If the runner failed to start, the directory may belong to another user. Check the owner after `cd`, so that the
    // directory cannot be swapped after the check.
    `cd "$home" && [ -O . ] && [ ! -L requests ] && [ -p requests ] || return`,
    `echo "$work" >asker`,
    // Open both FIFOs for reading and writing, so that opening them does not block until the other side does.
    `{ echo "$work" >&4; timeout ${timeoutSeconds} head -n 1 <&3; } 3<>"$work/answer" 4<>requests`,
    "}",
    `mkfifo "$work/answer"`,
    "code=",
    "case $python in *python*)",
    // Any user who has seen the directory's name can create it, so reuse the directory only if we own it.
    `{ [ -O "$home" ] && [ ! -L "$home" ] && [ -p "$home/requests" ] && kill -0 "$(cat "$home/pid")"; } || start`,
    "code=$(ask) ;;",
    "esac </dev/null 2>/dev/null",
    `code=\${code:-1}`,
    `[ "$code" -ne 0 ] || mv "$work/ahead.xml" "$work/new.xml" || code=1`,
  ];
}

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

/**
 * Returns the script lines that run one command on the CIB copy without the runner. Values that may be secrets are
 * never passed as process arguments.
 */
function commandLines(command: PcsCommand, index: number, boundary: string): string[] {
  if (command[0] !== cibadminWord) {
    const commandLine = `pcs -f "$work/new.xml" ${quoteArgv(command)}`;
    return [
      ...(command.secrets ? [`case $python in *python*) ;; *) section bare-${index} 0; exit 0 ;; esac`] : []),
      `ordinary ${index} ${commandLine}`,
    ];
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
