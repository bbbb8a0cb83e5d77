/** Warns of the SMTP ports that `gracePeriod` does not cover. */
import type { CheckedResource } from "../lifecycle/checkedResources";
import type { MasterChanges } from "../postfix/masterCf";
import { warnOfUnpausedPorts } from "../remotePostfix/moveWarnings";
import type { ClusterSession } from "../session/clusterSession";
import { findDeclaredTasks } from "./declaredTasks";

/**
 * Warns of each SMTP port in master.cf that `listeningPorts` lacks. A planned move breaks the sessions there.
 *
 * @param program the resources that the Pulumi program declares for the cluster of `session`
 */
export async function warnOfGraceLimits(session: ClusterSession, program: readonly CheckedResource[]): Promise<void> {
  for (const task of await findDeclaredTasks(session, program, "grace")) {
    const { options, observation, service, instance, configurations } = task;
    const ports = String(options.ports).split(",").map(Number);
    if (!ports.every(Number.isInteger)) continue;
    await warnOfUnpausedPorts(session, observation.status, {
      service,
      instance,
      ports,
      addresses: session.program.allExclusiveValues().flatMap(([, values]) => values),
      master: (configurations[0]?.inputs.master ?? {}) as MasterChanges,
    });
  }
}
