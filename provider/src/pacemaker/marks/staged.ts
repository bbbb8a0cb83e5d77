/**
 * Defines the marks (our own meta attributes) that record unfinished changes to a primitive in the CIB, and builds the
 * commands that set and clear them.
 */
import type { Cib, Primitive } from "../model/cib";
import { stagedMark, movingMark } from "../model/markNames";
import { clearMeta, type PcsCommand } from "../pcs/commands";
import { indexBy, type Lookup } from "../model/lookup";
import { setMarks } from "../model/cibEdits";

/**
 * The meta attribute that marks a service during a change from hot to cold standby. It is set until Pacemaker has
 * stopped the service on all nodes but one, where the service keeps running. The value is the id of the service's
 * group.
 */
export const hotToColdMark = "pulumi-leaves-others";

/**
 * Returns the meta attributes for a change from hot to cold standby, which make Pacemaker stop only the surplus
 * instances. Before version 2.1.3, Pacemaker stops all instances and then starts one.
 */
export function hotToColdMeta(group: string): Record<string, string> {
  return { "multiple-active": "stop_unexpected", [hotToColdMark]: group };
}

/**
 * Returns the commands that remove the meta attributes of `hotToColdMeta` from those of the given resources that have
 * them.
 */
export function clearHotToColdCommands(cib: Cib, ids: readonly string[]): PcsCommand[] {
  const marked = ids.filter((id) => hotToColdMark in (cib.primitives.get(id)?.meta ?? {}));
  return marked.length > 0
    ? [clearMeta(marked, [hotToColdMark], { name: "multiple-active", besides: hotToColdMark })]
    : [];
}

interface WithMeta {
  readonly meta: Readonly<Record<string, string>>;
}

/** Returns the meta attributes that hold a resource stopped until the given group or other object starts it. */
export function heldStoppedMeta(group: string): Record<string, string> {
  return { "target-role": "Stopped", [stagedMark]: group };
}

/**
 * Returns the commands that let held-stopped resources start. They remove the `pulumi-staged` and `pulumi-moves-to`
 * marks, and the target-role that was set together with `pulumi-staged`.
 */
export function releaseHeldStoppedCommands(ids: readonly string[]): PcsCommand[] {
  return ids.length > 0 ? [clearMeta(ids, [stagedMark, movingMark], { name: "target-role", besides: stagedMark })] : [];
}

/**
 * Returns the commands that clear the marks of members that are now in their declared group. Members that the provider
 * held stopped start. A target-role that an operator set is kept.
 */
export function finishMoveCommands(cib: Cib, members: readonly string[]): PcsCommand[] {
  const primitives = members.flatMap((id) => cib.primitives.get(id) ?? []);
  const movedOnly = primitives.filter((primitive) => !hasStagedMark(primitive) && movingMark in primitive.meta);
  return [
    ...releaseHeldStoppedCommands(primitives.filter(hasStagedMark).map(({ id }) => id)),
    ...(movedOnly.length > 0
      ? [
          clearMeta(
            movedOnly.map(({ id }) => id),
            [movingMark],
          ),
        ]
      : []),
  ];
}

/** Whether the resource has the `pulumi-staged` mark, which means that the provider is holding it stopped. */
export function hasStagedMark({ meta }: WithMeta): boolean {
  return stagedMark in meta;
}

/** Whether the resource was stopped by an operator or another tool, and not by this provider. */
export function isDisabled(resource: WithMeta): boolean {
  return isTargetRoleStopped(resource) && !hasStagedMark(resource);
}

/** Whether the resource has target-role=Stopped, regardless of who set it. */
export function isTargetRoleStopped({ meta }: WithMeta): boolean {
  return meta["target-role"]?.toLowerCase() === "stopped";
}

/**
 * Returns the commands that stop a primitive and mark it as held stopped by the provider. If its target-role is Stopped
 * already, at most the mark is updated.
 *
 * @param starter the id of the object that will start the primitive again. Defaults to the first of: the target of its
 *   `pulumi-moves-to` mark, its current `pulumi-staged` mark, its group, and its own id.
 */
export function holdStoppedCommands(cib: Cib, id: string, starter?: string): PcsCommand[] {
  const primitive = cib.primitives.get(id);
  if (!primitive) return [];
  if (isTargetRoleStopped(primitive))
    // A member that was stopped briefly for a change must now wait for its group, because a resource that it depends on
    // is being removed.
    return hasStagedMark(primitive) &&
      starter === primitive.group &&
      starter !== undefined &&
      primitive.meta[stagedMark] !== starter
      ? [setMarks(cib, primitive, { [stagedMark]: starter })]
      : [];
  const mark = starter ?? primitive.meta[movingMark] ?? primitive.meta[stagedMark] ?? primitive.group ?? id;
  return [setMarks(cib, primitive, heldStoppedMeta(mark))];
}

/**
 * Returns the ids of the primitives whose `pulumi-staged` mark is exactly this id: they wait for that group or
 * resource, and for nothing else.
 */
export function idsWaitingOnlyFor(cib: Cib, id: string): string[] {
  return primitivesWaitingFor(cib, id)
    .filter(({ meta }) => meta[stagedMark] === id)
    .map((primitive) => primitive.id);
}

/** Returns the primitives whose `pulumi-staged` mark lists this id, alone or among other ids. */
export function primitivesWaitingFor(cib: Cib, id: string): Primitive[] {
  return cib.memo(indexByMark, cib.primitives)([id]);
}

function indexByMark(primitives: Cib["primitives"]): Lookup<Primitive> {
  return indexBy([...primitives.values()], ({ meta }) => meta[stagedMark]?.split(",") ?? []);
}

/**
 * Whether a mark shows that the primitive's own restart, or its move out of a group, was not completed. The Pulumi
 * state must then record it as incomplete, so that it is updated although its inputs are unchanged.
 */
export function hasUnfinishedMark(primitive: WithMeta & { readonly id: string }) {
  return primitive.meta[stagedMark] === primitive.id || primitive.meta[movingMark] === primitive.id;
}
