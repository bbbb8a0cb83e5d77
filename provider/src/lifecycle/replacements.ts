/** What Pulumi replaces: it tells that once, and asks again as if nothing had been there. */
import { isDeepStrictEqual } from "node:util";
import { clusterOf, type Cluster } from "../cluster/nodes/nodeSet";
import type { Connection } from "../common/connection";
import type { Cib, Parent } from "../model/cib";
import { holdsUnknown } from "./schema";
import type { CommonInputs, Properties } from "./handlers";

/** By cluster and new id: what a resource was that is to be replaced. */
const replaced = new WeakMap<
  Cluster,
  Map<unknown, { readonly olds: Properties; readonly news: Properties }>
>();

const clusterIn = ({ connection }: Properties): Cluster =>
  clusterOf(connection as Connection);

export function noteReplaced(olds: Properties, news: Properties): void {
  const all = replaced.get(clusterIn(news)) ?? new Map();
  replaced.set(clusterIn(news), all.set(news.resourceId, { olds, news }));
}

/** By cluster and what it is: the paths of the values for whose change a person has it replaced. */
const replaceOn = new WeakMap<
  Cluster,
  Map<string, readonly (readonly string[])[]>
>();

/**
 * @param what its kind and id
 * @param paths as the option `replaceOnChanges` has them: "options.device", "options[\"a.b\"]", or "*" for all
 */
export function noteReplaceOn(
  inputs: Properties,
  what: string,
  paths: readonly string[],
): void {
  const all = replaceOn.get(clusterIn(inputs)) ?? new Map();
  const parts = paths.map((path) =>
    [...path.matchAll(/"([^"]*)"|[^.[\]"]+/g)].map(
      ([word, quoted]) => quoted ?? word,
    ),
  );
  replaceOn.set(clusterIn(inputs), all.set(what, parts));
}

/** Whether it is replaced since this input has changed. */
export function isReplacedOn(
  olds: Properties,
  news: Properties,
  what: string,
  name: string,
): boolean {
  if (holdsUnknown(news.connection)) return false;
  const paths = replaceOn.get(clusterIn(news))?.get(what) ?? [];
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
export function replacedBy(inputs: Properties): Properties | undefined {
  return replaced.get(clusterIn(inputs))?.get(inputs.resourceId)?.olds;
}

/** The id of what it takes the place of; its own where that is none, or has the same. */
export function replacedId(inputs: CommonInputs): string {
  const before = replacedBy(inputs as unknown as Properties)?.resourceId;
  return typeof before === "string" ? before : inputs.resourceId;
}

/** Whether something under another id takes its place in this run. */
export function isReplaced(state: CommonInputs): boolean {
  return replacementOf(state) !== undefined;
}

/** What takes its place in this run, if anything does. */
export function replacementOf(state: CommonInputs): Properties | undefined {
  const all = replaced.get(clusterOf(state.connection));
  return [...(all?.values() ?? [])].find(
    ({ olds }) => olds.resourceId === state.resourceId,
  )?.news;
}

/** By cluster and id: what Pulumi has asked about as if nothing had been there, and has not made yet. */
const asNew = new WeakMap<Cluster, Map<unknown, Properties>>();

export function noteAskedAsNew(inputs: Properties): void {
  const all = asNew.get(clusterIn(inputs)) ?? new Map<unknown, Properties>();
  asNew.set(clusterIn(inputs), all.set(inputs.resourceId, inputs));
}

/** It is made now: what is deleted later is another one. */
export function noteMade({ connection, resourceId }: CommonInputs): void {
  asNew.get(clusterOf(connection))?.delete(resourceId);
}

/**
 * What takes the place of a resource that Pulumi deletes before it makes it anew, and has called no diff for: one that was
 * tainted, or whose replacement something else has triggered.
 */
export function askedAsNew({
  connection,
  resourceId,
}: CommonInputs): Properties | undefined {
  return asNew.get(clusterOf(connection))?.get(resourceId);
}

/** What it is made anew as, under the same id, if it is deleted for that alone. */
export function madeAnewAs(state: CommonInputs): Properties | undefined {
  const next = replacementOf(state) ?? askedAsNew(state);
  return next?.resourceId === state.resourceId ? next : undefined;
}

/** Whether it is deleted only to be made anew, under whatever id. */
export function isMadeAnew(state: CommonInputs): boolean {
  return isReplaced(state) || askedAsNew(state) !== undefined;
}

/**
 * Whether a member that is deleted comes again in this run, or something in its place. What comes in another group leaves its own to
 * itself: that may have been updated by then.
 */
export function comesAgain(
  state: CommonInputs & { readonly group?: string },
): boolean {
  const next = replacementOf(state) ?? askedAsNew(state);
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
  const free = <Value extends { readonly parent?: Parent }>(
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
