/** Refuses a delete on other machines than those that the state has recorded. */
import { observeShared } from "../../pacemaker/cib/cibReader";
import { identityOf } from "../../pacemaker/nodes/identity";
import { PacemakerError } from "../../common/errors";
import type { Inputs } from "../manifest/inputs";
import { compareIdentities } from "../../pacemaker/model/identity";
import type { ClusterSession } from "../session/clusterSession";
import type { ResourceType } from "../lifecycle/resourceType";
import { forgetCommand } from "../lifecycle/unreachable";

/** A host name or an address may have passed to another cluster, which has an object with the same id. */
export async function assertStoredCluster(session: ClusterSession, type: ResourceType, state: Inputs): Promise<void> {
  if (!state.__cluster) return;
  if (!type.outsideCib) await observeShared(session);
  if (compareIdentities(state.__cluster, await identityOf(session)) !== "different") return;
  if (!(await type.read({ session, state }))) return;
  throw new PacemakerError(
    "conflict",
    `${state.resourceId}: it was not deleted, because ${state.connection.hosts.join(", ")} now lead to other machines than ` +
      `those that it was deployed on. If they have taken their place, run "pulumi refresh" first. If not, remove the ` +
      `resources from the state only:\n    ${forgetCommand(session.pulumi, state.connection)}`,
  );
}
