/** What a program's changes would do to a cluster: the handlers' own work on a copy of it, in the order in which Pulumi asks for it. */
import { isDirty, markClean } from "../operations/restore";
import { collectEvidence } from "../diagnosis/collectEvidence";
import { dampeningFor } from "../cluster/await/dampening";
import { diagnoseNotStarted } from "../diagnosis/explain";
import {
  durationsIn,
  effectsOf,
  type Disruption,
  type Effect,
} from "./effects";
import { isUnanswered } from "../cluster/preflight/preflight";
import { lossesOn } from "./survival";
import { paperOf, type Moment, type Paper } from "./shadow/cluster";
import { withChoices } from "./alternatives";
import { stoppedUnits } from "./shadow/systemd";
import { lostFromSight } from "./unmanaged";
import { haveCommonHost, type Connection } from "../common/connection";
import { parseCib, type Cib } from "../model/cib";
import { splitStatusSection } from "../model/resourceHistory";
import {
  child,
  descendants,
  parseXml,
  renderXml,
  type XmlElement,
} from "../model/xml";
import { withoutHiddenInputs } from "../lifecycle/boundary";
import { hidden } from "./secrets";
import { claim } from "../manifest/claims";
import { holdDependentsOnReplace } from "../lifecycle/holdDependents";
import {
  changedInputs,
  isUnfinished,
  touchesCluster,
} from "../lifecycle/changedInputs";
import { holdsUnknown, unknownValue } from "../lifecycle/schema";
import { describeResource, buildManifest } from "../manifest/manifest";
import { recordReplacement } from "../lifecycle/replacements";
import {
  type Properties,
  type ResourceType,
  type Inputs,
  objectKey,
  referenceNames,
} from "../lifecycle/resourceType";
import type { ClusterSession } from "../session/clusterSession";
import { asInputs } from "../lifecycle/context";
import { formatDiagnostic } from "../diagnosis/diagnostic";
import { neededFile } from "../lifecycle/providedFiles";
import { warnOfUnlistedMembers } from "../lifecycle/validate";

/** What Pulumi is going to do with one resource. */
export interface Operation {
  readonly urn: string;
  readonly name: string;
  readonly type: ResourceType;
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

/**
 * Does on a copy of the cluster what Pulumi is going to do.
 *
 * @param options `runsPreflight` is for resources that Pulumi has not checked. `isMuted` discards the handlers' warnings.
 * @throws PacemakerError where the cluster cannot be copied.
 */
export async function rehearseProgram(
  session: ClusterSession,
  operations: readonly Operation[],
  { runsPreflight = false, isMuted = false } = {},
): Promise<Rehearsal> {
  const { connection } = session;
  const paper = await paperOf(session, isMuted);
  const cib = parseCib(paper.first.text);
  const onPaper = (properties: Properties): Inputs =>
    asInputs({ ...withoutHiddenInputs(revealed(cib, properties)), connection });
  const work = operations.map((operation) => ({
    operation,
    inputs: onPaper(operation.inputs),
    previous: operation.previous && onPaper(operation.previous),
  }));
  declareProgram(paper, work);
  const idle = operations
    .filter((one) => !hasWork(one) && one.type.hasCibId !== false)
    .filter(({ inputs }) => !isElsewhere(connection, inputs))
    .map(({ inputs }) => String(inputs.resourceId));
  paper.session.program.unchanged = new Map(
    idle.map((id) => [id, cib.ids.has(id)]),
  );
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
          !isElsewhere(connection, other.operation.inputs) &&
          makesWhatIsNamed(other.operation, operation) &&
          // A resource that the cluster already has is taken over, which does not wait for its files.
          !(
            other.operation.type.providedFiles &&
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
        if (runsPreflight)
          await operation.type.preflight({
            session: paper.session,
            inputs,
            previous: undefined,
          });
        return {
          operation,
          ...(await rehearseOne(paper, cib, operation, inputs, previous)),
        };
      } catch (error) {
        return {
          operation,
          // A node that does not answer refuses nothing.
          outcome:
            runsPreflight && isUnanswered(error) ? "not looked at" : "refused",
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
  session: ClusterSession,
  operations: readonly Operation[],
): Promise<Effect[]> {
  return effectsIn(
    (await rehearseProgram(session, operations, { isMuted: true })).paper,
  );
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
  { session, now }: Paper,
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
        !isElsewhere(session.connection, inputs),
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
  const evidence = await collectEvidence(session);
  const cib = parseCib(text);
  const isTold = (id: string): boolean => !waitsForPing(cib, text, id);
  return new Map(
    ids
      .filter(isTold)
      .map((id) => [
        id,
        diagnoseNotStarted(status, cib, [id], evidence).map(formatDiagnostic),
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
        !splitStatusSection(text)[1].includes(
          ` name="${options.name ?? "pingd"}"`,
        ),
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
  if (one.type.providedFiles) {
    const file = neededFile(one, other);
    const before = one.type.providedFiles(one.previous ?? {});
    return (
      file !== undefined &&
      !before.includes(file) &&
      other.verb === "create" &&
      !other.type.isPassive
    );
  }
  return (
    one.verb === "create" &&
    other.verb !== "delete" &&
    describeResource(other.type, other.inputs).references.includes(
      String(one.inputs.resourceId),
    )
  );
}

/** Whether another resource of the program is the same object from now on: see lifecycle/renames.ts. */
function goesOn(
  { session: { connection } }: Paper,
  { urn, type, inputs }: Operation,
  operations: readonly Operation[],
): boolean {
  return operations.some(
    (other) =>
      other.verb === "create" &&
      other.urn !== urn &&
      objectKey(other.type, other.inputs.resourceId) ===
        objectKey(type, inputs.resourceId) &&
      isElsewhere(connection, other.inputs) === isElsewhere(connection, inputs),
  );
}

interface Work {
  readonly operation: Operation;
  readonly inputs: Inputs;
  readonly previous: Inputs | undefined;
}

/** What the handlers learn of the program when Pulumi asks about each of its resources. */
function declareProgram({ session }: Paper, work: readonly Work[]): void {
  const { connection, program } = session;
  const declared = work.filter(
    ({ operation: { verb, inputs } }) =>
      verb !== "delete" && !isElsewhere(connection, inputs),
  );
  const { exclusiveValues, constraints, inventory } = buildManifest(
    declared.map(({ operation, inputs }) =>
      describeResource(operation.type, inputs),
    ),
  );
  // Without the list of declared ids, a constraint that is updated could not tell that one of its resources is deleted.
  const deletes = work.some(
    ({ operation }) => operation.verb === "delete" && !operation.isReplacement,
  );
  program.merge({
    exclusiveValues,
    constraints,
    ...(deletes && { inventory }),
  });
  for (const {
    operation: { type },
    inputs,
  } of declared) {
    program.add(type, inputs);
    warnOfUnlistedMembers(session, inputs.resourceId);
    // A setting that moves from one resource to another must stay in the CIB.
    if (type.claims && !holdsUnknown(inputs))
      claim(program, `${type.name} ${inputs.resourceId}`, type.claims(inputs));
  }
  for (const { operation, inputs } of declared) {
    if (!operation.isReplacement) continue;
    const gone = work.find(
      ({ operation: other }) =>
        other.verb === "delete" && other.urn === operation.urn,
    );
    if (!gone) continue;
    recordReplacement(session, gone.inputs, inputs);
    if (gone.inputs.resourceId === inputs.resourceId)
      session.journal.replacements.sameId.add(String(inputs.resourceId));
    holdDependentsOnReplace(session, gone.inputs, inputs);
  }
}

/** Whether the cluster is to be something else by it: another connection, or another limit, is only stored. */
export function hasWork({
  type,
  verb,
  inputs,
  previous,
}: Pick<Operation, "type" | "verb" | "inputs"> & {
  readonly previous?: Properties | undefined;
}): boolean {
  if (verb !== "update" || !previous) return verb !== "same";
  return (
    isUnfinished(type, previous) ||
    touchesCluster(changedInputs(type, previous, inputs))
  );
}

async function rehearseOne(
  { now, session }: Paper,
  firstCib: Cib,
  { type, verb, urn, inputs: given }: Operation,
  inputs: Inputs,
  previous: Inputs | undefined,
): Promise<Omit<Rehearsed, "operation">> {
  if (isElsewhere(session.connection, given))
    return {
      outcome: "not looked at",
      why: `it is in another cluster (${hostsOf(given)?.join(", ")})`,
      ...(verb === "same" ? {} : { elsewhere: hostsOf(given) ?? [] }),
    };
  const isQuiet = !hasWork({ type, verb, inputs, previous });
  if (type.traits.managesFiles)
    return isQuiet
      ? { outcome: "unchanged" }
      : // They stay on the nodes.
        verb === "delete"
        ? { outcome: "deleted" }
        : {
            outcome: "not looked at",
            why: "it is about files on the nodes, and what it has the cluster do shows when it is done",
            unseen:
              type.estimateDisruption?.(now().status, given, previous) ??
              "stop",
          };
  const unknown = Object.entries(inputs).find(([, value]) =>
    holdsUnknown(value),
  );
  const hasHiddenList = [inputs, previous].some((values) =>
    type.secretLists?.some((name) => values?.[name] === hidden),
  );
  const isHiddenPassive =
    type.isPassive === true && (unknown !== undefined || hasHiddenList);
  if (isQuiet && (unknown || isHiddenPassive)) return { outcome: "unchanged" };
  if (isHiddenPassive)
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

  if (verb === "delete") {
    await type.delete({
      session,
      state: inputs,
      urn,
      isRollback: false,
    });
    return { outcome: "deleted" };
  }
  // What named something that is made again names it anew.
  const names = referenceNames(type, inputs);
  const isWhole = describeResource(type, inputs).constrains.every((one) =>
    firstCib.memo(indexElements, now()).byId.has(one),
  );
  if (
    isQuiet &&
    !(isWhole && isDirty(session, names)) &&
    type.blocksStart?.({ session, inputs }) !== true
  )
    return { outcome: "unchanged" };
  const isSpread =
    verb === "create" && type.isSpreadOverCib?.(firstCib, inputs);
  const object = () =>
    isSpread
      ? configurationOf(now(), firstCib)
      : objectOf(now(), firstCib, type, inputs.resourceId);
  const before = object();
  await type.apply({
    session,
    inputs,
    previous: verb === "same" ? (previous ?? inputs) : previous,
  });
  markClean(session, names);
  const isNew =
    before === undefined ||
    session.journal.replacements.createdDuringDelete.has(inputs.resourceId);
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

/** What a resource is in the configuration, as text. */
function objectOf(
  moment: Moment,
  { memo }: Cib,
  { cibSection }: ResourceType,
  id: string,
): string | undefined {
  const { configuration, byId } = memo(indexElements, moment);
  const found =
    cibSection === undefined ? byId.get(id) : child(configuration, cibSection);
  return found && renderXml(found);
}

function configurationOf(moment: Moment, { memo }: Cib): string | undefined {
  const { configuration } = memo(indexElements, moment);
  return configuration && memo(renderXml, configuration);
}

interface Elements {
  readonly configuration: XmlElement | undefined;
  readonly byId: ReadonlyMap<string, XmlElement>;
}

function indexElements(moment: Moment): Elements {
  const configuration = child(parseXml(moment.text), "configuration");
  const byId = new Map<string, XmlElement>();
  for (const one of configuration ? descendants(configuration) : []) {
    const { id } = one.attributes;
    if (id !== undefined && !byId.has(id)) byId.set(id, one);
  }
  return { configuration, byId };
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
  return !haveCommonHost(
    { hosts, ...(isProxyKnown ? { proxy } : {}) },
    connection,
  );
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
