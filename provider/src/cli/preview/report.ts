/** Turns the result of a dry run into the report of the `preview` command. Every output format is built from it. */
import type { Outcome } from "../../engine/manifest/typeFacts";
import type { Disruption } from "../../pacemaker/model/disruption";
import { formatEffectCounts, disruptionOf, formatEffect, type Effect } from "../../engine/preview/effects";
import { formatFileChanges, type FileChanges } from "../../engine/preview/fileChanges";
import type { Operation, OperationResult, DryRunResult } from "../../engine/preview/operation";
import { formatSkippedCommands } from "../../engine/preview/shadow/systemd";
import { describeTransitionDiff } from "../../engine/preview/transitionDiff";
import { belongsToOtherCluster } from "../../engine/preview/otherClusters";
import type { SurvivalResult } from "../../engine/preview/stoppedResources";
import { groupEntries } from "../../common/groups";

/** The outcome of the dry run for one Pulumi resource. */
export interface ResourceResult {
  readonly urn: string;
  readonly name: string;
  readonly resourceId: string;
  /** The resource type. */
  readonly kind: string;
  readonly verb: string;
  readonly outcome: Outcome;
  /** Why the change was refused, not reached or not checked, or an assumption that the outcome depends on. */
  readonly why?: string;
  /** Set if the resource belongs to another cluster. Effects on a resource with the same id here do not apply to it. */
  readonly isElsewhere?: true;
  /** For a configuration of Postfix: what changes in its files, and what Postfix does then. */
  readonly files?: FileChanges;
}

/** The report for one cluster. `preview --json` prints it, so its field names are public. */
export interface DryRunReport {
  readonly hosts: readonly string[];
  readonly nodes: readonly string[];
  readonly results: readonly ResourceResult[];
  readonly effects: readonly (Effect & {
    readonly disruption: Disruption;
    /** The effect as text for the user. */
    readonly words: string;
    /** Whether the program declares the affected resource. */
    readonly declared: boolean;
    /** Set if a rollout of files causes the effect: the id of the resource that has them. */
    readonly byFiles?: string;
  })[];
  /** The actions that the cluster has already scheduled, regardless of the program, as text. */
  readonly pending?: string;
  /** The commands that would stop or disable systemd units directly on the nodes, as text. */
  readonly units: readonly string[];
  /** The number of Pacemaker transitions that the changes take. */
  readonly transitions: number;
  /** For each resource, the nodes on which it runs before the changes. */
  readonly before: Readonly<Record<string, readonly string[]>>;
  /** For each resource, the nodes on which it would run after the changes. */
  readonly after: Readonly<Record<string, readonly string[]>>;
  /** For each declared resource that would not run afterwards, the reasons, one sentence each. */
  readonly stopped: Readonly<Record<string, readonly string[]>>;
  /** The resources that the loss of each node, or set of nodes, would stop. Present only if node loss was simulated. */
  readonly losses?: readonly {
    readonly lost: readonly string[];
    /** Why the remaining nodes would have no quorum. */
    readonly noQuorum?: string;
    readonly stopped: Readonly<Record<string, readonly string[]>>;
  }[];
}

function toResourceResult({
  operation,
  outcome,
  why = creationAssumption(operation, outcome),
}: OperationResult): ResourceResult {
  return {
    urn: operation.urn,
    name: operation.name,
    resourceId: String(operation.inputs.resourceId),
    kind: operation.type.name,
    verb: operation.verb,
    outcome,
    ...(why === undefined ? {} : { why }),
    ...(belongsToOtherCluster(operation) ? { isElsewhere: true as const } : {}),
    ...(operation.fileChanges && !belongsToOtherCluster(operation) && { files: operation.fileChanges }),
  };
}

/** Builds the report for a plan that forms its cluster, so that there is no CIB to copy yet. */
export function buildReportWithoutCluster(hosts: readonly string[], operations: readonly Operation[]): DryRunReport {
  const why =
    'the cluster cannot be read before this resource exists, so nothing is simulated. "pulumi preview" describes it';
  const results = operations.map((operation) =>
    toResourceResult({ operation, outcome: "not looked at", ...(operation.type.ownsConnection && { why }) }),
  );
  return { hosts, nodes: [], results, effects: [], units: [], transitions: 0, before: {}, after: {}, stopped: {} };
}

/**
 * Builds the report from a dry run.
 *
 * @param clusterEffects The starts, stops and moves that the dry run caused.
 * @param survival The results of the simulated node losses, if any were requested.
 */
export function buildPreviewReport(
  hosts: readonly string[],
  { shadow, results, stopped }: DryRunResult,
  clusterEffects: readonly Effect[],
  survival?: readonly SurvivalResult[],
): DryRunReport {
  const { initial: initialState, pending, transitions, skippedCommands, foundRunning } = shadow;
  const finalState = shadow.now();
  const declaredIds = new Set(
    results
      .filter(({ operation }) => !belongsToOtherCluster(operation))
      .map(({ operation }) => String(operation.inputs.resourceId)),
  );
  const rolloutEffects = results
    .map(toResourceResult)
    .flatMap(({ resourceId, files }) => (files?.effects ?? []).map((effect) => ({ ...effect, byFiles: resourceId })));
  const effects = [...clusterEffects, ...rolloutEffects].map((effect) => ({
    ...effect,
    disruption: disruptionOf(effect),
    words: formatEffect(effect),
    declared: declaredIds.has(effect.resource),
  }));
  const takeoverOf = ({ operation: { type, inputs } }: OperationResult): string | undefined => {
    const found = type.hasCibId === false ? undefined : foundRunning.get(String(inputs.resourceId));
    return found && `it runs on ${found.nodes.join(", ")} already, and is taken over there`;
  };
  const pendingText = describeTransitionDiff({ before: [], after: pending });
  const after = nodesByResource(finalState);
  return {
    hosts,
    nodes: finalState.status.nodes.map(({ name }) => name),
    results: results.map((result) => toResourceResult({ why: takeoverOf(result), ...result })),
    effects,
    ...(pendingText === undefined ? {} : { pending: pendingText }),
    units: formatSkippedCommands(skippedCommands),
    transitions: transitions.filter((turn) => turn.length > 0).length,
    before: {
      ...nodesByResource(initialState),
      ...Object.fromEntries([...foundRunning].map(([id, { nodes }]) => [id, nodes])),
    },
    after,
    stopped: Object.fromEntries(stopped),
    ...(survival ? { losses: survival.map((loss) => ({ ...loss, stopped: Object.fromEntries(loss.stopped) })) } : {}),
  };
}

/** Returns the printed words for an outcome, whose values are part of the JSON output. */
export function formatOutcome(outcome: Outcome): string {
  if (outcome === "taken over") return "adopted";
  return outcome === "not looked at" ? "not simulated" : outcome;
}

/** Returns the descriptions of the effects on one resource. */
export function describeEffectsOn(report: DryRunReport, result: ResourceResult): string[] {
  return effectsOn(report, result).map(({ words }) => words);
}

const effectsOn = ({ effects }: DryRunReport, { isElsewhere, resourceId }: ResourceResult): DryRunReport["effects"] =>
  isElsewhere ? [] : effects.filter(({ resource, byFiles }) => resource === resourceId && !byFiles);

/** Returns the lines about a resource's files. They include the effects of their rollout, which no other row has. */
export const describeFilesOf = ({ files }: ResourceResult): string[] => (files ? formatFileChanges(files) : []);

const leadingKinds = ["floatingIp", "systemdResource", "resourceGroup"];

/**
 * Arranges the results for a text. Unchanged resources that nothing happens to are only counted. Addresses, services and
 * groups come first, and one phrase stands for the helpers.
 *
 * @param helperUrns the result of `findHealthyHelpers`
 */
export function arrangeResults(
  report: DryRunReport,
  helperUrns?: ReadonlySet<string>,
): { listed: ResourceResult[]; helpers: string; unchangedCount: number } {
  const notable = report.results.filter((one) => one.outcome !== "unchanged" || effectsOn(report, one).length > 0);
  const isFolded = (one: ResourceResult): boolean =>
    helperUrns?.has(one.urn) === true && effectsOn(report, one).every(({ what }) => what !== "is blocked");
  const rank = ({ kind }: ResourceResult): number => [...leadingKinds, kind].indexOf(kind);
  return {
    listed: notable.filter((one) => !isFolded(one)).sort((one, other) => rank(one) - rank(other)),
    helpers: summarizeHelpers(report, notable.filter(isFolded)),
    unchangedCount: report.results.length - notable.length,
  };
}

/** Returns a phrase such as "14 created, 4 starts", which is empty without results. */
function summarizeHelpers(report: DryRunReport, results: readonly ResourceResult[]): string {
  // Files are never simulated, so Pulumi's step says what becomes of them.
  const wordFor = ({ outcome, verb }: ResourceResult): string =>
    outcome !== "not looked at" ? formatOutcome(outcome) : verb === "create" ? "created" : "changed";
  const byWord = groupEntries(results.map((result) => [wordFor(result), result]));
  const effects = new Set(results.flatMap((result) => effectsOn(report, result)));
  return [...[...byWord].map(([word, { length }]) => `${length} ${word}`), ...formatEffectCounts([...effects])].join(
    ", ",
  );
}

/** Returns the titles and the items of the lists that follow the results. `code` marks up an id or a command. */
export function listSections(
  report: DryRunReport,
  code: (text: string) => string,
  formatStopped: (entry: [id: string, reasons: readonly string[]]) => string,
): (readonly [title: string, items: string[]])[] {
  const undeclared = report.effects.filter(({ declared, isUnit, byFiles }) => !declared && !isUnit && !byFiles);
  const sections = [
    ["Also affected, but not in this program:", undeclared.map(({ resource, words }) => `${code(resource)} ${words}`)],
    ["On the nodes:", report.units.map(code)],
    ["Declared resources that would not run afterwards:", Object.entries(report.stopped).map(formatStopped)],
    ...harmfulLosses(report).map(({ title, stopped }) => [title, Object.entries(stopped).map(formatStopped)] as const),
  ] as const;
  return sections.filter(([, items]) => items.length > 0);
}

/** Returns the assumption under which a resource would be created as previewed, if there is one. */
const creationAssumption = (operation: Operation, outcome: Outcome): string | undefined =>
  outcome === "created" ? operation.type.previewProviso?.(operation.inputs) : undefined;

/** Returns a heading and the stopped resources for each simulated node loss that would stop something. */
export function harmfulLosses({ losses = [] }: DryRunReport): { title: string; stopped: DryRunReport["stopped"] }[] {
  return losses
    .filter(({ stopped }) => Object.keys(stopped).length > 0)
    .map(({ lost, noQuorum, stopped }) => ({
      title: `After the loss of ${lost.join(" and ")}${noQuorum === undefined ? "" : ` (no quorum: ${noQuorum})`}, these resources would not run on any node:`,
      stopped,
    }));
}

/**
 * Returns the sentence that says that no node loss stops anything, or undefined if that is false or was not simulated.
 */
export function survivalMessage({ losses, stopped }: DryRunReport): string | undefined {
  // Do not claim survival if a declared resource would be stopped even without a node loss.
  if (!losses || Object.keys(stopped).length > 0) return undefined;
  if (losses.some(({ stopped }) => Object.keys(stopped).length > 0)) return undefined;
  const maxNodesLost = Math.max(0, ...losses.map(({ lost }) => lost.length));
  return maxNodesLost === 1
    ? "The declared resources survive the loss of any one node."
    : `The declared resources survive the loss of any ${maxNodesLost} nodes at once.`;
}

/** Returns the nodes on which each resource is active. Orphaned resources are skipped. */
function nodesByResource({
  status,
}: {
  status: DryRunResult["shadow"]["initial"]["status"];
}): Record<string, readonly string[]> {
  return Object.fromEntries(
    [...status.resources]
      .filter(([, resource]) => !resource.orphaned)
      .map(([id, { active, nodes }]) => [id, active ? [...nodes].sort() : []]),
  );
}

/** Returns a one-line summary, such as "3 moves, 1 restart, 2 starts" or "nothing stops, moves or starts". */
export function summarizeReport({ effects, results }: DryRunReport): string {
  const counts = formatEffectCounts(effects.filter(({ isUnit }) => !isUnit));
  // Units that stop on the same nodes are reported together.
  const unitsByNodes = groupEntries(
    effects.filter(({ isUnit }) => isUnit).map(({ resource, from }) => [from.join(", "), resource]),
  );
  const refused = results.filter(({ outcome }) => outcome === "refused").length;
  const unseen = results.filter(({ outcome, isElsewhere }) => outcome === "not looked at" && !isElsewhere).length;
  const known = counts.length > 0 ? counts.join(", ") : "nothing stops, moves or starts";
  return [
    unseen > 0 ? `${unseen} not simulated, and otherwise ${known}` : known,
    ...[...unitsByNodes].map(([nodes, names]) => `systemd stops ${names.join(" and ")} on ${nodes}`),
    ...(refused > 0 ? [`${refused} refused`] : []),
  ].join("; ");
}
