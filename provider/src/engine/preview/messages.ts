/** Builds and reports the messages that `pulumi preview` shows after a dry run of the whole program. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { findOperatorHold } from "../../inspect/diagnosis/explain";
import type { Operation, OperationResult, DryRunResult } from "./operation";
import { describeChange, effectsToTransitionDiff } from "./transitionDiff";
import { formatEffectCounts, formatEffect, type Effect } from "./effects";
import type { ShadowCluster } from "./shadow/cluster";
import { formatSkippedCommands } from "./shadow/systemd";
import { parseCib, type Cib } from "../../pacemaker/model/cib";
import { hasWork } from "./dryRun";
import { describeResource } from "../manifest/manifest";
import { simulateSurvival } from "./stoppedResources";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import type { ClusterSession } from "../session/clusterSession";

/**
 * Whether the operation changes the CIB. Resources that manage files do not count, because they report their own
 * effects.
 */
export function changesCluster(operation: Operation): boolean {
  return hasWork(operation) && !operation.type.traits.managesFiles;
}

/** Whether the operation creates a resource that is not in the state and does not replace another. */
export function isNewResource({ verb, isReplacement }: Operation): boolean {
  return verb === "create" && !isReplacement;
}

/**
 * Reports the outcome of a dry run: one message per resource, then a summary. If a single change causes all effects,
 * one sentence under that resource describes them instead.
 *
 * @param session the session of the real cluster
 * @param effects the effects of the dry run
 * @param clusterSuffix " in the cluster of ..." if the program has several clusters, otherwise empty
 */
export async function reportDryRun(
  session: ClusterSession,
  run: DryRunResult,
  effects: readonly Effect[],
  clusterSuffix: string,
): Promise<void> {
  const { shadow, stopped } = run;
  const outcomes = collectOutcomes(run, effects);
  const changes = outcomes.filter(({ operation }) => changesCluster(operation));
  const inCluster = effects.filter(({ isUnit }) => !isUnit);
  const soleCause = findSoleCause(changes, inCluster);
  const commands = formatSkippedCommands(shadow.skippedCommands);
  // The preview may claim that nothing is disrupted only if every change was simulated and accepted.
  const allSimulated = changes.every(wasSimulated);
  const hasNoEffects = inCluster.length === 0 && allSimulated;
  const cib = parseCib(shadow.initial.text);
  const describeOutcome = (resourceOutcome: ResourceOutcome): string | undefined => {
    const { operation, outcome } = resourceOutcome;
    const isChange = changesCluster(operation);
    const isUpdate = isChange && operation.verb !== "delete" && !isNewResource(operation);
    if (resourceOutcome === soleCause || (hasNoEffects && isUpdate))
      return `this change ${describeAllEffects(shadow, cib, operation, inCluster)}.`;
    // Resources that manage files are never simulated here, so that outcome is not reported for them.
    const needsExplanation = isChange || (hasWork(operation) && outcome !== "not looked at");
    if (!wasSimulated(resourceOutcome) && needsExplanation) return describeUnsimulated(resourceOutcome);
    if (soleCause) return undefined;
    return isNewResource(operation)
      ? describeNew(resourceOutcome, stopped.get(resourceOutcome.id))
      : describeExisting(resourceOutcome, shadow, allSimulated);
  };
  // If the user selected only part of the program, changes of existing resources have already been reported
  // individually.
  const reportsExisting = session.previewsWholeProgram;
  for (const resourceOutcome of outcomes) {
    if (!reportsExisting && !isNewResource(resourceOutcome.operation)) continue;
    const message = describeOutcome(resourceOutcome);
    if (message !== undefined) session.reporter.preview(resourceOutcome.id, message);
  }
  warnOfStopped(session, outcomes, stopped);
  if (commands.length > 0) session.reporter.preview(`on the nodes${clusterSuffix}`, `${commands.join("; ")}.`);
  if (!soleCause) reportSummary(session, outcomes, inCluster, commands.length > 0, clusterSuffix);
  if (reportsExisting && inCluster.some(({ what }) => what === "moves"))
    await session.service.engine.warnOfMoves(session, parseCib(shadow.now().text), effectsToTransitionDiff(inCluster));
}

/** The result and the effects of a dry run for one resource of the program. */
interface ResourceOutcome extends OperationResult {
  readonly id: string;
  readonly effects: readonly Effect[];
  /** The resource that this one replaces, if their ids differ. */
  readonly replaced?: Pick<ResourceOutcome, "id" | "effects">;
}

/**
 * Returns one outcome per URN. The delete and the create of a replacement are merged; if the delete did not succeed,
 * its result is kept.
 */
function collectOutcomes({ results }: DryRunResult, effects: readonly Effect[]): ResourceOutcome[] {
  const outcomes = new Map<string, ResourceOutcome>();
  for (const result of results) {
    const { urn, type, inputs } = result.operation;
    const id = String(inputs.resourceId);
    const old = outcomes.get(urn);
    if (old && !wasSimulated(old)) continue;
    outcomes.set(urn, {
      ...result,
      id,
      // If the id is not a CIB id, an unrelated cluster resource may have the same id.
      effects: type.hasCibId === false ? [] : effects.filter(({ resource }) => resource === id),
      ...(old && old.id !== id ? { replaced: old } : {}),
    });
  }
  return [...outcomes.values()];
}

const wasSimulated = ({ outcome }: OperationResult): boolean =>
  !["refused", "not reached", "not looked at"].includes(outcome);

/** Returns the only change of the run, if one sentence about that change can describe all effects. */
function findSoleCause(
  [change, ...others]: readonly ResourceOutcome[],
  effects: readonly Effect[],
): ResourceOutcome | undefined {
  if (!change || others.length > 0 || !wasSimulated(change)) return undefined;
  const hasOwnMessage = isNewResource(change.operation) && describeNew(change, undefined) !== undefined;
  const needsDetails = effects.some(({ orTo, times, afterPromotionOf }) => orTo ?? times ?? afterPromotionOf);
  return hasOwnMessage || needsDetails ? undefined : change;
}

/** Describes all effects of the dry run as the consequence of one operation. */
function describeAllEffects(
  { initial }: ShadowCluster,
  cib: Cib,
  { type, inputs }: Operation,
  effects: readonly Effect[],
): string {
  const named = [inputs.resourceId, inputs.members, describeResource(type, inputs).constrains];
  const ids = named.flat().filter((id) => typeof id === "string");
  const hold = findOperatorHold(initial.status, cib, ids);
  return describeChange(effectsToTransitionDiff(effects), initial.text, hold?.why);
}

const formatEffects = ({ effects }: Pick<ResourceOutcome, "effects">): string => effects.map(formatEffect).join("; ");

/** Formats the effects on an object that is created, with the assumption under which they hold. */
function formatStart(resourceOutcome: ResourceOutcome): string {
  const { type, inputs } = resourceOutcome.operation;
  const [text, proviso] = [formatEffects(resourceOutcome), type.previewProviso?.(inputs)];
  return text === "" || proviso === undefined ? text : `${text}, ${proviso}`;
}

/**
 * Describes the outcome for a resource that is already in the state. Returns undefined for a group or a constraint,
 * whose effects are reported under the affected resources.
 *
 * @param allSimulated whether every change of the program was simulated and accepted
 */
function describeExisting(
  resourceOutcome: ResourceOutcome,
  { initial }: ShadowCluster,
  allSimulated: boolean,
): string | undefined {
  const { operation, replaced, id } = resourceOutcome;
  const effectsText = operation.isReplacement ? formatStart(resourceOutcome) : formatEffects(resourceOutcome);
  if (replaced && replaced.effects.length > 0)
    return `replaces ${replaced.id}, which ${formatEffects(replaced)}${effectsText === "" ? "" : `; it ${effectsText}`}.`;
  if (!changesCluster(operation)) return effectsText === "" ? undefined : `is not changed, but ${effectsText}.`;
  const change = operation.isReplacement ? "is recreated" : "is changed";
  if (effectsText !== "") return `${change}, and ${effectsText}.`;
  const runs = allSimulated && operation.type.hasCibId !== false && initial.status.resources.get(id)?.active === true;
  return runs ? `${change}, and does not stop, restart or move.` : undefined;
}

function describeUnsimulated({ outcome, why: reasons }: ResourceOutcome): string {
  return outcome === "not looked at"
    ? `its outcome cannot be predicted: ${reasons}.`
    : `in the cluster's current state, this will be refused: ${reasons}`;
}

/** Warns about each resource that the program creates, changes or stops, and that would not run afterwards. */
function warnOfStopped(
  session: NodeClient,
  outcomes: readonly ResourceOutcome[],
  stopped: DryRunResult["stopped"],
): void {
  const warn = session.reporter.warn;
  const appliedIds = new Set<unknown>(outcomes.filter(wasSimulated).map(({ id }) => id));
  for (const { id, operation, outcome, effects } of outcomes) {
    const reasons = stopped.get(id);
    if (reasons === undefined || operation.type.hasCibId === false) continue;
    if (isNewResource(operation)) {
      // A resource that is adopted unchanged was stopped before. If a member's group was not applied, the message about
      // the group explains why the member does not run.
      const { group } = operation.inputs;
      const isWaiting = group !== undefined && !appliedIds.has(group);
      if (outcome !== "taken over" && !isWaiting) warn(id, `would not run after it is created:\n${indented(reasons)}`);
    } else if (
      // An unchanged resource that was already stopped is unrelated to this run, so it gets no warning.
      ["changed", "created"].includes(outcome) ||
      !effects.every(isStart)
    )
      warn(id, `would not run afterwards:\n${indented(reasons)}`);
  }
}

/**
 * The summary names at most this many of the program's resources, since each has its own message. Resources outside the
 * program are always named.
 */
const maxNamedInSummary = 10;

function reportSummary(
  session: NodeClient,
  outcomes: readonly ResourceOutcome[],
  effects: readonly Effect[],
  hasCommands: boolean,
  clusterSuffix: string,
): void {
  const ownEffects = new Set(
    outcomes.flatMap((resourceOutcome) => [...resourceOutcome.effects, ...(resourceOutcome.replaced?.effects ?? [])]),
  );
  const disturbed = effects.filter((effect) => !isStart(effect));
  const isLong = disturbed.filter((effect) => ownEffects.has(effect)).length > maxNamedInSummary;
  const isNamed = (effect: Effect) => !ownEffects.has(effect) || !(isLong || isStart(effect));
  const parts = [
    ...effects.filter(isNamed).map((effect) => `${effect.resource} ${formatEffect(effect)}`),
    ...formatEffectCounts(effects.filter((effect) => !isNamed(effect))),
  ];
  const unsimulatedIds = outcomes
    .filter((resourceOutcome) => changesCluster(resourceOutcome.operation) && !wasSimulated(resourceOutcome))
    .map(({ id }) => id);
  // During a preview, Pulumi does not tell a provider which resources it will delete.
  const omitted = joinWithAnd([
    "deletions",
    ...(unsimulatedIds.length > maxNamedInSummary ? [`${unsimulatedIds.length} changes`] : unsimulatedIds),
  ]);
  session.reporter.preview(
    `in total${clusterSuffix}, not counting ${omitted}`,
    `${parts.join("; ") || `nothing ${hasCommands ? "else " : ""}starts, stops or moves`}.`,
  );
}

const indented = (lines: readonly string[]): string => lines.map((line) => `    ${line}`).join("\n");

const isStart = ({ what }: Effect): boolean => what === "starts";

/** Describes the outcome for a resource that is new to the state, including the adoption of an existing CIB object. */
function describeNew(resourceOutcome: ResourceOutcome, whyStopped: readonly string[] | undefined): string | undefined {
  const { outcome, operation } = resourceOutcome;
  const effectsText = formatEffects(resourceOutcome);
  switch (outcome) {
    case "taken over":
      return (
        `already exists as declared, and is adopted${effectsText === "" ? " unchanged" : `; it ${effectsText}`}.` +
        (whyStopped === undefined ? "" : ` It is not running:\n${indented(whyStopped)}`)
      );
    case "changed":
      // A resource without its own CIB element, such as cluster properties, shares a section with others. That the
      // section exists does not mean that the resource does.
      if (operation.type.hasCibId === false) return undefined;
      return `already exists, and is updated to match the program${effectsText === "" ? "" : `; it ${effectsText}`}.`;
    default:
      return effectsText === "" || whyStopped !== undefined
        ? undefined
        : `is new, and ${formatStart(resourceOutcome)}.`;
  }
}

/** Warns about each node loss that a group would not survive although its `survives` input requires it. */
export async function warnOfUnsurvivedLosses(
  session: NodeClient,
  run: DryRunResult,
  surviving: readonly Operation[],
): Promise<void> {
  const maxLostNodes = Math.max(...surviving.map(({ inputs }) => Number(inputs.survives)));
  const losses = await simulateSurvival(run, maxLostNodes);
  for (const { inputs } of surviving) {
    const { resourceId, members, survives } = inputs;
    for (const { lost, noQuorum, stopped } of losses) {
      if (lost.length > Number(survives)) continue;
      const stoppedMembers = (members as string[]).flatMap((id) => {
        const reasons = stopped.get(id);
        return reasons === undefined ? [] : [[id, reasons] as const];
      });
      if (stoppedMembers.length === 0) continue;
      const reasons = [...new Set(stoppedMembers.flatMap(([, reasons]) => reasons))];
      session.reporter.warn(
        String(resourceId),
        `would not survive the loss of ${lost.join(" and ")}, although survives is ${String(survives)}: ` +
          `${stoppedMembers.map(([id]) => id).join(", ")} would not run on any node${noQuorum === undefined ? "" : ` (no quorum: ${noQuorum})`}:\n` +
          indented(reasons),
      );
    }
  }
}
