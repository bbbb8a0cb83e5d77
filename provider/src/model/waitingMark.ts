/**
 * Resources that wait, stopped, for what the program declares of them beside themselves: constraints, so that they never start
 * where these forbid it. Their mark names all that they wait for; what comes last starts them.
 */
import type { PcsCommand } from "../pcs/commands";
import type { Cib } from "./cib";
import { holdsWaitingFor, removeHolds } from "./holds";
import { indexById } from "./lookup";
import type { Reference } from "./references";
import { markedFor, stagedMark, unstage } from "./staging";

/** What the mark of a resource says that waits for these. No id holds a comma. */
export function waitingMark(ids: readonly string[]): string {
  return ids.join(",");
}

/** The primitives that wait for this object, among others. */
export function waitingOn(cib: Cib, id: string): string[] {
  return markedFor(cib, id).map((one) => one.id);
}

/** The object is being written: the holds for it end, and staged resources that wait for nothing else start. */
export function released(cib: Cib, id: string): PcsCommand[] {
  const ready = waitingOn(cib, id).filter((one) => {
    const { meta, group, parent } = cib.primitives.get(one)!;
    const names = [one, group, parent?.id];
    const isNamed = (named: string): boolean =>
      names.includes(named) || cib.ids.get(named) === "tag";
    return (meta[stagedMark] ?? "")
      .split(",")
      .every((mark) => mark === id || isInPlace(cib, mark, isNamed));
  });
  return [...unstage(ready), ...removeHolds(holdsWaitingFor(cib, id))];
}

/**
 * Whether an object that a resource waits for is in the CIB. A constraint must also name the resource: it can exist
 * without it, for example while a member of its set is replaced.
 */
export function isInPlace(
  cib: Cib,
  id: string,
  namesResource: (named: string) => boolean,
): boolean {
  if (!cib.ids.get(id)?.startsWith("rsc_")) return cib.ids.has(id);
  const [constraint] = cib.memo(indexById<Reference>, cib.references)([id]);
  return constraint?.resources.some(namesResource) === true;
}
