/** Asks at the end of a change, and in a refresh, whether a Postfix stack takes mail. */
import { withTimeoutFallback } from "../../common/promises";
import { PacemakerError } from "../../common/errors";
import { poll, pollNeverEnds } from "../../common/poll";
import { scaleLimit } from "../../common/timeoutFactor";
import type { MailDiagnostic } from "../diagnosis/diagnostic";
import { formatFinding } from "../../common/finding";
import { findOutsideHolder } from "../diagnosis/splitCluster";
import { diagnoseSmtpFault } from "../diagnosis/smtp";
import { healthCheckOf } from "../../pacemaker/model/healthCheck";
import { nodeNameOf, isGated } from "../../pacemaker/model/jointView";
import { parsePlacement } from "../../pacemaker/model/placement";
import { hasOperationInProgress } from "../../pacemaker/model/status";
import { checksIntake } from "../../pacemaker/plan/operations";
import { findSmtpTargets, probeSmtp, stableNodesOf, type ClusterView, type SmtpProbe } from "./intake";
import { findPostfixStacks, type PostfixStack } from "../model/stacks";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { observe, observeShared, type ClusterReader, type Observation } from "../../pacemaker/cib/cibReader";
import { askAllMachines } from "../../pacemaker/nodes/hostReports";
import { EarlierIntake } from "./earlierIntake";

/** How long a server may take to listen after systemd has called it started. */
const settleSeconds = 20;

/** How long a run waits for a cluster that it has no other reason to contact. */
const optionalQueryMs = 5000;

/**
 * Tests the stacks with `acceptsMail`, once in a run, so that `checkIntake` can tell a new fault from an old one. Every
 * change must wait for this, because a file or a property can affect a stack as well as its own resources can.
 *
 * @param needsCluster whether to throw if the cluster cannot be read. Otherwise every later fault counts as new.
 */
export async function takeEarlierIntake(session: ClusterSession, needsCluster: boolean): Promise<void> {
  if (session.isShadow) return;
  await session.sharedStateOf(EarlierIntake).takeOnce(async () => {
    const view = await observeShared(session).catch((error: unknown) => {
      if (needsCluster) throw error;
    });
    if (!view) return [];
    const targets = findSmtpTargets(view).filter(({ service }) => checksIntake(healthCheckOf(view.cib, service)));
    return probeSmtp(session, view, targets);
  });
}

interface Fault {
  readonly diagnostic: MailDiagnostic;
  /** Whether the stack had the fault before this run. */
  readonly isOld: boolean;
}

/**
 * Waits until the running Postfix stacks that have one of the resources as their service or address take mail.
 *
 * @returns The faults that remain after `settleSeconds`. The subject of each is the id of its service.
 */
export async function awaitIntake(
  session: ClusterReader,
  initial: ClusterView,
  ids: readonly string[],
): Promise<MailDiagnostic[]> {
  return (await awaitNoNewFault(session, initial, ids, () => false)).map(({ diagnostic }) => diagnostic);
}

async function awaitNoNewFault(
  session: ClusterReader,
  initial: ClusterView,
  ids: readonly string[],
  isOld: (probe: SmtpProbe) => boolean,
): Promise<Fault[]> {
  let faults: Fault[] = [];
  for await (const round of poll({ intervalMs: 500, nodes: session.connection })) {
    const view = faults.length === 0 ? initial : await observe(session);
    const targets = findSmtpTargets(view).filter((one) => ids.includes(one.service) || ids.includes(one.addressId));
    // A stack that the health check is moving has no target, and keeps its faults until it runs again.
    if (targets.length > 0)
      faults = (await probeSmtp(session, view, targets)).flatMap((probe) => {
        const diagnostic = diagnoseSmtpFault(view, probe);
        return diagnostic ? [{ diagnostic, isOld: isOld(probe) }] : [];
      });
    if (faults.every((fault) => fault.isOld) || round.isPast(scaleLimit(session.connection, settleSeconds)))
      return faults;
  }
  return pollNeverEnds();
}

/**
 * Warns if a changed resource is part of a Postfix stack that does not take mail.
 *
 * @throws PacemakerError (cluster) instead, if the stack's health check has `acceptsMail` and the fault is new. A change
 *   of only an address never fails, because it comes before those of the configuration, which may be the repair.
 */
export async function checkIntake(
  session: ClusterSession,
  view: ClusterView,
  { resourceId, members = [] }: { readonly resourceId: string; readonly members?: readonly string[] },
): Promise<void> {
  if (session.isShadow) return;
  const ids = [resourceId, ...members];
  const faults = await awaitNoNewFault(session, view, ids, (probe) =>
    session.sharedStateOf(EarlierIntake).hasShown(resourceId, probe),
  );
  for (const { diagnostic, isOld } of faults) {
    const { subject } = diagnostic;
    const text = `${formatFinding(diagnostic)}.`;
    if (!isOld && ids.includes(subject) && checksIntake(healthCheckOf(view.cib, subject)))
      throw new PacemakerError("cluster", `${resourceId}: ${text}`);
    session.reporter.warn(subject, isOld ? `this fault was there before this update: ${text}` : text);
  }
}

/** Reads the cluster for a warning that is not worth a long wait. */
export function observeIfAnswering(session: ClusterReader): Promise<Observation | undefined> {
  const reading = observeShared(session).catch(() => undefined);
  return withTimeoutFallback(scaleLimit(session.connection, optionalQueryMs), reading, () => undefined);
}

/** Warns if a Postfix or one of its addresses runs on no node. Does nothing if the cluster does not answer. */
export async function warnIfServedNowhere(session: ClusterReader, service: string): Promise<void> {
  const view = await observeIfAnswering(session);
  const stack = view && findPostfixStacks(view.cib).find((one) => one.service.id === service);
  if (!view || !stack) return;
  const stopped = [stack.service, ...stack.addresses].find(
    ({ id }) => stableNodesOf(view.status, id).length === 0 && !hasOperationInProgress(view.status.resources.get(id)),
  );
  if (!stopped) return;
  const subject = stopped === stack.service ? "" : `its address ${stopped.id} `;
  const text =
    (await describeOtherSides(session, view, stack, subject)) ?? `${subject}runs on no node, so no mail is accepted`;
  session.reporter.warn(service, `${text}. "npx pulumi-pacemaker explain" says why.`);
}

/** Returns undefined if no node that this side counts as offline can have an address of the stack. */
async function describeOtherSides(
  session: ClusterReader,
  { cib, status, fullXml, clusterNode: { node } }: Observation,
  { service, addresses }: PostfixStack,
  subject: string,
): Promise<string | undefined> {
  const offline = status.nodes.filter(({ online }) => !online);
  if (offline.length === 0) return undefined;
  const names = status.nodes.map(({ name }) => name);
  const addressesByNode = new Map(
    (await askAllMachines(session)).flatMap((one) => (one.addresses ? [[nodeNameOf(one, names), one.addresses]] : [])),
  );
  const side = { cib, status, placement: parsePlacement(fullXml), addressesByNode };
  for (const address of addresses) {
    const holder = findOutsideHolder(side, service.id, address);
    if (holder) return `its address ${address.id} is on ${holder}, with which Pacemaker on ${node} has no contact`;
  }
  return isGated(status) && offline.some(({ name }) => !addressesByNode.has(name))
    ? `${subject}runs on no node that ${node} has contact with`
    : undefined;
}
