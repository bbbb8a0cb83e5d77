/** Derives from the marks of outdated nodes the scores with which each stack prefers the other nodes. */
import { isDeepStrictEqual } from "node:util";
import { groupEntries } from "../../common/groups";
import { nodesNotOptedIn } from "../../inspect/diagnosis/causes/location";
import {
  exemptAttribute,
  outdatedAttribute,
  planOutdatedMarks,
  type OutdatedMark,
} from "../../pacemaker/marks/outdated";
import { objectMark, ownerOf } from "../../pacemaker/marks/owner";
import { type Cib, type Primitive, withContainers } from "../../pacemaker/model/cib";
import {
  asTemporaryConstraint,
  currentFilesPrefix,
  isCurrentFilesRule,
  loweredScore,
} from "../../pacemaker/model/constraints";
import { findHotStandby } from "../../pacemaker/model/hotStandby";
import { parsePlacement, type Placement } from "../../pacemaker/model/placement";
import { infinityScore, parseScore } from "../../pacemaker/model/values";
import { parseXml, renderXml, type XmlElement } from "../../pacemaker/model/xml";
import { addConstraint, deleteByXPath, replaceConstraint, type PcsCommand } from "../../pacemaker/pcs/commands";
import type { Stack, StackFinder } from "../lifecycle/service";

/**
 * Current nodes gain this score, because Pacemaker runs nothing on a node with a negative one. Sums must stay below
 * INFINITY, so that stickiness and preferences still choose among the current nodes.
 */
const currentScore = 400_000;

/** Whether the CIB has scores that follow the marks. */
export const hasDerivedScores = ({ constraints }: Cib): boolean =>
  constraints.some(({ id, isLowered }) => isLowered || isCurrentFilesRule(id));

/** Returns the commands after which the CIB has these marks, and the scores that follow from them. */
export function planOutdatedNodes(
  stacks: StackFinder,
  { cib, fullXml }: { readonly cib: Cib; readonly fullXml: string },
  desired: readonly OutdatedMark[],
): PcsCommand[] {
  const marks = desired.filter((mark) => cib.nodes.includes(mark.node) && isNeeded(stacks, cib, mark));
  if (marks.length === 0 && !hasDerivedScores(cib)) return planOutdatedMarks(cib, []);
  const placement = parsePlacement(fullXml);
  const marksByAddress = groupEntries(
    marks.flatMap((mark) =>
      stacks
        .findReadingStacks(cib, mark.readers)
        .map((stack): [Primitive, OutdatedMark] => [leadingAddress(cib, stack), mark]),
    ),
  );
  const rules = [...marksByAddress].map(([address, own]) => currentFilesRule(placement, address, own));
  const isExempt = ({ node, key }: OutdatedMark): boolean =>
    placement.nodes.some(({ name, attributes }) => name === node && attributes.has(exemptAttribute(key)));
  const binding = marks.filter((mark) => !isExempt(mark));
  return [
    ...planOutdatedMarks(cib, marks),
    ...planRules(stacks, cib, rules, marks),
    ...planLoweredPreferences(stacks, cib, binding),
  ];
}

/** A node that is left out of the connection needs no files if a lasting ban keeps their reader off it. */
function isNeeded(stacks: StackFinder, cib: Cib, { node, reason, readers }: OutdatedMark): boolean {
  if (reason !== "unlisted") return true;
  const parts = [
    ...stacks.findReaders(cib, readers),
    ...stacks.findReadingStacks(cib, readers).flatMap((one) => one.addresses),
  ];
  const ids = parts.flatMap(withContainers);
  return !cib.constraints
    .filter((constraint) => !asTemporaryConstraint(constraint))
    .map(({ attributes }) => attributes)
    .some((ban) => ban.node === node && ids.includes(ban.rsc ?? "") && parseScore(ban.score) === -infinityScore);
}

function leadingAddress(cib: Cib, { service, addresses }: Stack): Primitive {
  return cib.primitives.get(findHotStandby(cib, service.id)?.addresses[0] ?? "") ?? addresses[0]!;
}

/**
 * The constraint has a pattern, so that it neither blocks nor follows the delete in a replacement. Pacemaker matches
 * patterns against top-level resources only: the group in cold standby, and the address in hot standby.
 */
function currentFilesRule(placement: Placement, address: Primitive, marks: readonly OutdatedMark[]): XmlElement {
  const id = `${currentFilesPrefix}${address.id}`;
  let count = 0;
  const element = (name: string, attributes: Record<string, string>, ...children: XmlElement[]): XmlElement => ({
    name,
    attributes: { id: `${id}.${++count}`, ...attributes },
    children,
  });
  const hasFiles = [...new Set(marks.map(({ key }) => key))]
    .sort()
    .map((key) =>
      element(
        "rule",
        { "boolean-op": "or", score: "0" },
        element("expression", { attribute: outdatedAttribute(key), operation: "not_defined" }),
        element("expression", { attribute: exemptAttribute(key), operation: "defined" }),
      ),
    );
  const ids = withContainers(address);
  // In an opt-in cluster, any score would open a node to the address.
  const isOpen = nodesNotOptedIn({ placement, now: Date.now() }, ids).map((value) =>
    element("expression", { attribute: "#uname", operation: "ne", value }),
  );
  return element(
    "rsc_location",
    { id, "rsc-pattern": `^(${ids.join("|").replaceAll(".", "[.]")})$` },
    element("rule", { "boolean-op": "and", score: String(currentScore) }, ...hasFiles, ...isOpen),
  );
}

/** A rule outlasts its stack for as long as one of its marks does, because a replacement takes the stack apart. */
function planRules(
  stacks: StackFinder,
  cib: Cib,
  rules: readonly XmlElement[],
  marks: readonly OutdatedMark[],
): PcsCommand[] {
  const awaited = marks.filter(({ readers }) => stacks.findReadingStacks(cib, readers).length === 0);
  const isAwaited = ({ attributes, children }: XmlElement): boolean =>
    awaited.some(({ key }) => attributes.attribute === outdatedAttribute(key)) || children.some(isAwaited);
  const existing = cib.constraints.filter(({ id }) => isCurrentFilesRule(id));
  return [
    ...existing
      .filter(({ id, element }) => !isAwaited(element) && !rules.some(({ attributes }) => attributes.id === id))
      .map(({ id }) => deleteByXPath(`//constraints/*[@id="${id}"]`)),
    ...rules.flatMap((rule) => {
      const xml = renderXml(rule);
      const found = existing.find(({ id }) => id === rule.attributes.id);
      if (!found) return [addConstraint(xml)];
      return isDeepStrictEqual(found.element, parseXml(xml)) ? [] : [replaceConstraint(found.id, xml)];
    }),
  ];
}

/**
 * No score outweighs INFINITY, which is the default of `prefers`. Such a preference for an outdated node is therefore
 * lowered while the mark lasts. An operator's constraints have no owner mark, and stay as they are.
 */
function planLoweredPreferences(stacks: StackFinder, cib: Cib, marks: readonly OutdatedMark[]): PcsCommand[] {
  const idsByNode = groupEntries(
    marks.flatMap(({ node, readers }) =>
      stacks
        .findReadingStacks(cib, readers)
        .flatMap(({ addresses }) => addresses)
        .flatMap((address) => [...withContainers(address), ...(cib.groups.get(address.group ?? "")?.members ?? [])])
        .map((id): [string, string] => [node, id]),
    ),
  );
  return cib.constraints.flatMap(({ id, attributes, element, isLowered = false }) => {
    const mustYield =
      idsByNode.get(attributes.node ?? "")?.includes(attributes.rsc ?? "") === true &&
      parseScore(attributes.score) === infinityScore &&
      ownerOf(cib, objectMark(id)) !== undefined;
    if (mustYield === isLowered) return [];
    const score = mustYield ? loweredScore : "INFINITY";
    return [replaceConstraint(id, renderXml({ ...element, attributes: { ...attributes, score } }))];
  });
}
