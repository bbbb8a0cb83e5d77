/** Collects the diagnostics that explain why resources have not started or stopped. */
import { isLeftRunning } from "../../pacemaker/marks/serving";
import { isDisabled } from "../../pacemaker/marks/staged";
import { isFencingDevice, type Cib } from "../../pacemaker/model/cib";
import { indexByResource } from "../../pacemaker/model/lookup";
import { parsePlacement } from "../../pacemaker/model/placement";
import { diagnoseAbsentNodes, diagnoseCluster } from "./causes/clusterState";
import type { ClusterStatus, FailureStatus, ResourceStatus } from "../../pacemaker/model/status";
import type { ConfigurationEvidence } from "../../pacemaker/model/locations";
import { configuredIdOf, pcsCommandFor, type Evidence } from "./causes/evidence";
import { failedStopDiagnostic, findFailedUnitStops } from "./causes/failedStop";
import { findReasonsNotStarted } from "./causes/notStarted";
import {
  disabledDiagnostic,
  nodeMaintenanceDiagnostic,
  findUnmanagedSource,
  unmanagedDiagnostic,
} from "./causes/settings";
import { deleteLocationsRemedy } from "./causes/location";
import {
  commandRemedy,
  formatDiagnostics,
  inlineRemedy,
  subjectIs,
  uniqueDiagnostics,
  type Diagnostic,
} from "./diagnostic";

/** The diagnostics for resources that are not started, by category. */
export interface Findings {
  /** The current state of each resource, in the order of the resources. */
  readonly states: readonly Diagnostic[];
  /** Maintenance modes and unmanaged resources. */
  readonly holds: readonly Diagnostic[];
  /** Conditions that keep the whole cluster from running resources. */
  readonly cluster: readonly Diagnostic[];
  /** Nodes that are offline or in standby. */
  readonly absent: readonly Diagnostic[];
  /** Settings, constraints, fail counts and node states that forbid a start. */
  readonly reasons: readonly Diagnostic[];
  /** The failed operations that keep a dependency stopped, followed by those of the resources themselves. */
  readonly failures: readonly Diagnostic[];
}

/**
 * Collects the diagnostics for resources that are not started.
 *
 * @param evidence The complete CIB and the scheduler's scores. Without it, the only reasons found are plain bans and
 *   disabled resources.
 */
export function collectFindings(
  status: ClusterStatus,
  cib: Cib,
  resources: readonly string[],
  evidence?: Evidence,
): Findings {
  const reasons = evidence
    ? findReasonsNotStarted(evidence, resources)
    : [...diagnosePlainBans(cib, resources), ...resources.flatMap((id) => diagnoseDisabled(cib, id))];
  const failed = reasons.filter(({ code }) => code === "fail-count" || code === "misconfigured");
  // A member that cannot stop keeps its whole group from starting or moving.
  const groups = new Set(resources.flatMap((id) => cib.primitives.get(id)?.group ?? []));
  const blockers = [...groups]
    .flatMap((group) => cib.groups.get(group)?.members ?? [])
    .filter((id) => findFailedUnitStops(status, id).length > 0);
  const failedDependencies = new Set(
    [...blockers, ...failed.map(({ subject }) => subject)].filter((id) => !resources.includes(id)),
  );
  return {
    states: resources.map((id) => diagnoseState(status, id)),
    holds: diagnoseAllHolds(status, cib, resources, evidence),
    cluster: diagnoseCluster(status, cib),
    absent: diagnoseAbsentNodes(status, evidence),
    reasons,
    failures: [...failedDependencies, ...resources].flatMap((id) => diagnoseFailures(status, cib, id)),
  };
}

/** Returns the findings of `collectFindings` as one list. It begins with the state of each resource. */
export function diagnoseNotStarted(...args: Parameters<typeof collectFindings>): Diagnostic[] {
  const { states, holds, cluster, absent, reasons, failures } = collectFindings(...args);
  return [states, holds, cluster, absent, reasons, failures].flat();
}

/** Returns the result of `diagnoseNotStarted` as a bulleted list for an error or a warning. */
export function explainNotStarted(...args: Parameters<typeof collectFindings>): string {
  return formatDiagnostics(diagnoseNotStarted(...args));
}

/** An operator's setting that keeps Pacemaker from starting and stopping resources: maintenance mode or unmanaged. */
export interface OperatorHold {
  /** Describes the setting. */
  readonly why: string;
  /** The command that removes the setting. */
  readonly remedy: string;
}

/** Converts the diagnostic of a hold, which always has exactly one command. */
function toHold({ text, remedy }: Diagnostic): OperatorHold {
  return { why: text, remedy: remedy!.commands[0]! };
}

/** Returns the hold if the cluster, or a node that runs one of the resources, is in maintenance mode. */
export function findMaintenanceHold(status: ClusterStatus, resources: readonly string[]): OperatorHold | undefined {
  const diagnostic = diagnoseMaintenance(status, resources);
  return diagnostic && toHold(diagnostic);
}

function diagnoseMaintenance(status: ClusterStatus, resources: readonly string[]): Diagnostic | undefined {
  if (status.maintenance)
    return {
      code: "cluster-maintenance",
      subject: "",
      text: "the cluster is in maintenance mode",
      remedy: commandRemedy("pcs property set maintenance-mode=false"),
    };
  const unmanaged = findUnmanagedResources(status, resources);
  const nodes = status.nodes
    .filter(({ name, maintenance }) => maintenance && unmanaged.some((resource) => resource.nodes.includes(name)))
    .map(({ name }) => name);
  return nodes.length > 0 ? nodeMaintenanceDiagnostic(nodes) : undefined;
}

/**
 * Returns the resources that an operator has made unmanaged. Resources that are blocked after a failure are omitted.
 */
export function findUnmanagedResources(status: ClusterStatus, resources: readonly string[]): ResourceStatus[] {
  return resources.flatMap((id) => {
    const resource = status.resources.get(id);
    return resource && !resource.managed && !resource.blocked ? [resource] : [];
  });
}

/**
 * Returns the operator's setting that keeps Pacemaker from managing the resources, if any. Only the broadest is
 * returned, because it implies the others: cluster maintenance, then node maintenance, then unmanaged resources.
 *
 * @param configuration The parsed configuration, if the caller has it. Otherwise the CIB is parsed.
 */
export function findOperatorHold(
  status: ClusterStatus,
  cib: Cib,
  resources: readonly string[],
  configuration?: ConfigurationEvidence,
): OperatorHold | undefined {
  const diagnostic = diagnoseHold(status, cib, resources, configuration);
  return diagnostic && toHold(diagnostic);
}

/** Diagnoses the broadest hold on the resources: cluster maintenance, node maintenance, or unmanaged resources. */
function diagnoseHold(
  status: ClusterStatus,
  cib: Cib,
  resources: readonly string[],
  configuration?: ConfigurationEvidence,
): Diagnostic | undefined {
  const maintenance = diagnoseMaintenance(status, resources);
  if (maintenance) return maintenance;
  const unmanaged = findUnmanagedResources(status, resources);
  if (unmanaged.length === 0) return undefined;
  if (unmanaged.every(({ id }) => isLeftRunning(cib, id)))
    return {
      ...unmanagedDiagnostic(
        unmanaged.map(({ id }) => id),
        "pulumi up",
      ),
      text: `the takeover of ${unmanaged.map(({ id }) => id).join(", ")} is not complete, so Pacemaker does not manage it`,
    };
  const evidence = configuration ?? { placement: parsePlacement(cib.text), now: Date.now() };
  // pcs accepts the ID of a bundle, but not the IDs of its containers.
  const ids = [...new Set(unmanaged.map(({ id }) => configuredIdOf(evidence.placement, id)))];
  // "pcs resource manage" only removes a plain is-managed=false from the resource or its parents.
  const [source] = ids.flatMap((id) => findUnmanagedSource(evidence, id) ?? []);
  return source
    ? unmanagedDiagnostic(ids, source.command, source.holder)
    : unmanagedDiagnostic(ids, manageCommand(evidence, ids));
}

/** Returns the hold for nodes that are known to be in maintenance mode. */
export function nodeMaintenanceHold(nodes: readonly string[]): OperatorHold {
  return toHold(nodeMaintenanceDiagnostic(nodes));
}

/**
 * Returns the command that makes the resources managed again. Fencing devices get their own command: if one is among
 * its arguments, "pcs resource manage" changes nothing at all.
 */
function manageCommand({ placement }: ConfigurationEvidence, ids: readonly string[]): string {
  const isDevice = (id: string): boolean => pcsCommandFor(placement, id) === "pcs stonith";
  const others = ids.filter((id) => !isDevice(id));
  return [
    ...(others.length > 0 ? [`pcs resource manage ${others.join(" ")}`] : []),
    ...ids.filter(isDevice).map((id) => `pcs stonith meta ${id} is-managed=`),
  ].join(" && ");
}

/** Returns the command that enables a disabled resource or fencing device. */
export function enableResourceCommand(cib: Cib, id: string): string {
  const isDevice = isFencingDevice(cib.primitives.get(id));
  return `pcs ${isDevice ? "stonith" : "resource"} enable ${id}`;
}

/** Diagnoses the broadest hold on the resources, and also a hold on resources outside the nodes in maintenance. */
function diagnoseAllHolds(
  status: ClusterStatus,
  cib: Cib,
  resources: readonly string[],
  configuration?: ConfigurationEvidence,
): Diagnostic[] {
  const hold = diagnoseHold(status, cib, resources, configuration);
  if (!hold) return [];
  if (status.maintenance) return [hold];
  // Maintenance of one node does not explain a resource that is unmanaged on another node.
  const maintenanceNodes = status.nodes.flatMap(({ name, maintenance }) => (maintenance ? [name] : []));
  const others = resources.filter(
    (id) => !status.resources.get(id)?.nodes.some((node) => maintenanceNodes.includes(node)),
  );
  return others.length === resources.length
    ? [hold]
    : uniqueDiagnostics([hold, ...diagnoseAllHolds(status, cib, others, configuration)]);
}

/** Diagnoses why resources have not stopped: the state and the failures of each, followed by any holds. */
export function diagnoseNotStopped(status: ClusterStatus, cib: Cib, resources: readonly string[]): Diagnostic[] {
  return resources
    .flatMap((id) => [diagnoseState(status, id), ...diagnoseFailures(status, cib, id)])
    .concat(diagnoseAllHolds(status, cib, resources));
}

/** Returns the result of `diagnoseNotStopped` as a bulleted list for an error or a warning. */
export function explainNotStopped(...args: Parameters<typeof diagnoseNotStopped>): string {
  return formatDiagnostics(diagnoseNotStopped(...args));
}

/** Reports the role, the nodes and the flags of a resource, as crm_mon shows them. */
function diagnoseState(status: ClusterStatus, id: string): Diagnostic {
  const resource = status.resources.get(id);
  if (!resource) return { code: "resource-state", ...subjectIs(id, "not listed in the cluster's status") };
  const { role, nodes } = resource;
  const flags = [
    ...(resource.failed ? ["failed"] : []),
    ...(resource.blocked ? ["blocked"] : []),
    ...(resource.managed ? [] : ["unmanaged"]),
    ...(resource.orphaned ? ["no longer in the configuration"] : []),
  ];
  const isOnlyStopped = role === "Stopped" && nodes.length + flags.length === 0;
  const location = nodes.length > 0 ? ` on ${nodes.join(" and ")}` : "";
  return {
    code: isOnlyStopped ? "stopped" : "resource-state",
    nodes,
    ...subjectIs(id, `${role}${location}${flags.length > 0 ? ` (${flags.join(", ")})` : ""}`),
  };
}

/**
 * Diagnoses the plain -INFINITY location constraints on the resources and their groups. Used if there is no evidence.
 */
function diagnosePlainBans(cib: Cib, resources: readonly string[]): Diagnostic[] {
  const subjects = new Set(resources.flatMap((id) => [id, cib.primitives.get(id)?.group ?? id]));
  return cib.references.flatMap(({ id, resources: referenced, bannedFrom }) =>
    bannedFrom === undefined
      ? []
      : referenced
          .filter((subject) => subjects.has(subject))
          .map((subject) => ({
            code: "location-ban",
            nodes: [bannedFrom],
            constraint: id,
            ...subjectIs(subject, `banned from ${bannedFrom} by the constraint ${id}`),
            remedy: deleteLocationsRemedy([id]),
          })),
  );
}

/** Diagnoses a primitive, or its group, that an operator has disabled. Used if there is no evidence. */
function diagnoseDisabled(cib: Cib, id: string): Diagnostic[] {
  const primitive = cib.primitives.get(id);
  const group = primitive?.group ? cib.groups.get(primitive.group) : undefined;
  return [primitive, group].flatMap((resource) =>
    resource && isDisabled(resource)
      ? disabledDiagnostic(resource.id, resource.meta["target-role"] ?? "", enableResourceCommand(cib, resource.id))
      : [],
  );
}

/** Returns a diagnostic for each failed operation of the resource that crm_mon lists, and for a resulting block. */
export function diagnoseFailures(status: ClusterStatus, cib: Cib, id: string): Diagnostic[] {
  const failures = cib.memo(indexByResource<FailureStatus>, status.failures);
  return [
    ...failures([id]).map((failure) => failureDiagnostic(failure, cib)),
    ...findFailedUnitStops(status, id).map(failedStopDiagnostic),
  ];
}

/** Builds the diagnostic for a failed operation, with a pointer to the relevant log. */
export function failureDiagnostic(failure: FailureStatus, cib: Cib): Diagnostic {
  const { resource, task, node, exitStatus, exitReason, exitCode } = failure;
  const reason = exitReason === "" ? "" : ` ("${exitReason}")`;
  // Omit the execution status if the agent ran to its end: "complete" in Pacemaker 2.1, "Done" in 3.0.
  const isComplete = /^(|complete|done)$/i.test(failure.status);
  const status = isComplete ? "" : `, ${failure.status}`;
  const text = `${resource} failed to ${task} on ${node}: ${exitStatus}${reason}, exit code ${exitCode}${status}`;
  const finding = {
    code: "failure",
    subject: resource,
    nodes: [node],
    details: [task, exitStatus, exitReason, exitCode, isComplete ? "" : failure.status],
  } as const;
  const agent = cib.primitives.get(resource)?.agent ?? "";
  if (!agent.startsWith("systemd:")) return { ...finding, text: `${text}; see the cluster's log on ${node}` };
  const remedy = inlineRemedy(
    [`journalctl -u ${agent.slice("systemd:".length)}`],
    (journal) => `; see ${journal} on ${node}`,
  );
  return { ...finding, text, remedy };
}
