/** Plays the takeover of a running address and its services on a shadow cluster, where no probe would find them. */
import { takenOverAmong } from "../../../pacemaker/marks/serving";
import { hasStagedMark } from "../../../pacemaker/marks/staged";
import { parseCib } from "../../../pacemaker/model/cib";
import { servingMark } from "../../../pacemaker/model/markNames";
import { disableServices, manageMembers } from "../../changes/takeover";
import type { ShadowCluster } from "./cluster";

/**
 * Runs after the handler of a resource. It does what Pacemaker's probes and the wait for the resource do on a real cluster.
 *
 * @param ids the resource, and its members if it is a group
 */
export async function simulateTakeover(shadow: ShadowCluster, ids: readonly string[]): Promise<void> {
  if (!shadow.now().text.includes(servingMark)) return;
  const taken = takenOverAmong(parseCib(shadow.now().text), ids);
  for (const { id, meta } of taken)
    if (!shadow.initial.status.resources.has(id)) await shadow.assumeRunning(id, meta[servingMark]!);
  // A member waits for its group.
  if (taken.length === 0 || taken.some(hasStagedMark)) return;
  await manageMembers(shadow.session, ids[0]!, ids);
  await disableServices(shadow.session, ids);
}
