/** Keeps the mark of `verifySync: false` in line with a SystemdResource. */
import { transact } from "../../pacemaker/transaction/transact";
import { errorMessage } from "../../common/errors";
import { acceptedDifferencesMark, acceptsDifferences } from "../../pacemaker/marks/acceptedDifferences";
import { objectMark, ownerOf } from "../../pacemaker/marks/owner";
import type { Cib } from "../../pacemaker/model/cib";
import { removeClusterMarks, writeClusterMarks, type PcsCommand } from "../../pacemaker/pcs/commands";
import type { ClusterSession } from "../../engine/session/clusterSession";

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
