/** The Postfix-specific checks that run before a SystemdResource is created, updated or deleted. */
import { observeRecent } from "../../pacemaker/cib/cibReader";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { assertPostfixInstanceExists, assertPostfixSupportsHotStandby } from "./instance";
import { assertNewNodesCanShareSpool } from "../spool/inspect";
import { assertNoMailStranded } from "../queues/strandedMail";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Inputs, State } from "../../resources/systemd/schema";
import { postfixInstanceOfResource } from "./mailQueues";
import { warnIfNodesDiffer, warnOfPostfixSetup } from "./setup";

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
