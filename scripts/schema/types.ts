/** Types of TypeScript as Pulumi's schema has them. */
import * as ts from "typescript";
import { z } from "zod";
import { connectionSchema } from "../../provider/src/ssh/connectionSchema";
import type { Secrets } from "../../provider/src/engine/sdk/secrets";
import { described, enumerationKey } from "./classes";

/** A type in Pulumi's schema. */
export interface TypeSpec {
  readonly type?: string;
  readonly $ref?: string;
  readonly items?: TypeSpec;
  readonly additionalProperties?: TypeSpec;
  readonly oneOf?: readonly TypeSpec[];
  /** Whether the value cannot be an Output. */
  readonly plain?: true;
}

export interface PropertySpec extends TypeSpec {
  readonly description?: string;
  readonly default?: unknown;
  readonly secret?: true;
}

interface ObjectSpec {
  readonly type: "object";
  readonly properties: Readonly<Record<string, PropertySpec>>;
  readonly required?: readonly string[];
}

interface EnumSpec {
  readonly type: "string";
  readonly enum: readonly { readonly value: string }[];
}

/** What is known of a value besides its type in TypeScript. */
export interface Known {
  /** What checks it. */
  readonly schema?: unknown;
  /** Whether it is secret, or what in it. */
  readonly secret?: true | Secrets | undefined;
}

interface Place extends Known {
  /** The property that has it, or holds it at some depth. */
  readonly property: ts.Symbol;
}

/** What stands for a value that comes later. */
const eventual = ["Promise", "OutputInstance"];

/** The inputs that decide which children a component has. They must be known when it is constructed. */
const plainInputs = [
  "MailRelayRequires",
  "MailRelayIdPrefix",
  "SmtpStackRequires",
  "RequiredServiceUnit",
  "SmtpStackPrefers",
  "SmtpStackAvoids",
  "NodeScoreNode",
  "NodeScoreScore",
];

const asPlain = (spec: TypeSpec): TypeSpec => ({
  ...spec,
  ...(spec.items && { items: asPlain(spec.items) }),
  ...(spec.oneOf && { oneOf: spec.oneOf.map(asPlain) }),
  plain: true,
});

const anything: TypeSpec = { $ref: "pulumi.json#/Any" };

const reference = (name: string): TypeSpec => ({ $ref: `#/types/pacemaker:index:${name}` });

/** The types that have names, as far as something has them. */
export class Types {
  private readonly named = new Map<string, ObjectSpec | EnumSpec>();
  /** By its values: the name of an enumeration. */
  private readonly enumerations: Map<string, string>;

  /** @param enumerations those that have names, by their values */
  constructor(
    readonly checker: ts.TypeChecker,
    enumerations: ReadonlyMap<string, string>,
  ) {
    this.enumerations = new Map(enumerations);
  }

  all(): Record<string, ObjectSpec | EnumSpec> {
    return Object.fromEntries(
      [...this.named]
        .map(([name, spec]) => [`pacemaker:index:${name}`, spec] as const)
        .sort(([one], [other]) => (one < other ? -1 : 1)),
    );
  }

  /**
   * A property and whether it must be there.
   *
   * @param type that of what it holds, where it holds an Output
   */
  property(symbol: ts.Symbol, known: Known, type = this.checker.getTypeOfSymbol(symbol)): Property {
    const { secret } = known;
    const description = described(this.checker, symbol);
    const spec = this.spec(type, { ...known, property: symbol });
    return {
      name: symbol.name,
      isRequired: !this.mayBeMissing(symbol, type),
      spec: {
        ...(plainInputs.includes(pathTo(symbol.declarations?.[0])) ? asPlain(spec) : spec),
        ...(description === "" ? {} : { description }),
        // Pulumi's generator for Go cannot write one where there are several types. The provider knows it anyway.
        ...(spec.oneOf ? {} : defaultOf(known.schema)),
        ...(secret === true ? { secret } : {}),
      },
    };
  }

  mayBeMissing(symbol: ts.Symbol, type = this.checker.getTypeOfSymbol(symbol)): boolean {
    return (
      (symbol.flags & ts.SymbolFlags.Optional) !== 0 ||
      membersOf(type).some(({ flags }) => flags & ts.TypeFlags.Undefined)
    );
  }

  /** What an output of a class holds. */
  shownBy(symbol: ts.Symbol): ts.Type {
    const type = this.checker.getTypeOfSymbol(symbol);
    // An Output is that and what is lifted of its value, which the compiler may have taken apart.
    const parts = membersOf(type).flatMap((one) => (one.isIntersection() ? one.types : [one]));
    const output = parts.find((one) => one.symbol?.name === "OutputInstance");
    return output ? this.checker.getTypeArguments(output as ts.TypeReference)[0]! : type;
  }

  spec(type: ts.Type, place: Place): TypeSpec {
    const members = membersOf(type).filter(
      (one) =>
        !eventual.includes(one.symbol?.name ?? "") &&
        !(one.flags & (ts.TypeFlags.Undefined | ts.TypeFlags.Null)) &&
        !this.isResource(one),
    );
    const literals = members.filter((one) => one.isStringLiteral());
    const isText = members.some((one) => isAnyText(one));
    const others = members.filter((one) => !isAnyText(one) && !one.isStringLiteral());
    // Pulumi's SDK for Python takes a list only where nothing else may stand.
    if (others.some((one) => this.checker.isArrayType(one)) && (isText || literals.length > 0 || others.length > 1))
      return anything;
    const specs = [
      ...(isText
        ? [{ type: "string" }]
        : literals.length > 0
          ? [
              this.enumeration(
                literals.map(({ value }) => value),
                place.property,
              ),
            ]
          : []),
      ...others.map((one) => this.single(one, place)),
    ];
    // Of true and false there are two types.
    const different = [...new Map(specs.map((one) => [JSON.stringify(one), one])).values()];
    if (different.length === 0) throw new Error(`${place.property.name} has no type that Pulumi's schema knows`);
    return different.length === 1 ? different[0]! : { oneOf: different };
  }

  private single(type: ts.Type, place: Place): TypeSpec {
    const { checker } = this;
    if (type.flags & ts.TypeFlags.BooleanLike) return { type: "boolean" };
    if (type.flags & ts.TypeFlags.NumberLike) return { type: isWhole(place.schema) ? "integer" : "number" };
    if (checker.isArrayType(type))
      return {
        type: "array",
        items: this.spec(checker.getTypeArguments(type as ts.TypeReference)[0]!, {
          ...place,
          schema: within(place.schema, ""),
        }),
      };
    const values = type.getStringIndexType();
    if (values) {
      return {
        type: "object",
        additionalProperties: this.spec(values, { property: place.property, ...knownWithin(place, "") }),
      };
    }
    return this.object(type, place);
  }

  private object(type: ts.Type, place: Place): TypeSpec {
    if (type.symbol.flags & ts.SymbolFlags.Class) return { $ref: `#/resources/pacemaker:index:${type.symbol.name}` };
    const name = pathTo(type.symbol.declarations?.[0]);
    if (this.named.has(name)) return reference(name);
    // A connection holds another one.
    this.named.set(name, { type: "object", properties: {} });
    const known = name === "Connection" ? { ...place, schema: connectionSchema } : place;
    const properties = this.checker
      .getPropertiesOfType(type)
      .map((one) => this.property(one, knownWithin(known, one.name)));
    const required = requiredOf(properties);
    this.named.set(name, {
      type: "object",
      properties: specsOf(properties),
      ...(required.length > 0 ? { required } : {}),
    });
    return reference(name);
  }

  private enumeration(values: readonly string[], property: ts.Symbol): TypeSpec {
    const key = enumerationKey(values);
    const name =
      this.enumerations.get(key) ??
      // One value alone means the same wherever it may be given.
      (values.length === 1 ? capital(property.name) : pathTo(property.declarations?.[0]));
    this.enumerations.set(key, name);
    this.named.set(name, { type: "string", enum: [...values].sort().map((value) => ({ value })) });
    return reference(name);
  }

  /** Whether it is one of this package's resources, which a program in TypeScript may give in the place of its id. */
  private isResource(type: ts.Type): boolean {
    const [only, ...rest] = this.checker.getPropertiesOfType(type);
    return only?.name === "resourceId" && rest.length === 0;
  }
}

export interface Property {
  readonly name: string;
  readonly isRequired: boolean;
  readonly spec: PropertySpec;
}

export const specsOf = (properties: readonly Property[]): Record<string, PropertySpec> =>
  Object.fromEntries(properties.map(({ name, spec }) => [name, spec]));

export const requiredOf = (properties: readonly Property[]): string[] =>
  properties.filter(({ isRequired }) => isRequired).map(({ name }) => name);

/** What is known of a part of a value. */
function knownWithin({ schema, secret }: Known, name: string): Known {
  return { schema: within(schema, name), secret: typeof secret === "function" ? secret(name) : undefined };
}

/** The schema of a part; undefined where none says anything of it. */
function within(schema: unknown, name: string): unknown {
  const whole = unwrapped(schema);
  if (whole instanceof z.ZodObject) return whole.shape[name] as unknown;
  if (whole instanceof z.ZodArray) return whole.element;
  return whole instanceof z.ZodRecord ? whole.valueType : undefined;
}

function unwrapped(schema: unknown): unknown {
  return schema instanceof z.ZodOptional || schema instanceof z.ZodDefault ? unwrapped(schema.unwrap()) : schema;
}

/** Whether it takes whole numbers alone. */
function isWhole(schema: unknown): boolean {
  const own = unwrapped(schema);
  return own instanceof z.ZodType && own.safeParse(1).success && !own.safeParse(1.5).success;
}

function defaultOf(schema: unknown): { default?: unknown } {
  if (!(schema instanceof z.ZodDefault)) return {};
  const { defaultValue } = schema.def;
  return typeof defaultValue === "object" || defaultValue === "" ? {} : { default: defaultValue };
}

/** What a type without a name is called: after the interface or the type that has it, and its names there. */
function pathTo(node: ts.Node | undefined): string {
  if (!node) return "";
  if (ts.isInterfaceDeclaration(node) || ts.isClassDeclaration(node) || ts.isTypeAliasDeclaration(node))
    return (node.name?.text ?? "").replace(/(Args|Outputs)$/, "");
  const own = ts.isPropertySignature(node) || ts.isPropertyDeclaration(node) ? capital(node.name.getText()) : "";
  return `${pathTo(node.parent)}${own}`;
}

const membersOf = (type: ts.Type): readonly ts.Type[] => (type.isUnion() ? type.types : [type]);

/** `string`, also as `string & {}`, beside which an editor proposes values. */
const isAnyText = (type: ts.Type): boolean =>
  (type.flags & ts.TypeFlags.String) !== 0 ||
  (type.isIntersection() && type.types.some(({ flags }) => flags & ts.TypeFlags.String));

const capital = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1);
