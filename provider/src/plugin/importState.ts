/** An object of the cluster that is imported: Pulumi knows its id, and the plugin how to reach the cluster. */
import { convertObjects } from "../adopt";
import {
  isDeclaration,
  type Declaration,
  type ConvertedObject,
  type Inputs,
} from "../adopt/declaration";
import { isSecretInput } from "../model/secrets";
import { selectableNames } from "../adopt/select";
import { omit, toTypedValues } from "../adopt/spelling";
import { observeShared } from "../cluster/cibReader";
import { PacemakerError } from "../common/errors";
import type { Cib, Primitive } from "../model/cib";
import { shortAgentName, shortUnitName } from "../model/unit";
import { asStrings } from "../lifecycle/schema";
import { kindOf, typeOf, resourceTypeFor } from "./typeTokens";
import { isObject, wrapped } from "./secrets";
import type { Properties } from "../lifecycle/resourceType";
import type { ClusterSession } from "../session/clusterSession";

type Values = Readonly<Record<string, string>>;

/** By the class that a person chooses for a primitive: what it would be declared as; undefined where it is none of these. */
const primitives: Readonly<
  Record<string, (found: Primitive) => Inputs | undefined>
> = {
  FloatingIp(found) {
    if (found.agent !== "ocf:heartbeat:IPaddr2") return undefined;
    const { ip, cidr_netmask: netmask, nic, ...options } = found.options;
    void [netmask, nic]; // which are read with the rest of the state
    return { ...member(found), ip, options: unlessEmpty(options) };
  },
  SystemdResource(found) {
    if (!found.agent.startsWith("systemd:")) return undefined;
    const unit = shortUnitName(found.agent.slice("systemd:".length));
    return { ...member(found), unit };
  },
  Primitive(found) {
    if (found.agent.startsWith("stonith:")) return undefined;
    return {
      agent: shortAgentName(found.agent),
      group: found.group,
      meta: metaOf(found.meta),
      options: unlessEmpty(found.options),
      // No operations: pcs has written the agent's own there, and a program that names none leaves them alone.
    };
  },
};

/** What the state holds beside the inputs, of settings: what is taken over stays as it is when it is declared no more. */
const outputs: Readonly<Record<string, (inputs: Settings) => Properties>> = {
  ClusterProperties: ({ properties }) => ({ before: asStrings(properties) }),
  ColocationConstraint: importedConstraint,
  LocationConstraint: importedConstraint,
  OrderConstraint: importedConstraint,
  TicketConstraint: importedConstraint,
  ResourceDefaults: beforeOfDefaults,
  OperationDefaults: beforeOfDefaults,
  NodeAttributes: ({ attributes, utilization }) => ({
    before: {
      attributes: asStrings(attributes),
      utilization: asStrings(utilization),
    },
  }),
};

type Given = Parameters<typeof asStrings>[0];
type Settings = Partial<
  Record<"properties" | "values" | "attributes" | "utilization", Given>
> & { readonly rule?: string };

/** An import cannot know which of a constraint's resources the program owns: see resources/constraintOwnership.ts. */
function importedConstraint(): Properties {
  return { isImported: true };
}

function beforeOfDefaults({ values, rule }: Settings): Properties {
  return { before: asStrings(values), spelledRule: rule };
}

/**
 * The state that a program would have that declares an object as it is.
 *
 * @param type the end of its type token
 * @throws PacemakerError where the cluster has no such object: Pulumi would tell the user to update the plugin
 */
export async function stateOfFound(
  session: ClusterSession,
  type: string,
  id: string,
): Promise<Properties> {
  const { traits, normalize } = resourceTypeFor(type).type;
  if (traits.managesFiles)
    throw new PacemakerError(
      "validation",
      `${id}: resources of the type ${type} cannot be imported. The nodes have its files, and the cluster's configuration does not ` +
        `name them. Write them into the program with the content that the nodes have: "pulumi up" takes them over.`,
    );
  const { cib } = await observeShared(session);
  const primitive = cib.primitives.get(id);
  const inputs = primitive && primitives[type]?.(primitive);
  const found = inputs ? { id, inputs } : declarationOf(cib, type, id);
  return {
    ...normalize({ ...found.inputs, resourceId: found.id }),
    ...outputs[type]?.(found.inputs),
    connection: session.connection,
  };
}

/** @throws PacemakerError that says what the id is of, or which ids there are */
function declarationOf(
  cib: Cib,
  type: string,
  id: string,
): Pick<Declaration, "id" | "inputs"> {
  const all = cib.memo(listObjects, cib);
  const named = all.filter((one) => selectableNames(one).includes(id));
  const isWanted = (one: ConvertedObject): one is Declaration =>
    isDeclaration(one) && one.kind === kindOf(type);
  const [found, ...others] = named.filter(isWanted);
  if (!found || others.length > 0)
    throw new PacemakerError(
      "validation",
      found
        ? `${type} ${id} is in the cluster's configuration more than once. A program declares one: take the others out there.`
        : whyNone(type, id, named, all.filter(isWanted)),
    );
  // The agent's own operations stand there too: as of a Primitive, they are left alone.
  return { id: found.id, inputs: omit(found.inputs, "operations") };
}

/** @param named what has the id, and is not of the type */
function whyNone(
  type: string,
  id: string,
  named: readonly ConvertedObject[],
  wanted: readonly Declaration[],
): string {
  const what = `${type} ${id}`;
  const other = named[0];
  if (!other) {
    const ids = wanted.map((one) => one.id).join(", ");
    return `the cluster's configuration has no ${what}. What it has of that type: ${ids || "nothing"}.`;
  }
  if (!isDeclaration(other))
    return `${what} cannot be declared by a program. ${other.id} ${other.why}.`;
  const own = typeOf(other.kind);
  return `${id} is no ${type}, but a resource of the type ${own}. So it can be imported: pulumi import pacemaker:index:${own} NAME ${id}`;
}

/** The same with all marked that may be a secret: what a program would take from the stack's configuration. */
export function withSecrets(
  value: unknown,
  name = "",
  within?: string,
): unknown {
  if (Array.isArray(value))
    return value.map((one) => withSecrets(one, name, within));
  if (isObject(value))
    return Object.fromEntries(
      Object.entries(value).map(([key, one]) => [
        key,
        withSecrets(one, key, name),
      ]),
    );
  return isSecretInput(name, value, within) ? wrapped(value) : value;
}

const member = ({ group, meta }: Primitive): Inputs => ({
  group,
  meta: metaOf(meta),
  monitorInterval: "",
});

/** What Pacemaker runs is the operator's to say; the rest of ours are marks. */
const metaOf = (meta: Values): Inputs | undefined =>
  unlessEmpty(
    Object.fromEntries(
      Object.entries(meta).filter(
        ([name]) => name !== "target-role" && !name.startsWith("pulumi-"),
      ),
    ),
  );

const unlessEmpty = (values: Values): Inputs | undefined =>
  Object.keys(values).length > 0 ? toTypedValues(values) : undefined;

const listObjects = (cib: Cib): readonly ConvertedObject[] =>
  Object.values(convertObjects(cib, new Map())).flat();
