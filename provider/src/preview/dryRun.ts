/** What a program's changes would do to a cluster: the handlers' own work on a copy of it, in the order in which Pulumi asks for it. */
import { isDeepStrictEqual } from "node:util";
import { noteProgram } from "../operations/handover";
import { noteReturning } from "../operations/references";
import { isBereft, noteWhole } from "../operations/restore";
import { lookForCauses } from "../diagnosis/collectEvidence";
import { dampeningFor } from "../cluster/await/dampening";
import { explainNotStarted } from "../diagnosis/explain";
import {
  durationsIn,
  effectsOf,
  type Disruption,
  type Effect,
} from "./effects";
import { isUnanswered } from "../cluster/preflight/preflight";
import { clusterOf } from "../cluster/nodes/nodeSet";
import { noteIdle } from "../manifest/unchanged";
import { lossesOn } from "./survival";
import { paperOf, type Moment, type Paper } from "./shadow/cluster";
import { withChoices } from "./alternatives";
import { stoppedUnits } from "./shadow/systemd";
import { lostFromSight } from "./unmanaged";
import { shareNode, type Connection } from "../common/connection";
import { noteUrn } from "../pulumi/engine";
import { parseCib, type Cib } from "../model/cib";
import { halves } from "../model/resourceHistory";
import {
  child,
  descendants,
  parseXml,
  renderXml,
  type XmlElement,
} from "../model/xml";
import { boundAtStart } from "../postfix/mainCf";
import { withoutProvider, type Properties } from "../lifecycle/boundary";
import { neededOf } from "../resources/files/providedFiles";
import { hidden } from "./secrets";
import { claim } from "../manifest/claims";
import { holdDependentsOnReplace } from "../lifecycle/holdDependents";
import {
  changedInputs,
  isUnfinished,
  touchesCluster,
} from "../lifecycle/changedInputs";
import { holdsUnknown, unknownValue } from "../lifecycle/schema";
import { kindNamed, uniqueId } from "../lifecycle/registry";
import type { CommonInputs } from "../lifecycle/handlers";
import { wasMadeAhead } from "../resources/constraints/createdDuringDelete";
import {
  noteAwaited,
  noteCopy,
  noteDeclared,
  noteInventory,
} from "../manifest/manifest";
import { noteReplaced } from "../lifecycle/replacements";
import type { ProviderName } from "../sdk/providerText";
import { standbyFound } from "../resources/group/hotStandby";

/** What Pulumi is going to do with one resource. */
export interface Operation {
  readonly urn: string;
  readonly name: string;
  readonly kind: ProviderName;
  /** "same": it is asked about, and nothing is done where nobody waits for it. */
  readonly verb: "create" | "update" | "delete" | "same";
  /** What is declared. Of a deletion, what was. */
  readonly inputs: Properties;
  /** What the state holds: inputs and outputs. */
  readonly previous?: Properties;
  /** Whether something takes its place, or it takes the place of something: its own deletion comes first. */
  readonly isReplacement: boolean;
  /** The resources that must be done before it: of a deletion, those that must have gone. */
  readonly after: readonly string[];
}

export type Outcome =
  | "created"
  | "taken over"
  | "changed"
  | "deleted"
  | "unchanged"
  /** Why, and of the next two as well, is in `why`. */
  | "refused"
  | "not reached"
  | "not looked at";

export interface Rehearsed {
  readonly operation: Operation;
  readonly outcome: Outcome;
  readonly why?: string;
  /** Where nobody looked: how much it may disturb. */
  readonly unseen?: Disruption;
  /** The hosts of the other cluster that it is in. */
  readonly elsewhere?: readonly string[];
}

export interface Rehearsal {
  readonly paper: Paper;
  readonly results: readonly Rehearsed[];
  /** What is declared and would not run afterwards: why, one sentence a line. */
  readonly stopped: ReadonlyMap<string, readonly string[]>;
}

/** Kinds whose work is on files: the cluster is not asked to do anything by it, as far as it can be simulated. */
export const ofFiles: readonly string[] = [
  "synchronizedFiles",
  "postfixConfiguration",
];

/**
 * Does on a copy of the cluster what Pulumi is going to do.
 *
 * @param isNew whether Pulumi has not looked yet whether the cluster forbids what is declared
 * @throws PacemakerError where the cluster cannot be copied.
 */
export async function rehearseProgram(
  connection: Connection,
  operations: readonly Operation[],
  isNew = false,
): Promise<Rehearsal> {
  const paper = await paperOf(connection);
  noteCopy(paper.cluster, clusterOf(connection));
  const cib = parseCib(paper.first.text);
  const onPaper = (properties: Properties, urn: string): Properties => {
    const own = withoutProvider(revealed(cib, properties));
    const inputs = { ...own, connection: paper.connection };
    noteUrn(inputs, urn);
    return inputs;
  };
  const work = operations.map((operation) => ({
    operation,
    inputs: onPaper(operation.inputs, operation.urn),
    previous: operation.previous && onPaper(operation.previous, operation.urn),
  }));
  noteAll(paper, work);
  const idle = operations
    .filter((one) => !hasWork(one) && !kindNamed(one.kind)?.isOutside)
    .filter(({ inputs }) => !isElsewhere(connection, inputs))
    .map(({ inputs }) => String(inputs.resourceId));
  noteIdle(paper.cluster, new Map(idle.map((id) => [id, cib.ids.has(id)])));
  const done = new Map<Operation, Promise<Rehearsed>>();
  const mayComeBefore = namedBy(operations);
  const rehearse = (index: number): Promise<Rehearsed> => {
    const { operation, inputs, previous } = work[index]!;
    const known = done.get(operation);
    if (known) return known;
    const before = [...mayComeBefore(operation)].filter((at) =>
      comesBefore(operations[at]!, operation),
    );
    const result = (async (): Promise<Rehearsed> => {
      // Whoever asks for it again meanwhile waits for the same.
      await Promise.resolve();
      const others = await Promise.all(before.map(rehearse));
      const failed = others.find(
        ({ outcome }) => outcome === "refused" || outcome === "not reached",
      );
      if (failed)
        return {
          operation,
          outcome: "not reached",
          why: `${failed.operation.name} comes first, and is ${failed.outcome}`,
        };
      const unseen = others.find(
        (other) =>
          other.outcome === "not looked at" &&
          !isElsewhere(paper.connection, other.operation.inputs) &&
          makesWhatIsNamed(other.operation, operation) &&
          // A resource that the cluster already has is taken over, which does not wait for its files.
          !(
            other.operation.kind === "synchronizedFiles" &&
            cib.primitives.has(String(inputs.resourceId))
          ),
      );
      if (unseen)
        return {
          operation,
          outcome: "not looked at",
          why: `it needs ${unseen.operation.name}, which is not looked at either`,
          unseen: "stop",
        };
      if (operation.verb === "delete" && goesOn(paper, operation, operations))
        return { operation, outcome: "unchanged" };
      try {
        if (isNew)
          await kindNamed(operation.kind)?.examine(
            inputs as unknown as CommonInputs,
          );
        return {
          operation,
          ...(await rehearseOne(paper, cib, operation, inputs, previous)),
        };
      } catch (error) {
        return {
          operation,
          // A node that does not answer refuses nothing.
          outcome: isNew && isUnanswered(error) ? "not looked at" : "refused",
          why: error instanceof Error ? error.message : String(error),
        };
      }
    })();
    done.set(operation, result);
    return result;
  };
  const results = await Promise.all(work.map((_, index) => rehearse(index)));
  return { paper, results, stopped: await whyStopped(paper, results) };
}

/** All that a rehearsal makes the cluster do. */
export function effectsIn(paper: Paper): Effect[] {
  const { first, now, pending, turns } = paper;
  // What is blocked already stays so, whatever the program does.
  const stuck = new Set(
    pending.flatMap(({ resource, blocked }) => (blocked ? [resource] : [])),
  );
  return [
    ...effectsOf(
      first.status.resources,
      now().status.resources,
      turns
        .flat()
        .filter(({ resource, blocked }) => !blocked || !stuck.has(resource)),
      durationsIn(first.text),
    ),
    ...lostFromSight(paper),
  ];
}

/** The same as it is told: with the nodes that may be others, and with the services that stop outside of the cluster. */
export async function effectsToTell(paper: Paper): Promise<Effect[]> {
  const effects = effectsIn(paper);
  // Where nobody can say which other nodes there are, what happens is told all the same.
  const placed = await withChoices(paper, effects).catch(() => effects);
  return [...placed, ...stoppedUnits(paper.asides)];
}

/** The same of a program that is rehearsed for that alone. */
export async function effectsOfProgram(
  connection: Connection,
  operations: readonly Operation[],
): Promise<Effect[]> {
  return effectsIn((await rehearseProgram(connection, operations)).paper);
}

/** What the loss of some nodes would stop. */
export interface Survival {
  readonly lost: readonly string[];
  readonly noQuorum?: string;
  /** What is declared, runs before and runs nowhere afterwards: why, one sentence a line. */
  readonly stopped: ReadonlyMap<string, readonly string[]>;
}

/** How many nodes may be lost at once by what the program declares of this cluster: the most that any of it is to survive. */
export function declaredToSurvive(
  connection: Connection,
  operations: readonly Operation[],
): number {
  const declared = operations
    .filter(
      ({ verb, inputs }) =>
        verb !== "delete" && !isElsewhere(connection, inputs),
    )
    // It may not be known yet.
    .flatMap(({ inputs: { survives } }) =>
      typeof survives === "number" ? [survives] : [],
    );
  return Math.max(0, ...declared);
}

/**
 * What becomes of what is declared when nodes are lost, once all is done that was rehearsed.
 *
 * @param most how many at once
 */
export async function survivalOf(
  { paper, results, stopped: already }: Rehearsal,
  most: number,
): Promise<Survival[]> {
  const all: Survival[] = [];
  for await (const { nodes, noQuorum, paper: left } of lossesOn(paper, most)) {
    const stopped = await whyStopped(left, results, nodes);
    all.push({
      lost: nodes,
      ...(noQuorum === undefined ? {} : { noQuorum }),
      stopped: new Map([...stopped].filter(([id]) => !already.has(id))),
    });
  }
  return all;
}

/**
 * Why what is declared would not run, in the words in which an update says it.
 *
 * @param lost nodes of which nobody knows what they do: what is active there alone counts as stopped
 */
async function whyStopped(
  { cluster, connection, now }: Paper,
  results: readonly Rehearsed[],
  lost: readonly string[] = [],
): Promise<Map<string, readonly string[]>> {
  const { status, text } = now();
  const ids = results
    .filter(
      ({ operation: { verb, inputs }, outcome }) =>
        verb !== "delete" &&
        outcome !== "refused" &&
        outcome !== "not reached" &&
        !isElsewhere(connection, inputs),
    )
    .map(({ operation }) => String(operation.inputs.resourceId))
    .filter((id) => {
      const found = status.resources.get(id);
      const runs =
        found?.active === true &&
        found.nodes.some((node) => !lost.includes(node));
      return found !== undefined && !runs;
    });
  if (ids.length === 0) return new Map();
  const evidence = await lookForCauses(cluster);
  const cib = parseCib(text);
  const isTold = (id: string): boolean => !waitsForPing(cib, text, id);
  return new Map(
    ids.filter(isTold).map((id) => [
      id,
      explainNotStarted(status, cib, [id], evidence)
        .split("\n")
        .map((line) => line.replace(/^- /, "")),
    ]),
  );
}

/** Whether a rule asks for what ping has yet to find: on paper it starts, and writes no attribute. The update waits for that. */
function waitsForPing(cib: Cib, text: string, id: string): boolean {
  return (
    dampeningFor(cib, [id]) > 0 &&
    [...cib.primitives.values()].some(
      ({ agent, options }) =>
        agent === "ocf:pacemaker:ping" &&
        !halves(text)[1].includes(` name="${options.name ?? "pingd"}"`),
    )
  );
}

/** By operation: the places of those that it names or replaces. Of a deletion, which waits for others than it names, all. */
function namedBy(
  operations: readonly Operation[],
): (operation: Operation) => ReadonlySet<number> {
  const places = new Map<string, number[]>();
  for (const [at, { urn }] of operations.entries())
    places.set(urn, [...(places.get(urn) ?? []), at]);
  const everywhere = new Set(operations.keys());
  return ({ verb, urn, after }) =>
    verb === "delete"
      ? everywhere
      : new Set([urn, ...after].flatMap((one) => places.get(one) ?? []));
}

/** Whether Pulumi does the one before the other. */
function comesBefore(one: Operation, other: Operation): boolean {
  if (one === other) return false;
  const isDelete = (operation: Operation) => operation.verb === "delete";
  // What is replaced goes in its turn, and does not wait for what only goes.
  if (isDelete(one) && isDelete(other))
    return (
      (one.isReplacement || !other.isReplacement) &&
      other.after.includes(one.urn)
    );
  // What is replaced goes before it comes again; all other deletions come last.
  if (isDelete(one)) return one.isReplacement && one.urn === other.urn;
  if (isDelete(other)) return !other.isReplacement;
  return other.after.includes(one.urn);
}

/** Whether the one makes something without which the other cannot be. */
function makesWhatIsNamed(one: Operation, other: Operation): boolean {
  if (one.kind === "synchronizedFiles") {
    const file = neededOf(one.inputs.files, other.kind, other.inputs);
    const before = Object.keys((one.previous?.files ?? {}) as object);
    return (
      file !== undefined &&
      !before.includes(file) &&
      other.verb === "create" &&
      // Pacemaker takes an alert without its program.
      other.kind !== "alert"
    );
  }
  return (
    one.verb === "create" &&
    other.verb !== "delete" &&
    namedIn(other.kind, other.inputs).includes(one.inputs.resourceId)
  );
}

/** Whether another resource of the program is the same object from now on: see renamed.ts. */
function goesOn(
  { connection }: Paper,
  { urn, kind, inputs }: Operation,
  operations: readonly Operation[],
): boolean {
  const objectIn = (one: Pick<Operation, "kind" | "inputs">) =>
    uniqueId(kindNamed(one.kind) ?? { name: one.kind }, one.inputs.resourceId);
  return operations.some(
    (other) =>
      other.verb === "create" &&
      other.urn !== urn &&
      objectIn(other) === objectIn({ kind, inputs }) &&
      isElsewhere(connection, other.inputs) === isElsewhere(connection, inputs),
  );
}

interface Work {
  readonly operation: Operation;
  readonly inputs: Properties;
  readonly previous: Properties | undefined;
}

/** What the handlers learn of the program when Pulumi asks about each of its resources. */
function noteAll({ cluster, connection }: Paper, work: readonly Work[]): void {
  const declared = work.filter(
    ({ operation: { verb, inputs } }) =>
      verb !== "delete" && !isElsewhere(connection, inputs),
  );
  const byId = (
    pairs: readonly (readonly [string, string])[],
  ): Record<string, string[]> => {
    const all: Record<string, string[]> = {};
    for (const [id, value] of pairs) (all[id] ??= []).push(value);
    return all;
  };
  noteProgram(
    cluster,
    byId(
      declared.flatMap(({ inputs }) => {
        const { resourceId, unit, ip } = inputs as Record<string, string>;
        const value = unit ?? ip;
        return resourceId === undefined || value === undefined
          ? []
          : [[resourceId, value] as const];
      }),
    ),
  );
  const tagged = new Map(
    declared.flatMap(({ operation, inputs: { resourceId, resources } }) =>
      operation.kind === "tag" && Array.isArray(resources)
        ? [[resourceId, resources as string[]] as const]
        : [],
    ),
  );
  noteAwaited(
    cluster,
    byId(
      declared.flatMap(({ operation, inputs }) =>
        putOn(operation.kind, inputs)
          .flatMap((one) => [one, ...(tagged.get(one) ?? [])])
          .map((resource) => [resource, String(inputs.resourceId)] as const),
      ),
    ),
  );
  for (const { operation, inputs: given } of declared) {
    const inputs = given as unknown as CommonInputs;
    noteDeclared(cluster, operation.kind, inputs);
    const claims = holdsUnknown(given)
      ? undefined
      : kindNamed(operation.kind)?.claims?.(inputs);
    // What moves from one resource to another stays.
    if (claims)
      claim(cluster, `${operation.kind} ${inputs.resourceId}`, claims);
  }
  // Without the list of declared ids, a constraint that is updated could not tell that one of its resources is deleted.
  const deletes = work.some(
    ({ operation }) => operation.verb === "delete" && !operation.isReplacement,
  );
  if (deletes) {
    const all = declared.map(({ inputs }) => String(inputs.resourceId));
    noteInventory(cluster, { all, protected: [], retained: [] });
  }
  for (const { operation, inputs } of declared) {
    if (!operation.isReplacement) continue;
    const gone = work.find(
      ({ operation: other }) =>
        other.verb === "delete" && other.urn === operation.urn,
    );
    if (!gone) continue;
    noteReplaced(gone.inputs, inputs);
    if (gone.inputs.resourceId === inputs.resourceId)
      noteReturning(cluster, String(inputs.resourceId));
    holdDependentsOnReplace(cluster, gone.inputs, inputs);
  }
}

/** Kinds that are put on other objects from outside. */
const outside: readonly ProviderName[] = [
  "clone",
  "locationConstraint",
  "colocationConstraint",
  "orderConstraint",
  "ticketConstraint",
];

/** The objects that wait for such a one: see `isOn` of its class. */
export function putOn(kind: ProviderName, inputs: Properties): string[] {
  if (!outside.includes(kind)) return [];
  const { resource, withResource, first, then, sets } = inputs;
  const inSets = Array.isArray(sets)
    ? (sets as { resources?: unknown }[]).flatMap(({ resources }) => resources)
    : [];
  return [resource, withResource, first, then, ...inSets].filter(
    (one): one is string => typeof one === "string",
  );
}

/** The objects without which it cannot be: those, the members of a group, the devices of a level, the resources of a tag. */
export function namedIn(kind: ProviderName, inputs: Properties): unknown[] {
  const { members, devices, resources } = inputs;
  return [
    ...putOn(kind, inputs),
    ...[members, devices, resources].filter(Array.isArray).flat(),
  ];
}

/** Whether the cluster is to be something else by it: another connection, or another limit, is only stored. */
export function hasWork({
  kind: name,
  verb,
  inputs,
  previous,
}: Pick<Operation, "kind" | "verb" | "inputs"> & {
  readonly previous?: Properties | undefined;
}): boolean {
  const kind = kindNamed(name);
  if (verb !== "update" || !kind || !previous) return verb !== "same";
  return (
    isUnfinished(kind, previous) ||
    touchesCluster(changedInputs(kind, previous, inputs))
  );
}

async function rehearseOne(
  { now, connection, cluster }: Paper,
  firstCib: Cib,
  { kind: name, verb, urn, inputs: given }: Operation,
  inputs: Properties,
  previous: Properties | undefined,
): Promise<Omit<Rehearsed, "operation">> {
  const kind = kindNamed(name);
  if (!kind) throw new Error(`${urn}: there is no kind "${name}"`);
  if (isElsewhere(connection, given))
    return {
      outcome: "not looked at",
      why: `it is in another cluster (${hostsOf(given)?.join(", ")})`,
      ...(verb === "same" ? {} : { elsewhere: hostsOf(given) ?? [] }),
    };
  const isQuiet = !hasWork({ kind: name, verb, inputs, previous });
  if (ofFiles.includes(name))
    return isQuiet
      ? { outcome: "unchanged" }
      : // They stay on the nodes.
        verb === "delete"
        ? { outcome: "deleted" }
        : {
            outcome: "not looked at",
            why: "it is about files on the nodes, and what it has the cluster do shows when it is done",
            unseen: disruptionByFiles(now(), name, given, previous),
          };
  const unknown = Object.entries(inputs).find(([, value]) =>
    holdsUnknown(value),
  );
  // A list with a secret is hidden as a whole. Whatever becomes of an alert, it disturbs nobody.
  const isHiddenAlert =
    name === "alert" &&
    (unknown !== undefined ||
      [inputs, previous].some((one) => one?.recipients === hidden));
  if (isQuiet && (unknown || isHiddenAlert)) return { outcome: "unchanged" };
  if (isHiddenAlert)
    return {
      outcome: "not looked at",
      why: "it holds a secret, or what is not known before other resources are made",
      unseen: "none",
    };
  if (unknown)
    return {
      outcome: "not looked at",
      why: `its ${unknown[0]} is a secret, or not known before other resources are made`,
      unseen: "stop",
    };
  const wanted = inputs as unknown as CommonInputs;
  const state = previous as unknown as (CommonInputs & object) | undefined;
  if (verb === "delete") {
    await kind.remove(wanted);
    return { outcome: "deleted" };
  }
  // What named something that is made again names it anew.
  const names = [wanted.resourceId, ...(kind.claims?.(wanted) ?? [])];
  const isWhole = putOn(name, inputs).every((one) =>
    elementsOf(now()).byId.has(one),
  );
  if (
    isQuiet &&
    !(isWhole && isBereft(cluster, names)) &&
    kind.isWaitedFor?.(wanted) !== true
  )
    return { outcome: "unchanged" };
  // A group that stands by hot has no object of its own: it is a clone and constraints.
  const isHot = verb === "create" && standsByHot(firstCib, inputs);
  const object = () =>
    isHot
      ? configurationOf(now(), firstCib)
      : objectOf(now(), name, wanted.resourceId);
  const before = object();
  await kind.apply(wanted, verb === "same" ? (state ?? wanted) : state);
  noteWhole(cluster, names);
  const isNew =
    before === undefined || wasMadeAhead(cluster, wanted.resourceId);
  if (isNew && verb === "create") return { outcome: "created" };
  const after = object();
  // Of what has no object of its own it does not show.
  const isSame = before !== undefined && before === after;
  return {
    outcome: !isSame
      ? "changed"
      : verb === "create"
        ? "taken over"
        : "unchanged",
  };
}

/** What the new files may come to for the service that reads them. */
function disruptionByFiles(
  { status }: Moment,
  name: ProviderName,
  { main, activate, service }: Properties,
  previous: Properties | undefined,
): Disruption {
  const runs = status.resources.get(String(service))?.active === true;
  if (service !== undefined && !runs) return "none";
  if (name === "synchronizedFiles")
    return activate === undefined ? "none" : "reload";
  if (main === unknownValue) return "restart";
  const bound = (given: unknown) =>
    boundAtStart.map((one) => (given as Properties | undefined)?.[one]);
  // What somebody has changed on a node, or has not got there, may be one of these.
  const isLeft = [previous?.drift, previous?.pendingNodes].some(
    (one) => Object.keys(one ?? {}).length > 0,
  );
  const declares = bound(main).some((one) => one !== undefined);
  return isDeepStrictEqual(bound(main), bound(previous?.main)) &&
    !(isLeft && declares)
    ? "reload"
    : "restart";
}

/** Kinds that are no object of the configuration, but something among others' in a part of it. */
const parts: Partial<Record<ProviderName, string>> = {
  clusterProperties: "crm_config",
  nodeAttributes: "nodes",
  stonithLevel: "fencing-topology",
};

/** What a resource is in the configuration, as text. */
function objectOf(
  moment: Moment,
  kind: ProviderName,
  id: string,
): string | undefined {
  const { configuration, byId } = elementsOf(moment);
  const part = parts[kind];
  const found = part === undefined ? byId.get(id) : child(configuration, part);
  return found && renderXml(found);
}

function configurationOf(moment: Moment, { memo }: Cib): string | undefined {
  const { configuration } = elementsOf(moment);
  return configuration && memo(renderXml, configuration);
}

/** Whether these inputs declare a group that stands by hot, and the cluster has it so. */
function standsByHot(
  cib: Cib,
  { standby, resourceId, members }: Properties,
): boolean {
  if (standby !== "hot" || !Array.isArray(members)) return false;
  const ids = members.map(String);
  return standbyFound(cib, String(resourceId), ids) === "hot";
}

interface Elements {
  readonly configuration: XmlElement | undefined;
  readonly byId: ReadonlyMap<string, XmlElement>;
}

/** Many resources are looked for at each. */
const read = new WeakMap<Moment, Elements>();

function elementsOf(moment: Moment): Elements {
  const known = read.get(moment);
  if (known) return known;
  const configuration = child(parseXml(moment.text), "configuration");
  const byId = new Map<string, XmlElement>();
  for (const one of configuration ? descendants(configuration) : []) {
    const { id } = one.attributes;
    if (id !== undefined && !byId.has(id)) byId.set(id, one);
  }
  const elements = { configuration, byId };
  read.set(moment, elements);
  return elements;
}

function hostsOf({ connection }: Properties): string[] | undefined {
  const { hosts } = (connection ?? {}) as { hosts?: unknown };
  return Array.isArray(hosts) ? hosts.map(String) : undefined;
}

/** Where the hosts are hidden or not known yet, they count as the ones that are looked at. */
export function isElsewhere(
  connection: Connection,
  inputs: Properties,
): boolean {
  const hosts = hostsOf(inputs);
  if (hosts === undefined || hosts.some(holdsUnknown)) return false;
  const { proxy } = inputs.connection as Partial<Connection>;
  const isProxyKnown = Array.isArray(proxy?.hosts) && !holdsUnknown(proxy);
  return !shareNode({ hosts, ...(isProxyKnown ? { proxy } : {}) }, connection);
}

/** Options that are said by other inputs than `options`. */
const inputsOfTheirOwn = /^(ip|cidr_netmask|nic|pcmk_host_(list|map))$/;

/** An option or an address whose value the preview hides counts as the one that is there. */
function revealed(cib: Cib, given: Properties): Properties {
  const { options, resourceId } = given;
  const there = cib.primitives.get(String(resourceId))?.options;
  const properties =
    given.ip === hidden ? { ...given, ip: there?.ip ?? unknownValue } : given;
  if (options === hidden)
    return {
      ...properties,
      options: there
        ? Object.fromEntries(
            Object.entries(there).filter(
              ([name]) => !inputsOfTheirOwn.test(name),
            ),
          )
        : unknownValue,
    };
  if (typeof options !== "object" || options === null) return properties;
  const found = there ?? {};
  return {
    ...properties,
    options: Object.fromEntries(
      Object.entries(options).map(([name, value]: [string, unknown]) => [
        name,
        value === hidden ? (found[name] ?? value) : value,
      ]),
    ),
  };
}
