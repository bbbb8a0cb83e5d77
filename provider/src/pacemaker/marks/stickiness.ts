/**
 * The stickiness of an address with `sticky: true`. It is the least there is, so that every preference outweighs it, and
 * its spelling is the mark. A meta attribute overrides the group and the resource defaults, so it exists only while
 * neither of them has a stickiness.
 */
import type { Cib, Primitive } from "../model/cib";
import { setAttributes } from "../model/cibEdits";
import { stickiness } from "../model/markNames";
import { configurationOf } from "../model/settings";
import { child, children } from "../model/xml";
import { clearMetaValue, setMeta, type PcsCommand } from "../pcs/commands";

export const markedStickiness = "+01";

export const hasMarkedStickiness = (primitive: Pick<Primitive, "meta"> | undefined): boolean =>
  primitive?.meta[stickiness] === markedStickiness;

function isInDefaults(cib: Cib): boolean {
  return children(child(configurationOf(cib), "rsc_defaults"), "meta_attributes")
    .flatMap((set) => children(set, "nvpair"))
    .some(({ attributes }) => attributes.name === stickiness);
}

const isInGroup = (cib: Cib, primitive: Primitive | undefined): boolean =>
  stickiness in (cib.groups.get(primitive?.group ?? "")?.meta ?? {});

/** Whether the address, its group or the resource defaults have a stickiness, with any value. */
export function hasStickiness(cib: Cib, id: string): boolean {
  const primitive = cib.primitives.get(id);
  return stickiness in (primitive?.meta ?? {}) || isInGroup(cib, primitive) || isInDefaults(cib);
}

/** Whether the mark hides a value that somebody has set since. */
export function hidesStickiness(cib: Cib, id: string): boolean {
  const primitive = cib.primitives.get(id);
  return hasMarkedStickiness(primitive) && (isInGroup(cib, primitive) || isInDefaults(cib));
}

/** Whether nobody has set a stickiness, and the mark does not hold all resources that could move to a new node. */
export function mayRebalance(cib: Cib): boolean {
  if (cib.text.replaceAll(`name="${stickiness}" value="${markedStickiness}"`, "").includes(`name="${stickiness}"`))
    return false;
  const isMarked = (id: string): boolean => hasMarkedStickiness(cib.primitives.get(id));
  return [...cib.primitives.values()].some(
    ({ id, agent, group, isAlone }) =>
      (isAlone || group !== undefined) &&
      !agent.startsWith("ocf:pulumi-pacemaker:") &&
      !(cib.groups.get(group ?? "")?.members ?? [id]).some(isMarked),
  );
}

function write(cib: Cib, id: string, value: string): PcsCommand[] {
  const primitive = cib.primitives.get(id);
  const values = { [stickiness]: value };
  return primitive ? setAttributes(cib, primitive, "meta_attributes", values) : [setMeta(id, values)];
}

interface Declared {
  readonly sticky?: boolean | undefined;
  readonly meta?: Readonly<Record<string, string | number | boolean>> | undefined;
}

/** Returns the commands that follow those which create the address, or update its declared meta attributes. */
export function planStickiness(cib: Cib, id: string, declared: Declared, previous: Declared | undefined): PcsCommand[] {
  const primitive = cib.primitives.get(id);
  const value = declared.meta?.[stickiness];
  if (hasMarkedStickiness(primitive)) {
    // A declared 1 equals the mark as a number, so the update has not written it.
    if (value !== undefined) return value === markedStickiness ? [] : write(cib, id, String(value));
    return (declared.sticky ? hidesStickiness(cib, id) : previous?.sticky) ? write(cib, id, "") : [];
  }
  const keepsOwn =
    value !== undefined || (stickiness in (primitive?.meta ?? {}) && !(stickiness in (previous?.meta ?? {})));
  const isWanted = declared.sticky && !keepsOwn && !isInGroup(cib, primitive) && !isInDefaults(cib);
  return isWanted ? write(cib, id, markedStickiness) : [];
}

/** Returns the commands that give addresses the mark, in the transaction in which their group loses its stickiness. */
export function planStickinessAfterGroup(cib: Cib, addresses: readonly string[]): PcsCommand[] {
  const lacksOwn = (id: string): boolean => !(stickiness in (cib.primitives.get(id)?.meta ?? {}));
  return isInDefaults(cib) ? [] : addresses.filter(lacksOwn).flatMap((id) => write(cib, id, markedStickiness));
}

/**
 * Returns the command that ends a transaction which sets a stickiness. It judges the result, so the order in which Pulumi
 * creates the address and the resource defaults does not matter.
 */
export function planYieldingStickiness(cib: Cib, commands: readonly PcsCommand[]): PcsCommand[] {
  const setting = commands.map((words) => words.join(" ")).filter((text) => text.includes(stickiness));
  const writesMark = (text: string): boolean => text.includes(markedStickiness);
  if (setting.every(writesMark)) return [];
  if (!setting.some(writesMark) && ![...cib.primitives.values()].some(hasMarkedStickiness)) return [];
  const pair = `meta_attributes/nvpair[@name="${stickiness}"]`;
  return [
    clearMetaValue(`parent::group/${pair} or /cib/configuration/rsc_defaults/${pair}`, stickiness, markedStickiness),
  ];
}
