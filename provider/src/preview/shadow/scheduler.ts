/** The script that has a node compute what becomes of a CIB, and what it prints. */
import { runPython } from "../../common/python";
import { readNodeScript } from "../../common/nodeScripts";
import {
  splitStatusSection,
  resourceHistoryPattern,
} from "../../model/resourceHistory";
import type { ExecResult } from "../../ssh";
import { file, ownFolder, sectionsOf } from "../../cluster/transaction/script";

/** After so many transitions a cluster that still has something to do is taken as it is. */
const transitions = 6;

/**
 * A script for `sh` that applies a patch to a copy of a CIB, has crm_simulate plan what comes of it, and writes down that it has
 * happened, until nothing is left to do. The live cluster is not touched. It is meant for the shell's standard input; `boundary` must be a word that
 * occurs nowhere in the texts.
 */
export function advanceScript(
  cib: string,
  patch: string | undefined,
  boundary: string,
): string {
  const lines = [
    // The braces make the shell read all of it before it runs any.
    "{",
    ...ownFolder,
    ...tellingParts(boundary),
    ...file("cib.xml", cib, boundary),
    ...(patch === undefined
      ? []
      : [...file("patch.xml", patch, boundary), ...patched]),
    ...transitionLines(boundary),
    "exit 0",
    "}",
  ];
  return `${lines.join("\n")}\n`;
}

/**
 * The same as the end of a staging script, for what was staged there, where that changes anything: `$work/new.xml` is the changed
 * configuration of this CIB, without its status.
 */
export function advanceStaged(cib: string, boundary: string): string[] {
  const [configuration, status] = splitStatusSection(cib);
  const epoch = Number(/ epoch="(\d+)"/.exec(configuration)?.[1]);
  return [
    `[ "$code" -eq 1 ] || exit 0`,
    ...tellingParts(boundary),
    ...file("status.xml", status, boundary),
    `sed -z -e 's/ epoch="${epoch}"/ epoch="${epoch + 1}"/' -e 's|<status/>.*||' "$work/new.xml" >"$work/cib.xml"`,
    `cat "$work/status.xml" >>"$work/cib.xml"`,
    ...transitionLines(boundary, onlyRests),
  ];
}

/**
 * Whether all that the difference in `$work/out` brings are resources that are to stay stopped: with them, the cluster has no more to
 * do than without.
 */
const onlyRests =
  `[ "$(grep -o '<change [^>]*' "$work/out" | sed 's/ position=.*//' | sort -u)" = ` +
  `'<change operation="create" path="/cib/configuration/resources"' ] && ` +
  `[ "$(grep -o '<primitive ' "$work/out" | wc -l)" -eq "$(grep -o ' name="target-role" value="Stopped"' "$work/out" | wc -l)" ]`;

const tellingParts = (boundary: string): string[] => [
  `section() { printf '%s %s %s\\n' ${boundary} "$1" "$2"; }`,
];

const patched = [
  `CIB_file="$work/cib.xml" cibadmin --patch --xml-pipe <"$work/patch.xml" >"$work/said" 2>&1`,
  "code=$?",
  `section patch "$code"`,
  `cat "$work/said"`,
];

const shows = `CIB_file="$work/cib.xml" crm_mon --output-as=xml --inactive`;

/** @param rests a command that succeeds where nothing is left to do to begin with */
function transitionLines(boundary: string, rests = "false"): string[] {
  return [
    ...file(
      "transition.py",
      readNodeScript(__dirname, "transition.py"),
      boundary,
    ),
    `transition() { ${runPython} "$work/transition.py" "$@"; }`,
    "shown=",
    `if ${rests}; then turn=${transitions}; else turn=0; fi`,
    `while [ "$turn" -lt ${transitions} ]; do`,
    `turn=$((turn + 1))`,
    // Mostly there is nothing left to do after the first transition, if not before it: how things stand is read at the same time.
    `${shows} >"$work/mon" 2>/dev/null & showing=$!`,
    `crm_simulate --xml-file "$work/cib.xml" --run --save-graph "$work/graph.xml" --output-as=xml >"$work/said" 2>/dev/null || exit 1`,
    `section simulation "$turn"`,
    `cat "$work/said"`,
    `wait "$showing" && shown=yes || shown=`,
    // Looks, and memories that go, are no actions. What cannot happen would be planned for ever.
    `sed -n '/<actions>/,/<\\/actions>/p' "$work/said" | grep '_action ' | grep -qv ' blocked="true"' || break`,
    "shown=",
    `transition "$work/cib.xml" "$work/graph.xml" 2>/dev/null && continue`,
    `crm_simulate --xml-file "$work/cib.xml" --simulate --save-output "$work/next.xml" >/dev/null 2>&1 || exit 1`,
    `mv "$work/next.xml" "$work/cib.xml"`,
    `transition --acted-out "$work/cib.xml" "$work/graph.xml" 2>/dev/null`,
    "done",
    "section cib 0",
    `cat "$work/cib.xml"`,
    "section mon 0",
    `if [ -n "$shown" ]; then cat "$work/mon"; else ${shows} || exit 1; fi`,
    "section end 0",
  ];
}

/** What the script printed, in parts. */
export interface Advanced {
  readonly cib: string;
  readonly mon: string;
  /** crm_simulate's words, one text for each transition. */
  readonly simulations: readonly string[];
  /** What cibadmin said, where it did not take the patch. */
  readonly refused?: ExecResult;
}

/** @returns undefined where it ended early. */
export function readAdvanced(
  output: string,
  boundary: string,
): Advanced | undefined {
  const sections = sectionsOf(output, boundary);
  const textOf = (wanted: string) =>
    sections.find(({ name }) => name === wanted)?.output;
  const cib = textOf("cib");
  const mon = textOf("mon");
  if (cib === undefined || mon === undefined || textOf("end") === undefined)
    return undefined;
  const patch = sections.find(({ name }) => name === "patch");
  return {
    cib,
    mon,
    simulations: sections.flatMap(({ name, output: text }) =>
      name === "simulation" ? [text] : [],
    ),
    ...(patch && patch.code !== 0
      ? { refused: { code: patch.code, stdout: "", stderr: patch.output } }
      : {}),
  };
}

/** What a cleanup forgets: the failed operations of a resource, and how often it failed. */
export function withoutFailures(text: string, ...ids: string[]): string {
  const cleaned = new Set(ids);
  const [configuration, status] = splitStatusSection(text);
  const isOf = (name: string) => cleaned.has(name.split(/[:#]/)[0]!);
  return (
    configuration +
    status
      .replace(resourceHistoryPattern, (memory, name: string) =>
        isOf(name)
          ? memory.replace(/<lrm_rsc_op [^>]*\/>/g, (operation) =>
              /_last_failure_0"|op-status="[1-9]/.test(operation)
                ? ""
                : operation,
            )
          : memory,
      )
      .replace(
        /<nvpair [^>]*name="(?:fail-count|last-failure)-([^"]*)"[^>]*\/>/g,
        (pair, name: string) => (isOf(name) ? "" : pair),
      )
  );
}

/**
 * A CIB as the others have it right after these nodes were lost: without power, so that nobody knows what they still do.
 *
 * crm_simulate has an option for it, with which Pacemaker 3.0's ends before it has an outcome.
 */
export function withLost(
  cib: string,
  nodes: readonly string[],
  isQuorate: boolean,
): string {
  const value = (tag: string, name: string): string | undefined =>
    new RegExp(` ${name}="([^"]*)"`).exec(tag)?.[1];
  const set = (tag: string, name: string, text: string): string =>
    value(tag, name) === undefined
      ? tag.replace(/\s*(\/?>)$/, ` ${name}="${text}"$1`)
      : tag.replace(new RegExp(` ${name}="[^"]*"`), ` ${name}="${text}"`);
  const withQuorum = cib.replace(/<cib [^>]*>/, (tag) =>
    set(tag, "have-quorum", isQuorate ? "1" : "0"),
  );
  return withQuorum.replace(/<node_state [^>]*>/g, (tag) =>
    nodes.includes(value(tag, "uname") ?? "")
      ? [
          ["in_ccm", "false"],
          ["crmd", "offline"],
          ["join", "down"],
          ["expected", "member"],
        ].reduce((text, [name, to]) => set(text, name!, to!), tag)
      : tag,
  );
}
