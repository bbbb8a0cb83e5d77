/** Parses the constraints of a CIB, and recognizes temporary location constraints. */
import { child, type XmlElement } from "./xml";

/** A constraint in the CIB. */
export interface Constraint {
  readonly kind: "colocation" | "order" | "location" | "ticket";
  readonly id: string;
  /** All XML attributes of the constraint, including `id`. */
  readonly attributes: Readonly<Record<string, string>>;
  /** Whether the constraint has no child elements, such as resource sets or rules. */
  readonly isPlain: boolean;
  /** The constraint's complete XML element. */
  readonly element: XmlElement;
  /** Whether the CIB has `loweredScore` for now. `attributes` and `element` have the declared score, INFINITY. */
  readonly isLowered?: true;
}

/**
 * Stands in for INFINITY while the preferred node lacks files (engine/files/placement.ts). The leading "+0" tells it from a
 * score of 100000 that a user has set.
 */
export const loweredScore = "+0100000";

const kindsByElementName: Readonly<Record<string, Constraint["kind"]>> = {
  rsc_colocation: "colocation",
  rsc_order: "order",
  rsc_location: "location",
  rsc_ticket: "ticket",
};

/** Parses the constraints in a CIB's `<configuration>` element. */
export function parseConstraints(configuration: XmlElement): Constraint[] {
  return (child(configuration, "constraints")?.children ?? []).flatMap((element) => {
    const { name, attributes, children } = element;
    const kind = kindsByElementName[name];
    if (kind === undefined) return [];
    const constraint: Constraint = {
      kind,
      id: attributes.id ?? "",
      attributes,
      isPlain: children.length === 0,
      element,
    };
    if (kind !== "location" || attributes.score !== loweredScore) return constraint;
    const declared = { ...attributes, score: "INFINITY" };
    return { ...constraint, attributes: declared, element: { ...element, attributes: declared }, isLowered: true };
  });
}

/**
 * A temporary location constraint, such as a ban from `pcs resource move`. It is not part of the intended
 * configuration.
 */
export interface TemporaryConstraint {
  /** The creator of the constraint. */
  readonly by: "operator" | "DRBD" | "provider";
  /** The command that removes the constraint. Absent if only its creator should remove it. */
  readonly end?: string;
}

/** Recognizes a temporary location constraint by its id. Returns undefined for any other constraint. */
export function asTemporaryConstraint({ kind, id, attributes }: Constraint): TemporaryConstraint | undefined {
  if (kind !== "location") return undefined;
  if (/^cli-(ban|prefer)-/.test(id)) return { by: "operator", end: `pcs resource clear ${attributes.rsc}` };
  // crm_resource used this prefix for bans before Pacemaker 1.1.10. "pcs resource clear" does not remove them.
  if (id.startsWith("cli-standby-")) return { by: "operator", end: `pcs constraint delete ${id}` };
  // "pcs resource relocate run" removes its own constraints, unless it is interrupted.
  if (id.startsWith("pcs-relocate-")) return { by: "operator", end: "pcs resource relocate clear" };
  if (isHold(id) || id.startsWith(joiningBanPrefix)) return { by: "provider", end: `pcs constraint delete ${id}` };
  if (isCurrentFilesRule(id)) return { by: "provider" };
  return isDrbdFenceConstraint(id) ? { by: "DRBD" } : undefined;
}

/**
 * Matches the id of a hold (see holds.ts), which consists of its purpose, a digest, and the id of the constraint that
 * it stands in for.
 */
export const holdIdPattern = /^pulumi-(deleting|waiting)-[0-9a-f]{8}-(.+)$/;

/** The start of the id of a ban that keeps resources off a new node. See nodeSetup.ts. */
export const joiningBanPrefix = "pulumi-joining-";

/** The start of the id of the rule with which a stack prefers the nodes that have its files. See engine/files/placement.ts. */
export const currentFilesPrefix = "pulumi-current-";

export const isCurrentFilesRule = (id: string): boolean => id.startsWith(currentFilesPrefix);

export const isHold = (id: string): boolean => holdIdPattern.test(id);

/**
 * Whether a constraint id belongs to DRBD's fence handler. crm-fence-peer.sh adds the constraint when a peer's data is
 * outdated, and crm-unfence-peer.sh removes it after the resync.
 */
export const isDrbdFenceConstraint = (id: string): boolean => id.startsWith("drbd-fence-by-handler-");
