/** Decides the result of `explain --check`, by the convention of the Monitoring Plugins. */
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { failedStopDiagnostic, findFailedUnitStops } from "../../inspect/diagnosis/causes/failedStop";
import { formatDiagnostic, formatSummary, type DiagnosticCode } from "../../inspect/diagnosis/diagnostic";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import {
  collectSmtpRemarks,
  describeSmtpFault,
  describeSmtpWarnings,
  diagnoseStandings,
} from "../../mail/diagnosis/smtp";
import { isFencingDevice } from "../../pacemaker/model/cib";
import { isHealthCheck, isPackageAgent } from "../../pacemaker/model/healthCheck";
import { stableNodesOf } from "../../mail/intake/intake";
import { findPostfixStacks } from "../../mail/model/stacks";
import { explainResource, type Explanation } from "./answer";
import { findWaitingResources } from "../../mail/diagnosis/gate";

/** The index of a state is its exit code. */
const states = ["OK", "WARNING", "CRITICAL", "UNKNOWN"] as const;

export interface CheckResult {
  readonly code: number;
  readonly state: (typeof states)[number];
  readonly summary: string;
}

/** How many findings the line has room for. */
const maxFindingsShown = 3;

export function checkResult(state: CheckResult["state"], findings: readonly string[]): CheckResult {
  const unique = [...new Set(findings)];
  const rest = unique.length > maxFindingsShown ? [`and ${unique.length - maxFindingsShown} more`] : [];
  const text = [...unique.slice(0, maxFindingsShown), ...rest].join("; ");
  // A monitoring system reads what follows a "|" as performance data.
  return { code: states.indexOf(state), state, summary: text.replace(/[\s\p{Cc}|]+/gu, " ").trim() };
}

export const formatCheckResult = ({ state, summary }: CheckResult): string => `PACEMAKER ${state} - ${summary}\n`;

export interface CheckSubject {
  readonly inspection: ClusterInspection;
  readonly explanation: Explanation;
  /** The primitives that were asked about. */
  readonly requested: ReadonlySet<string>;
  /** The ids that the command line or the stack's state names, and that the cluster does not have. */
  readonly missing: readonly string[];
  /** What could not be checked, such as the stack's state or a resource in it, and why. */
  readonly unread: readonly string[];
}

/**
 * @param findWeaknesses Returns why the next failure would be an outage of the given primitives. It is called only if
 *   they are served.
 */
export async function judge(
  subject: CheckSubject,
  findWeaknesses: (ids: readonly string[]) => Promise<string[]>,
): Promise<CheckResult> {
  const { inspection, explanation, unread } = subject;
  const { services, guards } = classifyPrimitives(subject);
  const outages = findOutages(subject, services);
  const gravest = [
    ...describeRemarks(explanation, "split-brain", "lacking-address", "undecided"),
    ...[...services, ...guards].flatMap((id) => describeBlock(inspection, id)),
  ];
  const disagreements = describeRemarks(explanation, "node-disagrees");
  if (outages.length > 0) return checkResult("CRITICAL", [...gravest, ...outages, ...disagreements]);
  const unknown = [...unread, ...describeOutcomes(explanation, "unknown")];
  if (unknown.length > 0) return checkResult("UNKNOWN", [...gravest, ...disagreements, ...unknown]);
  // The line has room for few findings. So the worst comes first, and a cause comes before its consequences.
  const weaknesses = [
    ...describeRemarks(explanation, "served-outside"),
    ...gravest,
    ...disagreements,
    // The cluster could not recover from a lost node, or the loss of one disk would lose mail.
    ...describeRemarks(explanation, "node-unclean", "unfenced-node", "fencing-failed", "one-copy"),
    // Some clients or messages suffer now.
    ...describeRemarks(explanation, "network-fault", "broken-expectation"),
    ...explanation.smtp.flatMap(describeSmtpWarnings),
    ...describeRemarks(explanation, "mail-stalls", "mail-waits", "hop-refuses", "node-refused"),
    // The next failure would be an outage.
    ...describeSummaries(explanation, "no-device-vote", "replica-fault"),
    ...describeRemarks(explanation, "unguarded-node", "stray-host", "outdated-files", "refused-unit"),
    ...describeStopped(inspection, guards),
    ...describeDoubts(explanation),
    ...describeSummaries(explanation, "no-fencing-device", "cluster-maintenance", "unmanaged"),
    ...(await findWeaknesses(services)),
    // Nothing fails yet.
    ...describeSummaries(explanation, "link-down"),
    ...describeRemarks(explanation, "unnamed-address", "certificate-expiry", "postfix-differs"),
  ];
  if (weaknesses.length > 0) return checkResult("WARNING", weaknesses);
  const served =
    explanation.smtp.length > 0
      ? explanation.smtp.map(({ address, node }) => `${address} takes mail on ${node}`)
      : explanation.answers.map(({ id, nodes }) => `${id} runs on ${joinWithAnd(nodes)}`);
  return checkResult(
    "OK",
    served.map((text) => `${text}, with a standby`),
  );
}

/**
 * Separates what serves clients from the guards, which only the next failure needs. A Postfix stack counts as a whole
 * if its service or an address is requested.
 */
function classifyPrimitives({
  inspection: { cib },
  explanation,
  requested,
}: CheckSubject): Record<"services" | "guards", string[]> {
  const stackIds = findPostfixStacks(cib)
    .map(({ service, addresses }) => [service, ...addresses].map(({ id }) => id))
    .filter((ids) => ids.some((id) => requested.has(id)))
    .flat();
  const agentIds = [...cib.primitives.values()]
    .filter((primitive) => isPackageAgent(primitive) && stackIds.includes(primitive.options.service ?? ""))
    .map(({ id }) => id);
  const isGuard = (id: string): boolean => {
    const primitive = cib.primitives.get(id);
    return primitive !== undefined && (isFencingDevice(primitive) || isPackageAgent(primitive));
  };
  const waiting = findWaitingResources(cib, explanation.smtp);
  const ids = [...new Set([...requested, ...stackIds, ...agentIds])].filter((id) => !waiting.includes(id));
  return { services: ids.filter((id) => !isGuard(id)), guards: ids.filter(isGuard) };
}

function findOutages({ inspection, explanation, requested, missing }: CheckSubject, ids: readonly string[]): string[] {
  const { cib, status } = inspection;
  // A health check still names the parts of its stack after somebody has deleted them.
  const deleted = [...cib.primitives.values()]
    .filter((primitive) => isHealthCheck(primitive) && requested.has(primitive.id))
    .flatMap(({ options }) => [options.service, options.address])
    .filter((id) => id !== undefined && !cib.primitives.has(id));
  const stranded = findPostfixStacks(cib)
    .filter(({ service }) => ids.includes(service.id))
    .flatMap(({ service, addresses }) => {
      const serviceNodes = stableNodesOf(status, service.id);
      return addresses
        .flatMap(({ id }) => stableNodesOf(status, id))
        .filter((node) => serviceNodes.length > 0 && !serviceNodes.includes(node))
        .map((node) => `${service.id} does not run on ${node}, which has its address`);
    });
  return [
    ...[...missing, ...deleted].map((id) => `${id} is missing from the cluster`),
    ...(cib.primitives.size === 0 ? ["the cluster has no resources"] : []),
    ...describeRemarks(explanation, "network-outage"),
    ...explanation.smtp.flatMap((probe) => describeSmtpFault(probe) ?? []),
    ...describeOutcomes(explanation, "not configured"),
    ...describeRemarks(explanation, "connections-paused"),
    ...stranded,
    ...describeStopped(inspection, ids),
    ...explanation.answers.filter(({ state }) => state === "not promoted").map(({ id }) => `${id} is not promoted`),
  ];
}

/** Pacemaker neither restarts nor moves a blocked resource until a person acts. */
function describeBlock({ status }: ClusterInspection, id: string): string[] {
  const resource = status.resources.get(id);
  if (!resource?.blocked) return [];
  const stops = findFailedUnitStops(status, id);
  if (stops.length > 0) return stops.map(failedStopDiagnostic).map(formatDiagnostic);
  const nodes = (resource.instances ?? [resource]).flatMap((one) => (one.blocked ? one.nodes : []));
  return [`${id} is blocked on ${joinWithAnd(nodes)}`];
}

/** Each text has its command, because the line is all that a monitoring system shows. */
function describeRemarks({ answers, remarks }: Explanation, ...codes: DiagnosticCode[]): string[] {
  const findings = [...answers.flatMap(({ causes }) => causes), ...remarks];
  return codes.flatMap((wanted) => findings.filter(({ code }) => code === wanted)).map(formatDiagnostic);
}

/** Describes remarks without the commands that `explain` lists below them. */
function describeSummaries({ remarks }: Explanation, ...codes: DiagnosticCode[]): string[] {
  return codes.flatMap((wanted) => remarks.filter(({ code }) => code === wanted)).map((one) => formatSummary(one));
}

/** Describes the health check's doubts about each active node, such as a master.cf that Postfix has not loaded. */
function describeDoubts({ healthChecks, smtp }: Explanation): string[] {
  const active = healthChecks.filter(({ node, service }) =>
    smtp.some((one) => one.node === node && one.service === service),
  );
  return diagnoseStandings(active.filter(({ result }) => result === "passed")).map(({ text }) => text);
}

function describeOutcomes({ smtp }: Explanation, wanted: "unknown" | "not configured"): string[] {
  return smtp
    .filter(({ outcome }) => outcome === wanted)
    .flatMap(collectSmtpRemarks)
    .map(({ text }) => text);
}

/** Describes the primitives that have no working instance, with the most likely cause for the first. */
function describeStopped(inspection: ClusterInspection, ids: readonly string[]): string[] {
  const stopped = ids.filter((id) => stableNodesOf(inspection.status, id).length === 0);
  if (stopped.length === 0) return [];
  const [cause] = explainResource(inspection, stopped[0]!, false).causes;
  return [
    `${joinWithAnd(stopped)} ${stopped.length > 1 ? "do" : "does"} not run${cause ? `: ${formatSummary(cause)}` : ""}`,
  ];
}
