/** Parses the cluster status from the XML output of crm_mon. */
import { findProperty } from "./propertyNames";
import { child, children, descendants, parseXml, type XmlElement } from "./xml";

export interface NodeStatus {
  readonly name: string;
  readonly online: boolean;
  /** Whether the node is joining: it is in the corosync membership, but has not yet joined Pacemaker. */
  readonly pending: boolean;
  readonly standby: boolean;
  /**
   * Set if the node is in standby because an operation with on-fail=standby failed. `pcs node unstandby` does not end
   * this kind of standby.
   */
  readonly isStandbyOnFail?: true;
  readonly maintenance: boolean;
  /** Whether the node waits to be fenced. It may still be online, for example after a failed stop. */
  readonly unclean?: boolean;
  /** Set for a remote node or a guest node. Such a node does not have to be among the connection's hosts. */
  readonly isRemote?: true;
}

export interface ResourceStatus {
  readonly id: string;
  readonly agent: string;
  /** The resource's role, such as "Started", "Stopped" or "Starting". */
  readonly role: string;
  readonly active: boolean;
  /** Whether the resource still has a status but is no longer in the configuration. */
  readonly orphaned: boolean;
  /** Whether Pacemaker takes no action on the resource until it is cleaned up, for example after a failed stop. */
  readonly blocked: boolean;
  readonly managed: boolean;
  readonly failed: boolean;
  /**
   * The nodes on which the resource is active. For a clone, these are the nodes of all instances. An unclean node counts
   * only as long as no other node has the resource in that role.
   */
  readonly nodes: readonly string[];
  /** The status of each instance, if the resource is a clone with several instances. */
  readonly instances?: readonly ResourceStatus[];
  /** The operation in progress, such as "Starting". */
  readonly pending?: string;
  /** Whether the resource has failed but still counts as running, because of on-fail=ignore. */
  readonly isFailureIgnored?: boolean;
}

/** A failed resource operation, as listed by crm_mon. */
export interface FailureStatus {
  /** The key of the failed operation, such as `smtp_service_start_0`. */
  readonly operationKey: string;
  readonly resource: string;
  /** The name of the failed operation, such as "start". */
  readonly task: string;
  readonly node: string;
  /** The description of the agent's exit code, such as "not running" or "not installed". */
  readonly exitStatus: string;
  /** The exit reason that the resource agent reported. It may be empty. */
  readonly exitReason: string;
  readonly exitCode: number;
  /** The execution status, which tells for example whether the operation completed or timed out. */
  readonly status: string;
  readonly lastChange: string;
}

/**
 * A successful fencing: a fencing device turned the node off or rebooted it, or an operator confirmed that it is off.
 */
export interface Fencing {
  readonly node: string;
  /** The completion time, in milliseconds since the epoch. */
  readonly at: number;
}

/** The attempts to fence a node that have failed since the last one that succeeded. */
export interface FailedFencing {
  readonly node: string;
  readonly count: number;
  /** Whether another attempt is in progress. */
  readonly isPending: boolean;
}

export interface ClusterStatus {
  /** The name of the DC (designated controller), if one is elected. */
  readonly dc?: string;
  readonly quorate: boolean;
  /** The `no-quorum-policy` property: "stop", "freeze", "ignore", and so on. */
  readonly quorumPolicy?: string;
  readonly maintenance: boolean;
  readonly stopAll: boolean;
  /** Whether fencing is enabled (the `stonith-enabled` property). */
  readonly fencing: boolean;
  readonly nodes: readonly NodeStatus[];
  readonly resources: ReadonlyMap<string, ResourceStatus>;
  readonly failures: readonly FailureStatus[];
  /** The successful fencings in Pacemaker's fencing history. Omitted if there are none. */
  readonly fencings?: readonly Fencing[];
  /** Omitted if there are none. */
  readonly failedFencings?: readonly FailedFencing[];
}

/**
 * Returns the error message if the output of crm_mon has no status, and otherwise undefined. The exit code does not
 * show this case: crm_mon of Pacemaker 2.1 succeeds if it reaches the daemon but cannot read the CIB.
 */
export function findCrmMonError(text: string): string | undefined {
  const isCrmMonXml = /^\s*(<\?xml[^>]*>\s*)?<pacemaker-result\b/.test(text);
  if (!isCrmMonXml || /<summary\b/.test(text)) return undefined;
  const error = /<error>([^<]+)<\/error>/.exec(text)?.[1]?.trim();
  return error ?? "its output contains no status";
}

/**
 * Parses the output of `crm_mon --output-as=xml`.
 *
 * @throws Error if the text is not crm_mon output.
 */
export function parseStatus(text: string): ClusterStatus {
  const root = parseXml(text);
  const summary = child(root, "summary");
  const dc = child(summary, "current_dc");
  if (!summary) throw new Error(`expected crm_mon's summary, found <${root.name}>`);
  const options = child(summary, "cluster_options")?.attributes ?? {};
  const history = child(root, "fence_history");
  const fencings = parseFenceEvents(history, "success").filter(({ at }) => !Number.isNaN(at));
  const failedFencings = parseFailedFencings(history, fencings);
  return {
    ...(dc?.attributes.name === undefined ? {} : { dc: dc.attributes.name }),
    quorate: dc?.attributes.with_quorum === "true",
    ...(options["no-quorum-policy"] === undefined ? {} : { quorumPolicy: options["no-quorum-policy"] }),
    maintenance: options["maintenance-mode"] === "true",
    stopAll: options["stop-all-resources"] === "true",
    fencing: findProperty(options, "stonith-enabled").value === "true",
    nodes: nodeElementsIn(root).map(parseNodeStatus),
    resources: parseResourceStatuses(root),
    failures: children(child(root, "failures"), "failure").map(parseFailure),
    ...(fencings.length > 0 ? { fencings } : {}),
    ...(failedFencings.length > 0 ? { failedFencings } : {}),
  };
}

function parseFailedFencings(history: XmlElement | undefined, successes: readonly Fencing[]): FailedFencing[] {
  const pending = parseFenceEvents(history, "pending");
  const failures = parseFenceEvents(history, "failed").filter(
    ({ node, at }) => !successes.some((success) => success.node === node && success.at >= at),
  );
  return [...new Set(failures.map(({ node }) => node))].map((node) => ({
    node,
    count: failures.filter((failure) => failure.node === node).length,
    isPending: pending.some((attempt) => attempt.node === node),
  }));
}

function parseFenceEvents(history: XmlElement | undefined, wanted: "success" | "failed" | "pending"): Fencing[] {
  return children(history, "fence_event").flatMap(({ attributes }) => {
    const { action = "", status, target = "", completed = "" } = attributes;
    // The completion time looks like "2026-12-18 03:21:36Z" or, since Pacemaker 3.0, "2026-12-18 04:21:36.120045
    // +01:00".
    const at = Date.parse(completed.replace(" ", "T").replace(" ", ""));
    return status === wanted && /^(off|reboot)$/.test(action) ? [{ node: target, at }] : [];
  });
}

/**
 * Returns the `<node>` elements below the root of crm_mon output or the `<cluster_status>` of crm_simulate output.
 * Bundle containers are listed as nodes too, but are excluded here because they run only the bundle's own resource.
 */
export function nodeElementsIn(status: XmlElement): XmlElement[] {
  const bundlePartIds = new Set(
    children(child(status, "resources"), "bundle")
      .flatMap((bundle) => [...descendants(bundle)])
      .map(({ attributes }) => attributes.id),
  );
  return children(child(status, "nodes"), "node").filter(
    ({ attributes }) =>
      attributes.type !== "remote" || !bundlePartIds.has(attributes.id_as_resource ?? attributes.name),
  );
}

export function parseNodeStatus({ attributes }: XmlElement): NodeStatus {
  return {
    name: attributes.name ?? "",
    online: attributes.online === "true",
    pending: attributes.pending === "true",
    standby: attributes.standby === "true",
    ...(attributes.standby_onfail === "true" ? { isStandbyOnFail: true } : {}),
    maintenance: attributes.maintenance === "true",
    ...(attributes.unclean === "true" ? { unclean: true } : {}),
    ...(attributes.type === "remote" ? { isRemote: true } : {}),
  };
}

/**
 * Parses the resources below the root of crm_mon output or the `<cluster_status>` of crm_simulate output into a map by
 * resource id. The instances of a clone are merged into one entry.
 */
export function parseResourceStatuses(status: XmlElement | undefined): Map<string, ResourceStatus> {
  const resources = new Map<string, ResourceStatus>();
  for (const { attributes, nodes, failed } of servingResourcesIn(status)) {
    const id = withoutInstanceNumber(attributes.id ?? "");
    const merged = resources.get(id);
    const instance: ResourceStatus = {
      id,
      // A Pacemaker that was built with --enable-compat-2.0 writes "ocf::heartbeat:IPaddr2".
      agent: (attributes.resource_agent ?? "").replace(/^ocf::/, "ocf:"),
      role: attributes.role ?? "",
      active: attributes.active === "true",
      orphaned: attributes.orphaned === "true" || attributes.removed === "true",
      blocked: attributes.blocked === "true",
      managed: attributes.managed !== "false",
      failed,
      nodes,
      ...(attributes.pending === undefined ? {} : { pending: attributes.pending }),
      ...(attributes.failure_ignored === "true" ? { isFailureIgnored: true } : {}),
    };
    resources.set(id, merged ? mergeInstances(merged, instance) : instance);
  }
  return resources;
}

/**
 * Removes the instance number that the instances of a unique clone have ("ID:0"). No id in the configuration contains a
 * colon.
 */
export function withoutInstanceNumber(id: string): string {
  return id.replace(/:\d+$/, "");
}

/** The roles that a resource has while it is being started, stopped, migrated, promoted or demoted. */
const transitionalRoles = /^(Starting|Stopping|Migrating|Promoting|Demoting)$/;

const isMonitorOperation = (pending: string): boolean => /^(monitoring|checking)$/i.test(pending);

/** Whether any instance of the resource has an operation in progress, other than a monitor or probe. */
export function hasOperationInProgress(resource: ResourceStatus | undefined): boolean {
  if (!resource) return false;
  return (resource.instances ?? [resource]).some(
    ({ role, pending }) => transitionalRoles.test(role) || (pending !== undefined && !isMonitorOperation(pending)),
  );
}

/**
 * Merges the status of another clone instance into the status so far. The first active instance supplies the role. The
 * result is blocked, failed or unmanaged if any instance is.
 */
function mergeInstances(merged: ResourceStatus, instance: ResourceStatus): ResourceStatus {
  const representative = !merged.active && instance.active ? instance : merged;
  return {
    ...representative,
    blocked: merged.blocked || instance.blocked,
    failed: merged.failed || instance.failed,
    managed: merged.managed && instance.managed,
    nodes: [...new Set([...merged.nodes, ...instance.nodes])],
    instances: [...(merged.instances ?? [merged]), instance],
  };
}

function parseFailure({ attributes }: XmlElement): FailureStatus {
  const operationKey = attributes.op_key ?? attributes.id ?? "";
  // The key has the form RESOURCE_TASK_INTERVAL, and both the resource id and the task name may contain "_".
  const [, guessedResource, guessedTask] = /^(.*)_([a-z]+)_\d+$/.exec(operationKey) ?? [];
  const task = attributes.task ?? guessedTask ?? "";
  const end = operationKey.search(new RegExp(`_${task}_\\d+$`));
  return {
    operationKey,
    resource: withoutInstanceNumber(end < 0 ? (guessedResource ?? operationKey) : operationKey.slice(0, end)),
    task,
    node: attributes.node ?? "",
    exitStatus: attributes.exitstatus ?? "",
    exitReason: attributes.exitreason ?? "",
    exitCode: Number(attributes.exitcode ?? "0"),
    status: attributes.status ?? "",
    lastChange: attributes["last-rc-change"] ?? "",
  };
}

/** Returns the status without pending monitor and probe operations, which do not change the state of a resource. */
export function withoutPendingMonitors(status: ClusterStatus): ClusterStatus {
  const dropPendingMonitor = (resource: ResourceStatus): ResourceStatus => {
    const { pending, instances, ...rest } = resource;
    return {
      ...rest,
      ...(pending === undefined || isMonitorOperation(pending) ? {} : { pending }),
      ...(instances ? { instances: instances.map(dropPendingMonitor) } : {}),
    };
  };
  return {
    ...status,
    resources: new Map([...status.resources].map(([id, resource]) => [id, dropPendingMonitor(resource)])),
  };
}

export const isUnclean = ({ nodes }: ClusterStatus, node: string): boolean =>
  nodes.some(({ name, unclean }) => name === node && unclean);

/** Whether the cluster has one node and no resource, like the one that Debian's packages start by themselves. */
export const isBlankCluster = ({ nodes, resources }: ClusterStatus): boolean =>
  nodes.length === 1 && resources.size === 0;

/** Whether a host with the first status can be a newly installed machine that the other cluster misses. */
export const isStrayOf = (own: ClusterStatus, { nodes }: ClusterStatus): boolean =>
  isBlankCluster(own) && nodes.length > 1 && nodes.some(({ online }) => !online);

/** Returns the names of the nodes that are online and have finished joining. */
export const onlineNodesOf = ({ nodes }: ClusterStatus): string[] =>
  nodes.filter(({ online, pending }) => online && !pending).map(({ name }) => name);

// Decides where a resource serves while a node waits to be fenced. Pacemaker lists what that unclean node last ran, also
// after a resource with `requires=quorum` has started elsewhere. pacemaker/serving.py has the same rule for the agents.

/** A `<resource>` element, which is a primitive or one instance of a clone. */
export interface ServingResource {
  readonly attributes: XmlElement["attributes"];
  readonly nodes: readonly string[];
  /** The unclean nodes on which Pacemaker lists it beside `nodes`. */
  readonly takenFrom: readonly string[];
  readonly failed: boolean;
}

/**
 * Returns the resources without their unclean nodes, and without the clone instances on these nodes. A resource that has
 * its role only on unclean nodes is returned as it is listed.
 *
 * @param status the root of the output of crm_mon, or a status in the output of crm_simulate
 */
export function servingResourcesIn(status: XmlElement | undefined): ServingResource[] {
  const unclean = children(child(status, "nodes"), "node")
    .filter(({ attributes }) => attributes.unclean === "true")
    .map(nameOf);
  const isClean = (node: string): boolean => !unclean.includes(node);
  const section = child(status, "resources");
  const elements = section ? [...descendants(section)].filter(({ name }) => name === "resource") : [];
  const served = new Set(elements.filter((one) => nodesOf(one).some(isClean)).map(roleKeyOf));
  const failures = children(child(status, "failures"), "failure").map(({ attributes }) => attributes);
  return elements.flatMap((element): ServingResource | [] => {
    const { attributes } = element;
    const listed = nodesOf(element);
    const failed = attributes.failed === "true";
    if (listed.every(isClean) || !served.has(roleKeyOf(element)))
      return { attributes, nodes: listed, takenFrom: [], failed };
    const nodes = listed.filter(isClean);
    if (nodes.length === 0) return [];
    // Pacemaker has one flag for all nodes, and a failed stop may be why the other node is unclean.
    const hasFailedHere = failures.some(
      ({ op_key: key, task, node = "" }) => nodes.includes(node) && key?.startsWith(`${attributes.id}_${task}_`),
    );
    return { attributes, nodes, takenFrom: listed.filter((node) => !isClean(node)), failed: failed && hasFailedHere };
  });
}

const nameOf = ({ attributes }: XmlElement): string => attributes.name ?? "";
const nodesOf = (resource: XmlElement): string[] => children(resource, "node").map(nameOf);
const roleKeyOf = ({ attributes }: XmlElement): string => `${attributes.id} ${attributes.role}`;
