/** What of a cluster a person names, and what belongs to it. */
import {
  contentOf,
  type Cib,
  type Constraint,
  type Reference,
} from "../model/cib";
import { isHealthCheck } from "../model/healthCheck";
import { indexBy, indexById } from "../model/lookup";
import { cloneOf } from "../model/hotStandby";
import type { Adopted } from "./index";
import type { Declaration, Undeclared } from "./declaration";

/** What a person may call it. */
export function namesOf(one: Declaration | Undeclared): readonly string[] {
  if (!("kind" in one))
    return one.of === undefined ? [one.id] : [one.id, one.of];
  if (one.kind === "nodeAttributes") return [one.id, String(one.inputs.node)];
  // In the cluster, what stands by hot is a clone and no group.
  return one.inputs.standby === "hot" && one.kind === "resourceGroup"
    ? [one.id, cloneOf((one.inputs.members as string[]).at(-1)!)]
    : [one.id];
}

/** The ids among these that nothing of the cluster has. */
export function unknownIn(
  { sections, undeclared }: Adopted,
  ids: readonly string[],
): string[] {
  const known = new Set([
    ...sections.flatMap(({ declarations }) => declarations.flatMap(namesOf)),
    ...undeclared.flatMap(namesOf),
  ]);
  return ids.filter((id) => !known.has(id));
}

/** Whether the cluster has it, though there is nothing to declare: a node without attributes, or what stands in a bundle. */
export function isThere(cib: Cib, id: string): boolean {
  return id === "properties" || cib.nodes.includes(id) || cib.ids.has(id);
}

/**
 * Only what is named, with the group or clone that holds it, with what that holds, with its health check, and with the constraints and the fencing levels that
 * are about nothing else. Of those that cannot be declared, also what is about more: no other program will have them.
 */
export function selected(
  cib: Cib,
  { sections, undeclared }: Adopted,
  ids: readonly string[],
): Adopted {
  const hot = sections
    .flatMap(({ declarations }) => declarations)
    .filter(({ kind, inputs }) => kind === "resourceGroup" && inputs.standby)
    .map((one) => [...namesOf(one), ...(one.inputs.members as string[])]);
  const hotStacksWith = indexBy(hot, (all) => all);
  const around = (id: string): readonly string[] =>
    hotStacksWith([id])[0] ?? wholeOf(cib, id);
  const named = ids.flatMap(around);
  const checkedStacks = [...cib.primitives.values()]
    .filter(isHealthCheck)
    .map(({ id, options: { service = id } }) => [id, service].flatMap(around));
  const whole = new Set([
    ...named,
    ...indexBy(checkedStacks, (all) => all)(named).flat(),
  ]);
  const isWithin = (id: string) => whole.has(id);
  const isChosen = (one: Declaration): boolean => {
    if (namesOf(one).some(isWithin)) return true;
    const subjects = namedBy(cib, one);
    return subjects.length > 0 && subjects.every(isWithin);
  };
  return {
    sections: sections.map(({ title, declarations }) => ({
      title,
      declarations: declarations.filter(isChosen),
    })),
    undeclared: undeclared.filter((one) =>
      [...namesOf(one), ...constrainedBy(cib, one.id)].some(isWithin),
    ),
  };
}

/** The outermost object that holds it, and all that this holds. */
function wholeOf(cib: Cib, id: string): string[] {
  const found = cib.primitives.get(id) ?? cib.groups.get(id);
  const group = found?.kind === "primitive" ? found.group : undefined;
  const top = found?.parent?.id ?? group ?? id;
  const content = cib.clones.get(top)?.content;
  const inner = content ?? top;
  return [...new Set([id, top, inner, ...contentOf(cib, inner)])];
}

function namedBy(
  cib: Cib,
  { kind, id, inputs }: Declaration,
): readonly string[] {
  return kind === "stonithLevel"
    ? (inputs.devices as string[])
    : constrainedBy(cib, id);
}

/** The resources that a constraint is about; none where the id is of something else. */
function constrainedBy(cib: Cib, id: string): readonly string[] {
  const [found] = cib.memo(indexById<Constraint>, cib.constraints)([id]);
  if (!found) return [];
  const pattern = found.attributes["rsc-pattern"];
  return pattern === undefined
    ? (cib.memo(indexById<Reference>, cib.references)([id])[0]?.resources ?? [])
    : matching(cib, pattern);
}

/** The resources that a pattern means; with a "!" before it, all others. */
function matching(cib: Cib, pattern: string): string[] {
  const isInverted = pattern.startsWith("!");
  const ids = [cib.primitives, cib.groups, cib.clones].flatMap((all) => [
    ...all.keys(),
  ]);
  try {
    const expression = new RegExp(isInverted ? pattern.slice(1) : pattern);
    return ids.filter((id) => expression.test(id) !== isInverted);
  } catch {
    return [];
  }
}
