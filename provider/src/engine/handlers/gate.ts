/** Refuses a program whose gate does not go with its other resources or with its cluster. See pacemaker/model/gate.ts. */
import type { PacemakerError } from "../../common/errors";
import type { HandlerContext } from "../lifecycle/context";
import { readMarkedCib } from "../lifecycle/ownerMarks";
import { holdsUnknown } from "../lifecycle/schema";
import type { Properties } from "../manifest/inputs";
import { checkGateChange, checkGateRemoval, findDeclaredGateError } from "../changes/gate";
import type { ClusterSession } from "../session/clusterSession";

/**
 * Every resource carries the outline of the program, so the first one that Pulumi checks is refused. No node is asked.
 *
 * @param news the properties as Pulumi passed them, with the hidden inputs
 */
export function findDeclaredGateRefusal(
  { deployment }: HandlerContext,
  session: ClusterSession | undefined,
  { __manifest }: Properties,
): PacemakerError | undefined {
  const program =
    session?.program.outline() ??
    deployment.manifestDecoder.decode(holdsUnknown(__manifest) ? undefined : __manifest).outline;
  return program && findDeclaredGateError(program);
}

/** Is part of the preflight check of every change, because any of them may be the first of its run. */
export async function preflightGateChange(
  { deployment, type }: HandlerContext,
  session: ClusterSession,
): Promise<void> {
  const dropsWatchdog =
    deployment.checkedResources.filter(
      ({ type: { ownsConnection }, inputs, outcome }) =>
        ownsConnection === true && outcome?.previous?.watchdog !== undefined && inputs.watchdog === undefined,
    ).length > 0;
  const cib = await readMarkedCib(session, type);
  if (cib) await checkGateChange(session, cib, dropsWatchdog);
}

/** A run may consist of deletes only, and in another language the program is not known before they begin. */
export async function assertGateMayGo({ type }: HandlerContext, session: ClusterSession): Promise<void> {
  if (type.ownsConnection || !session.program.outline().hasPrimitives) return;
  const cib = await readMarkedCib(session, type);
  if (cib) await checkGateRemoval(session, cib);
}
