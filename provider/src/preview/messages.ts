/** What preview says of a program that was rehearsed as a whole. */
import { findOperatorHold } from "../diagnosis/explain";
import { tellOfMoves } from "../postfix/remote/moveWarnings";
import { describeChange, foresightOf, listed } from "./transitionDiff";
import { counted, wordsOf, type Effect } from "./effects";
import type { Paper } from "./shadow/cluster";
import { asidesInWords } from "./shadow/systemd";
import { parseCib, type Cib } from "../model/cib";
import {
  hasWork,
  survivalOf,
  type Operation,
  type Rehearsal,
  type Rehearsed,
} from "./dryRun";
import type { ClusterSession } from "../session/clusterSession";
import { describeResource } from "../manifest/manifest";

/** Whether the cluster's configuration is to be another one by it. What files come to is told with them. */
export function changesCluster(operation: Operation): boolean {
  return hasWork(operation) && !operation.type.traits.managesFiles;
}

/** Whether the state knows nothing of it yet, nor of something that it takes the place of. */
export function isNew({ verb, isReplacement }: Operation): boolean {
  return verb === "create" && !isReplacement;
}

/**
 * Says once what becomes of each resource, under that resource, and then what becomes of all. Where one alone is changed, all that
 * happens is its doing, and is said in one sentence.
 *
 * @param session the one that Pulumi has asked about
 * @param effects what the rehearsal makes the cluster do
 * @param where which cluster it is, where the program has several: " in the cluster of ..."
 */
export async function tellPlan(
  session: ClusterSession,
  rehearsal: Rehearsal,
  effects: readonly Effect[],
  where: string,
): Promise<void> {
  const { paper, stopped } = rehearsal;
  const fates = fatesIn(rehearsal, effects);
  const changes = fates.filter(({ operation }) => changesCluster(operation));
  const inCluster = effects.filter(({ isUnit }) => !isUnit);
  const only = onlyCause(changes, inCluster);
  const commands = asidesInWords(paper.asides);
  // Of what nobody has looked at, and of what is refused, nobody knows that it does nothing.
  const isWhole = changes.every(isDone);
  const isCalm = inCluster.length === 0 && isWhole;
  const cib = parseCib(paper.first.text);
  const wordsFor = (fate: Fate): string | undefined => {
    const { operation, outcome } = fate;
    const isChange = changesCluster(operation);
    const isUpdate =
      isChange && operation.verb !== "delete" && !isNew(operation);
    if (fate === only || (isCalm && isUpdate))
      return `this change ${describeAll(paper, cib, operation, inCluster)}.`;
    // Files are never looked at here.
    const isLeft =
      isChange || (hasWork(operation) && outcome !== "not looked at");
    if (!isDone(fate) && isLeft) return describeUndone(fate);
    if (only) return undefined;
    return isNew(operation)
      ? describeNew(fate, stopped.get(fate.id))
      : describeKnown(fate, paper, isWhole);
  };
  // What a person has chosen of the program may be all that it has here: then each change has been told by itself.
  const isUntold = session.preview.coversWholeProgram;
  for (const fate of fates) {
    if (!isUntold && !isNew(fate.operation)) continue;
    const words = wordsFor(fate);
    if (words !== undefined) session.reporter.previewOnce(fate.id, words);
  }
  warnOfStopped(session, fates, stopped);
  if (commands.length > 0)
    session.reporter.previewOnce(
      `on the nodes${where}`,
      `${commands.join("; ")}.`,
    );
  if (!only) tellSummary(session, fates, inCluster, commands.length > 0, where);
  if (isUntold && inCluster.some(({ what }) => what === "moves"))
    await tellOfMoves(
      session,
      parseCib(paper.now().text),
      foresightOf(inCluster),
    );
}

/** What becomes of one resource of the program. */
interface Fate extends Rehearsed {
  readonly id: string;
  readonly effects: readonly Effect[];
  /** What it takes the place of, where that has another id. */
  readonly replaced?: Pick<Fate, "id" | "effects">;
}

/** A replacement is a deletion and a creation, and one resource for a person. Where the old one stays, that says it all. */
function fatesIn({ results }: Rehearsal, effects: readonly Effect[]): Fate[] {
  const fates = new Map<string, Fate>();
  for (const result of results) {
    const { urn, type, inputs } = result.operation;
    const id = String(inputs.resourceId);
    const old = fates.get(urn);
    if (old && !isDone(old)) continue;
    fates.set(urn, {
      ...result,
      id,
      // Its id may be that of something else in the cluster.
      effects:
        type.hasCibId === false
          ? []
          : effects.filter(({ resource }) => resource === id),
      ...(old && old.id !== id ? { replaced: old } : {}),
    });
  }
  return [...fates.values()];
}

const isDone = ({ outcome }: Rehearsed): boolean =>
  !["refused", "not reached", "not looked at"].includes(outcome);

/** The one change of which everything comes, where a sentence about it says all. */
function onlyCause(
  [change, ...others]: readonly Fate[],
  effects: readonly Effect[],
): Fate | undefined {
  if (!change || others.length > 0 || !isDone(change)) return undefined;
  const hasOwnWords =
    isNew(change.operation) && describeNew(change, undefined) !== undefined;
  const isInvolved = effects.some(
    ({ orTo, times, afterPromotionOf }) => orTo ?? times ?? afterPromotionOf,
  );
  return hasOwnWords || isInvolved ? undefined : change;
}

function describeAll(
  { first }: Paper,
  cib: Cib,
  { type, inputs }: Operation,
  effects: readonly Effect[],
): string {
  const named = [
    inputs.resourceId,
    inputs.members,
    describeResource(type, inputs).constrains,
  ];
  const ids = named.flat().filter((one) => typeof one === "string");
  const held = findOperatorHold(first.status, cib, ids);
  return describeChange(foresightOf(effects), first.text, held?.why);
}

const happening = ({ effects }: Pick<Fate, "effects">): string =>
  effects.map(wordsOf).join("; ");

/**
 * Of what is in the state. Of a group or a constraint there is nothing to say: it shows in the resources that they are about.
 *
 * @param isWhole whether all changes were tried
 */
function describeKnown(
  fate: Fate,
  { first }: Paper,
  isWhole: boolean,
): string | undefined {
  const { operation, replaced, id } = fate;
  const done = happening(fate);
  if (replaced && replaced.effects.length > 0)
    return `takes the place of ${replaced.id}, which ${happening(replaced)}${done === "" ? "" : `; it ${done}`}.`;
  if (!changesCluster(operation))
    return done === "" ? undefined : `is not changed, but ${done}.`;
  const change = operation.isReplacement ? "is made anew" : "is changed";
  if (done !== "") return `${change}, and ${done}.`;
  const runs =
    isWhole &&
    operation.type.hasCibId !== false &&
    first.status.resources.get(id)?.active === true;
  return runs ? `${change}, and does not stop, restart or move.` : undefined;
}

function describeUndone({ outcome, why }: Fate): string {
  return outcome === "not looked at"
    ? `what becomes of it cannot be foreseen: ${why}.`
    : `as things stand, this will be refused: ${why}`;
}

/** Warns of what the program makes, changes or stops, and that would not run then. */
function warnOfStopped(
  session: ClusterSession,
  fates: readonly Fate[],
  stopped: Rehearsal["stopped"],
): void {
  const warn = session.reporter.warnOnce;
  const made = new Set<unknown>(fates.filter(isDone).map(({ id }) => id));
  for (const { id, operation, outcome, effects } of fates) {
    const why = stopped.get(id);
    if (why === undefined || operation.type.hasCibId === false) continue;
    if (isNew(operation)) {
      // What is taken over as it is was stopped before; and of a member without its group, that is said of the group.
      const { group } = operation.inputs;
      const isWaiting = group !== undefined && !made.has(group);
      if (outcome !== "taken over" && !isWaiting)
        warn(id, `would not run once it is made:\n${indented(why)}`);
    } else if (
      // What is left as it is, and did not run before, is no matter of this program's changes.
      ["changed", "created"].includes(outcome) ||
      !effects.every(isStart)
    )
      warn(id, `would not run afterwards:\n${indented(why)}`);
  }
}

/** How many of the program's own resources a summary names: each has a line of its own. Those of others are all named. */
const mostNamed = 10;

function tellSummary(
  session: ClusterSession,
  fates: readonly Fate[],
  effects: readonly Effect[],
  hasCommands: boolean,
  where: string,
): void {
  const own = new Set(
    fates.flatMap((fate) => [
      ...fate.effects,
      ...(fate.replaced?.effects ?? []),
    ]),
  );
  const disturbed = effects.filter((effect) => !isStart(effect));
  const isLong = disturbed.filter((one) => own.has(one)).length > mostNamed;
  const isNamed = (one: Effect) => !own.has(one) || !(isLong || isStart(one));
  const parts = [
    ...effects
      .filter(isNamed)
      .map((effect) => `${effect.resource} ${wordsOf(effect)}`),
    ...counted(effects.filter((one) => !isNamed(one))),
  ];
  const unseen = fates
    .filter((fate) => changesCluster(fate.operation) && !isDone(fate))
    .map(({ id }) => id);
  // Pulumi does not tell a provider in preview what it will delete.
  const left = listed([
    "deletions",
    ...(unseen.length > mostNamed ? [`${unseen.length} changes`] : unseen),
  ]);
  session.reporter.previewOnce(
    `altogether${where}, ${left} left out`,
    `${parts.join("; ") || `nothing ${hasCommands ? "else " : ""}starts, stops or moves`}.`,
  );
}

const indented = (lines: readonly string[]): string =>
  lines.map((line) => `    ${line}`).join("\n");

const isStart = ({ what }: Effect): boolean => what === "starts";

function describeNew(
  fate: Fate,
  whyStopped: readonly string[] | undefined,
): string | undefined {
  const { outcome, operation } = fate;
  const done = happening(fate);
  const granted = operation.type.previewProviso?.(operation.inputs);
  switch (outcome) {
    case "taken over":
      return (
        `is there as it is declared, and is taken over${done === "" ? " untouched" : `; it ${done}`}.` +
        (whyStopped === undefined
          ? ""
          : ` It does not run:\n${indented(whyStopped)}`)
      );
    case "changed":
      // Of what is no object of the configuration itself, such as properties, the others beside it may be meant.
      if (operation.type.hasCibId === false) return undefined;
      return `is there, and is changed to what is declared${done === "" ? "" : `; it ${done}`}.`;
    default:
      return done === "" || whyStopped !== undefined
        ? undefined
        : `is new, and ${done}${granted === undefined ? "" : `, ${granted}`}.`;
  }
}

/** Warns of each loss that a group is to survive, and would not. */
export async function tellLosses(
  session: ClusterSession,
  rehearsal: Rehearsal,
  surviving: readonly Operation[],
): Promise<void> {
  const most = Math.max(
    ...surviving.map(({ inputs }) => Number(inputs.survives)),
  );
  const losses = await survivalOf(rehearsal, most);
  for (const { inputs } of surviving) {
    const { resourceId, members, survives } = inputs;
    for (const { lost, noQuorum, stopped } of losses) {
      if (lost.length > Number(survives)) continue;
      const mine = (members as string[]).flatMap((id) => {
        const why = stopped.get(id);
        return why === undefined ? [] : [[id, why] as const];
      });
      if (mine.length === 0) continue;
      const reasons = [...new Set(mine.flatMap(([, why]) => why))];
      session.reporter.warn(
        String(resourceId),
        `would not survive the loss of ${lost.join(" and ")}, though survives is ${String(survives)}: ` +
          `${mine.map(([id]) => id).join(", ")} would run nowhere${noQuorum === undefined ? "" : ` (no quorum: ${noQuorum})`}:\n` +
          indented(reasons),
      );
    }
  }
}
