/** Finds the inputs that take free text, from the schemas. */
import { z } from "zod";
import { resourceTypes } from "../../../provider/src/registry";

/** A schema that accepts one of these takes more than a name or a number. */
const probes = ["Büro$", "/Büro$", "site eq Büro$", "inet n - n - - smtpd -o a=Büro$"];

function pathsIn(schema: unknown, path: string): string[] {
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodDefault || schema instanceof z.ZodNullable)
    return pathsIn(schema.unwrap(), path);
  if (schema instanceof z.ZodUnion) return schema.options.flatMap((option) => pathsIn(option, path));
  if (schema instanceof z.ZodArray) return pathsIn(schema.element, path);
  if (schema instanceof z.ZodRecord) return pathsIn(schema.valueType, path);
  if (schema instanceof z.ZodObject)
    return Object.entries(schema.shape).flatMap(([name, field]) => pathsIn(field, `${path}.${name}`));
  return probes.some((probe) => (schema as z.ZodType).safeParse(probe).success) ? [path] : [];
}

/** Returns paths such as "alert.recipients.value", without the indexes of lists and the keys of maps. */
export function freeTextInputs(): string[] {
  return [...new Set([...resourceTypes].flatMap(([name, { schema }]) => pathsIn(schema, name)))].sort();
}
