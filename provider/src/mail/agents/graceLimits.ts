/** Warns of the SMTP ports that `gracePeriod` does not cover. */
import type { CheckedResource } from "../../engine/lifecycle/checkedResources";
import type { MasterChanges } from "../configuration/model/masterCf";
import { warnOfUnpausedPorts } from "../queues/moveWarnings";
import type { ClusterSession } from "../../engine/session/clusterSession";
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
