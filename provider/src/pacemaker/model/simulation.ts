/** Parses the XML output of crm_simulate: node states, resource instances, scores, and the actions of a transition. */
import { child, children, parseXml, type XmlElement } from "./xml";
import { parseScore } from "./values";
import {
  servingResourcesIn,
  nodeElementsIn,
  withoutInstanceNumber,
  parseNodeStatus,
  parseResourceStatuses,
  type NodeStatus,
  type ResourceStatus,
} from "./status";

/** The state of one instance of a resource, as reported by crm_simulate. */
export interface SimulatedInstance {
  /** The instance's role, such as "Started", "Stopped" or "Promoted" ("Master" before Pacemaker 3.0). */
  readonly role: string;
  readonly nodes: readonly string[];
  /** The unclean nodes that ran the instance, if it has started on `nodes` without waiting for their fencing. */
  readonly takenFrom?: readonly string[];
  /**
   * The node to which `shutdown-lock` binds the instance, because the node was shut down while the instance ran on it.
   */
  readonly lockedTo?: string;
}

/** The state of a node that determines whether resources can start on it. */
export interface SimulatedNode extends NodeStatus {
  readonly unclean: boolean;
  readonly shutdown: boolean;
}

/** The cluster state and the allocation scores that the scheduler computed from one CIB. */
export interface SimulatedStatus {
  readonly nodes: readonly SimulatedNode[];
  readonly instances: ReadonlyMap<string, readonly SimulatedInstance[]>;
  /**
   * The allocation scores by resource id, then by node name. A node is missing if the scheduler did not consider it for
   * the resource.
   */
  readonly scores: ReadonlyMap<string, ReadonlyMap<string, number>>;
}

/**
 * Parses the output of `crm_simulate --live-check --run --show-scores --output-as=xml`.
 *
 * If a resource has several scores for one node, the lowest is used: group members are listed both before and after the
 * other members are placed. Among the instances of a clone, the highest is used: each instance is banned from the nodes
 * that other instances occupy, and a surplus instance is banned from all nodes.
 *
 * @throws Error if the text is not crm_simulate output.
 */
export function parseSimulatedStatus(text: string): SimulatedStatus {
  const root = parseXml(text);
  const status = child(root, "cluster_status");
  if (!status || !child(root, "actions")) throw new Error(`expected crm_simulate's actions, found <${root.name}>`);
  return {
    nodes: nodeElementsIn(status).map(parseNode),
    instances: parseInstances(status),
    scores: parseAllocationScores(child(root, "allocations")),
  };
}

type Scores = Map<string, Map<string, number>>;

function parseAllocationScores(allocations: XmlElement | undefined): Scores {
  const instanceScores: Scores = new Map();
  for (const weight of children(allocations, "node_weight")) {
    const { id = "", node = "", score } = weight.attributes;
    recordScore(instanceScores, id, node, parseScore(score), Math.min);
  }
  const scores: Scores = new Map();
  for (const [id, nodes] of instanceScores)
    for (const [node, score] of nodes) recordScore(scores, withoutInstanceNumber(id), node, score, Math.max);
  return scores;
}

/** Records the score of a resource on a node. If a score is already recorded, `choose` selects which one to keep. */
function recordScore(
  scores: Scores,
  id: string,
  node: string,
  score: number,
  choose: (recorded: number, added: number) => number,
): void {
  const nodes = scores.get(id) ?? new Map<string, number>();
  scores.set(id, nodes);
  nodes.set(node, choose(nodes.get(node) ?? score, score));
}

function parseNode(element: XmlElement): SimulatedNode {
  const isSet = (name: string) => element.attributes[name] === "true";
  return {
    ...parseNodeStatus(element),
    unclean: isSet("unclean"),
    shutdown: isSet("shutdown"),
  };
}

function parseInstances(status: XmlElement): Map<string, readonly SimulatedInstance[]> {
  const instances = new Map<string, SimulatedInstance[]>();
  for (const { attributes, nodes, takenFrom } of servingResourcesIn(status)) {
    const { id = "", role = "", locked_to: lockedTo } = attributes;
    const resourceInstances = instances.get(withoutInstanceNumber(id)) ?? [];
    instances.set(withoutInstanceNumber(id), resourceInstances);
    resourceInstances.push({
      role,
      nodes,
      ...(takenFrom.length > 0 ? { takenFrom } : {}),
      ...(lockedTo === undefined ? {} : { lockedTo }),
    });
  }
  return instances;
}

/**
 * Returns the instances of each resource as they would be after the transition, from the output of `crm_simulate
 * --simulate --output-as=xml`.
 *
 * @throws Error if the text is not crm_simulate output.
 */
export function parseSimulatedOutcome(text: string): ReadonlyMap<string, readonly SimulatedInstance[]> {
  const root = parseXml(text);
  const revised = child(root, "revised_cluster_status");
  if (!revised) throw new Error(`expected crm_simulate's outcome, found <${root.name}>`);
  return parseInstances(revised);
}

/** An action that the scheduler would perform on a resource. */
export interface SimulatedAction {
  /**
   * The resource id. For a clone instance ("ID:0"), this is the id of the cloned resource, because instances have no id
   * in the configuration.
   */
  readonly resource: string;
  /**
   * The action as crm_simulate names it, in lower case: "start", "stop", "restart", "move", and so on. "delete" means
   * that a node clears the history of a resource that is no longer in the configuration.
   */
  readonly action: string;
  readonly node?: string;
  readonly source?: string;
  readonly target?: string;
  readonly reason?: string;
  readonly blocked: boolean;
}

/**
 * Parses the actions from the output of `crm_simulate --simulate --output-as=xml`. An empty list means that the cluster
 * would do nothing.
 *
 * @throws Error if the text is not crm_simulate output.
 */
export function parseSimulatedActions(text: string): SimulatedAction[] {
  const root = parseXml(text);
  const actions = child(root, "actions");
  if (!actions) throw new Error(`expected crm_simulate's actions, found <${root.name}>`);
  return [
    ...children(actions, "rsc_action").map(({ attributes }) => ({
      resource: withoutInstanceNumber(attributes.resource ?? ""),
      action: (attributes.action ?? "").toLowerCase(),
      ...optionalProperty("node", attributes.node),
      ...optionalProperty("source", attributes.source),
      ...optionalProperty("target", attributes.dest),
      ...optionalProperty("reason", attributes.reason),
      blocked: attributes.blocked === "true",
    })),
    ...parseHistoryDeletions(child(root, "transition")),
  ];
}

/** The actions that the scheduler still plans, and the status of the resources at the same moment. */
export interface SchedulerSnapshot {
  readonly actions: readonly SimulatedAction[];
  readonly resources: ReadonlyMap<string, ResourceStatus>;
}

/**
 * Parses the planned actions and the initial resource status from one output of crm_simulate. Both are needed: an
 * operation in progress, such as the stop of a restart, is no longer listed as an action and shows only in the role of
 * its resource.
 *
 * @throws Error if the text is not crm_simulate output.
 */
export function parseSchedulerSnapshot(text: string): SchedulerSnapshot {
  const status = child(parseXml(text), "cluster_status");
  return { actions: parseSimulatedActions(text), resources: parseResourceStatuses(status) };
}

/**
 * Returns the steps that clear the history of deleted resources. crm_simulate lists these only under `<transition>`,
 * not under `<actions>`.
 */
function parseHistoryDeletions(transition: XmlElement | undefined): SimulatedAction[] {
  return children(transition, "rsc_action")
    .filter(({ attributes }) => attributes.op === "delete")
    .map(({ attributes }) => ({
      resource: withoutInstanceNumber(attributes.resource ?? ""),
      action: "delete",
      ...optionalProperty("node", attributes.node),
      blocked: false,
    }));
}

/** Returns `{ [key]: value }`, or an empty object if the value is undefined. */
function optionalProperty<Key extends string>(key: Key, value: string | undefined): Partial<Record<Key, string>> {
  return value === undefined ? {} : ({ [key]: value } as Record<Key, string>);
}

/** The actions that the scheduler plans without a change (`before`) and with it (`after`). */
export interface TransitionDiff {
  readonly before: readonly SimulatedAction[];
  readonly after: readonly SimulatedAction[];
}
