/** Previews the changes of individual resources, for runs in which the whole program cannot be simulated. */
import { observeShared, type Observation } from "../../pacemaker/cib/cibReader";
import type { TransitionDiff } from "../../pacemaker/model/simulation";
import { clearFailureRecords } from "../../pacemaker/pcs/commands";
import { findOperatorHold } from "../../inspect/diagnosis/explain";
import type { ChangeStep, PendingChange } from "./pendingChange";
import { PreviewState } from "./previewState";
import { describeChange, actionsCausedByChange } from "./transitionDiff";
import { findFailedResources, findBlockedResources } from "../changes/member";
import { stageOnNode } from "../../pacemaker/transaction/stageOnNode";
import type { ClusterSession } from "../session/clusterSession";
import { scaleLimit } from "../../common/timeoutFactor";
import { errorMessage } from "../../common/errors";

/**
 * The total time that one run may spend on these simulations. It is limited because Pulumi diffs resources one after
 * another.
 */
const simulationBudgetMs = 20_000;

/**
 * Reports what a change will make the cluster do, by running Pacemaker's simulation of its first step on a copy of the
 * CIB. This is used if the whole program is not known: with `--target`, without a preview, and in languages other than
 * TypeScript.
 *
 * Changes that arrive together, or during another simulation, are simulated as one batch, because the cluster will also
 * apply them together. Never throws: a failed simulation is reported as a warning. Does nothing once this process has
 * begun to change the cluster, or once the simulations have taken 20 s.
 */
export function previewChange(session: ClusterSession, change: PendingChange): Promise<void> {
  const preview = session.stateOf(PreviewState);
  if (session.transactions.hasBegun || session.previewsWholeProgram) return Promise.resolve();
  const budgetMs = scaleLimit(session.connection, simulationBudgetMs);
  return preview.simulateInBatch(change, async (changes) => {
    if (preview.totalSimulationMs() > budgetMs) return;
    const startedAt = Date.now();
    await previewBatch(session, changes);
    preview.recordSimulationTime(Date.now() - startedAt);
    const totalMs = preview.totalSimulationMs();
    if (totalMs > budgetMs)
      session.reporter.preview(
        formatNames(changes),
        `simulating individual changes has taken ${Math.round(totalMs / 1000)} s. ` +
          `Run "npx pulumi-pacemaker preview" to see the effects of the remaining changes.`,
      );
  });
}

/** Plans and simulates a batch of changes. A change that stops its resource first is simulated separately. */
async function previewBatch(session: ClusterSession, changes: readonly PendingChange[]): Promise<void> {
  try {
    const observation = await observeShared(session);
    const planned = await Promise.all(
      changes.map(async (change) => {
        try {
          return [{ coming: change, step: await change.step(observation) }];
        } catch (error) {
          reportRefusal(session, change, error);
          return [];
        }
      }),
    );
    const accepted = planned.flat();
    await simulateAndReport(
      session,
      observation,
      accepted.filter(({ step }) => !step.afterStop),
    );
    for (const plannedChange of accepted)
      if (plannedChange.step.afterStop) await simulateAndReport(session, observation, [plannedChange]);
  } catch (error) {
    // Warn only once, because the other changes would fail for the same reason.
    if (session.reporter.isFirst("preview failed"))
      session.reporter.warn(
        formatNames(changes),
        `the effects of the change on the cluster cannot be predicted: ${errorMessage(error)}`,
      );
  }
}

interface PlannedChange {
  readonly coming: PendingChange;
  readonly step: ChangeStep;
}

/**
 * Simulates the changes together and reports the result. If the combined commands are rejected, simulates each change
 * separately.
 */
async function simulateAndReport(
  session: ClusterSession,
  observation: Observation,
  planned: readonly PlannedChange[],
): Promise<void> {
  const [first] = planned;
  if (!first) return;
  const { status } = observation;
  const resources = planned.flatMap(({ coming: change }) => change.resources);
  const commands = [
    ...findFailedResources(status, resources).flatMap(clearFailureRecords),
    ...planned.flatMap(({ step }) => step.commands),
    ...findBlockedResources(status, resources).flatMap(clearFailureRecords),
  ];
  if (commands.length === 0) return reportActions(session, observation, planned, noActions);
  const staged = await stageOnNode(session, observation, commands, { shouldSimulate: true });
  if (!("error" in staged)) return reportActions(session, observation, planned, staged.simulation ?? noActions);
  if (planned.length === 1) return reportRefusal(session, first.coming, staged.error);
  for (const plannedChange of planned) await simulateAndReport(session, observation, [plannedChange]);
}

const noActions: TransitionDiff = { before: [], after: [] };

async function reportActions(
  session: ClusterSession,
  { status, cib, fullXml: whole }: Observation,
  planned: readonly PlannedChange[],
  { before, after }: TransitionDiff,
): Promise<void> {
  const afterStop = planned[0]?.step.afterStop;
  const expectedActions = after.map((action) =>
    afterStop === "restart" && action.action === "stop" ? { ...action, action: afterStop } : action,
  );
  const changes = planned.map(({ coming: change }) => change);
  const hold = findOperatorHold(
    status,
    cib,
    changes.flatMap(({ resources }) => resources),
  );
  const description = describeChange({ before, after: expectedActions }, whole, hold?.why);
  const startsReplacement = afterStop === "replacement" && actionsCausedByChange({ before, after }).length > 0;
  session.reporter.preview(
    formatNames(changes),
    `${changes.length > 1 ? "these changes" : "this change"} ${description}` +
      `${startsReplacement ? "; the replacement then starts, along with any resources that had to stop" : ""}.`,
  );
  await session.service.engine.warnOfMoves(session, cib, { before, after });
}

function reportRefusal(session: ClusterSession, change: PendingChange, error: unknown): void {
  session.reporter.preview(
    change.what,
    `in the cluster's current state, this change will be refused: ${errorMessage(error)}`,
  );
}

function formatNames(changes: readonly PendingChange[]): string {
  return changes.map(({ what }) => what).join(", ");
}
