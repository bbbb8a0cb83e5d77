import { TypeFlags, type Symbol as TsSymbol } from "typescript";
import { described, type ComponentDeclaration, type ResourceDeclaration } from "./classes";
import { withMonitorsInput } from "./monitors";
import { requiredOf, specsOf, type Property, type PropertySpec, type Types } from "./types";
import { resourceTypeFor } from "../../provider/src/cli/plugin/typeTokens";
import { connectionSecrets } from "../../provider/src/engine/sdk/connection";

export interface ResourceSpec {
  readonly description: string;
  readonly isComponent?: true;
  readonly inputProperties: Readonly<Record<string, PropertySpec>>;
  readonly requiredInputs: readonly string[];
  readonly properties: Readonly<Record<string, PropertySpec>>;
  readonly required: readonly string[];
  readonly aliases?: readonly { readonly type: string }[];
}

/** The schemas of a kind's inputs, by name. */
function inputsOf(type: string): Readonly<Record<string, unknown>> {
  return resourceTypeFor(type).type.schema.shape;
}

/** A resource: the names of its inputs are its schema's, their types and words those of its interface. */
export function resourceSpec(types: Types, { type, description, inputs, outputs }: ResourceDeclaration): ResourceSpec {
  const { checker } = types;
  const schemas = inputsOf(type);
  const { secrets } = resourceTypeFor(type);
  const declared = checker
    .getPropertiesOfType(inputs)
    .filter((one) => one.name in schemas)
    .map((one) =>
      types.property(one, {
        schema: schemas[one.name],
        // All resources share the type of this input, even if one of them returns it as a secret.
        secret: one.name === "connection" ? connectionSecrets : secrets(one.name),
      }),
    );
  const given = withMonitorsInput(declared);
  const own = checker.getPropertiesOfType(outputs);
  // As an input it has the better words, and the type is the same, unless the output extends the input and says how.
  const isExtended = (name: string) =>
    resourceTypeFor(type).type.declaredInputs !== undefined &&
    own.some(
      (one) => one.name === name && checker.getTypeOfSymbol(one).flags & TypeFlags.Object && described(checker, one),
    );
  const isInput = (name: string) => name in schemas && !isExtended(name);
  const shown = [
    ...given
      .filter(({ name }) => !isExtended(name))
      .map((one) => ({
        ...asOutput(one),
        isRequired: one.isRequired || own.some((it) => it.name === one.name && !types.mayBeMissing(it)),
      })),
    ...own
      .filter(({ name }) => !isInput(name))
      .map((one) =>
        one.name === "connection" ? untypedOutput(types, one) : types.property(one, { secret: secrets(one.name) }),
      ),
  ];
  return {
    description,
    inputProperties: specsOf(given),
    requiredInputs: requiredOf(given),
    properties: specsOf(shown),
    required: requiredOf(shown),
    // What a program in TypeScript has made goes on as the same resource.
    aliases: [{ type: `pulumi-nodejs:dynamic/pacemaker:${type}` }],
  };
}

/**
 * A connection contains a connection, as `proxy`. Pulumi YAML compares the types of an output and an input by their
 * properties, and overflows its stack on such a type. A connection that is meant to be passed on therefore has no type.
 */
function untypedOutput({ checker }: Types, symbol: TsSymbol): Property {
  const spec = { description: described(checker, symbol), $ref: "pulumi.json#/Any" };
  return { name: symbol.name, isRequired: true, spec };
}

/** What other programs have to give in, and what they are shown, have the same words but for the default. */
function asOutput({ spec, ...property }: Property): Property {
  const { default: given, ...shown } = spec;
  void given;
  return { ...property, spec: shown };
}

/** A component. What an input of the same name is to one of its resources, it is here. */
export function componentSpec(types: Types, { description, inputs, outputs }: ComponentDeclaration): ResourceSpec {
  const parts = ["FloatingIp", "SystemdResource", "ResourceGroup"];
  const schemas = Object.assign({}, ...parts.map(inputsOf)) as Readonly<Record<string, unknown>>;
  const { secrets: postfix } = resourceTypeFor("PostfixConfiguration");
  const given = types.checker
    .getPropertiesOfType(inputs)
    .map((one) =>
      types.property(one, { schema: schemas[one.name], secret: one.name === "postfix" ? postfix : postfix(one.name) }),
    );
  const shown = outputs.map((one) => {
    const input = given.find(({ name }) => name === one.name);
    const type = types.shownBy(one);
    return input ? { ...asOutput(input), isRequired: !types.mayBeMissing(one, type) } : types.property(one, {}, type);
  });
  return {
    description,
    isComponent: true,
    inputProperties: specsOf(given),
    requiredInputs: requiredOf(given),
    properties: specsOf(shown),
    required: requiredOf(shown),
  };
}
