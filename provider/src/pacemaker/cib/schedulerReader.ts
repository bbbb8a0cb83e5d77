/** Reads what the scheduler still plans to do, and whether the DC has finished its transition. */
import { dropOrphanHistory } from "../model/history";
import { parseSchedulerSnapshot, type SchedulerSnapshot } from "../model/simulation";
import type { ClusterStatus } from "../model/status";
import type { ClusterNode } from "../nodes/clusterNode";
import { withNodeFailover, parseToolOutput, runClusterCommand } from "../nodes/nodeSet";
import { cibadmin, dcQueryOptions, type Observation, type ClusterReader } from "./cibReader";
import { simulate } from "./simulate";

const crmAdmin = "/usr/sbin/crmadmin";

/**
 * Returns the actions that the scheduler would still run if nothing else changed. They are computed from the DC's copy
 * of the CIB, because another node may not have received our change yet.
 */
export const observeScheduledActions = (session: ClusterReader, status: ClusterStatus): Promise<SchedulerSnapshot> =>
  session.cibCache.scheduledActionReads.run(() =>
    withNodeFailover(session, async (clusterNode, freshStatus) => {
      const stdin = await runClusterCommand(clusterNode, [
        cibadmin,
        "--query",
        // If a new node had to be chosen, use its status: the DC may have changed when the previous node was lost.
        ...dcQueryOptions(clusterNode, freshStatus ?? status),
      ]);
      return readScheduledActions(clusterNode, stdin);
    }),
  );

/** Returns the actions that the scheduler plans for the observed CIB. The result is cached per observation. */
export function scheduledActionsFor(session: ClusterReader, observation: Observation): Promise<SchedulerSnapshot> {
  const actions =
    session.cibCache.scheduledActions.get(observation) ??
    withNodeFailover(session, (clusterNode) => readScheduledActions(clusterNode, observation.fullXml));
  session.cibCache.scheduledActions.set(observation, actions);
  return actions;
}

/** Runs crm_simulate on the given CIB XML and parses the scheduled actions. */
async function readScheduledActions(clusterNode: ClusterNode, cibXml: string): Promise<SchedulerSnapshot> {
  // Only acting out the transition shows the pending removal of deleted resources' history. That takes a minute of CPU
  // time for 300 starts, so it is done only if such history exists.
  const execute = dropOrphanHistory(cibXml) !== cibXml;
  const text = await simulate(clusterNode, cibXml, { execute, rights: "none" });
  return parseToolOutput(clusterNode, "crm_simulate", text, parseSchedulerSnapshot);
}

/** Whether the DC has finished its transition (state S_IDLE). Returns false if there is no DC or it does not answer. */
export const isDcIdle = (session: ClusterReader, status: ClusterStatus): Promise<boolean> =>
  session.cibCache.idleReads.run(() =>
    withNodeFailover(session, async (clusterNode, freshStatus) => {
      const { dc } = freshStatus ?? status;
      if (dc === undefined) return false;
      const { code, stdout } = await clusterNode.host.exec([crmAdmin, "--status", dc], {
        rights: "cluster",
        reads: true,
      });
      return code === 0 && stdout.includes("S_IDLE");
    }),
  );
