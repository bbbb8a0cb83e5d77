/** The programs that the stacks run. All of them use the same few ids, so that they meet in a cluster. */
import type { Connection } from "../../../provider/src/common/connection";
import type { Properties } from "../../../provider/src/engine/manifest/inputs";

export const kinds = ["address", "service", "group", "constraint", "defaults", "properties"] as const;
export type Kind = (typeof kinds)[number];

/** What a program declares for one cluster. */
export interface Content {
  readonly kinds: readonly Kind[];
  /** The kinds that have their second set of values. */
  readonly varied: readonly Kind[];
  /** A change of it replaces the address. */
  readonly addressId: "ip" | "vip";
  readonly adopts: boolean;
}

/** A program has two parts. "main" uses the stack's configured connection, and "extra" has one of its own. */
export type PartName = "main" | "extra";

export interface Part extends Content {
  readonly site: number;
  readonly network: number;
  /** A part of the names of its resources, which a rename changes. */
  readonly generation: number;
  /** The earlier generations for which the resources have aliases. */
  readonly aliases: readonly number[];
}

/** An object in one cluster. */
export interface Place {
  readonly site: number;
  readonly id: string;
}

export interface Declared {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly part: PartName;
  readonly kind: Kind;
  readonly type: string;
  readonly inputs: Properties & { connection: Connection; resourceId: string };
  readonly dependencies: readonly string[];
  /** The objects that it stands for. */
  readonly places: readonly Place[];
}

export const propertyNames = ["batch-limit", "migration-limit"];

/** Returns the resources of a part, each after those that it depends on. */
export function declarationsOf(partName: PartName, part: Part, connection: Connection): Declared[] {
  const has = (kind: Kind): boolean => part.kinds.includes(kind);
  const choose = <Value>(kind: Kind, first: Value, second: Value): Value =>
    part.varied.includes(kind) ? second : first;
  const nameOf = (kind: Kind, generation = part.generation): string => `${partName}-${kind}-${generation}`;
  const declare = (kind: Kind, type: string, resourceId: string, inputs: Properties, after: Kind[] = []): Declared => ({
    name: nameOf(kind),
    aliases: part.aliases.map((generation) => nameOf(kind, generation)),
    part: partName,
    kind,
    type,
    inputs: { connection, resourceId, ...inputs, ...(part.adopts && { adopt: "update" }) },
    dependencies: after.map((other) => nameOf(other)),
    places: (inputs.properties ? Object.keys(inputs.properties) : [resourceId]).map((id) => ({ site: part.site, id })),
  });

  const primitives = (["address", "service"] as const).filter(has);
  const ids = primitives.map((kind) => (kind === "address" ? part.addressId : "web"));
  const isGrouped = has("group") && primitives.length > 0;
  const member = isGrouped ? { group: "site" } : {};
  const ip = choose("address", "192.0.2.31", "192.0.2.32");
  const members = choose("group", ids, [...ids].reverse());
  const location = { resource: isGrouped ? "site" : ids[0], node: "node-01", score: choose("constraint", 50, 100) };
  const values = { "resource-stickiness": choose("defaults", 100, 200) };
  const properties = choose<object>("properties", { "batch-limit": 10 }, { "batch-limit": 20, "migration-limit": 2 });
  return [
    declare("address", "floatingIp", part.addressId, { ip, cidrNetmask: 24, ...member }),
    declare("service", "systemdResource", "web", {
      unit: "nginx",
      monitorInterval: choose("service", "30s", "10s"),
      ...member,
    }),
    ...(isGrouped ? [declare("group", "resourceGroup", "site", { members }, primitives)] : []),
    ...(primitives.length > 0
      ? [
          declare(
            "constraint",
            "locationConstraint",
            "prefer",
            location,
            isGrouped ? ["group"] : primitives.slice(0, 1),
          ),
        ]
      : []),
    declare("defaults", "resourceDefaults", "sticky", { values }),
    declare("properties", "clusterProperties", "tuning", { properties }),
  ].filter(({ kind }) => has(kind));
}
