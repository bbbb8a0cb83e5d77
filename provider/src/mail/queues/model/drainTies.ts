/** Finds in the CIB the resources that are tied to Postfix, and which a drain therefore lacks. */
import type { Cib } from "../../../pacemaker/model/cib";
import { networkMembersIn, stackAgentOf } from "../../../pacemaker/model/stackAgents";
import { handicapsAmong, type Handicap } from "./drainHandicaps";
import { findTiedIds } from "../../../pacemaker/model/ties";

export function findHandicaps(cib: Cib, service: string, queueDirectory: string | undefined): Handicap[] {
  const tied = [...findTiedIds(cib, service)].sort().flatMap((id) => cib.primitives.get(id) ?? []);
  return handicapsAmong(tied, queueDirectory, networkMembersIn(stackAgentOf(cib, service, "drain")?.meta));
}
