import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import * as providers from "../../../provider/src/provider";
import { schemaPath, schemaText } from "../../../scripts/schema/package";

interface Property {
  readonly type?: string;
  readonly $ref?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly oneOf?: readonly Property[];
  readonly secret?: boolean;
  readonly plain?: boolean;
  readonly items?: Property;
}

interface Schema {
  readonly types: Record<string, { properties?: Record<string, Property>; enum?: { value: string }[] }>;
  readonly resources: Record<
    string,
    {
      description: string;
      isComponent?: boolean;
      inputProperties: Record<string, Property>;
      aliases?: { type: string }[];
    }
  >;
}

const text = readFileSync(schemaPath, "utf8");
const schema = JSON.parse(text) as Schema;

test("the schema matches the type definitions", async () => {
  assert.ok(
    text === (await schemaText()),
    "schema.json is not what the definitions say: npm run generate:schema, and look at what has changed",
  );
});

test("every type with handlers is in it, and can take over the resource of a TypeScript program", () => {
  const kinds = Object.entries(schema.resources)
    .filter(([, { isComponent }]) => !isComponent)
    .map(([token, { aliases }]) => {
      const type = token.replace("pacemaker:index:", "");
      assert.deepEqual(aliases, [{ type: `pulumi-nodejs:dynamic/pacemaker:${type}` }]);
      return type.charAt(0).toLowerCase() + type.slice(1);
    });
  assert.deepEqual(kinds.sort(), Object.keys(providers).sort());
});

test("it has the descriptions, defaults, enumerations and secrets", () => {
  const { inputProperties, description } = schema.resources["pacemaker:index:FloatingIp"]!;
  assert.match(description, /^A floating IP address/);
  assert.equal(inputProperties.monitorInterval?.default, "30s");
  assert.equal(inputProperties.cidrNetmask?.type, "integer");
  assert.match(inputProperties.ip?.description ?? "", /^The address, IPv4/);
  const { Connection, StandbyKind, SynchronizedFile } = Object.fromEntries(
    Object.entries(schema.types).map(([token, type]) => [token.replace("pacemaker:index:", ""), type]),
  );
  const secret = Object.entries(Connection?.properties ?? {})
    .filter(([, one]) => one.secret)
    .map(([name]) => name);
  assert.deepEqual(secret, ["privateKey", "privateKeyPassword", "password"]);
  assert.equal(SynchronizedFile?.properties?.content?.secret, true);
  assert.deepEqual(StandbyKind?.enum, [{ value: "cold" }, { value: "hot" }]);
});

test("the list in requires and its units cannot be Outputs, but the other settings can", () => {
  const { requires } = schema.resources["pacemaker:index:SmtpStack"]!.inputProperties;
  const { unit, monitorInterval } = schema.types["pacemaker:index:RequiredService"]!.properties!;
  assert.deepEqual(requires?.items?.oneOf, [
    { type: "string", plain: true },
    { $ref: "#/types/pacemaker:index:RequiredService", plain: true },
  ]);
  assert.deepEqual([requires.plain, unit?.plain, monitorInterval?.plain], [true, true, undefined]);
  // A default in the schema would override the interval of the stack.
  assert.equal(monitorInterval?.default, undefined);
});

/** All that says of which type something is, at any depth. */
function typesIn(value: unknown): Property[] {
  if (typeof value !== "object" || value === null) return [];
  return [value as Property, ...Object.values(value).flatMap(typesIn)];
}

test("packages for Go and Python can be made of what may be of several types", () => {
  const several = typesIn(schema).filter(({ oneOf }) => Array.isArray(oneOf));
  assert.ok(several.length > 0);
  for (const one of several) {
    // Go's would not compile.
    assert.equal(one.default, undefined);
    // A program in Python that gives a list would crash.
    assert.ok(!one.oneOf!.some(({ type }) => type === "array"));
  }
});
