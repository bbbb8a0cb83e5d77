/** An object of the cluster that is imported: Pulumi knows its id, and the plugin how to reach the cluster. */
import { objectsIn } from "../adopt";
import {
  isDeclaration,
  type Declaration,
  type Found,
  type Inputs,
} from "../adopt/declaration";
import { isSecret } from "../model/secrets";
import { namesOf } from "../adopt/select";
import { omit, plainValues } from "../adopt/spelling";
import { clusterOf } from "../cluster/nodes/nodeSet";
import { observeShared } from "../cluster/cibReader";
import type { Connection } from "../common/connection";
import { PacemakerError } from "../common/errors";
import type { Cib, Primitive } from "../model/cib";
import { shortAgent, shortName } from "../model/unit";
import type { Properties } from "../lifecycle/boundary";
import { asStrings } from "../lifecycle/schema";
import { kindNamed } from "../lifecycle/registry";
import { ofFiles } from "../preview/dryRun";
import { kindOf, typeOf } from "./typeTokens";
import { isObject, wrapped } from "./secrets";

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
    const unit = shortName(found.agent.slice("systemd:".length));
    return { ...member(found), unit };
  },
  Primitive(found) {
    if (found.agent.startsWith("stonith:")) return undefined;
    return {
      agent: shortAgent(found.agent),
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
  type: string,
  id: string,
  connection: Connection,
): Promise<Properties> {
  const kind = kindOf(type);
  if (ofFiles.includes(kind))
    throw new PacemakerError(
      "validation",
      `${id}: resources of the type ${type} cannot be imported. The nodes have its files, and the cluster's configuration does not ` +
        `name them. Write them into the program with the content that the nodes have: "pulumi up" takes them over.`,
    );
  const { cib } = await observeShared(clusterOf(connection));
  const primitive = cib.primitives.get(id);
  const inputs = primitive && primitives[type]?.(primitive);
  const found = inputs ? { id, inputs } : declarationOf(cib, type, id);
  return {
    ...kindNamed(kind)!.normalise({ ...found.inputs, resourceId: found.id }),
    ...outputs[type]?.(found.inputs),
    connection,
  };
}

/** One look at the cluster serves all that is imported at about the same time. */
const known = new WeakMap<Cib, readonly Found[]>();

/** @throws PacemakerError that says what the id is of, or which ids there are */
function declarationOf(
  cib: Cib,
  type: string,
  id: string,
): Pick<Declaration, "id" | "inputs"> {
  const all = known.get(cib) ?? Object.values(objectsIn(cib, new Map())).flat();
  known.set(cib, all);
  const named = all.filter((one) => namesOf(one).includes(id));
  const isWanted = (one: Found): one is Declaration =>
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
  named: readonly Found[],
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
  return isSecret(name, value, within) ? wrapped(value) : value;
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
  Object.keys(values).length > 0 ? plainValues(values) : undefined;
