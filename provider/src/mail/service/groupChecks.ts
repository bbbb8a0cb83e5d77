/** The Postfix-specific checks that run before a ResourceGroup is created or updated. */
import type { Observation } from "../../pacemaker/cib/cibReader";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Inputs } from "../../resources/group/schema";
import { checkDepartingSpools } from "./departingSpools";
import { assertHotToColdStrandsNoMail } from "./groupQueues";

/**
 * Throws if the change would strand mail. Returns the members that must stop before they leave the group.
 *
 * @param previousMembers the members that the group has declared so far
 */
export async function checkQueuedMail(
  session: ClusterSession,
  observation: Pick<Observation, "cib" | "status">,
  inputs: Inputs,
  previous: Inputs | undefined,
  previousMembers: readonly string[] | undefined,
): Promise<string[]> {
  await assertHotToColdStrandsNoMail(session, observation, inputs, previous);
  return checkDepartingSpools(session, observation.cib, inputs, previousMembers);
}
