import { child, type XmlElement } from "./xml";

/** A constraint as the configuration has it. */
export interface Constraint {
  readonly kind: "colocation" | "order" | "location" | "ticket";
  readonly id: string;
  /** All of its attributes, the id among them. */
  readonly attributes: Readonly<Record<string, string>>;
  /** Whether its attributes are all of it: no sets, no rule. */
  readonly isPlain: boolean;
  /** All of it, as it is written down. */
  readonly element: XmlElement;
}

const kinds: Readonly<Record<string, Constraint["kind"]>> = {
  rsc_colocation: "colocation",
  rsc_order: "order",
  rsc_location: "location",
  rsc_ticket: "ticket",
};

/** @param configuration the CIB's `<configuration>` */
export function constraintsIn(configuration: XmlElement): Constraint[] {
  return (child(configuration, "constraints")?.children ?? []).flatMap(
    (element) => {
      const { name, attributes, children } = element;
      const kind = kinds[name];
      return kind === undefined
        ? []
        : [
            {
              kind,
              id: attributes.id ?? "",
              attributes,
              isPlain: children.length === 0,
              element,
            },
          ];
    },
  );
}

/** A location constraint that somebody has made for a time: it says nothing of what is wanted in the long run. */
export interface Temporary {
  readonly by: "operator" | "DRBD" | "provider";
  /** The command that ends it; DRBD ends its own. */
  readonly end?: string;
}

/** What it is, if it is one: their ids tell. */
export function temporary({
  kind,
  id,
  attributes,
}: Constraint): Temporary | undefined {
  if (kind !== "location") return undefined;
  if (/^cli-(ban|prefer)-/.test(id))
    return { by: "operator", end: `pcs resource clear ${attributes.rsc}` };
  // The bans of crm_resource before Pacemaker 1.1.10: "clear" does not find these.
  if (id.startsWith("cli-standby-"))
    return { by: "operator", end: `pcs constraint delete ${id}` };
  // "pcs resource relocate run" takes its own away, unless it is interrupted.
  if (id.startsWith("pcs-relocate-"))
    return { by: "operator", end: "pcs resource relocate clear" };
  if (isHold(id)) return { by: "provider", end: `pcs constraint delete ${id}` };
  return isOfDrbd(id) ? { by: "DRBD" } : undefined;
}

/** The id of a hold (see holds.ts): its purpose, a digest, and the id of the constraint that it stands in for. */
export const holdIdPattern = /^pulumi-(deleting|waiting)-[0-9a-f]{8}-(.+)$/;

export const isHold = (id: string): boolean => holdIdPattern.test(id);

/** Made by crm-fence-peer.sh where the data are outdated, and taken away by crm-unfence-peer.sh once they are not. */
export const isOfDrbd = (id: string): boolean =>
  id.startsWith("drbd-fence-by-handler-");
