/**
 * Reduces clones to their instance on the active node, before their services become members of a group.
 *
 * `multiple-active=stop_unexpected` alone spares the active instances only if all others stop in one transition. Any
 * event can abort that transition, such as the change of a node attribute. The next one then recovers the member that
 * is still active twice, and restarts the members after it.
 */
import { waitTimeoutSeconds } from "../waits/timeout";
import { waitFor } from "../waits/wait";
import { observeRecent } from "../../pacemaker/cib/cibReader";
import { transact } from "../../pacemaker/transaction/transact";
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { diagnoseNotStopped } from "../../inspect/diagnosis/explain";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { planSurplusBans, releaseSurplusBans } from "../../pacemaker/plan/requiredServices";
import { hasStopped, stopTimeoutSeconds } from "./stop";

/**
 * Stops the cloned services on all other nodes, and then runs `dissolve`, which deletes the clones with their bans.
 * The bans rule out a failover, so they are lifted if a step fails.
 *
 * @param activeNode the node on which the services go on. Without one, there is no service to protect.
 */
export async function withSurplusInstancesStopped<Result>(
  session: ClusterWriter,
  services: readonly string[],
  activeNode: string | undefined,
  dissolve: () => Promise<Result>,
): Promise<Result> {
  if (services.length === 0 || activeNode === undefined) return dissolve();
  const runningElsewhere = ({ resources }: ClusterStatus): string[] =>
    services.filter((id) => resources.get(id)?.nodes.some((node) => node !== activeNode));
  if (runningElsewhere((await observeRecent(session)).status).length === 0) return dissolve();
  const names = services.join(" and ");
  try {
    const { cib } = await transact(session, `stop ${names} on the passive nodes`, (current) =>
      planSurplusBans(current.cib, services, activeNode),
    );
    await waitFor(session, {
      description: `${names} to stop on all nodes but ${activeNode}`,
      resources: services,
      timeoutSeconds: waitTimeoutSeconds(session.connection, cib, services, stopTimeoutSeconds, ["stop"]),
      // `hasStopped` throws for a service that is blocked, so it is called for each one.
      reached: (status) =>
        runningElsewhere(status)
          .map((id) => hasStopped(status, cib, id))
          .every(Boolean) || undefined,
      explain: (status) => diagnoseNotStopped(status, cib, runningElsewhere(status)),
    });
    return await dissolve();
  } catch (error) {
    await transact(session, `start ${names} again`, ({ cib }) => releaseSurplusBans(cib, services)).catch(() =>
      session.reporter.warn(
        services[0]!,
        `${names} may still be banned from all nodes but ${activeNode}, which prevents a failover. Run "pulumi up" again.`,
      ),
    );
    throw error;
  }
}
