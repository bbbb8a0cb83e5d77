/** Finds the reasons not to change a node's standby mode. */
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { diagnoseIdleNode } from "../../inspect/diagnosis/causes/otherNodes";
import { formatSummary } from "../../common/finding";
import { findOperatorHold } from "../../inspect/diagnosis/explain";
import type { LiveInspection } from "../../inspect/diagnosis/inspectCluster";
import { isFencingDevice } from "../../pacemaker/model/cib";
import { isPackageAgent } from "../../pacemaker/model/healthCheck";
import { explainSurvivorQuorumLoss } from "../../pacemaker/model/votes";
import type { ClusterView } from "../../mail/intake/intake";
import { describeDisagreement } from "../drill/agreement";
import { findEnabledStacks, findUnfitNodes, listStackIds } from "./mail";
import { isSwitchedOff, listAvailableNodes, listResourcesOn, statusOfNode } from "./node";
import { diagnoseExclusions, findUnplaced } from "./placement";

export const refusalError = (what: string, reason: string): PacemakerError =>
  new PacemakerError("conflict", `cannot ${what}: ${reason.replace(/\.$/, "")}. Nothing was changed.`);

/** Says why Pacemaker would start and stop nothing on the node. */
export function findMaintenanceRefusal({ status }: ClusterView, node: string): string | undefined {
  if (status.maintenance)
    return `the cluster is in maintenance mode, so Pacemaker starts and stops nothing. "pcs property set maintenance-mode=false" ends it`;
  if (statusOfNode(status, node)?.maintenance)
    return `${node} is in maintenance, so Pacemaker starts and stops nothing there. "pcs node unmaintenance ${node}" ends it`;
  return undefined;
}

/** Returns the primitives that must go on without the node: those of the mail stacks, and all others that serve now. */
export function listNeededIds({ cib, status }: ClusterView): string[] {
  const running = [...cib.primitives.values()]
    .filter((primitive) => !isFencingDevice(primitive) && !isPackageAgent(primitive))
    .map(({ id }) => id)
    .filter((id) => status.resources.get(id)?.active && !status.resources.get(id)?.failed)
    .filter((id) => !isSwitchedOff(cib, id));
  return [...new Set([...findEnabledStacks(cib).flatMap((stack) => listStackIds(cib, stack)), ...running])];
}

/** Says why the cluster could not do without the node, also while it reboots. Returns undefined if it can. */
export async function findStandbyRefusal(
  session: ClusterReader,
  inspection: LiveInspection,
  node: string,
): Promise<string | undefined> {
  return (
    findClusterRefusal(inspection, node) ??
    findQuorumRefusal(inspection, node) ??
    (await findMailRefusal(session, inspection, node)) ??
    (await findPlacementRefusal(session, inspection, node))
  );
}

const otherNodesOf = ({ status }: ClusterView, node: string): string[] =>
  status.nodes.map(({ name }) => name).filter((name) => name !== node);

function findClusterRefusal(inspection: LiveInspection, node: string): string | undefined {
  const { cib, status, view, evidence } = inspection;
  const reason = describeDisagreement(view) ?? findMaintenanceRefusal(inspection, node);
  if (reason !== undefined) return reason;
  const hold = findOperatorHold(status, cib, listResourcesOn(status, node));
  if (hold) return `${hold.why}. "${hold.remedy}" ends that`;
  const unclean = status.nodes.find((one) => one.unclean);
  if (unclean && status.fencing) return `${unclean.name} has to be fenced first`;
  if (listAvailableNodes(inspection).every((name) => name === node)) {
    const causes = otherNodesOf(inspection, node).flatMap((other) => diagnoseIdleNode(evidence, other));
    return withCauses(
      "no other node is available",
      causes.map((cause) => formatSummary(cause)),
    );
  }
  return status.quorate ? undefined : "the cluster has no quorum, without which its configuration is not changed";
}

/** Each node in standby counts as lost, because it may be rebooted at any time. */
function findQuorumRefusal(inspection: LiveInspection, node: string): string | undefined {
  const { status, view } = inspection;
  if (status.quorumPolicy === "ignore") return undefined;
  const lost = [...view.votesByNode.keys()].filter((name) => name === node || statusOfNode(status, name)?.standby);
  const loss = explainSurvivorQuorumLoss(view.votesByNode, lost);
  return loss && (lost.length > 0 ? `during a reboot of ${joinWithAnd(lost)}, ${loss}` : loss);
}

async function findMailRefusal(
  session: ClusterReader,
  inspection: LiveInspection,
  node: string,
): Promise<string | undefined> {
  const others = listAvailableNodes(inspection).filter((name) => name !== node);
  for (const stack of findEnabledStacks(inspection.cib)) {
    const unfit = await findUnfitNodes(session, inspection, stack, others);
    const ids = listStackIds(inspection.cib, stack);
    const ban = { ids: ids.slice(0, 1), nodes: [...new Set(unfit.map((one) => one.node))] };
    const [unplaced] = await findUnplaced(session, ids, [node], ban);
    if (unplaced !== undefined)
      return withCauses(`no other node would take the mail of ${stack.service.id}`, [
        ...unfit.map(({ text }) => text),
        ...describeExclusions(inspection, unplaced, node),
      ]);
  }
  return undefined;
}

async function findPlacementRefusal(
  session: ClusterReader,
  inspection: LiveInspection,
  node: string,
): Promise<string | undefined> {
  const { cib } = inspection;
  const ofMail = findEnabledStacks(cib).flatMap((stack) => listStackIds(cib, stack));
  const ids = listNeededIds(inspection).filter((id) => !ofMail.includes(id));
  const unplaced = ids.length > 0 ? await findUnplaced(session, ids, [node]) : [];
  if (unplaced.length === 0) return undefined;
  const reason = `no other node would run ${joinWithAnd(unplaced)}`;
  return (
    `${withCauses(reason, describeExclusions(inspection, unplaced[0]!, node))}. ` +
    `To do without that for a while, run "pcs resource disable ${unplaced.join(" ")}" first`
  );
}

const describeExclusions = (inspection: LiveInspection, id: string, node: string): string[] =>
  diagnoseExclusions(inspection, id, otherNodesOf(inspection, node)).map((cause) => formatSummary(cause));

export function withCauses(text: string, causes: readonly string[]): string {
  return causes.length > 0 ? `${text} (${[...new Set(causes)].join("; ")})` : text;
}
