/**
 * Builds the state of an imported resource from the CIB. Pulumi supplies only the id; the connection comes from the
 * provider's configuration.
 */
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
import {
  classNameToTypeName,
  typeNameToClassName,
  resourceTypeFor,
} from "./typeTokens";
import { isObject, wrapSecret } from "./secrets";
import type { Properties } from "../lifecycle/resourceType";
import type { ClusterSession } from "../session/clusterSession";

type Values = Readonly<Record<string, string>>;

/**
 * By class name: converts a primitive to the inputs of that class, or returns undefined if the class cannot manage its
 * agent.
 */
const primitiveConverters: Readonly<
  Record<string, (primitive: Primitive) => Inputs | undefined>
> = {
  FloatingIp(primitive) {
    if (primitive.agent !== "ocf:heartbeat:IPaddr2") return undefined;
    const { ip, cidr_netmask: netmask, nic, ...options } = primitive.options;
    void [netmask, nic]; // `read` fills in these two inputs.
    return {
      ...memberInputs(primitive),
      ip,
      options: toInputUnlessEmpty(options),
    };
  },
  SystemdResource(primitive) {
    if (!primitive.agent.startsWith("systemd:")) return undefined;
    const unit = shortUnitName(primitive.agent.slice("systemd:".length));
    return { ...memberInputs(primitive), unit };
  },
  Primitive(primitive) {
    if (primitive.agent.startsWith("stonith:")) return undefined;
    return {
      agent: shortAgentName(primitive.agent),
      group: primitive.group,
      meta: declarableMeta(primitive.meta),
      options: toInputUnlessEmpty(primitive.options),
      // `operations` is omitted: pcs has written the agent's defaults to the CIB, and undeclared operations are left
      // unchanged.
    };
  },
};

/**
 * By class name: returns the state fields that an import needs besides the inputs. For settings, `before` records the
 * imported values as the originals, so that a delete leaves them unchanged.
 */
const extraStateFields: Readonly<
  Record<string, (inputs: Settings) => Properties>
> = {
  ClusterProperties: ({ properties }) => ({ before: asStrings(properties) }),
  ColocationConstraint: importedConstraint,
  LocationConstraint: importedConstraint,
  OrderConstraint: importedConstraint,
  TicketConstraint: importedConstraint,
  ResourceDefaults: importedDefaults,
  OperationDefaults: importedDefaults,
  NodeAttributes: ({ attributes, utilization }) => ({
    before: {
      attributes: asStrings(attributes),
      utilization: asStrings(utilization),
    },
  }),
};

type AttributeValues = Parameters<typeof asStrings>[0];
type Settings = Partial<
  Record<
    "properties" | "values" | "attributes" | "utilization",
    AttributeValues
  >
> & { readonly rule?: string };

/**
 * Marks a constraint as imported, because an import cannot know which of its resources the program owns. See
 * resources/constraints/ownership.ts.
 */
function importedConstraint(): Properties {
  return { isImported: true };
}

function importedDefaults({ values, rule }: Settings): Properties {
  return { before: asStrings(values), spelledRule: rule };
}

/**
 * Returns the state of a resource that declares the CIB object exactly as it is.
 *
 * @param className the last part of the type token, such as "FloatingIp"
 * @throws PacemakerError if the cluster has no such object. With an empty result, Pulumi would tell the user to update
 *   the plugin.
 */
export async function readImportedState(
  session: ClusterSession,
  className: string,
  id: string,
): Promise<Properties> {
  const { traits, normalize } = resourceTypeFor(className).type;
  if (traits.managesFiles)
    throw new PacemakerError(
      "validation",
      `${id}: resources of the type ${className} cannot be imported. Their files are on the nodes, and the cluster's configuration does not ` +
        `list them. Declare the files in the program with the content that they have on the nodes, and "pulumi up" adopts them.`,
    );
  const { cib } = await observeShared(session);
  const primitive = cib.primitives.get(id);
  const inputs = primitive && primitiveConverters[className]?.(primitive);
  const declaration = inputs
    ? { id, inputs }
    : findDeclaration(cib, className, id);
  return {
    ...normalize({ ...declaration.inputs, resourceId: declaration.id }),
    ...extraStateFields[className]?.(declaration.inputs),
    connection: session.connection,
  };
}

/**
 * Returns the declaration that `adopt` would write for the object with this class and id.
 *
 * @throws PacemakerError unless exactly one object matches.
 */
function findDeclaration(
  cib: Cib,
  className: string,
  id: string,
): Pick<Declaration, "id" | "inputs"> {
  const objects = cib.memo(listObjects, cib);
  const objectsWithId = objects.filter((object) =>
    selectableNames(object).includes(id),
  );
  const hasRequestedType = (object: ConvertedObject): object is Declaration =>
    isDeclaration(object) && object.kind === classNameToTypeName(className);
  const [match, ...others] = objectsWithId.filter(hasRequestedType);
  if (!match || others.length > 0)
    throw new PacemakerError(
      "validation",
      match
        ? `${className} ${id} is in the cluster's configuration more than once. A program can declare only one: remove the duplicates from the cluster.`
        : formatNotFound(
            className,
            id,
            objectsWithId,
            objects.filter(hasRequestedType),
          ),
    );
  // The CIB also has the agent's default operations. As for a Primitive, they are not declared, and stay unchanged.
  return { id: match.id, inputs: omit(match.inputs, "operations") };
}

/**
 * Returns the error message for an id that matches no object of the class.
 *
 * @param objectsWithId the objects that have the id, but another type
 * @param objectsOfType the objects that have the type, but another id
 */
function formatNotFound(
  className: string,
  id: string,
  objectsWithId: readonly ConvertedObject[],
  objectsOfType: readonly Declaration[],
): string {
  const subject = `${className} ${id}`;
  const other = objectsWithId[0];
  if (!other) {
    const ids = objectsOfType.map((object) => object.id).join(", ");
    return `the cluster's configuration has no ${subject}. Existing ids of that type: ${ids || "none"}.`;
  }
  if (!isDeclaration(other))
    return `${subject} cannot be declared by a program. ${other.id} ${other.why}.`;
  const actualClassName = typeNameToClassName(other.kind);
  return `${id} is a resource of the type ${actualClassName}, not ${className}. To import it, run: pulumi import pacemaker:index:${actualClassName} NAME ${id}`;
}

/**
 * Marks as secret every value that may be a secret: the values that `adopt` would move to the stack's configuration.
 */
export function markLikelySecrets(
  value: unknown,
  name = "",
  parentName?: string,
): unknown {
  if (Array.isArray(value))
    return value.map((item) => markLikelySecrets(item, name, parentName));
  if (isObject(value))
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [
        key,
        markLikelySecrets(item, key, name),
      ]),
    );
  return isSecretInput(name, value, parentName) ? wrapSecret(value) : value;
}

const memberInputs = ({ group, meta }: Primitive): Inputs => ({
  group,
  meta: declarableMeta(meta),
  monitorInterval: "",
});

/**
 * Returns the meta attributes to declare. It omits `target-role`, which the operator controls, and our `pulumi-*`
 * marks.
 */
const declarableMeta = (meta: Values): Inputs | undefined =>
  toInputUnlessEmpty(
    Object.fromEntries(
      Object.entries(meta).filter(
        ([name]) => name !== "target-role" && !name.startsWith("pulumi-"),
      ),
    ),
  );

const toInputUnlessEmpty = (values: Values): Inputs | undefined =>
  Object.keys(values).length > 0 ? toTypedValues(values) : undefined;

const listObjects = (cib: Cib): readonly ConvertedObject[] =>
  Object.values(convertObjects(cib, new Map())).flat();
