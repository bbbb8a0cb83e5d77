/**
 * Plans changes to location, colocation, order and ticket constraints. They are written as XML, because pcs versions
 * spell scores, roles and rules differently, and no version can update a constraint in place.
 */
import { refusedChange } from "../../common/errors";
import type { Cib, Constraint } from "../model/cib";
import { asTemporaryConstraint } from "../model/constraints";
import { indexById } from "../model/lookup";
import { mapResourceIds as renamed, directResourceIds } from "../model/references";
import { parseRule, sameRule, withRuleIds, formatRule } from "../model/ruleLanguage";
import { parseScore, parseBoolean, normalizeRole, readDeclared, type Values } from "../model/values";
import { releaseWaitersCommands } from "../marks/waiting";
import { unusedId, roleNameTranslator } from "../model/cibEdits";
import { child, children, descendants, renderXml, type XmlElement } from "../model/xml";
import { addConstraint, deleteByXPath, replaceConstraint, type PcsCommand } from "../pcs/commands";
import { assertNoDifferences, assertIdUnused } from "./refusals";

/** A constraint as a program declares it. */
export interface DeclaredConstraint {
  readonly kind: Constraint["kind"];
  readonly id: string;
  /** The XML attributes of the constraint, by their names in the CIB, without `id`. */
  readonly attributes: Values;
  /** The resource sets, if the constraint uses sets instead of naming resources in its attributes. */
  readonly sets?: readonly DeclaredSet[];
  /** The rule of a location constraint: its expression in pcs syntax, and the attributes of the `<rule>` element. */
  readonly rule?: { readonly text: string; readonly attributes: Values };
}

/** A resource set of a constraint, as a program declares it. */
export interface DeclaredSet {
  readonly resources: readonly string[];
  readonly attributes: Values;
}

/** The previous declaration of a constraint. It determines which attributes, rules and sets an update may remove. */
export type PreviousConstraint = Omit<DeclaredConstraint, "kind" | "id">;

/** The previous declaration to pass when adopting a constraint: nothing was declared, but differences are updated. */
export const adoptedConstraintBaseline: PreviousConstraint = { attributes: {} };

/**
 * The attributes that define what a constraint applies to, and a location constraint's node and score. Unlike other
 * attributes, these are removed if they are not declared, even if the program never set them.
 */
const definingAttributes: Readonly<Record<Constraint["kind"], readonly string[]>> = {
  location: ["rsc", "rsc-pattern", "node", "score"],
  colocation: ["rsc", "with-rsc"],
  order: ["first", "then"],
  ticket: ["ticket", "rsc"],
};

/** Pacemaker's defaults for the attributes of each kind of constraint. */
export const constraintDefaults: Readonly<Record<Constraint["kind"], Values>> = {
  location: { role: "Started", "resource-discovery": "always" },
  colocation: { "rsc-role": "Started", "with-rsc-role": "Started", influence: "true" },
  order: { kind: "Mandatory", symmetrical: "true", "first-action": "start", "then-action": "start" },
  ticket: { "rsc-role": "Started", "loss-policy": "stop" },
};

/**
 * Returns the defaults for a constraint that has these attributes. Some defaults depend on other attributes: for
 * example, `then-action` defaults to `first-action`.
 */
export function constraintDefaultsFor(kind: Constraint["kind"], attributes: Values): Values {
  const { "first-action": firstAction, "rsc-role": role = "", score } = attributes;
  const isSerialized = attributes.kind?.toLowerCase() === "serialize";
  if (kind === "order")
    return {
      ...constraintDefaults.order,
      ...(firstAction === undefined ? {} : { "then-action": firstAction }),
      ...(score !== undefined && parseScore(score) === 0 ? { kind: "Optional" } : {}),
      ...(isSerialized ? { symmetrical: "false" } : {}),
    };
  return kind === "ticket" && normalizeRole(role) === "promoted"
    ? { ...constraintDefaults.ticket, "loss-policy": "demote" }
    : constraintDefaults[kind];
}

/** Pacemaker's defaults for the attributes of a `<resource_set>`. */
export const resourceSetDefaults: Values = {
  sequential: "true",
  "require-all": "true",
  action: "start",
  role: "Started",
};

/**
 * Returns the commands that create or update the constraint, and that start the resources which were held stopped for
 * this constraint alone. Attributes that were never declared are kept, except those in `definingAttributes`.
 *
 * @param previous the previous declaration, or undefined if the constraint is newly declared. In that case an existing
 *   constraint is adopted only if it matches.
 * @param isAboutToChange returns whether the program will change or delete the constraint with this id, so that it does
 *   not count as a duplicate
 * @throws PacemakerError (conflict) if the id is in use, an existing constraint differs or is a duplicate, or a
 *   referenced resource is missing
 */
export function planConstraint(
  cib: Cib,
  declared: DeclaredConstraint,
  previous?: PreviousConstraint,
  isAboutToChange: (id: string) => boolean = () => false,
): PcsCommand[] {
  const { id } = declared;
  const [stored] = cib.memo(indexById<Constraint>, cib.constraints)([id]);
  const existing = stored && withDeclaredIds(cib, stored, previous ?? declared, declared);
  assertNoConstraintConflict(cib, declared, existing, previous !== undefined, isAboutToChange);
  const desired = buildConstraintElement(cib, declared, previous, existing);
  const xml = renderXml(renamed(desired, cloneIdResolver(cib)));
  return [
    ...(!stored ? [addConstraint(xml)] : xml === renderXml(stored.element) ? [] : [replaceConstraint(id, xml)]),
    ...releaseWaitersCommands(cib, id),
  ];
}

/**
 * Returns a function that maps a resource id to the id that a constraint must use: that of its clone, if it has one.
 * Pacemaker resolves the id of a cloned primitive only after it has run, and never resolves the id of a cloned group.
 */
const cloneIdResolver =
  ({ clones, memo }: Cib) =>
  (id: string): string =>
    memo(clonesByContent, clones).get(id) ?? id;

const clonesByContent = (clones: Cib["clones"]): Map<string, string> =>
  new Map([...clones.values()].map(({ content, id }) => [content, id]));

/**
 * Returns the constraint with each clone id replaced by the id of the cloned resource, if the declarations use that id.
 */
function withDeclaredIds(cib: Cib, constraint: Constraint, ...declarations: readonly PreviousConstraint[]): Constraint {
  const declaredIds = new Map(declarations.flatMap(constraintResourceIds).map((id) => [cloneIdResolver(cib)(id), id]));
  return mapResourceIds(constraint, (id) => declaredIds.get(id) ?? id);
}

/**
 * Returns the constraint with the resource ids that a refresh should record, which are normally the declared ones. If
 * the CIB wrongly names a cloned resource instead of its clone, the clone's id is recorded. That causes a diff, so the
 * next update repairs the constraint.
 */
export function constraintForRefresh(cib: Cib, constraint: Constraint, declared: PreviousConstraint): Constraint {
  const corrected = mapResourceIds(constraint, cloneIdResolver(cib));
  return renderXml(corrected.element) === renderXml(constraint.element)
    ? withDeclaredIds(cib, constraint, declared)
    : corrected;
}

function mapResourceIds(constraint: Constraint, mapId: (id: string) => string): Constraint {
  const element = renamed(constraint.element, mapId);
  return { ...constraint, element, attributes: element.attributes };
}

/** Returns the command that deletes the constraint, or no command if it does not exist. */
export function planConstraintDeletion(cib: Cib, kind: Constraint["kind"], id: string): PcsCommand[] {
  return cib.constraints.some((constraint) => constraint.id === id && constraint.kind === kind)
    ? [deleteByXPath(`//constraints/*[@id="${id}"]`)]
    : [];
}

/** Returns the ids of the resources, groups, clones and tags that a declared constraint refers to. */
export function constraintResourceIds({ attributes, sets = [] }: PreviousConstraint) {
  const ids = [...directResourceIds({ attributes }), ...sets.flatMap(({ resources }) => resources)];
  return [...new Set(ids)];
}

/** Returns the ids that a declared constraint refers to and that are not in the CIB. */
export function missingConstraintResources(cib: Cib, declared: PreviousConstraint): string[] {
  return constraintResourceIds(declared).filter((id) => !cib.ids.has(id));
}

/**
 * Returns the pairs of resources that the constraint stops in the reverse of their start order. In each pair, `first`
 * starts first and stops last. Only a mandatory, symmetrical order of start or promote actions has such pairs.
 */
export function stopOrderPairs({
  kind,
  attributes,
  sets = constraintResourceIds({ attributes }).map((id): DeclaredSet => ({ resources: [id], attributes: {} })),
}: DeclaredConstraint): [first: string, then: string][] {
  const values: Values = { ...constraintDefaults.order, ...attributes };
  const actions = [
    values["first-action"],
    values["then-action"],
    ...sets.map((set) => set.attributes.action ?? "start"),
  ];
  const ordersStops =
    kind === "order" &&
    values.kind === "Mandatory" &&
    parseBoolean(values.symmetrical!) === true &&
    actions.every((action) => action === "start" || action === "promote");
  if (!ordersStops) return [];
  return sets.flatMap((set, setIndex) => {
    const inLaterSets = sets.slice(setIndex + 1).flatMap(({ resources }) => resources);
    return set.resources.flatMap((first, memberIndex) => {
      const isSequential = parseBoolean(set.attributes.sequential ?? "true");
      const laterInSet = isSequential ? set.resources.slice(memberIndex + 1) : [];
      return [...laterInSet, ...inLaterSets].map((then): [string, string] => [first, then]);
    });
  });
}

/**
 * Throws a conflict error if the id is in use by another element, a newly declared constraint differs from the existing
 * one or duplicates another constraint, or a referenced resource is missing.
 */
function assertNoConstraintConflict(
  cib: Cib,
  declared: DeclaredConstraint,
  existing: Constraint | undefined,
  isManaged: boolean,
  isAboutToChange: (id: string) => boolean,
): void {
  const { id, kind } = declared;
  if (existing?.kind !== kind) assertIdUnused(cib, id);
  if (existing && !isManaged) assertNoDifferences(id, constraintDifferences(existing, declared));
  const duplicate =
    existing || isManaged
      ? undefined
      : cib.constraints.find(
          (constraint) =>
            constraint.kind === kind &&
            // An operator's `pcs resource ban` or `move` is no duplicate: it is temporary, and the declared constraint
            // is not.
            !asTemporaryConstraint(constraint) &&
            !isAboutToChange(constraint.id) &&
            constraintDifferences(withDeclaredIds(cib, constraint, declared), declared).length === 0,
        );
  if (duplicate)
    throw refusedChange(
      `${id}: the cluster already has an equivalent constraint, ${duplicate.id}. Set resourceId to "${duplicate.id}" to adopt ` +
        `it, or delete it ("pcs constraint delete ${duplicate.id}").`,
    );
  const missing = missingConstraintResources(cib, declared);
  if (missing.length > 0)
    throw refusedChange(`${id} refers to ${missing.join(", ")}, which the cluster's configuration does not contain.`);
}

/**
 * Returns one line of text for each difference between a constraint in the CIB and its declaration. An undeclared
 * attribute counts as a difference unless it has its default value.
 */
export function constraintDifferences({ element, kind }: Constraint, declared: DeclaredConstraint): string[] {
  const { rule, sets } = declared;
  const defaults = constraintDefaultsFor(kind, element.attributes);
  const existingRule = child(element, "rule");
  const existingSets = children(element, "resource_set");
  const unsupportedChildren = element.children.filter(
    (element) => element !== existingRule && (element.name !== "resource_set" || "id-ref" in element.attributes),
  );
  const quoteOrNone = (ruleText: string | undefined) => (ruleText === undefined ? "none" : `"${ruleText}"`);
  const isSameRule = rule && existingRule ? ruleMatchesText(existingRule, rule.text) : rule === existingRule;
  const isSameSets =
    (sets ?? []).length === existingSets.length &&
    (sets ?? []).every((set, index) => isSameSet(existingSets[index]!, set));
  return [
    ...attributeDifferences(
      // On an order constraint, `score` is the deprecated way to express `kind`, so only the implied `kind` is
      // compared.
      kind === "order" && "score" in element.attributes
        ? { ...defaults, ...omitAttributes(element.attributes, ["score"]) }
        : element.attributes,
      declared.attributes,
      defaults,
      constraintDefaultsFor(kind, declared.attributes),
    ),
    ...(isSameRule
      ? []
      : [
          `its rule is ${quoteOrNone(existingRule && formatRule(existingRule))}, but the program declares ${quoteOrNone(rule?.text)}`,
        ]),
    ...(rule && existingRule
      ? attributeDifferences(existingRule.attributes, rule.attributes, {
          "boolean-op": existingRule.attributes["boolean-op"] ?? "and",
          role: "Started",
        }).map((line) => `rule: ${line}`)
      : []),
    ...(isSameSets
      ? []
      : [
          `its sets are ${existingSets.length > 0 ? existingSets.map(formatSetElement).join("; ") : "none"}, but the program declares ` +
            `${sets ? sets.map(formatSet).join("; ") : "none"}`,
        ]),
    ...unsupportedChildren.map(({ name }) => `it contains an additional <${name}>, which cannot be declared`),
  ];
}

function omitAttributes(values: Values, names: readonly string[]): Values {
  return Object.fromEntries(Object.entries(values).filter(([name]) => !names.includes(name)));
}

/** Returns one line of text for each attribute that differs, after applying the defaults to both sides. */
function attributeDifferences(
  existing: Values,
  declared: Values,
  existingDefaults: Values,
  declaredDefaults = existingDefaults,
): string[] {
  const names = new Set([...Object.keys(declared), ...Object.keys(existing)]);
  names.delete("id");
  return [...names].flatMap((name) => {
    const actual = existing[name] ?? existingDefaults[name];
    const desired = declared[name] ?? declaredDefaults[name];
    if (desired !== undefined && sameConstraintAttribute(name, actual, desired)) return [];
    return [`its ${name} is ${actual ?? "not set"}, but the program declares ${desired ?? "none"}`];
  });
}

/** Whether two spellings of an attribute of a constraint mean the same. */
export function sameConstraintAttribute(name: string, actual: string | undefined, declared: string): boolean {
  if (actual === undefined) return false;
  if (actual === declared) return true;
  if (name === "score") return parseScore(actual) === parseScore(declared);
  if (name.endsWith("role")) return normalizeRole(actual) === normalizeRole(declared);
  if (["symmetrical", "sequential", "require-all", "influence"].includes(name))
    return parseBoolean(actual) === parseBoolean(declared);
  return (
    ["kind", "action", "first-action", "then-action"].includes(name) && actual.toLowerCase() === declared.toLowerCase()
  );
}

function isSameSet(existing: XmlElement, declared: DeclaredSet): boolean {
  return (
    membersOf(existing).join() === declared.resources.join() &&
    attributeDifferences(existing.attributes, declared.attributes, resourceSetDefaults).length === 0
  );
}

function membersOf(set: XmlElement): string[] {
  return children(set, "resource_ref").map(({ attributes }) => attributes.id ?? "");
}

function formatSetElement(set: XmlElement): string {
  const attributes: Record<string, string> = { ...set.attributes };
  delete attributes.id;
  return formatSet({ resources: membersOf(set), attributes });
}

function formatSet({ resources, attributes }: DeclaredSet): string {
  return [...resources, ...Object.entries(attributes).map(([name, value]) => `${name}=${value}`)].join(" ");
}

/** Builds the XML element to write: the declared constraint, merged with undeclared parts of the existing one. */
function buildConstraintElement(
  cib: Cib,
  declared: DeclaredConstraint,
  previous: PreviousConstraint | undefined,
  existing: Constraint | undefined,
): XmlElement {
  const { id, kind, rule, sets } = declared;
  const spellForSchema = roleNameTranslator(cib);
  const undeclaredDefining = definingAttributes[kind].filter((name) => !(name in declared.attributes));
  const attributes = mergeAttributes(
    existing?.element.attributes ?? { id },
    declared.attributes,
    Object.fromEntries([
      ...Object.entries(previous?.attributes ?? {}),
      ...undeclaredDefining.map((name) => [name, ""] as const),
    ]),
    spellForSchema,
    (mergedAttributes) => constraintDefaultsFor(kind, mergedAttributes),
  );
  return {
    name: `rsc_${kind}`,
    attributes,
    children: [
      ...buildRuleElements(cib, rule, previous, existing, id, spellForSchema),
      ...buildSetElements(sets, previous, existing, id, idAllocator(cib), spellForSchema),
      // Keep all other child elements. Undeclared rules and sets are not copied here, because they would change what
      // the constraint applies to.
      ...(existing?.element.children ?? []).filter(({ name }) => !["rule", "resource_set"].includes(name)),
    ],
  };
}

/**
 * Returns a function that allocates ids which the CIB does not use.
 *
 * @param replaced the elements that the change removes. Their ids may be used again.
 */
function idAllocator(cib: Cib, replaced: readonly XmlElement[] = []): (preferredId: string) => string {
  const freedIds = new Set(
    replaced.flatMap((element) => [element, ...descendants(element)]).map(({ attributes }) => attributes.id),
  );
  let usedIds: Map<string, string> | undefined;
  return (preferredId) => {
    // Copy the id map lazily: most constraints need no new id, and the map has an entry for every id in the CIB.
    usedIds ??= new Map([...cib.ids].filter(([id]) => !freedIds.has(id)));
    const newId = unusedId({ ...cib, ids: usedIds }, preferredId);
    usedIds.set(newId, "");
    return newId;
  };
}

/**
 * For each attribute, the alternative attribute that it replaces. The CIB schema does not allow both on one element.
 */
const exclusiveAttributes: Values = { score: "score-attribute", "score-attribute": "score", kind: "score" };

/**
 * Returns the existing attributes with the declared ones applied, and without those that are no longer declared. A
 * declared value that is equivalent to the existing value or to its default is not rewritten.
 */
function mergeAttributes(
  existing: Values,
  declared: Values,
  previous: Values,
  spellForSchema: (name: string, value: string) => string,
  defaultsFor: (mergedAttributes: Values) => Values,
): Record<string, string> {
  const kept = Object.entries(existing).filter(([name]) => name in declared || !(name in previous));
  const defaults = defaultsFor({ ...Object.fromEntries(kept), ...declared });
  const changed = Object.entries(declared).filter(
    ([name, value]) =>
      !sameConstraintAttribute(name, existing[name] ?? defaults[name], value) ||
      // A new element has only its id so far. It gets every declared attribute, even one that has the default value.
      Object.keys(existing).length <= 1,
  );
  const replaced = changed.map(([name]) => exclusiveAttributes[name] ?? "");
  return {
    ...omitAttributes(Object.fromEntries(kept), replaced),
    ...Object.fromEntries(changed.map(([name, value]) => [name, spellForSchema(name, value)])),
  };
}

/**
 * Returns the `<rule>` elements to write. The declared rule replaces the previously declared one, and rules that were
 * added outside Pulumi are kept.
 */
function buildRuleElements(
  cib: Cib,
  rule: DeclaredConstraint["rule"],
  previous: PreviousConstraint | undefined,
  existing: Constraint | undefined,
  id: string,
  spellForSchema: (name: string, value: string) => string,
): XmlElement[] {
  if (!rule) return [];
  // Also look for the new text, in case an earlier attempt has already applied this change.
  const texts = [previous?.rule?.text ?? rule.text, rule.text];
  const existingRule = findDeclaredRule(existing?.element, texts);
  const existingRules = children(existing?.element, "rule");
  // If no rule was declared before, as on adoption, the declared rule replaces all existing rules.
  const keepsOthers = existingRule && previous?.rule;
  const desiredRule = buildRuleElement(
    rule,
    previous,
    existingRule,
    id,
    idAllocator(cib, keepsOthers ? [existingRule] : existingRules),
    spellForSchema,
  );
  return keepsOthers
    ? existingRules.map((element) => (element === existingRule ? desiredRule : element))
    : [desiredRule];
}

/**
 * Returns the constraint's rule that matches one of the texts, preferring earlier texts. Falls back to the first rule.
 */
function findDeclaredRule(constraint: XmlElement | undefined, texts: readonly string[]): XmlElement | undefined {
  const rules = children(constraint, "rule");
  const matches = texts.flatMap((text) => rules.find((rule) => ruleMatchesText(rule, text)) ?? []);
  return matches[0] ?? rules[0];
}

/**
 * Whether a `<rule>` element is equivalent to a rule in pcs syntax. The text may have come from a refresh, and then it
 * may not be valid pcs syntax.
 */
function ruleMatchesText(rule: XmlElement, text: string): boolean {
  // pcs syntax cannot express `value-source`, so equal text only proves a match if all values are literals.
  const isLiteral = [...descendants(rule)].every(({ attributes }) =>
    [undefined, "literal"].includes(attributes["value-source"]),
  );
  if (isLiteral && formatRule(rule) === text) return true;
  try {
    return sameRule(rule, parseRule(text));
  } catch {
    return false;
  }
}

/**
 * Builds the `<rule>` element for the declared rule. The existing element and its ids are reused if it is equivalent.
 */
function buildRuleElement(
  rule: NonNullable<DeclaredConstraint["rule"]>,
  previous: PreviousConstraint | undefined,
  existingRule: XmlElement | undefined,
  id: string,
  allocateId: (preferredId: string) => string,
  spellForSchema: (name: string, value: string) => string,
): XmlElement {
  const parsedRule = parseRule(rule.text);
  const isSame = existingRule && ruleMatchesText(existingRule, rule.text);
  const base = isSame ? existingRule : withRuleIds(parsedRule, `${id}-rule`, allocateId);
  return {
    ...base,
    attributes: mergeAttributes(
      isSame ? existingRule.attributes : { ...existingRule?.attributes, ...base.attributes },
      rule.attributes,
      previous?.rule?.attributes ?? {},
      spellForSchema,
      () => ({}),
    ),
  };
}

/**
 * Returns the `<resource_set>` elements to write. Each declared set updates the existing set that matches it. Sets and
 * set members that were added outside Pulumi are kept in their positions.
 */
function buildSetElements(
  sets: readonly DeclaredSet[] = [],
  previous: PreviousConstraint | undefined,
  existing: Constraint | undefined,
  id: string,
  allocateId: (preferredId: string) => string,
  spellForSchema: (name: string, value: string) => string,
): XmlElement[] {
  if (sets.length === 0) return [];
  const existingSets = children(existing?.element, "resource_set");
  const managedSets = matchResourceSets(existingSets, previous?.sets ?? []);
  // If no sets were declared before, as on adoption, a declared set may match any existing set.
  const matchedSets = matchResourceSets(
    previous?.sets ? managedSets.filter((set) => set !== undefined) : existingSets,
    sets,
  );
  const desiredSets = sets.map((set, index) => {
    const existingSet = matchedSets[index];
    const previousSet = previous?.sets?.[managedSets.indexOf(existingSet)];
    const foreignMembers = existingSet
      ? membersOf(existingSet).filter(
          (member) =>
            previousSet !== undefined && !previousSet.resources.includes(member) && !set.resources.includes(member),
        )
      : [];
    return {
      name: "resource_set",
      attributes: mergeAttributes(
        existingSet?.attributes ?? { id: allocateId(`${id}_set`) },
        set.attributes,
        previousSet?.attributes ?? {},
        spellForSchema,
        () => (existingSet ? resourceSetDefaults : {}),
      ),
      children: insertForeignIds(set.resources, existingSet ? membersOf(existingSet) : [], foreignMembers).map(
        (member) => ({ name: "resource_ref", attributes: { id: member }, children: [] }),
      ),
    };
  });
  // If no sets were declared before, as on adoption, the declared sets replace all existing sets.
  const foreignSets = previous?.sets ? existingSets.filter((set) => !managedSets.includes(set)) : [];
  const keyOf = ({ attributes }: XmlElement) => attributes.id ?? attributes["id-ref"]!;
  const setsById = new Map([...desiredSets, ...foreignSets].map((set) => [keyOf(set), set]));
  return insertForeignIds(desiredSets.map(keyOf), existingSets.map(keyOf), foreignSets.map(keyOf)).map((setId) =>
    setsById.get(setId)!,
  );
}

/**
 * Returns the declared ids with the `foreign` ids inserted. Each foreign id goes right after the nearest id that
 * precedes it in `existing` and is kept, or at the front if there is none.
 */
function insertForeignIds(
  declared: readonly string[],
  existing: readonly string[],
  foreign: readonly string[],
): string[] {
  const result = [...declared];
  for (const foreignId of existing.filter((id) => foreign.includes(id))) {
    const predecessors = existing.slice(0, existing.indexOf(foreignId)).filter((id) => result.includes(id));
    result.splice(result.indexOf(predecessors.at(-1) ?? "") + 1, 0, foreignId);
  }
  return result;
}

/**
 * Returns the existing `<resource_set>` for each declared set: an equal set if there is one, otherwise the first set
 * that is still unmatched, otherwise undefined.
 */
export function matchResourceSets(
  existingSets: readonly XmlElement[],
  sets: readonly DeclaredSet[],
): (XmlElement | undefined)[] {
  const unmatched = [...existingSets];
  const take = (element: XmlElement | undefined) => {
    if (element) unmatched.splice(unmatched.indexOf(element), 1);
    return element;
  };
  const exactMatches = sets.map((set) => take(unmatched.find((element) => isSameSet(element, set))));
  return exactMatches.map((element) => element ?? take(unmatched[0]));
}

/**
 * Reads the declared parts of a constraint from the CIB for a refresh. An equivalent value keeps its declared spelling.
 */
export function readConstraint({ element, kind }: Constraint, declared: DeclaredConstraint): PreviousConstraint {
  const rule = declared.rule && findDeclaredRule(element, [declared.rule.text]);
  const sets = children(element, "resource_set");
  const matchedSets = matchResourceSets(sets, declared.sets ?? []);
  return {
    attributes: readValues(element.attributes, declared.attributes, constraintDefaultsFor(kind, element.attributes)),
    ...(declared.rule && rule
      ? {
          rule: {
            text: ruleMatchesText(rule, declared.rule.text) ? declared.rule.text : formatRule(rule),
            attributes: readValues(rule.attributes, declared.rule.attributes, { role: "Started" }),
          },
        }
      : {}),
    ...(declared.sets
      ? {
          sets: declared.sets.flatMap((set, index) => {
            const existingSet = matchedSets[index];
            if (!existingSet) return [];
            return [
              {
                // Ignore members that were added outside Pulumi, so that they cause no diff.
                resources: membersOf(existingSet).filter((member) => set.resources.includes(member)),
                attributes: readValues(existingSet.attributes, set.attributes, resourceSetDefaults),
              },
            ];
          }),
        }
      : {}),
  };
}

/**
 * Returns the actual value, or else the default, of each declared attribute. An equivalent value keeps its declared
 * spelling.
 */
function readValues(existing: Values, declared: Values, defaults: Values): Record<string, string> {
  return readDeclared(declared, (name) => existing[name] ?? defaults[name], sameConstraintAttribute);
}
