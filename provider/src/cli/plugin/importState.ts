/**
 * Builds the state of an imported resource from the CIB. Pulumi supplies only the id; the connection comes from the
 * provider's configuration.
 */
import { convertObjects } from "../adopt";
import { isDeclaration, type Declaration, type ConvertedObject } from "../adopt/declaration";
import { type Properties } from "../../engine/manifest/inputs";
import { selectableNames } from "../adopt/select";
import { omit } from "../adopt/spelling";
import { observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../pacemaker/model/cib";
import { classNameToTypeName, typeNameToClassName, resourceTypeFor } from "./typeTokens";

/**
 * Returns the state of a resource that declares the CIB object exactly as it is.
 *
 * @param className the last part of the type token, such as "FloatingIp"
 * @throws PacemakerError if the cluster has no such object. With an empty result, Pulumi would tell the user to update
 *   the plugin.
 */
export async function readImportedState(session: ClusterReader, className: string, id: string): Promise<Properties> {
  const { outsideCib, normalize, importPrimitive, importedOutputs } = resourceTypeFor(className).type;
  if (outsideCib) throw new PacemakerError("validation", `${id}: ${outsideCib.importRefusal(className)}`);
  const { cib } = await observeShared(session);
  const primitive = cib.primitives.get(id);
  const inputs = primitive && importPrimitive?.(primitive);
  const declaration = inputs ? { id, inputs } : findDeclaration(cib, className, id);
  const imported = { ...declaration.inputs, resourceId: declaration.id, connection: session.connection };
  return { ...normalize(imported), ...importedOutputs?.(imported) };
}

/**
 * Returns the declaration that `adopt` would write for the object with this class and id.
 *
 * @throws PacemakerError unless exactly one object matches.
 */
function findDeclaration(cib: Cib, className: string, id: string): Pick<Declaration, "id" | "inputs"> {
  const objects = cib.memo(listObjects, cib);
  const objectsWithId = objects.filter((object) => selectableNames(object).includes(id));
  const hasRequestedType = (object: ConvertedObject): object is Declaration =>
    isDeclaration(object) && object.kind === classNameToTypeName(className);
  const [match, ...others] = objectsWithId.filter(hasRequestedType);
  if (!match || others.length > 0)
    throw new PacemakerError(
      "validation",
      match
        ? `${className} ${id} is in the cluster's configuration more than once. A program can declare only one: remove the duplicates from the cluster.`
        : formatNotFound(className, id, objectsWithId, objects.filter(hasRequestedType)),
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
  if (!isDeclaration(other)) return `${subject} cannot be declared by a program. ${other.id} ${other.why}.`;
  const actualClassName = typeNameToClassName(other.kind);
  return `${id} is a resource of the type ${actualClassName}, not ${className}. To import it, run: pulumi import pacemaker:index:${actualClassName} NAME ${id}`;
}

const listObjects = (cib: Cib): readonly ConvertedObject[] => Object.values(convertObjects(cib, new Map())).flat();
