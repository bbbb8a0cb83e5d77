/**
 * Waits until it is safe to erase the history of resources. Pacemaker probes a resource whose history is gone. Before
 * 3.0.1, the probe of a unit that systemd is starting or stopping never gets a result, and the whole cluster then waits
 * for the probe's timeout plus `cluster-delay`.
 */
import { PacemakerError } from "../../common/errors";
import { poll } from "../../common/poll";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import { unitOfAgent } from "../model/managers";
import { hasOperationInProgress, type ClusterStatus } from "../model/status";
import { observeStatus, type ClusterReader } from "../cib/cibReader";
import { findNodeByName, isNodeLostError } from "../nodes/nodeSet";
import { systemctl } from "./inspect";

/** A resource on one node. */
export interface Instance {
  readonly id: string;
  readonly node: string;
}

/** This is longer than the 90 s after which systemd ends a start or a stop by default. */
const settleSeconds = 120;

/**
 * Returns once neither Pacemaker nor systemd starts or stops the unit of any of the instances.
 *
 * @param seen a recent status
 * @param instancesIn returns the instances whose history would be erased in a given status
 * @throws PacemakerError (timeout) if a unit does not finish.
 */
export async function awaitSettledUnits(
  session: ClusterReader,
  seen: ClusterStatus,
  instancesIn: (status: ClusterStatus) => readonly Instance[],
): Promise<void> {
  if (session.isShadow) return;
  const seconds = scaleLimit(session.connection, settleSeconds);
  let status: ClusterStatus | undefined;
  for await (const round of poll({ intervalMs: 250, nodes: session.connection })) {
    const current = (status = status ? await observeStatus(session) : seen);
    const found = await Promise.all(instancesIn(current).map((one) => describeIfChanging(session, current, one)));
    const changing = found.filter((one) => one !== undefined);
    if (changing.length === 0) return;
    const description = `${changing.join(" and ")} to finish its start or stop`;
    if (round.isPast(seconds))
      throw new PacemakerError(
        "timeout",
        `waited for ${description}, but timed out after ${seconds} s. Its history in Pacemaker was not cleared, because ` +
          `that would stall the cluster. See "systemctl status" there, and run this again. ${timeoutAdvice}`,
      );
    if (round.isProgressDue())
      session.reporter.progress(description, round.elapsedMs() / 1000, seconds, "its history is cleared after that");
  }
}

/** Names the instance's unit and node, if that unit is being started or stopped. */
async function describeIfChanging(
  session: ClusterReader,
  status: ClusterStatus,
  { id, node }: Instance,
): Promise<string | undefined> {
  const resource = status.resources.get(id);
  const unit = resource && unitOfAgent(resource.agent);
  if (!resource || unit === undefined || !status.nodes.some(({ name, online }) => name === node && online)) return;
  const isBusy = (resource.instances ?? [resource]).some(
    (instance) => instance.nodes.includes(node) && hasOperationInProgress(instance),
  );
  return isBusy || (await isChangingInSystemd(session, node, unit)) ? `${unit} on ${node}` : undefined;
}

/** A unit goes on stopping after Pacemaker's timeout. For a node that does not answer, Pacemaker's status decides. */
async function isChangingInSystemd(session: ClusterReader, node: string, unit: string): Promise<boolean> {
  const clusterNode = await findNodeByName(session, node);
  try {
    const state = await clusterNode?.host.exec([systemctl, "show", "--property=ActiveState", "--", unit], {
      reads: true,
    });
    return /^ActiveState=(de)?activating$/m.test(state?.stdout ?? "");
  } catch (error) {
    if (isNodeLostError(error)) return false;
    throw error;
  }
}
