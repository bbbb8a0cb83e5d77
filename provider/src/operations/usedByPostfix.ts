/** Refuses to take a required service away from a Postfix whose configuration still names it. */
import { nodesRunningService } from "../await/hotStandby";
import type { Observation } from "../cluster/observation";
import { PacemakerError } from "../common/errors";
import { inspectPostfix, findServerUses } from "../lint/collect/collect";
import { findUsesServedBy } from "../lint/servers/owners";
import { findSystemdUnitName } from "../remotePostfix/strandedMail";
import { findPostfixStacks } from "../postfix/stacks";
import type { ClusterSession } from "../session/clusterSession";

/**
 * A parameter that is only deleted from the program stays in main.cf, so this mistake is easy to make.
 *
 * @param leaving the required services that are about to be stopped for good
 * @param staying the members that stay in the group
 * @throws PacemakerError (conflict) if a leaving service listens at an endpoint that a staying Postfix uses.
 */
export async function assertNotUsedByPostfix(
  session: ClusterSession,
  { cib, status }: Observation,
  leaving: readonly string[],
  staying: readonly string[],
): Promise<void> {
  // A dry run writes no files, so the nodes do not have the configuration that Postfix will have at this step.
  if (leaving.length === 0 || session.program.original) return;
  for (const { service, instance } of findPostfixStacks(cib)) {
    const [node] = nodesRunningService(status, service.id);
    if (node === undefined || !staying.includes(service.id)) continue;
    const snapshot = await inspectPostfix(session, node, instance);
    if (!snapshot) continue;
    const allUses = await findServerUses(session, node, snapshot.setup);
    for (const id of leaving) {
      const unit = findSystemdUnitName(cib, id);
      const uses = unit ? findUsesServedBy(allUses, unit, snapshot.listeners ?? []) : [];
      if (uses.length > 0)
        throw new PacemakerError(
          "conflict",
          `${id} cannot be removed, because Postfix on ${node} still uses it: ${uses.map(({ setting }) => setting).join(", ")}. ` +
            `Change that configuration too, or keep "${unit}" in "requires". A setting that is only deleted from the program ` +
            `stays on the nodes: set it to null. ${id} keeps running.`,
        );
    }
  }
}
