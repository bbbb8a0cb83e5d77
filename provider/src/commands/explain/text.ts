import { listed } from "../../diagnosis/causes/evidence";
import type { Answer, Explanation } from "./answer";
import {
  diagnosticKey,
  uniqueDiagnostics,
  type Diagnostic,
} from "../../diagnosis/diagnostic";
import { wrapDiagnostic, wrap } from "../format/wrap";

/**
 * The answers as a person reads them: first what does not run, each with its causes and the commands that end these.
 *
 * @param isAsked whether single resources were asked about: then those that run say why they are where they are
 */
export function answersAsText(
  { answers, remarks }: Pick<Explanation, "answers" | "remarks">,
  isAsked: boolean,
): string {
  const wrong = answers.filter(({ state }) => state !== "runs");
  const right = answers.filter(({ state }) => state === "runs");
  const places = right.map(({ id, nodes }) => `${id} on ${listed(nodes)}`);
  const all =
    wrong.length > 0
      ? "All other resources run"
      : remarks.length > 0
        ? "All of it runs"
        : "All is well";
  const common = commonCauses(wrong);
  const commonKeys = new Set(
    common.flatMap(({ causes }) => causes.map(diagnosticKey)),
  );
  const isCommon = (cause: Diagnostic): boolean =>
    commonKeys.has(diagnosticKey(cause));
  return [
    ...common.flatMap(({ ids, causes, areStopped }) => [
      ...wrap(
        `${listed(ids)} do not run${areStopped ? "" : " as they should"}:`,
        "",
        "  ",
      ),
      ...causes.flatMap((cause) => wrapDiagnostic(cause, "  - ")),
      "",
    ]),
    ...wrong
      .map((answer) => ({
        ...answer,
        causes: answer.causes.filter((cause) => !isCommon(cause)),
      }))
      .filter(({ causes, evidence }) => causes.length + evidence.length > 0)
      .flatMap((answer) => [...problem(answer), ""]),
    ...withoutCause(wrong),
    ...(isAsked
      ? right.flatMap((answer) => [
          ...placed(answer, wrong.length + remarks.length === 0),
          "",
        ])
      : places.length > 0
        ? [...wrap(`${all}: ${places.join("; ")}.`, "", "  "), ""]
        : wrong.length > 0
          ? []
          : ["The cluster has no resources.", ""]),
    ...(remarks.length > 0
      ? [
          "Worth knowing:",
          ...remarks.flatMap((one) => wrapDiagnostic(one, "  - ")),
          "",
        ]
      : []),
  ]
    .slice(0, -1)
    .map((line) => `${line}\n`)
    .join("");
}

/** Those of which nothing is known but that they do not run: as a rule Pacemaker is about to start them. */
function withoutCause(wrong: readonly Answer[]): string[] {
  const ids = wrong
    .filter(({ causes, evidence }) => causes.length + evidence.length === 0)
    .map(({ id }) => id);
  return ids.length > 0
    ? [
        ...wrap(
          `${listed(ids)} ${ids.length > 1 ? "do" : "does"} not run as ${ids.length > 1 ? "they" : "it"} should, and nothing was found ` +
            `that forbids it: the cluster may be about to act, look again`,
          "",
          "  ",
        ),
        "",
      ]
    : [];
}

interface Common {
  readonly ids: readonly string[];
  readonly causes: readonly Diagnostic[];
  /** Whether none of them runs at all. */
  readonly areStopped: boolean;
}

/** What stops several of them is told once: no quorum, a node, another resource. */
function commonCauses(wrong: readonly Answer[]): Common[] {
  const found = new Map<string, Common>();
  const keyed = wrong.map((answer) => ({
    answer,
    keys: new Set(answer.causes.map(diagnosticKey)),
  }));
  for (const cause of uniqueDiagnostics(
    wrong.flatMap(({ causes }) => causes),
  )) {
    const key = diagnosticKey(cause);
    const answers = keyed
      .filter(({ keys }) => keys.has(key))
      .map(({ answer }) => answer);
    if (answers.length < 2) continue;
    const ids = answers.map(({ id }) => id);
    const known = found.get(ids.join(" "));
    found.set(ids.join(" "), {
      ids,
      causes: [...(known?.causes ?? []), cause],
      areStopped: answers.every(({ state }) => state === "stopped"),
    });
  }
  return [...found.values()];
}

function problem(answer: Answer): string[] {
  const { causes, evidence } = answer;
  return [
    ...wrap(`${headline(answer)}${causes.length > 0 ? ":" : "."}`, "", "  "),
    ...causes.flatMap((cause) => wrapDiagnostic(cause, "  - ")),
    ...(evidence.length > 0
      ? wrap(`${evidence.join("; ")}.`, "  Seen: ", "        ")
      : []),
  ];
}

/** What is wrong with it, in a few words. */
function headline({ id, state, wrong, nodes, isUnderWay }: Answer): string {
  const now = isUnderWay ? "; the cluster is at work on it" : "";
  switch (state) {
    case "not promoted":
      return `${id} runs on ${listed(nodes)}, and is promoted nowhere${now}`;
    case "partly stopped":
      return `${id} does not run as a whole, without ${listed(wrong)}${now}`;
    case "failed":
      return `${id} does not run as it should${now}`;
    default:
      return `${id} does not run${now}`;
  }
}

function placed({ id, nodes, elsewhere }: Answer, isWell: boolean): string[] {
  const well = isWell && elsewhere.length === 0 ? ": all is well" : "";
  return [
    `${id} runs on ${listed(nodes)}${well}.`,
    ...elsewhere.flatMap(({ node, why }) =>
      why.flatMap((one) => wrapDiagnostic(one, `  Not on ${node}: `, "    ")),
    ),
  ];
}
