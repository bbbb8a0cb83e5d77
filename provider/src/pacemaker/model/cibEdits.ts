/**
 * Builds the commands that write a resource's attributes. Values are written to a set that belongs to the resource
 * alone, never to a shared set.
 */
import { clearAttributes, modifyResourceSet, setMeta, setOptions, type PcsCommand } from "../pcs/commands";
import type { AttributeSet, AttributeSetName } from "./attributes";
import { elementNameOf, type Cib, type Clone, type Group, type Primitive } from "./cib";
import type { Values } from "./values";

/**
 * Returns the commands that set a resource's options or meta attributes. An empty value removes the attribute. Simple
 * cases use pcs. The others use cibadmin, because pcs always writes to the first set and does not support primitives
 * that are based on a template.
 */
export function setAttributes(
  cib: Cib,
  resource: Primitive | Group | Clone,
  setName: AttributeSetName,
  values: Values,
): PcsCommand[] {
  if (Object.keys(values).length === 0) return [];
  const { id } = resource;
  if (canEditWithPcs(resource, setName)) return [(setName === "meta_attributes" ? setMeta : setOptions)(id, values)];
  const entries = Object.entries(values);
  const toRemove = entries.filter(([, value]) => value === "");
  const toSet = entries.filter(([, value]) => value !== "");
  return [
    ...(toRemove.length > 0
      ? [
          clearAttributes(
            elementNameOf(resource),
            id,
            setName,
            toRemove.map(([name]) => name),
          ),
        ]
      : []),
    ...(toSet.length > 0
      ? [
          writeToSet(
            cib,
            resource,
            setName,
            chooseTargetSet(
              cib,
              resource,
              setName,
              toSet.map(([name]) => name),
            ),
            Object.fromEntries(toSet),
          ),
        ]
      : []),
  ];
}

/**
 * Whether pcs can edit these attributes correctly: the resource uses no template, and has at most one set, which is its
 * own, is not shared, and has no rule or score.
 */
export function canEditWithPcs(resource: Primitive | Group | Clone, setName: AttributeSetName): boolean {
  const sets = attributeSetsOf(resource, setName);
  return (
    !("template" in resource) &&
    sets.length <= 1 &&
    sets.every(({ kind, isShared, score }) => kind === "own" && !isShared && score === 0)
  );
}

/** Returns a parsed resource's meta attribute sets or option sets, highest precedence first. */
export function attributeSetsOf(
  { source }: Primitive | Group | Clone,
  setName: AttributeSetName,
): readonly AttributeSet[] {
  if (!source) return [];
  return setName === "meta_attributes" ? source.metaSets : source.optionSets;
}

/** Returns the cibadmin command that writes values to the given set. Existing pairs keep their ids. */
function writeToSet(
  cib: Cib,
  resource: Primitive | Group | Clone,
  setName: AttributeSetName,
  set: TargetSet,
  values: Values,
): PcsCommand {
  const pairIds = attributeSetsOf(resource, setName).find(({ id }) => id === set.id)?.ids;
  const pairs = Object.entries(values).map(([name, value]) => ({
    id: pairIds?.[name] ?? unusedId(cib, `${set.id}-${name}`),
    name,
    value,
  }));
  return modifyResourceSet(elementNameOf(resource), resource.id, setName, set, pairs);
}

/**
 * Returns the command that sets the provider's marks (`pulumi-*` meta attributes) and the related Pacemaker attributes,
 * such as `target-role`. They go into the resource's normal set if pcs can edit it and no existing Pacemaker attribute
 * would be overwritten. Otherwise they go into a separate set with top precedence, which is removed with the marks.
 */
export function setMarks(cib: Cib, resource: Primitive, values: Values): PcsCommand {
  const wouldOverwrite = Object.keys(values).some((name) => name in resource.meta && !name.startsWith("pulumi-"));
  const marksSet = marksSetOf(cib, resource.id);
  if (!wouldOverwrite && canEditWithPcs(resource, "meta_attributes")) return setMeta(resource.id, values);
  return writeToSet(cib, resource, "meta_attributes", marksSet, values);
}

interface TargetSet {
  readonly id: string;
  readonly score?: string;
}

/**
 * Chooses the set in which the attributes `names` take effect. That is the resource's own unshared set, unless it has
 * none or a set with higher precedence defines one of the names. In those cases it is a new set, appended last, with a
 * score that overrides the other sets.
 */
function chooseTargetSet(
  cib: Cib,
  resource: Primitive | Group | Clone,
  setName: AttributeSetName,
  names: readonly string[],
): TargetSet {
  const sets = attributeSetsOf(resource, setName).filter(({ kind }) => kind !== "rule");
  const isWritable = ({ id, kind, isShared }: AttributeSet) =>
    kind === "own" && !isShared && id !== marksSetOf(cib, resource.id).id;
  const writableIndex = sets.findIndex(isWritable);
  const higherPrecedence = sets.slice(0, writableIndex < 0 ? sets.length : writableIndex);
  const overriding = higherPrecedence.filter(({ values }) => names.some((name) => name in values));
  if (writableIndex >= 0 && overriding.length === 0) return { id: sets[writableIndex]!.id };
  const score = Math.max(0, ...overriding.map((set) => set.score));
  return { id: unusedId(cib, `${resource.id}-${setName}-own`), ...(score > 0 ? { score: String(score) } : {}) };
}

/**
 * Returns the id and score of the separate meta attribute set for the provider's marks. The score gives it precedence
 * over all other sets.
 */
export function marksSetOf(cib: Cib, id: string): Required<TargetSet> {
  const setId = `${id}-pulumi`;
  const isTaken = (cib.ids.get(setId) ?? "meta_attributes") !== "meta_attributes";
  return { id: isTaken ? unusedId(cib, setId) : setId, score: "INFINITY" };
}

/** Returns `preferredId`, with a numeric suffix if the CIB already uses that id. */
export function unusedId(cib: Cib, preferredId: string): string {
  let id = preferredId;
  for (let count = 1; cib.ids.has(id); count += 1) id = `${preferredId}-${count}`;
  return id;
}

/** Whether the primitive has a separate meta attribute set for the provider's marks. */
export function hasMarksSet(cib: Cib, resource: Primitive): boolean {
  const { id } = marksSetOf(cib, resource.id);
  return attributeSetsOf(resource, "meta_attributes").some((set) => set.id === id);
}

/**
 * Returns a function that translates an attribute value for this CIB's schema. Schemas before 3.7 call the roles
 * Promoted and Unpromoted "Master" and "Slave". All other values are returned unchanged.
 */
export function roleNameTranslator({ text }: Cib): (name: string, value: string) => string {
  const [, major, minor] = /validate-with="pacemaker-(\d+)\.(\d+)"/.exec(text) ?? [];
  const isOldSchema = major !== undefined && Number(major) * 100 + Number(minor) < 307;
  return (name, value) =>
    isOldSchema && name.endsWith("role") ? ({ Promoted: "Master", Unpromoted: "Slave" }[value] ?? value) : value;
}
