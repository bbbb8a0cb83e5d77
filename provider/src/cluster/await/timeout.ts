import {
  clonedPrimitives,
  withLaterGroupMembers,
  type Cib,
} from "../../model/cib";
import { parseDuration } from "../../model/duration";

/** What the bounds of our waits allow each operation already, in seconds: pcs gives a systemd resource as much. */
const usual = 100;

/**
 * The bound of a wait, in seconds: longer by what the resources' own time-outs allow beyond the usual. A database that is being
 * recovered must not be taken for one that does not start.
 *
 * @param operations those that the wait may have to see: "start"
 */
export function boundFor(
  cib: Cib,
  resources: readonly string[],
  least: number,
  operations: readonly string[],
): number {
  const timeouts = timeoutsOf(cib, resources, operations);
  const others = timeoutsOf(cib, stoppingFirst(cib, resources), ["stop"]);
  // Several that take their time one after the other are longer than the usual together.
  return (
    Math.max(least + beyondUsual(timeouts), sumOf(timeouts)) +
    beyondUsual(others)
  );
}

const sumOf = (all: readonly number[]): number =>
  all.reduce((sum, one) => sum + one, 0);

const beyondUsual = (all: readonly number[]): number =>
  sumOf(all.map((one) => Math.max(0, one - usual)));

/** In seconds. */
const timeoutsOf = (
  { primitives }: Cib,
  resources: readonly string[],
  operations: readonly string[],
): number[] =>
  resources
    .flatMap((id) => primitives.get(id)?.operations ?? [])
    .filter(({ name }) => operations.includes(name))
    .map(
      ({ attributes }) => (parseDuration(attributes.timeout ?? "") ?? 0) / 1000,
    );

/** What has to stop before these can: what comes after them in a group or by an order, and what comes after that in turn. */
function stoppingFirst(cib: Cib, resources: readonly string[]): string[] {
  const found = new Set(resources);
  // What is added on the way has its turn too.
  for (const id of found) {
    const { group, parent } = cib.primitives.get(id) ?? {};
    const names = [id, group, parent?.id];
    const after = cib.constraints.flatMap(({ kind, attributes }) => {
      const { first, then = "" } = attributes;
      return kind === "order" && first !== undefined && names.includes(first)
        ? clonedPrimitives(cib, cib.clones.get(then)?.content ?? then)
        : [];
    });
    for (const one of [...withLaterGroupMembers(cib, id), ...after])
      found.add(one);
  }
  return [...found].filter((id) => !resources.includes(id));
}
