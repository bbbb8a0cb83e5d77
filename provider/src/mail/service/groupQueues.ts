/** Refuses to stop the Postfix of a ResourceGroup on a node whose queue has mail. */
import { findActiveNode } from "../../engine/waits/activeNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { CommonInputs } from "../../engine/manifest/inputs";
import type { Cib } from "../../pacemaker/model/cib";
import { hotStandbyAddresses, type StandbyMembers } from "../../pacemaker/model/hotStandby";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { assertNoMailStranded, type StrandedMail } from "../queues/strandedMail";
import { findSystemdUnitName } from "../../pacemaker/model/unit";

/** The inputs of a ResourceGroup that the checks for stranded mail need. */
interface GroupWithMail extends CommonInputs, StandbyMembers {
  members: string[];
  standby?: "hot";
  strandedMail?: StrandedMail;
}

/**
 * Throws if stopping the group would strand mail in the queue of a member that runs Postfix.
 *
 * @param isAffected selects the nodes on which Postfix will stop. The default is all nodes.
 */
export async function assertGroupStopStrandsNoMail(
  session: NodeClient,
  cib: Cib,
  { resourceId, members: nodes, strandedMail }: GroupWithMail,
  isAffected?: (node: string) => boolean,
): Promise<void> {
  for (const member of nodes) {
    const unit = findSystemdUnitName(cib, member) ?? "";
    await assertNoMailStranded(session, resourceId, unit, strandedMail, isAffected);
  }
}

/**
 * Throws if a change from hot to cold standby would strand mail. That change stops Postfix on every node except the
 * node that has the group's addresses.
 */
export async function assertHotToColdStrandsNoMail(
  session: NodeClient,
  { cib, status }: { cib: Cib; status: ClusterStatus },
  inputs: GroupWithMail,
  previous: GroupWithMail | undefined,
): Promise<void> {
  if (previous?.standby !== "hot" || inputs.standby === "hot") return;
  const activeNode = findActiveNode(status, hotStandbyAddresses(previous));
  await assertGroupStopStrandsNoMail(session, cib, inputs, (node) => node !== activeNode);
}
