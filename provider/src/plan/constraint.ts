/**
 * A constraint as it is declared against the one that is there. It is written as XML: each version of pcs takes scores, roles
 * and rules in another spelling, and none changes a constraint where it stands.
 */
import { PacemakerError } from "../common/errors";
import type { Cib, Constraint } from "../model/cib";
import { temporary } from "../model/constraints";
import { indexById } from "../model/lookup";
import { renamed } from "../model/references";
import { parseRule, sameRule, withIds } from "../model/ruleLanguage";
import { spellRule } from "../model/ruleText";
import { parseScore } from "../model/score";
import { released } from "../model/waitingMark";
import { parseBoolean, roleOf } from "../model/values";
import { freeId, wordsFor } from "../model/cibEdits";
import {
  child,
  children,
  descendants,
  renderXml,
  type XmlElement,
} from "../model/xml";
import {
  addConstraint,
  deleteByXPath,
  replaceConstraint,
  type PcsCommand,
} from "../pcs/commands";
import { refuseDifferent, refuseTaken } from "./refusals";

type Values = Readonly<Record<string, string>>;

/** A constraint as a program declares it. */
export interface DeclaredConstraint {
  readonly kind: Constraint["kind"];
  readonly id: string;
  /** Its attributes, by Pacemaker's names, the id not among them. */
  readonly attributes: Values;
  /** What it is about where it names no single resource. */
  readonly sets?: readonly DeclaredSet[];
  /** Of a location constraint: in pcs's language, and the rule's own attributes. */
  readonly rule?: { readonly text: string; readonly attributes: Values };
}

export interface DeclaredSet {
  readonly resources: readonly string[];
  readonly attributes: Values;
}

/** What was declared before, as far as it tells what is ours to take away. */
export type PreviousConstraint = Omit<DeclaredConstraint, "kind" | "id">;

/** Nothing was declared before, and what is there shall be changed all the same. */
export const constraintTakenOver: PreviousConstraint = { attributes: {} };

/** What says what a constraint is about, and by what it holds: what is not declared of these is not somebody else's. */
const subjects: Readonly<Record<Constraint["kind"], readonly string[]>> = {
  location: ["rsc", "rsc-pattern", "node", "score"],
  colocation: ["rsc", "with-rsc"],
  order: ["first", "then"],
  ticket: ["ticket", "rsc"],
};

/** What an attribute means that is left out. */
export const usual: Readonly<Record<Constraint["kind"], Values>> = {
  location: { role: "Started", "resource-discovery": "always" },
  colocation: {
    "rsc-role": "Started",
    "with-rsc-role": "Started",
    influence: "true",
  },
  order: {
    kind: "Mandatory",
    symmetrical: "true",
    "first-action": "start",
    "then-action": "start",
  },
  ticket: { "rsc-role": "Started", "loss-policy": "stop" },
};

/** The same beside what else it says: some of them follow another one. */
export function usualBeside(kind: Constraint["kind"], given: Values): Values {
  const { "first-action": first, "rsc-role": role = "", score } = given;
  const isSerialized = given.kind?.toLowerCase() === "serialize";
  if (kind === "order")
    return {
      ...usual.order,
      ...(first === undefined ? {} : { "then-action": first }),
      ...(score !== undefined && parseScore(score) === 0
        ? { kind: "Optional" }
        : {}),
      ...(isSerialized ? { symmetrical: "false" } : {}),
    };
  return kind === "ticket" && roleOf(role) === "promoted"
    ? { ...usual.ticket, "loss-policy": "demote" }
    : usual[kind];
}

export const usualOfSet: Values = {
  sequential: "true",
  "require-all": "true",
  action: "start",
  role: "Started",
};

/**
 * What is to be done so that the constraint is as declared, and what waits for it, and for nothing else, starts. Nothing that
 * was never declared is touched.
 *
 * @param previous what was declared before; undefined when the program declares it for the first time, and then one
 *   that exists is taken over only if it is the same
 * @param movesOn whether the program makes another one of a constraint that says the same now, by its id
 * @throws PacemakerError (conflict) when the id is taken by something else, or a resource is not there
 */
export function planConstraint(
  cib: Cib,
  declared: DeclaredConstraint,
  previous?: PreviousConstraint,
  movesOn: (id: string) => boolean = () => false,
): PcsCommand[] {
  const { id } = declared;
  const [there] = cib.memo(indexById<Constraint>, cib.constraints)([id]);
  const found = there && asDeclared(cib, there, previous ?? declared, declared);
  refuse(cib, declared, found, previous !== undefined, movesOn);
  const wanted = elementOf(cib, declared, previous, found);
  const text = renderXml(renamed(wanted, holderIn(cib)));
  return [
    ...(!there
      ? [addConstraint(text)]
      : text === renderXml(there.element)
        ? []
        : [replaceConstraint(id, text)]),
    ...released(cib, id),
  ];
}

/**
 * What a constraint names for an object: where a clone holds that, the clone. Pacemaker knows the content by itself only once it has run, and
 * a group in a clone never.
 */
const holderIn =
  ({ clones, memo }: Cib) =>
  (id: string): string =>
    memo(clonesByContent, clones).get(id) ?? id;

const clonesByContent = (clones: Cib["clones"]): Map<string, string> =>
  new Map([...clones.values()].map(({ content, id }) => [content, id]));

/** The constraint as the program names things. */
function asDeclared(
  cib: Cib,
  found: Constraint,
  ...declared: readonly PreviousConstraint[]
): Constraint {
  const names = new Map(
    declared.flatMap(namedBy).map((id) => [holderIn(cib)(id), id]),
  );
  return withNames(found, (id) => names.get(id) ?? id);
}

/** The same for the state. One that names what a clone holds is shown with the clone's name: it differs then, and is mended. */
export function asSeen(
  cib: Cib,
  found: Constraint,
  declared: PreviousConstraint,
): Constraint {
  const right = withNames(found, holderIn(cib));
  return renderXml(right.element) === renderXml(found.element)
    ? asDeclared(cib, found, declared)
    : right;
}

function withNames(
  found: Constraint,
  nameOf: (id: string) => string,
): Constraint {
  const element = renamed(found.element, nameOf);
  return { ...found, element, attributes: element.attributes };
}

/** Takes the constraint away. */
export function planNoConstraint(
  cib: Cib,
  kind: Constraint["kind"],
  id: string,
): PcsCommand[] {
  return cib.constraints.some((one) => one.id === id && one.kind === kind)
    ? [deleteByXPath(`//constraints/*[@id="${id}"]`)]
    : [];
}

/** The resources, groups, clones and tags that it names. */
export function namedBy({ attributes, sets = [] }: PreviousConstraint) {
  const named = [
    ...["rsc", "with-rsc", "first", "then"].flatMap(
      (name) => attributes[name] ?? [],
    ),
    ...sets.flatMap(({ resources }) => resources),
  ];
  return [...new Set(named)];
}

/** Those of them that the configuration does not hold. */
export function missingFor(cib: Cib, declared: PreviousConstraint): string[] {
  return namedBy(declared).filter((id) => !cib.ids.has(id));
}

/** Where it has resources stop in the opposite order of their starts: each two of them, the one that starts first leading. */
export function stopOrders({
  kind,
  attributes,
  sets = namedBy({ attributes }).map((id): DeclaredSet => ({
    resources: [id],
    attributes: {},
  })),
}: DeclaredConstraint): [first: string, then: string][] {
  const values: Values = { ...usual.order, ...attributes };
  const actions = [
    ...[values["first-action"], values["then-action"]],
    ...sets.map((set) => set.attributes.action ?? "start"),
  ];
  const isForStops =
    kind === "order" &&
    values.kind === "Mandatory" &&
    parseBoolean(values.symmetrical!) === true &&
    actions.every((action) => action === "start" || action === "promote");
  if (!isForStops) return [];
  return sets.flatMap((set, at) => {
    const later = sets.slice(at + 1).flatMap(({ resources }) => resources);
    return set.resources.flatMap((first, place) => {
      const isInTurn = parseBoolean(set.attributes.sequential ?? "true");
      const beside = isInTurn ? set.resources.slice(place + 1) : [];
      return [...beside, ...later].map((then): [string, string] => [
        first,
        then,
      ]);
    });
  });
}

function refuse(
  cib: Cib,
  declared: DeclaredConstraint,
  found: Constraint | undefined,
  isKnown: boolean,
  movesOn: (id: string) => boolean,
): void {
  const { id, kind } = declared;
  if (found?.kind !== kind) refuseTaken(cib, id);
  if (found && !isKnown)
    refuseDifferent(id, constraintDifferences(found, declared));
  const twin =
    found || isKnown
      ? undefined
      : cib.constraints.find(
          (one) =>
            one.kind === kind &&
            // An operator's ban or move is to end one day, and what is declared is to stay.
            !temporary(one) &&
            !movesOn(one.id) &&
            constraintDifferences(asDeclared(cib, one, declared), declared)
              .length === 0,
        );
  if (twin)
    throw new PacemakerError(
      "conflict",
      `${id}: the constraint ${twin.id} in the cluster says the same already. Set resourceId to "${twin.id}" to take it ` +
        `over, or delete it ("pcs constraint delete ${twin.id}"). Nothing was changed.`,
    );
  const missing = missingFor(cib, declared);
  if (missing.length > 0)
    throw new PacemakerError(
      "conflict",
      `${id} names ${missing.join(", ")}, which the cluster's configuration does not hold. Nothing was changed.`,
    );
}

/** The differences between what is there and what is declared, in words; what is not declared, and not usual, is one. */
export function constraintDifferences(
  { element, kind }: Constraint,
  declared: DeclaredConstraint,
): string[] {
  const { rule, sets } = declared;
  const implied = usualBeside(kind, element.attributes);
  const foundRule = child(element, "rule");
  const foundSets = children(element, "resource_set");
  const others = element.children.filter(
    (one) =>
      one !== foundRule &&
      (one.name !== "resource_set" || "id-ref" in one.attributes),
  );
  const spell = (spelled: string | undefined) =>
    spelled === undefined ? "none" : `"${spelled}"`;
  const isSameRule =
    rule && foundRule ? saysRule(foundRule, rule.text) : rule === foundRule;
  const isSameSets =
    (sets ?? []).length === foundSets.length &&
    (sets ?? []).every((set, index) => isSameSet(foundSets[index]!, set));
  return [
    ...compare(
      // An order's score is an old way to say its kind.
      kind === "order" && "score" in element.attributes
        ? { ...implied, ...without(element.attributes, ["score"]) }
        : element.attributes,
      declared.attributes,
      implied,
      usualBeside(kind, declared.attributes),
    ),
    ...(isSameRule
      ? []
      : [
          `its rule is ${spell(foundRule && spellRule(foundRule))}, declared is ${spell(rule?.text)}`,
        ]),
    ...(rule && foundRule
      ? compare(foundRule.attributes, rule.attributes, {
          "boolean-op": foundRule.attributes["boolean-op"] ?? "and",
          role: "Started",
        }).map((line) => `rule: ${line}`)
      : []),
    ...(isSameSets
      ? []
      : [
          `its sets are ${foundSets.length > 0 ? foundSets.map(spellSet).join("; ") : "none"}, declared are ` +
            `${sets ? sets.map(spellDeclared).join("; ") : "none"}`,
        ]),
    ...others.map(
      ({ name }) => `it holds a further <${name}>, which cannot be declared`,
    ),
  ];
}

function without(values: Values, names: readonly string[]): Values {
  return Object.fromEntries(
    Object.entries(values).filter(([name]) => !names.includes(name)),
  );
}

function compare(
  found: Values,
  declared: Values,
  implied: Values,
  impliedByDeclared = implied,
): string[] {
  const names = new Set([...Object.keys(declared), ...Object.keys(found)]);
  names.delete("id");
  return [...names].flatMap((name) => {
    const actual = found[name] ?? implied[name];
    const wanted = declared[name] ?? impliedByDeclared[name];
    if (wanted !== undefined && sameAttribute(name, actual, wanted)) return [];
    return [
      `its ${name} is ${actual ?? "not set"}, declared is ${wanted ?? "none"}`,
    ];
  });
}

/** Whether two spellings of an attribute of a constraint mean the same. */
export function sameAttribute(
  name: string,
  found: string | undefined,
  declared: string,
): boolean {
  if (found === undefined) return false;
  if (found === declared) return true;
  if (name === "score") return parseScore(found) === parseScore(declared);
  if (name.endsWith("role")) return roleOf(found) === roleOf(declared);
  if (["symmetrical", "sequential", "require-all", "influence"].includes(name))
    return parseBoolean(found) === parseBoolean(declared);
  return (
    ["kind", "action", "first-action", "then-action"].includes(name) &&
    found.toLowerCase() === declared.toLowerCase()
  );
}

function isSameSet(found: XmlElement, declared: DeclaredSet): boolean {
  return (
    membersOf(found).join() === declared.resources.join() &&
    compare(found.attributes, declared.attributes, usualOfSet).length === 0
  );
}

function membersOf(set: XmlElement): string[] {
  return children(set, "resource_ref").map(
    ({ attributes }) => attributes.id ?? "",
  );
}

function spellSet(set: XmlElement): string {
  const attributes: Record<string, string> = { ...set.attributes };
  delete attributes.id;
  return spellDeclared({ resources: membersOf(set), attributes });
}

function spellDeclared({ resources, attributes }: DeclaredSet): string {
  return [
    ...resources,
    ...Object.entries(attributes).map(([name, value]) => `${name}=${value}`),
  ].join(" ");
}

/** The constraint as it shall stand in the configuration: what is declared, and what others have put beside it. */
function elementOf(
  cib: Cib,
  declared: DeclaredConstraint,
  previous: PreviousConstraint | undefined,
  found: Constraint | undefined,
): XmlElement {
  const { id, kind, rule, sets } = declared;
  const own = new Set(
    [...(found ? descendants(found.element) : [])].map(
      ({ attributes }) => attributes.id,
    ),
  );
  let others: Map<string, string> | undefined;
  const free = (wanted: string): string => {
    // Most constraints need no new id, and the copy is as large as the CIB.
    others ??= new Map([...cib.ids].filter(([one]) => !own.has(one)));
    const one = freeId({ ...cib, ids: others }, wanted);
    others.set(one, "");
    return one;
  };
  const words = wordsFor(cib);
  const unsaid = subjects[kind].filter(
    (name) => !(name in declared.attributes),
  );
  const attributes = merged(
    found?.element.attributes ?? { id },
    declared.attributes,
    Object.fromEntries([
      ...Object.entries(previous?.attributes ?? {}),
      ...unsaid.map((name) => [name, ""] as const),
    ]),
    words,
    (outcome) => usualBeside(kind, outcome),
  );
  return {
    name: `rsc_${kind}`,
    attributes,
    children: [
      ...rulesOf(rule, previous, found, id, free, words),
      ...setsOf(sets, previous, found, id, free, words),
      // A rule and a set that are not declared say what it is about, and are no additions to it.
      ...(found?.element.children ?? []).filter(
        ({ name }) => !["rule", "resource_set"].includes(name),
      ),
    ],
  };
}

/** By attribute: the one that says the same in another way. The schema takes no two of them. */
const otherWay: Values = {
  score: "score-attribute",
  "score-attribute": "score",
  kind: "score",
};

/** What is declared over what is there, without what was declared before and is no more. */
function merged(
  found: Values,
  declared: Values,
  previous: Values,
  words: (name: string, value: string) => string,
  impliedBy: (outcome: Values) => Values,
): Record<string, string> {
  const kept = Object.entries(found).filter(
    ([name]) => name in declared || !(name in previous),
  );
  const implied = impliedBy({ ...Object.fromEntries(kept), ...declared });
  const changed = Object.entries(declared).filter(
    ([name, value]) =>
      !sameAttribute(name, found[name] ?? implied[name], value) ||
      // One that is made says what is declared of it.
      Object.keys(found).length <= 1,
  );
  const replaced = changed.map(([name]) => otherWay[name] ?? "");
  return {
    ...without(Object.fromEntries(kept), replaced),
    ...Object.fromEntries(
      changed.map(([name, value]) => [name, words(name, value)]),
    ),
  };
}

/** The declared one in the place of what it was, among those that others have put beside it. */
function rulesOf(
  rule: DeclaredConstraint["rule"],
  previous: PreviousConstraint | undefined,
  found: Constraint | undefined,
  id: string,
  free: (wanted: string) => string,
  words: (name: string, value: string) => string,
): XmlElement[] {
  if (!rule) return [];
  // Where the change has been made already, it is what is declared now.
  const texts = [previous?.rule?.text ?? rule.text, rule.text];
  const before = ownRule(found?.element, texts);
  const ours = ruleOf(rule, previous, before, id, free, words);
  // Where it was taken over to be changed, all of it is ours.
  return before && previous?.rule
    ? children(found?.element, "rule").map((one) =>
        one === before ? ours : one,
      )
    : [ours];
}

/** Of several rules, the one that says what the first of the texts does that any says, or else the first rule. */
function ownRule(
  constraint: XmlElement | undefined,
  texts: readonly string[],
): XmlElement | undefined {
  const rules = children(constraint, "rule");
  const own = texts.flatMap(
    (text) => rules.find((one) => saysRule(one, text)) ?? [],
  );
  return own[0] ?? rules[0];
}

/** Whether a rule says what a text does. A text that was read from the cluster may be none that pcs takes. */
function saysRule(rule: XmlElement, text: string): boolean {
  // pcs's language has no word for a value that is a parameter's name.
  const isLiteral = [...descendants(rule)].every(({ attributes }) =>
    [undefined, "literal"].includes(attributes["value-source"]),
  );
  if (isLiteral && spellRule(rule) === text) return true;
  try {
    return sameRule(rule, parseRule(text));
  } catch {
    return false;
  }
}

function ruleOf(
  rule: NonNullable<DeclaredConstraint["rule"]>,
  previous: PreviousConstraint | undefined,
  before: XmlElement | undefined,
  id: string,
  free: (wanted: string) => string,
  words: (name: string, value: string) => string,
): XmlElement {
  const wanted = parseRule(rule.text);
  const isSame = before && saysRule(before, rule.text);
  const base = isSame ? before : withIds(wanted, `${id}-rule`, free);
  return {
    ...base,
    attributes: merged(
      isSame
        ? before.attributes
        : { ...before?.attributes, ...base.attributes },
      rule.attributes,
      previous?.rule?.attributes ?? {},
      words,
      () => ({}),
    ),
  };
}

/** Those declared, each in the place of the one that it was, and those that others have put among them. */
function setsOf(
  sets: readonly DeclaredSet[] = [],
  previous: PreviousConstraint | undefined,
  found: Constraint | undefined,
  id: string,
  free: (wanted: string) => string,
  words: (name: string, value: string) => string,
): XmlElement[] {
  if (sets.length === 0) return [];
  const there = children(found?.element, "resource_set");
  const known = paired(there, previous?.sets ?? []);
  // What was never declared of one that is taken over may be any of those that are there.
  const before = paired(
    previous?.sets ? known.filter((one) => one !== undefined) : there,
    sets,
  );
  const ours = sets.map((set, index) => {
    const one = before[index];
    const last = previous?.sets?.[known.indexOf(one)];
    const added = one
      ? membersOf(one).filter(
          (member) =>
            last !== undefined &&
            !last.resources.includes(member) &&
            !set.resources.includes(member),
        )
      : [];
    return {
      name: "resource_set",
      attributes: merged(
        one?.attributes ?? { id: free(`${id}_set`) },
        set.attributes,
        last?.attributes ?? {},
        words,
        () => (one ? usualOfSet : {}),
      ),
      children: among(set.resources, one ? membersOf(one) : [], added).map(
        (member) => ({
          name: "resource_ref",
          attributes: { id: member },
          children: [],
        }),
      ),
    };
  });
  // Where it was taken over to be changed, all of it is ours.
  const foreign = previous?.sets
    ? there.filter((one) => !known.includes(one))
    : [];
  const keyOf = ({ attributes }: XmlElement) =>
    attributes.id ?? attributes["id-ref"]!;
  const all = new Map([...ours, ...foreign].map((one) => [keyOf(one), one]));
  return among(ours.map(keyOf), there.map(keyOf), foreign.map(keyOf)).map(
    (one) => all.get(one)!,
  );
}

/** What is declared, and each of those that others have put there behind the one that it stands behind already. */
function among(
  declared: readonly string[],
  there: readonly string[],
  others: readonly string[],
): string[] {
  const all = [...declared];
  for (const one of there.filter((each) => others.includes(each))) {
    const before = there
      .slice(0, there.indexOf(one))
      .filter((each) => all.includes(each));
    all.splice(all.indexOf(before.at(-1) ?? "") + 1, 0, one);
  }
  return all;
}

/** For each declared set, the one in the configuration: the same, or else the first that is none of the others. */
export function paired(
  there: readonly XmlElement[],
  sets: readonly DeclaredSet[],
): (XmlElement | undefined)[] {
  const open = [...there];
  const take = (one: XmlElement | undefined) => {
    if (one) open.splice(open.indexOf(one), 1);
    return one;
  };
  const same = sets.map((set) => take(open.find((one) => isSameSet(one, set))));
  return same.map((one) => one ?? take(open[0]));
}

/** What is there of a declared constraint: as it was declared where it means the same, else as it is. */
export function readConstraint(
  { element, kind }: Constraint,
  declared: DeclaredConstraint,
): PreviousConstraint {
  const rule = declared.rule && ownRule(element, [declared.rule.text]);
  const sets = children(element, "resource_set");
  const there = paired(sets, declared.sets ?? []);
  return {
    attributes: readValues(
      element.attributes,
      declared.attributes,
      usualBeside(kind, element.attributes),
    ),
    ...(declared.rule && rule
      ? {
          rule: {
            text: saysRule(rule, declared.rule.text)
              ? declared.rule.text
              : spellRule(rule),
            attributes: readValues(rule.attributes, declared.rule.attributes, {
              role: "Started",
            }),
          },
        }
      : {}),
    ...(declared.sets
      ? {
          sets: declared.sets.flatMap((set, index) => {
            const one = there[index];
            if (!one) return [];
            return [
              {
                // What others have put beside is theirs.
                resources: membersOf(one).filter((member) =>
                  set.resources.includes(member),
                ),
                attributes: readValues(
                  one.attributes,
                  set.attributes,
                  usualOfSet,
                ),
              },
            ];
          }),
        }
      : {}),
  };
}

function readValues(
  found: Values,
  declared: Values,
  implied: Values,
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(declared).flatMap(([name, value]) => {
      const actual = found[name] ?? implied[name];
      if (actual === undefined) return [];
      return [[name, sameAttribute(name, actual, value) ? value : actual]];
    }),
  );
}
