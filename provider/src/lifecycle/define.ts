import type * as pulumi from "@pulumi/pulumi";
import { z } from "zod";
import type { PlacementName } from "../sdk/placement";
import type { CommonInputs, Properties, ResourceType } from "./resourceType";

/** What the class gives where the program does not. */
type Filled = "connection" | "resourceId";

type Same<One, Other> = [One] extends [Other]
  ? [Other] extends [One]
    ? true
    : false
  : false;

type Optional<Value> = undefined extends Value ? true : false;

/** Why an input's documented type and its schema do not agree; `unknown`, which forbids nothing, where they do. */
type Agreement<Documented, Checked, Name> =
  Same<NonNullable<Documented>, NonNullable<Checked>> extends true
    ? Name extends Filled
      ? unknown
      : Optional<Documented> extends Optional<Checked>
        ? unknown
        : "the documented interface and the schema differ in whether it may be left out"
    : "the documented interface and the schema give it different types";

/**
 * The shape of a schema for the inputs that `Args` documents: every name of these, none besides, of the same plain type. Those of
 * which the class itself makes constraints do not come here.
 */
type Agreeing<Args, Shape> = {
  readonly [
    Name in Exclude<keyof Args, PlacementName>
  ]-?: Name extends keyof Shape
    ? Agreement<pulumi.Unwrap<Args[Name]>, z.input<Shape[Name]>, Name>
    : "the schema lacks it";
} & {
  readonly [
    Name in Exclude<keyof Shape, keyof Args>
  ]: "the documented interface lacks it";
};

/**
 * The one schema of a kind's inputs. It does not compile where its names or types are not those of the interface that editors
 * show. `z.output` of it is what the handlers see: plain, checked, with defaults.
 */
export const inputsOf =
  <Args>() =>
  <Shape extends z.ZodRawShape>(shape: Shape & Agreeing<Args, Shape>) =>
    z.strictObject(shape as Shape);

/** What a resource type declares. The names of its inputs and their defaults come from the schema. */
type Definition<Schema extends z.ZodObject, Outputs> =
  z.output<Schema> extends CommonInputs
    ? Omit<
        ResourceType<z.output<Schema> & CommonInputs, Partial<Outputs>>,
        "schema" | "inputNames" | "normalize"
      > & {
        readonly schema: Schema;
        /** Converts values to their canonical spelling. It must leave unknown values as they are. */
        readonly normalize?: (inputs: Properties) => Properties;
      }
    : "a resource has a connection and a resourceId";

/** Completes a resource type. Its handlers are type-checked against the schema here; the result hides the input type. */
export const define =
  <Outputs>() =>
  <Schema extends z.ZodObject>(
    definition: Definition<Schema, Outputs>,
  ): ResourceType => {
    // This is safe because `check` validates all inputs with this schema before another handler receives them.
    const { normalize = (inputs) => inputs, ...type } =
      definition as unknown as Omit<ResourceType, "normalize"> &
        Partial<Pick<ResourceType, "normalize">>;
    return {
      ...type,
      inputNames: Object.keys(type.schema.shape),
      normalize: (inputs) =>
        withDefaults(type.schema, normalize(inputs)) as Properties,
    };
  };

/** Fills in what is left out and has a default, at any depth. What is of a wrong type is left for the check. */
export function withDefaults(schema: unknown, value: unknown): unknown {
  if (schema instanceof z.ZodDefault && value === undefined)
    return schema.def.defaultValue;
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodDefault)
    return withDefaults(schema.unwrap(), value);
  if (typeof value !== "object" || value === null || Array.isArray(value))
    return value;
  if (schema instanceof z.ZodRecord)
    return Object.fromEntries(
      Object.entries(value).map(([name, one]) => [
        name,
        withDefaults(schema.valueType, one),
      ]),
    );
  if (!(schema instanceof z.ZodObject)) return value;
  const filled = Object.entries(schema.shape).flatMap(([name, part]) => {
    const given = (value as Properties)[name];
    const one = withDefaults(part, given);
    return one === given ? [] : [[name, one] as const];
  });
  return { ...value, ...Object.fromEntries(filled) };
}
