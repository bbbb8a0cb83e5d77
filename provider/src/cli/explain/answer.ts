/** Builds the result of `explain`: the state of each resource and the causes, as data. */
import { failureDiagnostic, collectFindings } from "../../inspect/diagnosis/explain";
import type { UnmanagedService } from "../../mail/service/unmanaged";
import type { SmtpProbe } from "../../mail/intake/intake";
import { failCountCauses } from "../../inspect/diagnosis/causes/capacity";
import {
  joinWithAnd,
  runnablePartsOf,
  placementSubjectsOf,
  usableNodes,
} from "../../inspect/diagnosis/causes/evidence";
import { findPreferences } from "../../inspect/diagnosis/causes/location";
import { diagnoseIdleNode, diagnoseOtherNodes } from "../../inspect/diagnosis/causes/otherNodes";
import { lacksPromotion } from "../../inspect/diagnosis/causes/promotion";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { isCloneOrBundle } from "../../pacemaker/model/inherited";
import { resourceAndAncestors, resolveResourceIds } from "../../pacemaker/model/placement";
import { hasOperationInProgress, isUnclean } from "../../pacemaker/model/status";
import {
  commandRemedy,
  diagnosticToJson,
  findingKey,
  formatDiagnostic,
  subjectIs,
  uniqueDiagnostics,
  type Diagnostic,
  type DiagnosticJson,
} from "../../inspect/diagnosis/diagnostic";
import { rankCauses, rankPromotionCauses } from "../../inspect/diagnosis/rootCauses";
import { listedFailuresOf, pastOperationsOf } from "../../inspect/diagnosis/operationHistory";
import { diagnoseNotInstalled } from "../../inspect/diagnosis/missingAgent";
import { isRunningCorrectly, diagnoseOnOfflineNode, onlineLocationsOf } from "../../inspect/diagnosis/locations";
import {
  diagnoseHealthChecks,
  diagnoseStandings,
  readHealthVerdicts,
  diagnoseSmtpFault,
  diagnoseUnfitStandby,
  diagnoseUnmanagedService,
  collectSmtpRemarks,
  type HealthVerdict,
} from "../../mail/diagnosis/smtp";
import { diagnoseUnguardedNodes } from "../../inspect/diagnosis/unguardedNodes";
import { findStackMembers } from "../../mail/model/stacks";
import { formatTimestamp } from "../format/time";
import { diagnoseFencing } from "../../inspect/diagnosis/fencing";
import { isUndecided, withSafeAdvice } from "../../inspect/diagnosis/safeAdvice";
import { clearHistoryRemedy } from "../../inspect/diagnosis/causes/clearHistory";
import { diagnoseGatedSide } from "../../mail/diagnosis/gate";
import { mailFlowToJson, noDeliveryFacts, summarizeMail, type MailFlow } from "../../mail/diagnosis/mailFlow";
import { findWellHelpers } from "../../mail/diagnosis/wellHelpers";

/** The state of one resource, and the causes of that state. */
export interface Answer<Cause = Diagnostic> {
  readonly id: string;
  /** "primitive", "group", "clone", ... */
  readonly kind: string;
  /** "runs" means fully working: a group with all its members, or a promotable clone with a promoted instance. */
  readonly state: "runs" | "stopped" | "partly stopped" | "failed" | "not promoted";
  /** Whether Pacemaker is starting, stopping or moving the resource. */
  readonly isUnderWay: boolean;
  /** The online nodes on which the resource is active. */
  readonly nodes: readonly string[];
  /** The primitives that are not running correctly: the resource itself, or primitives in it. */
  readonly wrong: readonly string[];
  /** The causes, the most likely first. */
  readonly causes: readonly Cause[];
  /** Observations that are not causes by themselves, as sentences. */
  readonly evidence: readonly string[];
  /**
   * The nodes on which a running resource does not run, with the reasons. Filled only if the user named the resource.
   */
  readonly elsewhere: readonly { readonly node: string; readonly why: readonly Cause[] }[];
}

/** The result of `explain`. By default the type describes the output of `explain --json`. */
export interface Answers<Cause = DiagnosticJson> {
  /** Whether each Postfix resource takes mail, and whether that leaves. */
  readonly mail: readonly MailFlow<Cause>[];
  readonly answers: readonly Answer<Cause>[];
  /** The ids of the package's own agents that are well. */
  readonly helpers: readonly string[];
  /** Findings that are worth knowing even if every resource runs. */
  readonly remarks: readonly Cause[];
  /** The results of the intake test at the address of each running Postfix stack. */
  readonly smtp: readonly SmtpProbe[];
  /** The results of the same test on the other nodes. */
  readonly standbys: readonly SmtpProbe[];
  readonly healthChecks: readonly HealthVerdict[];
}

/** The result of `explain` with full diagnostics. `JSON.stringify` turns it into the output of `explain --json`. */
export interface Explanation extends Answers<Diagnostic> {
  toJSON(): Answers;
}

function answersToJson(result: Answers<Diagnostic>): Answers {
  return {
    ...result,
    mail: result.mail.map(mailFlowToJson),
    answers: result.answers.map((answer) => ({
      ...answer,
      causes: answer.causes.map(diagnosticToJson),
      elsewhere: answer.elsewhere.map(({ node, why }) => ({ node, why: why.map(diagnosticToJson) })),
    })),
    remarks: result.remarks.map(diagnosticToJson),
  };
}

/** Returns the IDs that `explain` accepts: all primitives, groups, clones, bundles and tags. */
export function listExplainableIds({ evidence }: ClusterInspection): string[] {
  const { objects, tags } = evidence.placement;
  return [...objects.keys(), ...tags.keys()];
}

/**
 * Resolves the requested IDs, which may be tags, to resource IDs. Returns all top-level resources if none is requested.
 */
function resolveRequestedIds({ evidence: { placement } }: ClusterInspection, requested: readonly string[]): string[] {
  return requested.length > 0
    ? [...new Set(requested.flatMap((id) => resolveResourceIds(placement, id)))]
    : [...placement.objects.values()].filter(({ parent }) => parent === undefined).map(({ id }) => id);
}

/**
 * Returns the primitives in the requested resources, or in all resources if none is requested. The service or an
 * address of a Postfix stack stands for all its members.
 */
export function requestedPrimitives(inspection: ClusterInspection, requested: readonly string[]): Set<string> {
  const named = resolveRequestedIds(inspection, requested).flatMap((id) => runnablePartsOf(inspection.evidence, id));
  return new Set([...named, ...findStackMembers(inspection.cib, named)]);
}

/** Returns the requested resources, and the faulty members of their stacks that a "runs" would otherwise hide. */
function idsToAnswer(inspection: ClusterInspection, requested: readonly string[]): string[] {
  const ids = resolveRequestedIds(inspection, requested);
  const named = new Set(ids.flatMap((id) => runnablePartsOf(inspection.evidence, id)));
  const runs = (id: string): boolean => isRunningCorrectly(inspection, id);
  const members = new Set(findStackMembers(inspection.cib, [...named].filter(runs)));
  return [...ids, ...[...members].filter((id) => !named.has(id) && !runs(id))];
}

/**
 * Explains the state of the requested resources, and collects remarks about the cluster that are not among the causes.
 *
 * @param requested Resource or tag IDs. If empty, all top-level resources are explained.
 * @param smtp The SMTP probes of the Postfix stacks among these resources.
 */
export function explainResources(
  inspection: ClusterInspection,
  requested: readonly string[] = [],
  smtp: readonly SmtpProbe[] = [],
  unmanaged: readonly UnmanagedService[] = [],
  nodeRemarks: readonly Diagnostic[] = [],
  standbys: readonly SmtpProbe[] = [],
  delivery = noDeliveryFacts(),
): Explanation {
  const answers = idsToAnswer(inspection, requested).map((id) => explainResource(inspection, id, requested.length > 0));
  const primitives = requestedPrimitives(inspection, requested);
  const healthChecks = readHealthVerdicts(inspection).filter(({ check, service }) =>
    [check, service, inspection.cib.primitives.get(check)?.options.address ?? ""].some((id) => primitives.has(id)),
  );
  const tested = answers.map((answer) =>
    withAddressCause(withTestResults(inspection, answer, smtp, nodeRemarks), nodeRemarks),
  );
  const causeKeys = new Set(tested.flatMap(({ causes }) => causes.map(findingKey)));
  const running = answers
    .filter(({ state }) => state === "runs")
    .flatMap(({ id }) => runnablePartsOf(inspection.evidence, id));
  const remarks = [
    ...clusterRemarks(inspection, running),
    ...diagnoseFencing(inspection),
    ...diagnoseGatedSide(inspection, smtp),
    ...diagnoseHealthChecks(inspection, healthChecks),
    ...diagnoseStandings(healthChecks),
    ...diagnoseUnguardedNodes(inspection, primitives),
    ...smtp.flatMap(collectSmtpRemarks),
    ...standbys.flatMap(diagnoseUnfitStandby),
    // Another side may have started these.
    ...(isUndecided(inspection) ? [] : unmanaged.map(diagnoseUnmanagedService)),
    ...nodeRemarks,
    ...(requested.length > 0
      ? []
      : [...idleNodeRemarks(inspection), ...orphanRemarks(inspection), ...leftoverBanRemarks(inspection, answers)]),
    ...pastFailureRemarks(inspection, running),
  ];
  const advised = uniqueDiagnostics(withSafeAdvice(inspection, remarks), findingKey);
  const result = {
    mail: summarizeMail(inspection, smtp, delivery, advised),
    answers: tested,
    helpers: findWellHelpers(inspection, advised).filter((id) => primitives.has(id)),
    remarks: advised.filter((remark) => !causeKeys.has(findingKey(remark))),
    smtp,
    standbys,
    healthChecks,
  };
  return { ...result, toJSON: () => answersToJson(result) };
}

/** Puts a missing corosync address before the loss of quorum that it has caused. */
function withAddressCause(answer: Answer, nodeRemarks: readonly Diagnostic[]): Answer {
  if (!answer.causes.some(({ code }) => code === "no-quorum")) return answer;
  return { ...answer, causes: [...nodeRemarks.filter(({ code }) => code === "lacking-address"), ...answer.causes] };
}

/**
 * Adds the faults that our own tests have found to an answer. A Postfix that does not take mail, its address, and an
 * address that clients cannot reach count as failed even if Pacemaker reports them as running.
 */
export function withTestResults(
  inspection: ClusterInspection,
  answer: Answer,
  smtp: readonly SmtpProbe[],
  nodeRemarks: readonly Diagnostic[],
): Answer {
  const parts = runnablePartsOf(inspection.evidence, answer.id);
  const faults = [
    ...nodeRemarks
      .filter(({ code, subject }) => code === "network-outage" && parts.includes(subject))
      .map((cause) => ({ ids: [cause.subject], cause })),
    ...smtp.flatMap((probe) => {
      const ids = [probe.addressId, ...(probe.isOutside ? [] : [probe.service])].filter((id) => parts.includes(id));
      const cause = ids.length > 0 && diagnoseSmtpFault(inspection, probe);
      return cause ? [{ ids, cause }] : [];
    }),
  ];
  if (faults.length === 0) return answer;
  return {
    ...answer,
    state: answer.state === "runs" ? "failed" : answer.state,
    wrong: [...new Set([...answer.wrong, ...faults.flatMap(({ ids }) => ids)])],
    causes: withSafeAdvice(inspection, [...answer.causes, ...faults.map(({ cause }) => cause)]),
    elsewhere: [],
  };
}

/** Returns the remarks that affect the running resources as a whole, such as maintenance mode or missing fencing. */
function clusterRemarks({ status, cib, evidence }: ClusterInspection, running: readonly string[]): Diagnostic[] {
  const { holds, cluster } = collectFindings(status, cib, running, evidence);
  return [...holds, ...cluster];
}

function idleNodeRemarks({ evidence }: ClusterInspection): Diagnostic[] {
  return evidence.simulated.nodes.flatMap(({ name }) => diagnoseIdleNode(evidence, name));
}

/**
 * Reports the bans that "pcs resource ban" or "pcs resource move" has left on running resources. Such a ban costs a
 * clone an instance, and any other resource a failover target.
 */
function leftoverBanRemarks({ evidence }: ClusterInspection, answers: readonly Answer[]): Diagnostic[] {
  const isCloned = (id: string): boolean => isCloneOrBundle(evidence.placement.objects.get(id)!);
  return answers
    .filter(({ state }) => state === "runs")
    .flatMap(({ id }) =>
      diagnoseOtherNodes(evidence, id).flatMap(({ node, why }) => {
        const subjects = placementSubjectsOf(evidence, runnablePartsOf(evidence, id).at(-1) ?? id);
        const [preference] = isCloned(id) ? [] : findPreferences(evidence, subjects, node);
        return (
          why
            .filter(({ constraint }) => constraint?.startsWith("cli-ban-"))
            // The ban of a resource that this one must run with is reported for that resource.
            .filter(({ subject }) => subject === id || subjects.includes(subject))
            .map((ban) => {
              if (!preference) return ban;
              const warning = `; it may move there immediately when that constraint is deleted (${preference.id} prefers it)`;
              return {
                ...ban,
                details: [...(ban.details ?? []), preference.id],
                text: ban.text + warning,
                shortText: (ban.shortText ?? ban.text) + warning,
              };
            })
        );
      }),
    );
}

/**
 * Reports resources that are still active although they were removed from the configuration, because their stop failed
 * or an operator has told Pacemaker to leave them running.
 */
function orphanRemarks({ status, evidence }: ClusterInspection): Diagnostic[] {
  return [...status.resources.values()]
    .filter(
      (resource) =>
        resource.orphaned &&
        resource.active &&
        !hasOperationInProgress(resource) &&
        !evidence.placement.objects.has(resource.id),
    )
    .map(({ id, nodes }) => ({
      code: "orphaned",
      nodes,
      ...subjectIs(
        id,
        `no longer in the configuration, and still active on ${joinWithAnd(nodes)}: stop it there manually, and then ` +
          `clear its history in Pacemaker`,
      ),
      remedy: commandRemedy(`pcs resource refresh ${id}`, ""),
    }));
}

/**
 * Reports the recorded failures of resources that run again. Until a cleanup, a failure may keep a resource off a node.
 */
function pastFailureRemarks(inspection: ClusterInspection, running: readonly string[]): Diagnostic[] {
  const { status, cib, evidence } = inspection;
  return listedFailuresOf(inspection, running).map((failure) => {
    const { resource, node } = failure;
    // On another node, a clone does not replace the instance that failed.
    const runsAgain = (node: string): boolean =>
      !resourceAndAncestors(evidence.placement, resource).some(isCloneOrBundle) ||
      status.resources.get(resource)!.nodes.includes(node);
    const operation = pastOperationsOf(inspection, [resource]).findLast(
      (candidate) => candidate.isFailure && candidate.node === node,
    );
    // The fail count may be all that keeps the resource from moving back to this node.
    const isKeptOff =
      usableNodes(evidence).includes(node) &&
      !status.resources.get(resource)!.nodes.includes(node) &&
      failCountCauses(evidence, [resource]).some(({ nodes }) => nodes.includes(node));
    const [preference] =
      isKeptOff && runsAgain(node) ? findPreferences(evidence, placementSubjectsOf(evidence, resource), node) : [];
    const failbackWarning = preference
      ? `, and may move back to ${node} immediately when the failure is cleaned up (${preference.id} prefers it)`
      : "";
    const time = operation ? `at ${formatTimestamp(operation.began, evidence.now)} ` : "";
    const diagnostic = failureDiagnostic(failure, cib);
    // The fencing clears this failure. An earlier cleanup would leave the resource active on two clean nodes.
    if (isUnclean(status, node)) return { ...diagnostic, code: "past-failure", text: time + diagnostic.text };
    return {
      ...diagnostic,
      code: "past-failure",
      text: `${time}${formatDiagnostic(diagnostic)}; ${runsAgain(node) ? `it is running again${failbackWarning}` : "it is not running there now"}`,
      remedy: clearHistoryRemedy(evidence.placement, "cleanup", resource, ""),
    };
  });
}

/**
 * Explains the state of one resource.
 *
 * @param isRequested Whether the user named the resource. If so, the answer also covers the other nodes.
 */
export function explainResource(inspection: ClusterInspection, id: string, isRequested: boolean): Answer {
  const { evidence, status } = inspection;
  const { placement } = evidence;
  const primitives = runnablePartsOf(evidence, id);
  const wrong = primitives.filter((primitive) => !isRunningCorrectly(inspection, primitive));
  const state = classifyState(inspection, id, wrong);
  const common = {
    id,
    kind: placement.objects.get(id)!.kind,
    state,
    wrong,
    nodes: [...new Set(primitives.flatMap((primitive) => onlineLocationsOf(inspection, primitive)))].sort(),
    isUnderWay: primitives.some((primitive) => hasOperationInProgress(status.resources.get(primitive))),
  };
  if (state === "runs")
    return {
      ...common,
      causes: [],
      evidence: [],
      elsewhere: !isRequested
        ? []
        : diagnoseOtherNodes(evidence, id).map(({ node, why }) => ({
            node,
            why: withSafeAdvice(inspection, why).map((cause) =>
              cause.code === "unknown-reason"
                ? (withSafeAdvice(
                    inspection,
                    primitives.flatMap((one) => diagnoseNotInstalled(inspection, one, [node]) ?? []),
                  )[0] ?? cause)
                : cause,
            ),
          })),
    };
  const affected = state === "not promoted" ? primitives : wrong;
  const findings = collectFindings(status, inspection.cib, affected, evidence);
  const { causes, observations } =
    state === "not promoted"
      ? rankPromotionCauses(inspection, id, affected, findings)
      : rankCauses(inspection, affected, findings, isRequested);
  return {
    ...common,
    causes: withSafeAdvice(inspection, causes),
    evidence: [
      ...withSafeAdvice(inspection, observations).map(formatDiagnostic),
      ...describeRecentEvents(inspection, wrong),
    ],
    elsewhere: [],
  };
}

function classifyState(inspection: ClusterInspection, id: string, unhealthy: readonly string[]): Answer["state"] {
  const { evidence, status } = inspection;
  const stopped = unhealthy.filter(
    (primitive) =>
      !status.resources.get(primitive)?.active || diagnoseOnOfflineNode(inspection, primitive) !== undefined,
  );
  if (stopped.length > 0) return stopped.length < runnablePartsOf(evidence, id).length ? "partly stopped" : "stopped";
  if (unhealthy.length > 0) return "failed";
  return lacksPromotion(evidence, id) ? "not promoted" : "runs";
}

/** The maximum number of past operations that are shown for each resource. */
const maxEventsShown = 3;

/**
 * Describes the latest failures of each resource from the operation history, or its latest stops if it has no failures.
 */
function describeRecentEvents(inspection: ClusterInspection, resources: readonly string[]): string[] {
  const { evidence } = inspection;
  return resources.flatMap((id) => {
    const operations = pastOperationsOf(inspection, [id]);
    const failures = operations.filter(({ isFailure }) => isFailure);
    const events = failures.length
      ? failures
      : operations.filter(({ task, exitCode }) => task === "stop" && exitCode === 0);
    return events.slice(-maxEventsShown).map(({ isFailure, task, node, began }) => {
      const verb = isFailure ? `failed to ${task}` : "was stopped";
      return `${id} ${verb} on ${node} at ${formatTimestamp(began, evidence.now)}`;
    });
  });
}
