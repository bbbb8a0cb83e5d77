/** Formats the result of `explain` for a terminal. */
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import type { Answer, Explanation } from "./answer";
import { diagnosticKey, uniqueDiagnostics, type Diagnostic } from "../../inspect/diagnosis/diagnostic";
import { formatHelpers, isAmongHelpers } from "../format/helpers";
import { formatMail, withoutMailFindings } from "../format/mail";
import { wrapDiagnostic, wrapText } from "../format/wrap";

/**
 * Formats the result of `explain`: first the mail, then the resources that are not running, with their causes and
 * commands, then the running resources, then the remarks.
 *
 * @param isRequested Whether the user named resources. If so, each running resource explains why it is not on other
 *   nodes.
 */
export function formatExplanation(
  explanation: Pick<Explanation, "answers" | "remarks"> & Partial<Pick<Explanation, "mail" | "helpers">>,
  isRequested: boolean,
): string {
  const { answers, remarks, mail = [], helpers = [] } = explanation;
  const notes = withoutMailFindings(remarks, mail);
  const notRunning = answers.filter(({ state }) => state !== "runs");
  const running = answers.filter(({ state }) => state === "runs");
  const locations = running
    .filter(({ id }) => !isAmongHelpers(helpers, id))
    .map(({ id, nodes }) => `${id} on ${joinWithAnd(nodes)}`);
  const isWell = remarks.length === 0 && mail.every(({ mayWaitOn }) => mayWaitOn.length === 0);
  const summary = notRunning.length > 0 ? "All other resources run" : isWell ? "All is well" : "All resources run";
  const overview = [
    ...(locations.length > 0 ? wrapText(`${summary}: ${locations.join("; ")}.`, "", "  ") : []),
    ...formatHelpers(helpers, "Helpers running: "),
  ];
  const common = groupSharedCauses(notRunning);
  const commonKeys = new Set(common.flatMap(({ causes }) => causes.map(diagnosticKey)));
  const isCommon = (cause: Diagnostic): boolean => commonKeys.has(diagnosticKey(cause));
  return [
    ...formatMail(mail, (finding) => wrapDiagnostic(finding, "  - ")),
    ...(mail.length + notRunning.length === 0 ? formatLostNodes(remarks) : []),
    ...common.flatMap(({ ids, causes, areStopped }) => [
      ...wrapText(`${joinWithAnd(ids)} do not run${areStopped ? "" : " as they should"}:`, "", "  "),
      ...causes.flatMap((cause) => wrapDiagnostic(cause, "  - ")),
      "",
    ]),
    ...notRunning
      .map((answer) => ({ ...answer, causes: answer.causes.filter((cause) => !isCommon(cause)) }))
      .filter(({ causes, evidence }) => causes.length + evidence.length > 0)
      .flatMap((answer) => [...formatProblem(answer), ""]),
    ...formatUnexplained(notRunning),
    ...(isRequested
      ? running.flatMap((answer) => [...formatPlacement(answer, notRunning.length === 0 && isWell), ""])
      : overview.length > 0
        ? [...overview, ""]
        : notRunning.length > 0
          ? []
          : ["The cluster has no resources.", ""]),
    ...(notes.length > 0 ? ["Notes:", ...notes.flatMap((remark) => wrapDiagnostic(remark, "  - ")), ""] : []),
  ]
    .slice(0, -1)
    .map((line) => `${line}\n`)
    .join("");
}

/** Names the offline nodes, so that the report of a cluster without Postfix does not begin as if all were well. */
function formatLostNodes(remarks: readonly Diagnostic[]): string[] {
  const lost = remarks.filter(({ code }) => code === "node-offline" || code === "node-unclean");
  const nodes = [...new Set(lost.map(({ subject }) => subject))];
  return nodes.length > 0
    ? [...wrapText(`${joinWithAnd(nodes)} ${nodes.length > 1 ? "are" : "is"} offline.`, "", "  "), ""]
    : [];
}

/** Formats the resources that are not running for no known cause. Usually Pacemaker is about to start them. */
function formatUnexplained(notRunning: readonly Answer[]): string[] {
  const ids = notRunning.filter(({ causes, evidence }) => causes.length + evidence.length === 0).map(({ id }) => id);
  return ids.length > 0
    ? [
        ...wrapText(
          `${joinWithAnd(ids)} ${ids.length > 1 ? "do" : "does"} not run as ${ids.length > 1 ? "they" : "it"} should, and no cause was ` +
            `found: the cluster may be about to act, so run this command again`,
          "",
          "  ",
        ),
        "",
      ]
    : [];
}

/** Causes that several resources have in common. */
interface SharedCauses {
  readonly ids: readonly string[];
  readonly causes: readonly Diagnostic[];
  /** Whether all of these resources are completely stopped. */
  readonly areStopped: boolean;
}

/** Groups the causes that affect several resources, such as lost quorum, so that each is printed only once. */
function groupSharedCauses(notRunning: readonly Answer[]): SharedCauses[] {
  const groups = new Map<string, SharedCauses>();
  const keyed = notRunning.map((answer) => ({ answer, keys: new Set(answer.causes.map(diagnosticKey)) }));
  for (const cause of uniqueDiagnostics(notRunning.flatMap(({ causes }) => causes))) {
    const key = diagnosticKey(cause);
    const answers = keyed.filter(({ keys }) => keys.has(key)).map(({ answer }) => answer);
    if (answers.length < 2) continue;
    const ids = answers.map(({ id }) => id);
    const group = groups.get(ids.join(" "));
    groups.set(ids.join(" "), {
      ids,
      causes: [...(group?.causes ?? []), cause],
      areStopped: answers.every(({ state }) => state === "stopped"),
    });
  }
  return [...groups.values()];
}

/** Formats a resource that is not running: a headline, the causes and the observations. */
function formatProblem(answer: Answer): string[] {
  const { causes, evidence } = answer;
  return [
    ...wrapText(`${formatHeadline(answer)}${causes.length > 0 ? ":" : "."}`, "", "  "),
    ...causes.flatMap((cause) => wrapDiagnostic(cause, "  - ")),
    ...(evidence.length > 0 ? wrapText(`${evidence.join("; ")}.`, "  Seen: ", "        ") : []),
  ];
}

/** Summarizes in a few words what is wrong with a resource. */
function formatHeadline({ id, state, wrong, nodes, isUnderWay }: Answer): string {
  const progress = isUnderWay ? "; the cluster is working on it" : "";
  switch (state) {
    case "not promoted":
      return `${id} runs on ${joinWithAnd(nodes)}, but is not promoted on any node${progress}`;
    case "partly stopped":
      return `${id} runs only partially, without ${joinWithAnd(wrong)}${progress}`;
    case "failed":
      return `${id} does not run as it should${progress}`;
    default:
      return `${id} does not run${progress}`;
  }
}

/** Formats where a running resource runs, and why it does not run on each other node. */
function formatPlacement({ id, nodes, elsewhere }: Answer, isAllWell: boolean): string[] {
  const suffix = isAllWell && elsewhere.length === 0 ? ": all is well" : "";
  return [
    `${id} runs on ${joinWithAnd(nodes)}${suffix}.`,
    ...elsewhere.flatMap(({ node, why }) =>
      why.flatMap((cause) => wrapDiagnostic(cause, `  Not on ${node}: `, "    ")),
    ),
  ];
}
