/**
 * Holds are location constraints that the provider adds for the duration of a run. A hold keeps a resource from
 * starting or moving while a constraint of the program is missing or is being deleted. Its id names that constraint, so
 * a later run can finish the work of an interrupted run. See docs/decisions/0013-holds-during-deletes.md.
 */
import { createHash } from "node:crypto";
import { addConstraint, deleteByXPath, type PcsCommand } from "../pcs/commands";
import type { Cib } from "../model/cib";
import { holdIdPattern } from "../model/constraints";
import { roleNameTranslator } from "../model/cibEdits";
import { renderXml, type XmlElement } from "../model/xml";

/**
 * "deleting": the resource is about to be deleted, and the hold is removed with it.
 * "waiting": a dependency of the resource is being replaced, and the hold is removed when the constraint is written.
 */
export type HoldPurpose = "deleting" | "waiting";

export interface Hold {
  /** The id of the location constraint. */
  readonly id: string;
  readonly purpose: HoldPurpose;
  /** The id of the program's constraint that the hold stands in for. */
  readonly constraint: string;
  /** The primitive, group or clone that is held. */
  readonly resource: string;
}

export interface NewHold extends Omit<Hold, "id"> {
  /** The role that the hold applies to. Default: every role. */
  readonly role?: "Promoted" | undefined;
  /**
   * The dependency whose removal causes the hold. It keeps hold ids unique if one transaction removes several
   * dependencies.
   */
  readonly cause?: string;
  /** Whether a ban also keeps Pacemaker from probing the resource. */
  readonly preventsProbes?: boolean;
}

export function holdsIn({ constraints, memo }: Cib): readonly Hold[] {
  return memo(findHolds, constraints);
}

function findHolds(constraints: Cib["constraints"]): Hold[] {
  return constraints.flatMap(({ id, attributes }): Hold[] => {
    const [, purpose, constraint] = holdIdPattern.exec(id) ?? [];
    const resource = attributes.rsc;
    return constraint === undefined || resource === undefined
      ? []
      : [{ id, purpose: purpose as HoldPurpose, constraint, resource }];
  });
}

/**
 * Returns the ids of the constraints that Pulumi has deleted, but that stay in the CIB until their resources are
 * deleted.
 */
export function deferredConstraints(cib: Cib): ReadonlySet<string> {
  return cib.memo(findDeferredConstraints, cib);
}

function findDeferredConstraints(cib: Cib): Set<string> {
  const holds = holdsIn(cib).filter(({ purpose }) => purpose === "deleting");
  if (holds.length === 0) return new Set();
  const resourcesByConstraint = new Map(cib.references.map((reference) => [reference.id, reference.resources]));
  return new Set(
    holds
      .filter(({ constraint, resource }) => resourcesByConstraint.get(constraint)?.includes(resource))
      .map(({ constraint }) => constraint),
  );
}

/**
 * Returns the command that adds a hold by which a resource prefers `node`. The resource still fails over if that node
 * is lost.
 */
export function holdOnNode(cib: Cib, hold: NewHold, node: string): PcsCommand[] {
  const id = holdId(hold, `prefer ${node}`);
  return addUnlessPresent(cib, id, {
    name: "rsc_location",
    attributes: { id, rsc: hold.resource, ...roleAttribute(cib, hold), node, score: "INFINITY" },
    children: [],
  });
}

/** Returns the command that adds a hold which bans a resource from all nodes except `nodes`. */
export function holdBanningAllExcept(cib: Cib, hold: NewHold, nodes: readonly string[] = []): PcsCommand[] {
  const id = holdId(hold, hold.preventsProbes ? "hide" : "ban");
  const comparisons: Record<string, string>[] =
    nodes.length === 0 ? [{ operation: "defined" }] : nodes.map((value) => ({ operation: "ne", value }));
  const ruleId = id.replace(/^pulumi-/, "pulumi-rule-");
  const rule: XmlElement = {
    name: "rule",
    attributes: { id: ruleId, ...roleAttribute(cib, hold), score: "-INFINITY" },
    children: comparisons.map((comparison, index) => ({
      name: "expression",
      attributes: { id: `${ruleId}.${index}`, attribute: "#uname", ...comparison },
      children: [],
    })),
  };
  const attributes = { id, rsc: hold.resource, ...(hold.preventsProbes && { "resource-discovery": "never" }) };
  return addUnlessPresent(cib, id, { name: "rsc_location", attributes, children: [rule] });
}

export function removeHolds(holds: readonly Hold[]): PcsCommand[] {
  return holds.map(({ id }) => deleteByXPath(`//constraints/*[@id="${id}"]`));
}

/** Returns the "waiting" holds that must be removed when the given constraint is written or deleted. */
export function holdsWaitingFor(cib: Cib, constraint: string): Hold[] {
  return holdsIn(cib).filter((hold) => hold.purpose === "waiting" && hold.constraint === constraint);
}

/**
 * Returns the "waiting" holds on the resources that depend on a group. They are removed when the group has all its
 * members again.
 */
export function holdsWaitingForGroup(cib: Cib, group: string): Hold[] {
  const waiting = holdsIn(cib).filter(({ purpose }) => purpose === "waiting");
  return waiting.filter(
    ({ constraint, resource }) =>
      resource !== group && cib.references.some(({ id, resources }) => id === constraint && resources.includes(group)),
  );
}

function holdId({ purpose, constraint, resource, role, cause }: NewHold, effect: string): string {
  const digest = createHash("sha256")
    .update(JSON.stringify([resource, role, cause, effect]))
    .digest("hex");
  return `pulumi-${purpose}-${digest.slice(0, 8)}-${constraint}`;
}

function roleAttribute(cib: Cib, { role }: NewHold): Record<string, string> {
  return role === undefined ? {} : { role: roleNameTranslator(cib)("role", role) };
}

function addUnlessPresent(cib: Cib, id: string, element: XmlElement): PcsCommand[] {
  return cib.ids.has(id) ? [] : [addConstraint(renderXml(element))];
}
