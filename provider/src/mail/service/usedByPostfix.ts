/** Refuses to take a required service away from a Postfix whose configuration or queued mail still names it. */
import { nodesRunningService } from "../../engine/waits/hotStandby";
import type { Observation } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import { inspectPostfix, findServerUses } from "../lint/evidence";
import { findUsesServedBy } from "../lint/owners";
import type { ServerUse } from "../lint/uses";
import { findQueuedFilters } from "../queues/queuedMessages";
import { findPostfixStacks } from "../model/stacks";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { findSystemdUnitName } from "../../pacemaker/model/unit";

/**
 * A parameter that is only deleted from the program stays in main.cf, so this mistake is easy to make.
 *
 * @param leaving the required services that are about to be stopped for good
 * @param staying the members that stay in the group
 * @throws PacemakerError (conflict) if a leaving service listens at an endpoint that a staying Postfix or its queued mail uses.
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
    const queued = await findQueuedFilters(session, status, findSystemdUnitName(cib, service.id) ?? "postfix");
    for (const id of leaving) {
      const unit = findSystemdUnitName(cib, id);
      const servedAmong = (among: ServerUse[]): ServerUse[] =>
        unit ? findUsesServedBy(among, unit, snapshot.listeners ?? []) : [];
      const uses = servedAmong(allUses);
      if (uses.length > 0)
        throw new PacemakerError(
          "conflict",
          `${id} cannot be removed, because Postfix on ${node} still uses it: ${uses.map(({ setting }) => setting).join(", ")}. ` +
            `Change that configuration too, or keep "${unit}" in "requires". A setting that is only deleted from the program ` +
            `stays on the nodes: set it to null. ${id} keeps running.`,
        );
      for (const { node: holder, filter } of queued) {
        const main = { ...snapshot.setup.main, content_filter: filter };
        if (servedAmong(await findServerUses(session, node, { ...snapshot.setup, main })).length > 0)
          throw new PacemakerError(
            "conflict",
            `${id} cannot be removed yet, because mail that is queued on ${holder} must still pass this content filter. ` +
              `Run "pulumi up" again when that mail has left. To deliver it without the filter, run "postsuper -r ALL" ` +
              `on ${holder} first. ${id} keeps running.`,
          );
      }
    }
  }
}
