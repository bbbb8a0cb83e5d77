/** Helpers that define a resource type, and check at compile time that its schema matches its documented inputs. */
import type * as pulumi from "@pulumi/pulumi";
import { z } from "zod";
import type { CommonInputs, Properties } from "../manifest/inputs";
import type { PlacementName } from "../sdk/placementArgs";
import type { ResourceType } from "./resourceType";

/** Inputs that the resource class fills in if the program omits them. */
type FilledByClass = "connection" | "resourceId";

type IsSameType<Left, Right> = [Left] extends [Right] ? ([Right] extends [Left] ? true : false) : false;

type IsOptional<Value> = undefined extends Value ? true : false;

/**
 * Resolves to an error text if an input's documented type and its schema disagree. Otherwise resolves to `unknown`,
 * which adds no constraint.
 */
type InputMismatch<Documented, Checked, Name> =
  IsSameType<NonNullable<Documented>, NonNullable<Checked>> extends true
    ? Name extends FilledByClass
      ? unknown
      : IsOptional<Documented> extends IsOptional<Checked>
        ? unknown
        : "the documented interface and the schema differ in whether it may be left out"
    : "the documented interface and the schema give it different types";

/**
 * Constrains a schema shape to exactly the inputs that `Args` documents, with the same unwrapped types. Placement
 * inputs are excluded, because the resource class turns them into constraints.
 */
type MatchingShape<Args, Shape> = {
  readonly [Name in Exclude<keyof Args, PlacementName>]-?: Name extends keyof Shape
    ? InputMismatch<pulumi.Unwrap<Args[Name]>, z.input<Shape[Name]>, Name>
    : "the schema lacks it";
} & { readonly [Name in Exclude<keyof Shape, keyof Args>]: "the documented interface lacks it" };

/**
 * Builds the input schema of a resource type. The call does not compile if the schema's names or types differ from the
 * documented interface `Args`. Handlers receive the schema's `z.output`: plain, validated values with defaults.
 */
export const inputsOf =
  <Args>() =>
  <Shape extends z.ZodRawShape>(shape: Shape & MatchingShape<Args, Shape>) =>
    z.strictObject(shape as Shape);

/** The definition of a resource type. The names of its inputs and their defaults come from the schema. */
type Definition<Schema extends z.ZodObject, Outputs> =
  z.output<Schema> extends CommonInputs
    ? Omit<ResourceType<z.output<Schema> & CommonInputs, Partial<Outputs>>, "schema" | "inputNames" | "normalize"> & {
        readonly schema: Schema;
        /** Converts values to their canonical spelling. It must leave unknown values as they are. */
        readonly normalize?: (inputs: Properties) => Properties;
      }
    : "a resource has a connection and a resourceId";

/** Completes a resource type. Its handlers are type-checked against the schema here; the result hides the input type. */
export const define =
  <Outputs>() =>
  <Schema extends z.ZodObject>(definition: Definition<Schema, Outputs>): ResourceType => {
    // This is safe because `check` validates all inputs with this schema before another handler receives them.
    const { normalize = (inputs) => inputs, ...type } = definition as unknown as Omit<ResourceType, "normalize"> &
      Partial<Pick<ResourceType, "normalize">>;
    return {
      ...type,
      inputNames: Object.keys(type.schema.shape),
      normalize: (inputs) => withDefaults(type.schema, normalize(inputs)) as Properties,
    };
  };

/**
 * Fills in the schema's defaults for missing values, at any depth. Values of a wrong type are left for validation to
 * report.
 */
export function withDefaults(schema: unknown, value: unknown): unknown {
  if (schema instanceof z.ZodDefault && value === undefined) return schema.def.defaultValue;
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodDefault) return withDefaults(schema.unwrap(), value);
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  if (schema instanceof z.ZodRecord)
    return Object.fromEntries(
      Object.entries(value).map(([name, entry]) => [name, withDefaults(schema.valueType, entry)]),
    );
  if (!(schema instanceof z.ZodObject)) return value;
  const filled = Object.entries(schema.shape).flatMap(([name, fieldSchema]) => {
    const given = (value as Properties)[name];
    const completed = withDefaults(fieldSchema, given);
    return completed === given ? [] : [[name, completed] as const];
  });
  return { ...value, ...Object.fromEntries(filled) };
}
