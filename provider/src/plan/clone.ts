/** A clone as it is declared against the one that is there. */
import { PacemakerError } from "../common/errors";
import { contentOf, tagOf, type Cib } from "../model/cib";
import { stagedMark, unstage } from "../model/staging";
import { forget, leaveTags, takeOutOfClone } from "../model/removal";
import { parentProblem } from "../model/unsupported";
import { released, waitingMark } from "../model/waitingMark";
import { setAttributes, setMarks } from "../model/cibEdits";
import { sameValue } from "../model/values";
import { indexBy, indexById, type Lookup } from "../model/lookup";
import { renamed } from "../model/references";
import type { Constraint } from "../model/constraints";
import { child, descendants, renderXml } from "../model/xml";
import {
  cloneResource,
  replaceConstraint,
  setMeta,
  type PcsCommand,
} from "../pcs/commands";
import { assign } from "./primitive";

/** A clone as a program declares it. */
export interface DeclaredClone {
  readonly id: string;
  /** The primitive or the group of which it makes instances. */
  readonly content: string;
  readonly meta: Readonly<Record<string, string>>;
}

/**
 * What is to be done so that the clone is as declared, and what waits for it, and for nothing else, starts.
 *
 * @param previous what was declared before; undefined when the program declares it for the first time, and then one
 *   that exists is taken over only if it is the same
 * @param awaited what the program puts on it or its content, and that is not there yet
 * @param isOwn whether the program declares a constraint: of these, none goes on naming the content, see plan/constraint.ts
 * @throws PacemakerError (conflict) when the id or the content is taken by something else
 */
export function planClone(
  cib: Cib,
  declared: DeclaredClone,
  previous: Pick<DeclaredClone, "meta"> | undefined,
  awaited: readonly string[] = [],
  isOwn: (constraint: string) => boolean = () => false,
): PcsCommand[] {
  const { id, content, meta } = declared;
  const found = cib.clones.get(id);
  refuseClone(cib, declared, previous !== undefined);
  const changed = assign(found?.meta ?? {}, meta, previous?.meta);
  const left = awaited.filter((one) => one !== id);
  // What an earlier clone of the same content has left behind waits for that one.
  const stranded = contentOf(cib, content).filter((one) => {
    const mark = cib.primitives.get(one)?.meta[stagedMark];
    return (
      mark !== undefined &&
      !mark.split(",").some((part) => cib.groups.has(part))
    );
  });
  // If constraints are still missing, the content must wait for those, because the earlier clone never comes back.
  const remarked = stranded.flatMap((one) => {
    const primitive = cib.primitives.get(one)!;
    const marks = primitive.meta[stagedMark]!.split(",");
    return left.every((missing) => marks.includes(missing))
      ? []
      : [setMarks(cib, primitive, { [stagedMark]: waitingMark(left) })];
  });
  return [
    ...(found
      ? setAttributes(cib, found, "meta_attributes", changed)
      : [
          cloneResource(content, id),
          ...(Object.keys(changed).length > 0 ? [setMeta(id, changed)] : []),
        ]),
    // When pcs makes the clone, it renames the content in all constraints except tickets and those with sets.
    ...renaming(
      cib,
      (one) => isOwn(one) && (found !== undefined || isLeftByPcs(cib, one)),
      content,
      id,
    ),
    ...released(cib, id),
    ...(left.length === 0 ? unstage(stranded) : remarked),
  ];
}

function isLeftByPcs({ constraints, memo }: Cib, id: string): boolean {
  const [found] = memo(indexById<Constraint>, constraints)([id]);
  return found?.kind === "ticket" || !!child(found?.element, "resource_set");
}

/**
 * Takes the clone away, and leaves what it was of as it stands.
 *
 * @param isOwn whether the program still declares a constraint: it is on the content then
 */
export function planNoClone(
  cib: Cib,
  id: string,
  isOwn: (constraint: string) => boolean = () => false,
): PcsCommand[] {
  const found = cib.clones.get(id);
  return found
    ? [
        ...leaveTags(cib, id),
        ...renaming(cib, isOwn, id, found.content),
        ...forget(id),
        ...takeOutOfClone(cib, found),
      ]
    : [];
}

/** Has constraints name something else. */
export function renaming(
  { constraints, memo }: Pick<Cib, "constraints" | "memo">,
  isMeant: (constraint: string) => boolean,
  from: string,
  to: string,
): PcsCommand[] {
  return memo(
    indexByValue,
    constraints,
  )([from])
    .filter(({ id }) => isMeant(id))
    .flatMap(({ id, element }) => {
      const text = renderXml(
        renamed(element, (name) => (name === from ? to : name)),
      );
      return text === renderXml(element) ? [] : [replaceConstraint(id, text)];
    });
}

/** Finds constraints by the value of any attribute in them. */
function indexByValue(
  constraints: Cib["constraints"],
): Lookup<Cib["constraints"][number]> {
  return indexBy(constraints, ({ element }) =>
    [element, ...descendants(element)].flatMap(({ attributes }) =>
      Object.values(attributes),
    ),
  );
}

/** What holds of a clone that does not say it. */
const usual: Readonly<Record<string, string>> = {
  promotable: "false",
  "globally-unique": "false",
};

/**
 * Looks whether the configuration forbids the clone.
 *
 * @param isKnown whether it was declared before, or is to be changed to what is declared
 * @param isToBeMade whether what it is of may still be about to be made
 * @throws PacemakerError (conflict) that lists why
 */
export function refuseClone(
  cib: Cib,
  { id, content, meta }: DeclaredClone,
  isKnown: boolean,
  isToBeMade = false,
): void {
  const found = cib.clones.get(id);
  const taken = cib.ids.get(id);
  const object = cib.primitives.get(content) ?? cib.groups.get(content);
  const group = cib.primitives.get(content)?.group;
  const isHeld = object?.parent && object.parent.id !== id;
  const isFixed = (name: string) =>
    name === "promotable" && found !== undefined && tagOf(found) === "master";
  const different = Object.entries(meta).filter(
    ([name, value]) =>
      !sameValue(name, found?.meta[name] ?? usual[name], value),
  );
  const problems = [
    ...(!found && taken !== undefined
      ? [`the cluster's configuration uses this id already, for a <${taken}>`]
      : []),
    ...(found && found.content !== content
      ? [
          `the clone ${id} holds ${found.content}, declared is ${content}: give it another resourceId`,
        ]
      : []),
    ...(!object && !isToBeMade
      ? [
          `${content} is no resource and no group of the cluster's configuration`,
        ]
      : []),
    ...(isHeld ? [parentProblem(object) ?? ""] : []),
    ...(group !== undefined
      ? [`${content} is a member of the group ${group}: clone the group`]
      : []),
    ...different
      .filter(([name]) => isFixed(name))
      .map(
        () =>
          `it is a <master>, as old configurations have it, which is always promotable: declare promotable as true`,
      ),
    ...(found && !isKnown
      ? different
          .filter(([name]) => !isFixed(name))
          .map(
            ([name, value]) =>
              `its ${name} is ${found.meta[name] ?? "not set"}, declared is ${value} (adopt: "update" changes it)`,
          )
      : []),
    // What makes it another kind of clone is not taken over by silence.
    ...(found && !isKnown
      ? ["promotable", "globally-unique"]
          .filter(
            (name) =>
              !(name in meta) &&
              found.meta[name] !== undefined &&
              !sameValue(name, found.meta[name], "false"),
          )
          .map((name) => `its ${name} is ${found.meta[name]}, declared is none`)
      : []),
  ];
  if (problems.length > 0)
    throw new PacemakerError(
      "conflict",
      `${id} cannot be the clone that is declared:\n${problems.map((line) => `- ${line}`).join("\n")}\nNothing was changed.`,
    );
}
