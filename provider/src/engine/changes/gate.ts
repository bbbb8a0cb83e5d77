/** Checks a program that adds or removes a gate against its cluster, and removes the marks of a gate that is gone. */
import type { Observation } from "../../pacemaker/cib/cibReader";
import { transact } from "../../pacemaker/transaction/transact";
import { refusedChange, type PacemakerError } from "../../common/errors";
import { isDeviceOutline, isGateOutline, type ProgramOutline, type Outline } from "../../pacemaker/model/outline";
import { gatesWithFencingMark, planGateMarkRemoval, withoutGateMarks } from "../../pacemaker/marks/gate";
import { namedMark, objectMark, ownerOf } from "../../pacemaker/marks/owner";
import type { Cib } from "../../pacemaker/model/cib";
import { fencingDevices, isFencedByWatchdog } from "../../pacemaker/model/fencing";
import { gatesOf } from "../../pacemaker/model/gate";
import {
  findGateObstacles,
  judgeDefaults,
  judgeProperties,
  judgeResource,
  watchdogObstacle,
  type GateObstacle,
} from "../../pacemaker/model/gateObstacles";
import { isFalse, parsePlacement } from "../../pacemaker/model/placement";
import { findProperty, propertyNames } from "../../pacemaker/model/propertyNames";
import { propertySets, unconditionalValues } from "../../pacemaker/model/settings";
import { stackAgentId } from "../../pacemaker/model/stackAgents";
import type { ClusterSession } from "../session/clusterSession";
import type { Values } from "../../pacemaker/model/values";

const maxListedObstacles = 10;

function obstaclesError(gate: string, obstacles: readonly GateObstacle[]): PacemakerError {
  const lines = [...new Set(obstacles.map(({ reason }) => reason))];
  const rest = lines.length - maxListedObstacles;
  const listed = [...lines.slice(0, maxListedObstacles), ...(rest > 0 ? [`and ${rest} more`] : [])];
  return refusedChange(
    `${gate}: "waitForQuorum: false" turns quorum and fencing off for the whole cluster, but\n` +
      listed.map((line) => `  - ${line}\n`).join("") +
      `Remove ${lines.length > 1 ? "these" : "that"} from the program or the cluster, or remove "waitForQuorum: false" and use fencing.`,
  );
}

/** Returns the error for a program that has a gate, and declares something that does not go with it. */
export function findDeclaredGateError(program: ProgramOutline): PacemakerError | undefined {
  const [gate] = declaredGates(program);
  if (gate === undefined) return undefined;
  const obstacles = findDeclaredObstacles(program);
  return obstacles.length > 0 ? obstaclesError(gate, obstacles) : undefined;
}

const propertyMark = (name: string): string => namedMark("property", propertyNames(name)[0]!);

const isOurs = ({ deployment: { stack } }: ClusterSession, cib: Cib, mark: string): boolean =>
  stack !== undefined && ownerOf(cib, mark) === stack;

/** Whether the object is not another stack's, and the program is not known to declare it. */
const mayBeDropped = (session: ClusterSession, cib: Cib, id: string): boolean =>
  !session.program.keeps(id) && (ownerOf(cib, objectMark(id)) === undefined || isOurs(session, cib, objectMark(id)));

/** Returns those of the ids that the stack's state has. An adopted object has no owner mark, so the state may be read. */
async function inThisStack(session: ClusterSession, cib: Cib, ids: readonly string[]): Promise<string[]> {
  const isUnmarked = (id: string): boolean => ownerOf(cib, objectMark(id)) === undefined;
  const stored = ids.some(isUnmarked) ? await session.pulumi.storedResources() : [];
  return ids.filter((id) =>
    isUnmarked(id) ? stored?.some((one) => one.id === id) : isOurs(session, cib, objectMark(id)),
  );
}

/**
 * Checks the cluster before it gets a gate, or loses its last one. `lint` reports one that becomes unsuitable later.
 *
 * @param dropsWatchdog whether this run removes the `watchdog` of the Cluster
 * @throws PacemakerError (conflict) if a resource would lose its protection, or Pacemaker would manage nothing.
 */
export async function checkGateChange(session: ClusterSession, cib: Cib, dropsWatchdog: boolean): Promise<void> {
  const program = session.program.outline();
  const added = declaredGates(program).find((id) => !cib.primitives.has(id));
  if (added === undefined) return program.isComplete ? checkGateRemoval(session, cib) : undefined;
  const obstacles = await findLastingObstacles(session, cib, program);
  const lasting = obstacles.filter(({ kind }) => !(kind === "watchdog" && dropsWatchdog));
  if (lasting.length > 0) throw obstaclesError(added, lasting);
}

/** What the stack has is either deleted by this run, or judged as the program declares it. */
async function findLastingObstacles(
  session: ClusterSession,
  cib: Cib,
  program: ProgramOutline,
): Promise<GateObstacle[]> {
  const gates = declaredGates(program);
  const services = [...cib.primitives.keys()].filter((id) => gates.includes(stackAgentId(id, "gate")));
  const declared = program.resources.filter(({ isElsewhere }) => !isElsewhere);
  const isDeclared = ({ kind, id }: GateObstacle): boolean =>
    kind === "property"
      ? declared.some(({ values }) => propertyNames(id).some((name) => name in values))
      : kind !== "watchdog" && declared.some((one) => one.id === id && !["cluster", "properties"].includes(one.kind));
  const undeclared = findGateObstacles(cib, [
    ...declaredGatedMembers(program),
    ...session.service.stacks.findMembers(cib, services),
  ]).filter((one) => !isDeclared(one));
  // A targeted run may leave out the deletes.
  if (session.pulumi.isTargeted()) return undeclared;
  const objects = undeclared.filter(({ kind }) => kind !== "property" && kind !== "watchdog").map(({ id }) => id);
  const deleted = await inThisStack(session, cib, objects);
  return undeclared.filter(({ kind, id }) =>
    kind === "property" ? !isOurs(session, cib, propertyMark(id)) : !deleted.includes(id),
  );
}

/**
 * Call it only if a gate that the program's outline lacks is not in the program.
 *
 * @throws PacemakerError (conflict) if the run deletes the last gate, and leaves resources with fencing but no device.
 */
export async function checkGateRemoval(session: ClusterSession, cib: Cib): Promise<void> {
  const gates = gatesOf(cib).map(({ id }) => id);
  if (gates.length === 0 || session.pulumi.isTargeted()) return;
  const program = session.program.outline();
  const isKept = program.resources.some(isGateOutline) || !gates.every((id) => mayBeDropped(session, cib, id));
  if (isKept || !program.hasPrimitives || declaresFencing(program)) return;
  if (hasFencingDecision(cib, (mark) => !isOurs(session, cib, mark))) return;
  if ((await inThisStack(session, cib, gates)).length < gates.length) return;
  throw refusedChange(
    `${gates[0]}: without "waitForQuorum: false" fencing is enabled again, and there is no fencing device, so Pacemaker would ` +
      `start, stop and move nothing. In the same run, declare a StonithDevice or the "watchdog" of the Cluster, or, if you accept ` +
      `the risk of a service running twice, ClusterProperties with "stonith-enabled": false.`,
  );
}

/** A value that is not known yet counts as a decision. */
const declaresFencing = ({ resources }: ProgramOutline): boolean =>
  resources.some(
    (one) =>
      isDeviceOutline(one) ||
      (one.kind === "cluster" && one.hasWatchdog !== false) ||
      propertyNames("stonith-enabled").some((name) => one.values[name] === null || isFalse(one.values[name])),
  );

/**
 * Whether Pacemaker manages resources without the marks of a gate.
 *
 * @param stays tells by its owner mark whether a device or a property stays in the cluster
 */
function hasFencingDecision(cib: Cib, stays: (mark: string) => boolean): boolean {
  const { name, value } = findProperty(unconditionalValues(propertySets(cib)), "stonith-enabled");
  return (
    (isFalse(value) && stays(propertyMark(name))) ||
    fencingDevices(cib).some(({ id }) => stays(objectMark(id))) ||
    isFencedByWatchdog(parsePlacement(cib.text))
  );
}

/** Returns the observation as the scheduler sees it once a gate that the program adds has turned fencing off. */
export function withComingGate({ program }: ClusterSession, observation: Observation): Observation {
  const { status, fullXml } = observation;
  if (!status.fencing || declaredGates(program.outline()).length === 0) return observation;
  const set =
    `<cluster_property_set id="pulumi-coming-gate">` +
    `<nvpair id="pulumi-coming-gate-fencing" name="stonith-enabled" value="false"/></cluster_property_set>`;
  const withSet = fullXml.replace("<crm_config/>", "<crm_config></crm_config>").replace("</crm_config>", `${set}$&`);
  return { ...observation, status: { ...status, fencing: false }, fullXml: withSet };
}

/** Returns the CIB as it is when this run has deleted the gates that the program no longer declares. */
export const withoutDroppedGateMarks = (session: ClusterSession, cib: Cib): Cib =>
  withoutGateMarks(
    cib,
    gatesWithFencingMark(cib).filter((id) => mayBeDropped(session, cib, id)),
  );

/**
 * Removes the marks of the gates that are gone. Pacemaker stops nothing while fencing is enabled without a device, so
 * fencing stays off until the other primitives that this run deletes are gone too. Call it after each of these deletes.
 *
 * @param deleted the id of a gate that has just been deleted
 */
export async function removeGateMarks(session: ClusterSession, what: string, deleted?: string): Promise<void> {
  const { lastCib } = session.cibCache;
  if (deleted === undefined && (!lastCib || gatesWithFencingMark(lastCib).length === 0)) return;
  await transact(session, `delete ${what}`, ({ cib }) => {
    const isNext = (id: string): boolean => isOurs(session, cib, objectMark(id)) && !session.program.keeps(id);
    const keepsFencingOff = [...cib.primitives.keys()].some(isNext) && !hasFencingDecision(cib, () => true);
    return [...new Set([...gatesWithFencingMark(cib), ...(deleted === undefined ? [] : [deleted])])]
      .filter((gate) => !cib.primitives.has(gate))
      .flatMap((gate) => planGateMarkRemoval(cib, gate, keepsFencingOff));
  });
}

// Finds what a program declares that does not go with a gate. pacemaker/model/gateObstacles.ts does the same for a CIB.

/** Returns the ids of the gates that the program declares in the cluster. */
export const declaredGates = ({ resources }: ProgramOutline): string[] =>
  resources.filter((one) => isGateOutline(one) && !one.isElsewhere).map(({ id }) => id);

const knownValues = ({ values }: Outline): Values =>
  Object.fromEntries(Object.entries(values).filter((entry): entry is [string, string] => entry[1] !== null));

/** Returns the ids of the members of the groups whose service has a gate. */
function declaredGatedMembers({ resources }: ProgramOutline): string[] {
  const gates = new Set(resources.filter(isGateOutline).map(({ id }) => id));
  const groups = new Map<string, string[]>();
  for (const { kind, id, group, contents = [] } of resources) {
    const key = kind === "group" ? id : group;
    if (typeof key === "string") groups.set(key, [...(groups.get(key) ?? []), ...(kind === "group" ? contents : [id])]);
  }
  // A stack that `adopt` has declared by its parts may have a further address outside of its group.
  const ordered = resources.flatMap(({ kind, contents = [] }) => (kind === "order" ? contents : []));
  return [...groups.values()]
    .filter((members) => members.some((id) => gates.has(stackAgentId(id, "gate"))))
    .flat()
    .concat(ordered);
}

/** What may still turn out to be a member of a stack with a gate, or a clone, is not an obstacle yet. */
export function findDeclaredObstacles(program: ProgramOutline): GateObstacle[] {
  const { resources, isComplete } = program;
  const members = new Set(declaredGatedMembers(program));
  const containerOf = (kind: "group" | "clone", id: string | undefined): Outline | undefined =>
    resources.find((one) => one.kind === kind && id !== undefined && one.contents?.includes(id));
  const judgePrimitive = (one: Outline): GateObstacle[] => {
    const { id, agent } = one;
    if (agent === undefined) return [];
    const group = containerOf("group", id);
    const clone =
      containerOf("clone", id) ?? containerOf("clone", typeof one.group === "string" ? one.group : group?.id);
    const isDecided = clone !== undefined || (isComplete ? one.group !== true : group !== undefined);
    const resource = { id, agent, meta: knownValues(one), cloneMeta: clone && knownValues(clone) };
    return judgeResource(resource, members.has(id)).filter(({ kind }) => isDecided || kind !== "unprotected");
  };
  return resources
    .filter(({ isElsewhere }) => !isElsewhere)
    .flatMap((one) => {
      if (one.kind === "primitive") return judgePrimitive(one);
      if (one.kind === "properties") return judgeProperties(knownValues(one));
      if (one.kind === "defaults") return judgeDefaults(one.id, knownValues(one));
      return one.hasWatchdog ? [watchdogObstacle] : [];
    });
}
