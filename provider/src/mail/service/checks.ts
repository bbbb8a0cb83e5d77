/** The steps that a SystemdResource takes for Postfix when it is created, updated, refreshed or deleted. */
import { observeRecent } from "../../pacemaker/cib/cibReader";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { assertPostfixInstanceExists, assertPostfixSupportsHotStandby } from "./instance";
import { assertNewNodesCanShareSpool } from "../spool/checks";
import { assertNoMailStranded, warnOfStrandedMail } from "../queues/strandedMail";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Inputs, State } from "../../resources/systemd/schema";
import { postfixInstanceOfResource, readResourceQueues, toOptionalQueuesOutput } from "./mailQueues";
import { warnIfNodesDiffer, warnOfPostfixSetup } from "./setup";
import { warnIfServedNowhere } from "../intake/awaitIntake";
import { transact } from "../../pacemaker/transaction/transact";
import { errorMessage } from "../../common/errors";
import { acceptedDifferencesMark, acceptsDifferences } from "../../pacemaker/marks/acceptedDifferences";
import { objectMark, ownerOf } from "../../pacemaker/marks/owner";
import type { Cib } from "../../pacemaker/model/cib";
import { removeClusterMarks, writeClusterMarks, type PcsCommand } from "../../pacemaker/pcs/commands";

/**
 * Throws if the unit's Postfix instance is missing. For hot standby, it also throws if Postfix cannot run on a node
 * that does not have the addresses.
 */
export async function checkPostfix(
  session: ClusterSession,
  status: ClusterStatus,
  { resourceId, standby, addresses = [] }: Inputs,
  unit: string,
): Promise<void> {
  await assertPostfixInstanceExists(session, status, resourceId, unit);
  if (standby === "hot") await assertPostfixSupportsHotStandby(session, status, resourceId, unit, addresses);
}

/**
 * Like `checkPostfix`, for a preview or a dry run. The nodes of a new service may not have its declared configuration yet. That
 * resource then checks hot standby itself, on its staged files.
 */
export function checkPlannedPostfix(
  session: ClusterSession,
  status: ClusterStatus,
  inputs: Inputs,
  unit: string,
): Promise<void> {
  const isCheckedByConfiguration = [session.program, session.program.original]
    .flatMap((program) => program?.checkedResources() ?? [])
    .some(({ inputs: { service, hotAddresses } }) => service === inputs.resourceId && hotAddresses !== undefined);
  return isCheckedByConfiguration
    ? assertPostfixInstanceExists(session, status, inputs.resourceId, unit)
    : checkPostfix(session, status, inputs, unit);
}

/** Gives the warnings about the set-up on the nodes that the changed inputs call for. */
export async function warnOfChangedPostfix(
  session: ClusterSession,
  inputs: Inputs,
  previous: Inputs | undefined,
): Promise<void> {
  // Otherwise `previewWarnings` looks at the nodes, with the inputs in the state.
  if (!previous || postfixInstanceOfResource(previous) !== postfixInstanceOfResource(inputs))
    await warnOfPostfixSetup(session, inputs, !previous);
  else if (previous.verifySync !== true) await warnIfNodesDiffer(session, inputs);
}

/** Throws if a node that has joined the Cluster cannot use the spool of the resource's Postfix. */
export async function checkSpoolOnNewNodes(session: ClusterSession, inputs: Inputs): Promise<void> {
  const instance = postfixInstanceOfResource(inputs);
  if (instance !== undefined)
    await assertNewNodesCanShareSpool(session, await observeRecent(session), inputs.resourceId, instance);
}

/** Throws if mail would stay in the unit's queue, unless the delete of its group has checked that already. */
export async function assertDeleteStrandsNoMail(
  session: ClusterSession,
  { resourceId, strandedMail }: State,
  unit: string,
): Promise<void> {
  if (!session.journal.checks.wasMailQueueChecked(resourceId))
    await assertNoMailStranded(session, resourceId, unit, strandedMail);
}

/** Returns the `queues` output, and warns about stranded mail, an address that takes no mail, and the nodes' set-up. */
export async function refreshPostfix(
  session: ClusterSession,
  state: State,
  status: ClusterStatus,
): Promise<Pick<State, "queues">> {
  const queues = await readResourceQueues(session, state, status);
  if (queues) {
    warnOfStrandedMail(session, state.resourceId, queues);
    await warnIfServedNowhere(session, state.resourceId);
  }
  await warnOfPostfixSetup(session, state);
  return toOptionalQueuesOutput(queues);
}

// Keeps the mark of `verifySync: false` in line with a SystemdResource.

interface Service {
  readonly resourceId: string;
  readonly verifySync?: boolean | undefined;
}

/**
 * Records the input after a create or an update. A program that has never set it leaves the mark of a service that it
 * has adopted.
 *
 * @param before the CIB before the change
 */
export async function recordVerifySync(
  session: ClusterSession,
  { resourceId, verifySync }: Service,
  previous: Service | undefined,
  before: Cib,
): Promise<void> {
  if (verifySync !== undefined || previous?.verifySync === false || !before.primitives.has(resourceId))
    await recordAcceptedDifferences(session, resourceId, verifySync === false);
}

/**
 * Sets or removes the mark, unless another stack owns the service. An ACL may forbid marks, so a failure is only a
 * warning.
 */
export async function recordAcceptedDifferences(
  session: ClusterSession,
  service: string,
  isAccepted: boolean,
): Promise<void> {
  const mark = acceptedDifferencesMark(service);
  const plan = (cib: Cib): PcsCommand[] => {
    const owner = ownerOf(cib, objectMark(service));
    const isForeign = owner !== undefined && owner !== (session.deployment.stack ?? owner);
    if (isForeign || acceptsDifferences(cib, service) === isAccepted) return [];
    return [isAccepted ? writeClusterMarks({ [mark]: "true" }) : removeClusterMarks([mark])];
  };
  const { lastCib } = session.cibCache;
  if (session.isShadow || (lastCib && plan(lastCib).length === 0)) return;
  await transact(session, `mark ${service}`, ({ cib }) => plan(cib)).catch((error: unknown) =>
    session.reporter.warn(service, `verifySync could not be recorded for "explain --check": ${errorMessage(error)}`),
  );
}
