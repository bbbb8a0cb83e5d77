/**
 * Builds the shell script that runs Pacemaker's scheduler on a copy of the CIB, parses its output, and edits the copy's
 * status section.
 */
import { runPython } from "../../../common/python";
import { readNodeScript } from "../../../common/nodeScripts";
import { splitStatusSection, resourceHistoryPattern } from "../../../pacemaker/model/history";
import type { ExecResult } from "../../../ssh/exec";
import { writeFileLines, workDirPrologue, parseScriptSections } from "../../../pacemaker/transaction/stage";
import { simulateCommand } from "../../../pacemaker/cib/simulate";

/** The simulation stops after this many transitions, even if actions remain. */
const maxTransitions = 6;

/**
 * Returns a script for the standard input of `sh`. It applies a patch to a copy of the CIB, then computes transitions
 * with crm_simulate and records them as done until no action is left. The live cluster is not changed.
 *
 * @param boundary a word that occurs in neither the CIB nor the patch
 */
export function buildSchedulerScript(cib: string, patch: string | undefined, boundary: string): string {
  const lines = [
    // The braces make the shell read the whole script before it runs any command.
    "{",
    ...workDirPrologue,
    ...defineSectionFunction(boundary),
    ...writeFileLines("cib.xml", cib, boundary),
    ...(patch === undefined ? [] : [...writeFileLines("patch.xml", patch, boundary), ...applyPatchLines]),
    ...transitionLines(boundary),
    "exit 0",
    "}",
  ];
  return `${lines.join("\n")}\n`;
}

/**
 * Returns the lines that run the same simulation at the end of a staging script, if staging changed anything. They
 * expect the changed configuration of `cib`, without its status section, in `$work/new.xml`.
 */
export function stagedSchedulerLines(cib: string, boundary: string): string[] {
  const [configuration, status] = splitStatusSection(cib);
  const epoch = Number(/ epoch="(\d+)"/.exec(configuration)?.[1]);
  return [
    `[ "$code" -eq 1 ] || exit 0`,
    ...defineSectionFunction(boundary),
    ...writeFileLines("status.xml", status, boundary),
    `sed -z -e 's/ epoch="${epoch}"/ epoch="${epoch + 1}"/' -e 's|<status/>.*||' "$work/new.xml" >"$work/cib.xml"`,
    `cat "$work/status.xml" >>"$work/cib.xml"`,
    ...transitionLines(boundary, createsOnlyStoppedResources),
  ];
}

/**
 * A shell condition that is true if the CIB diff in `$work/out` only creates resources with `target-role=Stopped`. Such
 * a change causes no action, so the scheduler need not run.
 */
const createsOnlyStoppedResources =
  `[ "$(grep -o '<change [^>]*' "$work/out" | sed 's/ position=.*//' | sort -u)" = ` +
  `'<change operation="create" path="/cib/configuration/resources"' ] && ` +
  `[ "$(grep -o '<primitive ' "$work/out" | wc -l)" -eq "$(grep -o ' name="target-role" value="Stopped"' "$work/out" | wc -l)" ]`;

const defineSectionFunction = (boundary: string): string[] => [
  `section() { printf '%s %s %s\\n' ${boundary} "$1" "$2"; }`,
];

const applyPatchLines = [
  `CIB_file="$work/cib.xml" cibadmin --patch --xml-pipe <"$work/patch.xml" >"$work/said" 2>&1`,
  "code=$?",
  `section patch "$code"`,
  `cat "$work/said"`,
];

const crmMonCommand = `CIB_file="$work/cib.xml" crm_mon --output-as=xml --inactive`;

/**
 * Returns the script lines that simulate transitions, and then print the final CIB and status.
 *
 * @param skipCondition a shell command that succeeds if no transition needs to be simulated
 */
function transitionLines(boundary: string, skipCondition = "false"): string[] {
  return [
    ...writeFileLines("transition.py", readNodeScript(__dirname, "transition.py"), boundary),
    `transition() { ${runPython} "$work/transition.py" "$@"; }`,
    "shown=",
    `if ${skipCondition}; then turn=${maxTransitions}; else turn=0; fi`,
    `while [ "$turn" -lt ${maxTransitions} ]; do`,
    `turn=$((turn + 1))`,
    // The scheduler is usually idle after at most one transition, so crm_mon runs in parallel with it to save time.
    `${crmMonCommand} >"$work/mon" 2>/dev/null & showing=$!`,
    `${simulateCommand('"$work/cib.xml"', { saveGraph: '"$work/graph.xml"' })} >"$work/said" 2>/dev/null || exit 1`,
    `section simulation "$turn"`,
    `cat "$work/said"`,
    `wait "$showing" && shown=yes || shown=`,
    // Stop when no runnable action is left. Probes and history cleanup are not listed under <actions>, and blocked
    // actions would be scheduled again in every round.
    `sed -n '/<actions>/,/<\\/actions>/p' "$work/said" | grep '_action ' | grep -qv ' blocked="true"' || break`,
    "shown=",
    `transition "$work/cib.xml" "$work/graph.xml" 2>/dev/null && continue`,
    `${simulateCommand('"$work/cib.xml"', { execute: true, saveOutput: '"$work/next.xml"' })} >/dev/null 2>&1 || exit 1`,
    `mv "$work/next.xml" "$work/cib.xml"`,
    `transition --acted-out "$work/cib.xml" "$work/graph.xml" 2>/dev/null`,
    "done",
    "section cib 0",
    `cat "$work/cib.xml"`,
    "section mon 0",
    `if [ -n "$shown" ]; then cat "$work/mon"; else ${crmMonCommand} || exit 1; fi`,
    "section end 0",
  ];
}

/** The sections of the scheduler script's output. */
export interface SchedulerOutput {
  readonly cib: string;
  readonly mon: string;
  /** The XML output of crm_simulate for each transition. */
  readonly simulations: readonly string[];
  /** The output of cibadmin if it rejected the patch. */
  readonly refused?: ExecResult;
}

/** Splits the output of the scheduler script into its sections. Returns undefined if the script ended early. */
export function parseSchedulerOutput(output: string, boundary: string): SchedulerOutput | undefined {
  const sections = parseScriptSections(output, boundary);
  const textOf = (wanted: string) => sections.find(({ name }) => name === wanted)?.output;
  const cib = textOf("cib");
  const mon = textOf("mon");
  if (cib === undefined || mon === undefined || textOf("end") === undefined) return undefined;
  const patch = sections.find(({ name }) => name === "patch");
  return {
    cib,
    mon,
    simulations: sections.flatMap(({ name, output: text }) => (name === "simulation" ? [text] : [])),
    ...(patch && patch.code !== 0 ? { refused: { code: patch.code, stdout: "", stderr: patch.output } } : {}),
  };
}

/**
 * Simulates `crm_resource --cleanup`: removes the failed operations and the fail counts of these resources from the
 * CIB.
 */
export function withoutFailures(text: string, ...ids: string[]): string {
  const [configuration, status] = splitStatusSection(text);
  return configuration + removeFailures(status, ids);
}

function removeFailures(status: string, ids: readonly string[]): string {
  const cleaned = new Set(ids);
  const isCleaned = (name: string) => cleaned.has(name.split(/[:#]/)[0]!);
  return status
    .replace(resourceHistoryPattern, (history, name: string) =>
      isCleaned(name)
        ? history.replace(/<lrm_rsc_op [^>]*\/>/g, (operation) =>
            /_last_failure_0"|op-status="[1-9]/.test(operation) ? "" : operation,
          )
        : history,
    )
    .replace(/<nvpair [^>]*name="(?:fail-count|last-failure)-([^"]*)"[^>]*\/>/g, (pair, name: string) =>
      isCleaned(name) ? "" : pair,
    );
}

/** Like `withoutFailures`, on these nodes only. */
export function withoutFailuresOn(text: string, nodes: readonly string[], ids: readonly string[]): string {
  return text.replace(/<node_state [^>]*\buname="([^"]*)"[^>]*(?<!\/)>.*?<\/node_state>/gs, (state, node: string) =>
    nodes.includes(node) ? removeFailures(state, ids) : state,
  );
}

/**
 * Returns the CIB as the surviving nodes see it right after these nodes lose power, when the state of the lost nodes is
 * unknown.
 *
 * crm_simulate has an option for this, but in Pacemaker 3.0 it exits without a result when that option is used.
 */
export function markNodesLost(cib: string, nodes: readonly string[], isQuorate: boolean): string {
  const getAttribute = (tag: string, name: string): string | undefined =>
    new RegExp(` ${name}="([^"]*)"`).exec(tag)?.[1];
  const setAttribute = (tag: string, name: string, text: string): string =>
    getAttribute(tag, name) === undefined
      ? tag.replace(/\s*(\/?>)$/, ` ${name}="${text}"$1`)
      : tag.replace(new RegExp(` ${name}="[^"]*"`), ` ${name}="${text}"`);
  const withQuorum = cib.replace(/<cib [^>]*>/, (tag) => setAttribute(tag, "have-quorum", isQuorate ? "1" : "0"));
  return withQuorum.replace(/<node_state [^>]*>/g, (tag) =>
    nodes.includes(getAttribute(tag, "uname") ?? "")
      ? [
          ["in_ccm", "false"],
          ["crmd", "offline"],
          ["join", "down"],
          ["expected", "member"],
        ].reduce((text, [name, to]) => setAttribute(text, name!, to!), tag)
      : tag,
  );
}
