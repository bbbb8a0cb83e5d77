/**
 * The compiler rejects a schema that differs from the resource type's documented interface. `tsc` fails if one of the
 * mismatches at the end of this file compiles.
 */
import test from "node:test";
import assert from "node:assert/strict";
import type * as pulumi from "@pulumi/pulumi";
import { z } from "zod";
import { inputsOf, withDefaults } from "../../../provider/src/engine/lifecycle/define";

interface Args {
  colour: pulumi.Input<string>;
  size?: pulumi.Input<number | undefined>;
  parts?: pulumi.Input<Record<string, pulumi.Input<{ mode?: string }>>>;
}

const colour = z.string();
const size = z.number().optional();
const parts = z.record(z.string(), z.strictObject({ mode: z.string().default("0644") })).optional();

const schema = inputsOf<Args>()({ colour, size: z.number().default(7), parts });

test("a schema that matches its interface has plain output types, and applies defaults at any depth", () => {
  const given = { colour: "red", parts: { one: {}, two: { mode: "0600" } } };
  const whole: z.output<typeof schema> = {
    colour: "red",
    size: 7,
    parts: { one: { mode: "0644" }, two: { mode: "0600" } },
  };
  assert.deepEqual(withDefaults(schema, given), whole);
});

test("withDefaults leaves unknown values and values of the wrong type for check to handle", () => {
  for (const parts of ["unknown", null, 5, { one: "unknown", two: null }])
    assert.deepEqual(withDefaults(schema, { parts }), { parts, size: 7 });
});

export const refused = () => [
  // @ts-expect-error the schema lacks an input
  inputsOf<Args>()({ colour, size }),
  // @ts-expect-error the interface lacks an input
  inputsOf<Args>()({ colour, size, parts, weight: z.number() }),
  // @ts-expect-error an input has a different type
  inputsOf<Args>()({ colour, size: z.string().optional(), parts }),
  // @ts-expect-error a nested input has a different type
  inputsOf<Args>()({ colour, size, parts: z.record(z.string(), size) }),
  // @ts-expect-error the input is optional in the interface but required in the schema
  inputsOf<Args>()({ colour, size: z.number(), parts }),
  // @ts-expect-error the input is required in the interface but optional in the schema
  inputsOf<Args>()({ colour: colour.optional(), size, parts }),
];
