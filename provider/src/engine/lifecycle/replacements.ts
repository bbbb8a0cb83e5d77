/**
 * Tracks which resources Pulumi replaces. Only `diff` sees the old and the new inputs together; the later calls treat
 * the replacement as a new resource.
 */
import { isDeepStrictEqual } from "node:util";
import type { CommonInputs, Properties } from "../manifest/inputs";
import type { Cib, ParentResource } from "../../pacemaker/model/cib";
import type { ClusterSession } from "../session/clusterSession";

/**
 * Records the paths of a resource's `replaceOnChanges` option, so that `diff` can apply them.
 *
 * @param resourceKey the resource's type name and id
 * @param paths in the option's syntax: "options.device", "options[\"a.b\"]", or "*" for all inputs
 */
export function recordReplaceOnChanges(session: ClusterSession, resourceKey: string, paths: readonly string[]): void {
  const parts = paths.map((path) => [...path.matchAll(/"([^"]*)"|[^.[\]"]+/g)].map(([word, quoted]) => quoted ?? word));
  session.program.recordReplaceOnChanges(resourceKey, parts);
}

/** Whether the change of the input `name` forces a replacement because of `replaceOnChanges`. */
export function isReplacedOn(
  session: ClusterSession,
  olds: Properties,
  news: Properties,
  resourceKey: string,
  name: string,
): boolean {
  const paths = session.program.replaceOnChangesOf(resourceKey);
  return paths.some(
    (path) => ["*", name].includes(path[0] ?? "") && !isDeepStrictEqual(valueAt(olds, path), valueAt(news, path)),
  );
}

function valueAt(value: unknown, [first, ...rest]: readonly string[]): unknown {
  if (first === undefined || first === "*") return value;
  return typeof value === "object" && value !== null ? valueAt((value as Properties)[first], rest) : undefined;
}

/** Returns the old state of the resource that these inputs replace, or undefined if no replacement was recorded. */
export function predecessorOf(session: ClusterSession, inputs: CommonInputs): Properties | undefined {
  return session.journal.replacements.predecessorOf(inputs.resourceId);
}

/** Returns the id of the resource that these inputs replace, or their own id if they replace nothing. */
export function replacedId(session: ClusterSession, inputs: CommonInputs): string {
  const previousId = predecessorOf(session, inputs)?.resourceId;
  return typeof previousId === "string" ? previousId : inputs.resourceId;
}

/** Whether `diff` has recorded a replacement for the resource with this id. */
export function hasRecordedReplacement(session: ClusterSession, state: CommonInputs): boolean {
  return session.journal.replacements.replacementOf(state.resourceId) !== undefined;
}

/**
 * Returns the inputs of the resource that replaces a deleted one. Pulumi calls no diff for a resource that is tainted, or
 * whose replacement another resource has triggered; the pending create with the same id is the replacement then.
 */
export function successorOf(session: ClusterSession, state: CommonInputs): Properties | undefined {
  return session.journal.replacements.successorOf(state.resourceId);
}

/** Returns the inputs of the replacement if the resource is deleted in order to be recreated with the same id. */
export function sameIdReplacementInputs(session: ClusterSession, state: CommonInputs): Properties | undefined {
  const next = successorOf(session, state);
  return next?.resourceId === state.resourceId ? next : undefined;
}

/** Whether the resource is deleted in order to be replaced, with the same id or another one. */
export function isBeingReplaced(session: ClusterSession, state: CommonInputs): boolean {
  return successorOf(session, state) !== undefined;
}

/**
 * Whether a deleted member is replaced within the same group in this run. A replacement in another group does not
 * count, because the old group may already have been updated by then.
 */
export function isReplacedInSameGroup(
  session: ClusterSession,
  state: CommonInputs & { readonly group?: string },
): boolean {
  const next = successorOf(session, state);
  return next !== undefined && next.group === state.group;
}

/** The inputs that identify a CIB object. If one of them changes, the result is a different object. */
interface Identity extends CommonInputs {
  readonly agent?: string;
}

const isSameIdentity = (left: Identity, right: Identity): boolean =>
  left.resourceId === right.resourceId && left.agent === right.agent;

/**
 * Returns `previous` if it describes the same CIB object. Returns undefined if the resource is new, or if its id or
 * agent changes.
 */
export function previousIfSameObject<Inputs extends Identity>(
  inputs: Identity,
  previous: Inputs | undefined,
): Inputs | undefined {
  return previous && isSameIdentity(inputs, previous) ? previous : undefined;
}

/**
 * Returns the CIB as it will be after the replaced object is deleted. Returns it unchanged if the id and the agent stay
 * the same.
 */
export function withoutReplaced(cib: Cib, inputs: Identity, previous: Identity | undefined): Cib {
  if (!previous || isSameIdentity(inputs, previous)) return cib;
  const without = <Value>(map: ReadonlyMap<string, Value>) =>
    new Map([...map].filter(([id]) => id !== previous.resourceId));
  const detachChildren = <Value extends { readonly parent?: ParentResource }>(map: ReadonlyMap<string, Value>) =>
    new Map(
      [...map].map(([id, { parent, ...withoutParent }]) => [
        id,
        (parent === undefined || parent.id === previous.resourceId
          ? withoutParent
          : { ...withoutParent, parent }) as Value,
      ]),
    );
  return {
    ...cib,
    primitives: detachChildren(without(cib.primitives)),
    groups: detachChildren(without(cib.groups)),
    clones: without(cib.clones),
    ids: without(cib.ids),
    constraints: cib.constraints.filter(({ id }) => id !== previous.resourceId),
  };
}
