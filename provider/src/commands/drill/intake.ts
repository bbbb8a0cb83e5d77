/** Runs the intake test before and after the failover of a drill, whose own client only waits for the greeting. */
import { awaitIntake } from "../../await/intake";
import type { ClusterReader } from "../../cluster/cibReader";
import type { NodeClient } from "../../cluster/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { describeSmtpFault, diagnoseUnfitStandby } from "../../diagnosis/smtp";
import { findSmtpTargets, probeSmtp, probeStandbys, type ClusterView } from "../../remotePostfix/intake";
import type { DrillKind } from "./report";
import type { DrillTarget } from "./target";
import { observeAnySide } from "../../diagnosis/observeAnySide";

/** @throws PacemakerError (conflict) if the active node does not take mail, or no other node would. */
export async function assertNodesTakeMail(
  session: NodeClient,
  kind: DrillKind,
  { id, addressId }: DrillTarget,
  view: ClusterView,
): Promise<void> {
  const targets = findSmtpTargets(view).filter((target) => target.addressId === addressId);
  const [active, standbys] = await Promise.all([
    probeSmtp(session, view, targets),
    probeStandbys(session, view, targets),
  ]);
  const unfit = standbys.flatMap(diagnoseUnfitStandby).map(({ text }) => text);
  const reasons = [
    ...active.flatMap((probe) => describeSmtpFault(probe) ?? []),
    ...(unfit.length === standbys.length ? unfit : []),
  ];
  if (reasons.length > 0)
    throw new PacemakerError(
      "conflict",
      `${id}: cannot run the drill "${kind}": ${reasons.join("; ")}. Nothing was done.`,
    );
}

/** Returns why the node that has the address now does not take mail, or undefined if it does. */
export async function findRefusal(
  session: ClusterReader,
  { addressId, hasGate }: DrillTarget,
): Promise<string | undefined> {
  const [fault] = await awaitIntake(session, await observeAnySide(session, hasGate), [addressId]);
  return fault?.text;
}
