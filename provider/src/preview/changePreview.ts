import { setImmediate as nextTurn } from "node:timers/promises";
import { clearFailureRecords, type PcsCommand } from "../pcs/commands";
import { findOperatorHold } from "../diagnosis/explain";
import { tellOfMoves } from "../postfix/remote/moveWarnings";
import { describeChange, ownOf, type Foresight } from "./transitionDiff";
import { failedOf, leftAloneOf } from "../operations/member";
import { foresee, observeShared, type Observation } from "../cluster/cibReader";
import type { ClusterSession } from "../session/clusterSession";

/** What a change amounts to, in one step. */
export interface Step {
  readonly commands: readonly PcsCommand[];
  /**
   * Where the commands are no more than its stop: whether what stops starts again in its place, or something of another
   * name does.
   */
  readonly afterStop?: "restart" | "replacement";
}

/** A change that is about to be made. */
export interface Coming {
  /** What a person knows it by. */
  readonly what: string;
  /** The resources that it is about. */
  readonly resources: readonly string[];
  /** @throws PacemakerError when what is there forbids it. */
  readonly step: (observation: Observation) => Step | Promise<Step>;
}

/** How long one run looks at what is coming, in milliseconds: Pulumi asks about one resource after the other. */
const patience = 20_000;

/**
 * Tells the person what changes will make the cluster do, where nobody knows the whole program: with --target, without a preview, and in
 * other languages than TypeScript. It is Pacemaker's own simulation of their first step, on a copy. Those that come at the same moment, or
 * while another look is under way, are looked at together, since the cluster will do them at once. The cluster is not touched, and nothing is
 * thrown: where it cannot be foreseen, that is told. Once this process has begun to change the cluster, and once looking has taken 20 s,
 * nothing more is looked at.
 */
export function foretell(
  session: ClusterSession,
  coming: Coming,
): Promise<void> {
  const { preview } = session;
  if (session.transactions.hasBegun || preview.coversWholeProgram)
    return Promise.resolve();
  const others = preview.nextBatch;
  if (others) {
    others.changes.push(coming);
    return others.done;
  }
  const all = [coming];
  const last = preview.lastSimulation;
  const told = nextTurn().then(async () => {
    await last;
    delete preview.nextBatch;
    const from = Date.now();
    const before = preview.simulationMs;
    if (before > patience) return;
    await tellAll(session, all);
    const now = before + Date.now() - from;
    preview.simulationMs = now;
    if (now > patience)
      session.reporter.preview(
        namesOf(all),
        `looking at single changes has taken ${Math.round(now / 1000)} s. ` +
          `"npx pulumi-pacemaker preview" tells what the others do.`,
      );
  });
  preview.nextBatch = { changes: all, done: told };
  preview.lastSimulation = told;
  return told;
}

async function tellAll(
  session: ClusterSession,
  all: readonly Coming[],
): Promise<void> {
  try {
    const observation = await observeShared(session);
    const planned = await Promise.all(
      all.map(async (coming) => {
        try {
          return [{ coming, step: await coming.step(observation) }];
        } catch (error) {
          tellRefusal(session, coming, error);
          return [];
        }
      }),
    );
    const found = planned.flat();
    await look(
      session,
      observation,
      found.filter(({ step }) => !step.afterStop),
    );
    for (const one of found)
      if (one.step.afterStop) await look(session, observation, [one]);
  } catch (error) {
    // The same holds for all others, and they would say the same.
    if (session.reporter.isFirst("preview failed"))
      session.reporter.warn(
        namesOf(all),
        `what the change will do to the cluster cannot be foreseen: ${wordsOf(error)}`,
      );
  }
}

interface Planned {
  readonly coming: Coming;
  readonly step: Step;
}

/** Looks at what comes of the changes together; where they are refused, of each alone. */
async function look(
  session: ClusterSession,
  observation: Observation,
  planned: readonly Planned[],
): Promise<void> {
  const [first] = planned;
  if (!first) return;
  const { status } = observation;
  const resources = planned.flatMap(({ coming }) => coming.resources);
  const commands = [
    ...failedOf(status, resources).flatMap(clearFailureRecords),
    ...planned.flatMap(({ step }) => step.commands),
    ...leftAloneOf(status, resources).flatMap(clearFailureRecords),
  ];
  if (commands.length === 0)
    return tell(session, observation, planned, nothing);
  const staged = await foresee(session, observation, commands);
  if (!("error" in staged))
    return tell(session, observation, planned, staged.foresight ?? nothing);
  if (planned.length === 1)
    return tellRefusal(session, first.coming, staged.error);
  for (const one of planned) await look(session, observation, [one]);
}

const nothing: Foresight = { before: [], after: [] };

async function tell(
  session: ClusterSession,
  { status, cib, whole }: Observation,
  planned: readonly Planned[],
  { before, after }: Foresight,
): Promise<void> {
  const afterStop = planned[0]?.step.afterStop;
  const meant = after.map((one) =>
    afterStop === "restart" && one.action === "stop"
      ? { ...one, action: afterStop }
      : one,
  );
  const all = planned.map(({ coming }) => coming);
  const held = findOperatorHold(
    status,
    cib,
    all.flatMap(({ resources }) => resources),
  );
  const words = describeChange({ before, after: meant }, whole, held?.why);
  const goesOn =
    afterStop === "replacement" && ownOf({ before, after }).length > 0;
  session.reporter.previewOnce(
    namesOf(all),
    `${all.length > 1 ? "these changes" : "this change"} ${words}` +
      `${goesOn ? "; the new one then starts in its place, and with it what had to stop" : ""}.`,
  );
  await tellOfMoves(session, cib, { before, after });
}

function tellRefusal(
  session: ClusterSession,
  coming: Coming,
  error: unknown,
): void {
  session.reporter.previewOnce(
    coming.what,
    `as things stand, this change will be refused: ${wordsOf(error)}`,
  );
}

function namesOf(all: readonly Coming[]): string {
  return all.map(({ what }) => what).join(", ");
}

function wordsOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
