/** Runs the intake test before and after the failover of a drill, whose own client only waits for the greeting. */
import { awaitIntake } from "../../mail/intake/awaitIntake";
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { diagnoseNextHops } from "../../mail/diagnosis/nextHops";
import { describeSmtpFault, diagnoseUnfitStandby } from "../../mail/diagnosis/smtp";
import { findSmtpTargets, probeSmtp, probeStandbys, type ClusterView } from "../../mail/intake/intake";
import { tryNextHops } from "../../mail/intake/nextHops";
import type { DrillKind } from "./report";
import type { DrillTarget } from "./target";
import { observeAnySide } from "../../inspect/diagnosis/observeAnySide";

/** @throws PacemakerError (conflict) if the active node does not take mail, or no other node would. */
export async function assertNodesTakeMail(
  session: NodeClient,
  kind: DrillKind,
  { id, addressId }: DrillTarget,
  view: ClusterView,
): Promise<void> {
  const targets = findSmtpTargets(view).filter((target) => target.addressId === addressId);
  const [active, standbys, hops] = await Promise.all([
    probeSmtp(session, view, targets),
    probeStandbys(session, view, targets),
    tryNextHops(session, view, ({ addresses }) => addresses.some((one) => one.id === addressId)),
  ]);
  const refusals = hops.flatMap(diagnoseNextHops).filter(({ code }) => code === "node-refused");
  const unfit = standbys.flatMap(
    (probe) =>
      (diagnoseUnfitStandby(probe)[0] ?? refusals.find(({ nodes }) => nodes?.includes(probe.node)))?.text ?? [],
  );
  const reasons = [
    ...active.flatMap((probe) => describeSmtpFault(probe) ?? []),
    ...(unfit.length === standbys.length ? new Set(unfit) : []),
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
