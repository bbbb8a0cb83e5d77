/** Finds in the CIB the resources that are tied to Postfix, and which a drain therefore lacks. */
import type { Cib } from "../../../pacemaker/model/cib";
import { networkMembersIn, stackAgentOf } from "../../../pacemaker/model/stackAgents";
import { findTiedIds } from "../../../pacemaker/model/ties";
import { drainLimitsAmong, type DrainLimit } from "./drainLimits";

export function findDrainLimits(cib: Cib, service: string, queueDirectory: string | undefined): DrainLimit[] {
  const tied = [...findTiedIds(cib, service)].sort().flatMap((id) => cib.primitives.get(id) ?? []);
  return drainLimitsAmong(tied, queueDirectory, networkMembersIn(stackAgentOf(cib, service, "drain")?.meta));
}
