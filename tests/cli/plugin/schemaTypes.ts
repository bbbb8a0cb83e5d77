/** Reduces a Pulumi schema to what decides whether a program compiles against a generated SDK. */

interface TypeSpec {
  readonly type?: string;
  readonly $ref?: string;
  readonly items?: TypeSpec;
  readonly additionalProperties?: TypeSpec;
  readonly oneOf?: readonly TypeSpec[];
}

type Specs = Readonly<Record<string, TypeSpec>>;

interface Owner {
  readonly type?: string;
  readonly enum?: readonly { readonly value: string }[];
  readonly inputProperties?: Specs;
  readonly requiredInputs?: readonly string[];
  readonly properties?: Specs;
  readonly required?: readonly string[];
}

export interface Schema {
  readonly config: { readonly variables: Specs };
  readonly provider: Owner;
  readonly types: Readonly<Record<string, Owner>>;
  readonly resources: Readonly<Record<string, Owner>>;
}

function typeText(spec: TypeSpec): string {
  if (spec.oneOf) return spec.oneOf.map(typeText).join(" | ");
  if (spec.items) return `list<${typeText(spec.items)}>`;
  if (spec.additionalProperties) return `map<${typeText(spec.additionalProperties)}>`;
  return spec.$ref ?? spec.type!;
}

/** Returns the type of every property and enum value by its path. Whether it is required is part of a type, as it is in Go. */
export function typesOf(schema: Schema): Record<string, string> {
  const found: Record<string, string> = {};
  const add = (path: string, specs: Specs = {}, required: readonly string[] = []) => {
    for (const [name, spec] of Object.entries(specs))
      found[`${path} ${name}`] = typeText(spec) + (required.includes(name) ? ", required" : "");
  };
  add("config", schema.config.variables);
  const owners = { provider: schema.provider, ...schema.types, ...schema.resources };
  for (const [token, owner] of Object.entries(owners)) {
    add(`${token} input`, owner.inputProperties, owner.requiredInputs);
    add(`${token} property`, owner.properties, owner.required);
    for (const { value } of owner.enum ?? []) found[`${token} value ${value}`] = owner.type!;
  }
  return found;
}
