/** What Pulumi replaces: it tells that once, and asks again as if nothing had been there. */
import { isDeepStrictEqual } from "node:util";
import type { Cib, ParentResource } from "../model/cib";
import type { ClusterSession } from "../session/clusterSession";
import type { CommonInputs, Properties } from "./resourceType";

/** Records a replacement. Pulumi checks the resource again as a new one, and does not say what it replaces. */
export function recordReplacement(
  session: ClusterSession,
  olds: Properties,
  news: Properties,
): void {
  session.journal.replacements.byNewId.set(news.resourceId, { olds, news });
}

/**
 * @param what its kind and id
 * @param paths as the option `replaceOnChanges` has them: "options.device", "options[\"a.b\"]", or "*" for all
 */
export function recordReplaceOnChanges(
  session: ClusterSession,
  what: string,
  paths: readonly string[],
): void {
  const parts = paths.map((path) =>
    [...path.matchAll(/"([^"]*)"|[^.[\]"]+/g)].map(
      ([word, quoted]) => quoted ?? word,
    ),
  );
  session.program.replaceOnChanges.set(what, parts);
}

/** Whether it is replaced since this input has changed. */
export function isReplacedOn(
  session: ClusterSession,
  olds: Properties,
  news: Properties,
  what: string,
  name: string,
): boolean {
  const paths = session.program.replaceOnChanges.get(what) ?? [];
  return paths.some(
    (path) =>
      ["*", name].includes(path[0] ?? "") &&
      !isDeepStrictEqual(valueAt(olds, path), valueAt(news, path)),
  );
}

function valueAt(value: unknown, [first, ...rest]: readonly string[]): unknown {
  if (first === undefined || first === "*") return value;
  return typeof value === "object" && value !== null
    ? valueAt((value as Properties)[first], rest)
    : undefined;
}

/** Once it knows that a resource is to be replaced, Pulumi asks about its inputs again, and does not say of which it was. */
export function replacedBy(
  session: ClusterSession,
  inputs: CommonInputs,
): Properties | undefined {
  return session.journal.replacements.byNewId.get(inputs.resourceId)?.olds;
}

/** The id of what it takes the place of; its own where that is none, or has the same. */
export function replacedId(
  session: ClusterSession,
  inputs: CommonInputs,
): string {
  const before = replacedBy(session, inputs)?.resourceId;
  return typeof before === "string" ? before : inputs.resourceId;
}

/** Whether something under another id takes its place in this run. */
export function isReplaced(
  session: ClusterSession,
  state: CommonInputs,
): boolean {
  return replacementOf(session, state) !== undefined;
}

/** What takes its place in this run, if anything does. */
export function replacementOf(
  session: ClusterSession,
  state: CommonInputs,
): Properties | undefined {
  return [...session.journal.replacements.byNewId.values()].find(
    ({ olds }) => olds.resourceId === state.resourceId,
  )?.news;
}

/**
 * Returns the inputs of the resource that replaces a deleted one. Pulumi calls no diff for a resource that is tainted, or
 * whose replacement another resource has triggered; the pending create with the same id is the replacement then.
 */
export function successorOf(
  session: ClusterSession,
  state: CommonInputs,
): Properties | undefined {
  return (
    replacementOf(session, state) ??
    session.journal.replacements.pendingCreates.get(state.resourceId)
  );
}

/** What it is made anew as, under the same id, if it is deleted for that alone. */
export function madeAnewAs(
  session: ClusterSession,
  state: CommonInputs,
): Properties | undefined {
  const next = successorOf(session, state);
  return next?.resourceId === state.resourceId ? next : undefined;
}

/** Whether it is deleted only to be made anew, under whatever id. */
export function isMadeAnew(
  session: ClusterSession,
  state: CommonInputs,
): boolean {
  return successorOf(session, state) !== undefined;
}

/**
 * Whether a member that is deleted comes again in this run, or something in its place. What comes in another group leaves its own to
 * itself: that may have been updated by then.
 */
export function comesAgain(
  session: ClusterSession,
  state: CommonInputs & { readonly group?: string },
): boolean {
  const next = successorOf(session, state);
  return next !== undefined && next.group === state.group;
}

/** What makes an object of the cluster another one. */
interface Identity extends CommonInputs {
  readonly agent?: string;
}

const isSame = (one: Identity, other: Identity): boolean =>
  one.resourceId === other.resourceId && one.agent === other.agent;

/** What was declared before of the same object: none where it is new, or replaces one with another id or agent. */
export function sameObject<Inputs extends Identity>(
  inputs: Identity,
  previous: Inputs | undefined,
): Inputs | undefined {
  return previous && isSame(inputs, previous) ? previous : undefined;
}

/** The configuration as it will be when what is replaced is gone. */
export function withoutReplaced(
  cib: Cib,
  inputs: Identity,
  previous: Identity | undefined,
): Cib {
  if (!previous || isSame(inputs, previous)) return cib;
  const without = <Value>(map: ReadonlyMap<string, Value>) =>
    new Map([...map].filter(([id]) => id !== previous.resourceId));
  const free = <Value extends { readonly parent?: ParentResource }>(
    map: ReadonlyMap<string, Value>,
  ) =>
    new Map(
      [...map].map(([id, { parent, ...alone }]) => [
        id,
        (parent === undefined || parent.id === previous.resourceId
          ? alone
          : { ...alone, parent }) as Value,
      ]),
    );
  return {
    ...cib,
    primitives: free(without(cib.primitives)),
    groups: free(without(cib.groups)),
    clones: without(cib.clones),
    ids: without(cib.ids),
    constraints: cib.constraints.filter(({ id }) => id !== previous.resourceId),
  };
}
