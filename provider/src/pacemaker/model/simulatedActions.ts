/** Parses the actions of a transition from the XML output of crm_simulate. */
import { parseResourceStatuses, withoutInstanceNumber, type ResourceStatus } from "./status";
import { child, children, parseXml, type XmlElement } from "./xml";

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
