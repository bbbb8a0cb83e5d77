import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { z } from "zod";
import * as provider from "../../provider/src/provider";
import { resourceTypes } from "../../provider/src/resources/registry";

describe("the resource type registry", () => {
  test("has every resource type that the provider exports", () => {
    assert.deepEqual(
      [...resourceTypes.values()].map(({ name }) => name).sort(),
      Object.keys(provider)
        .filter((name) => name !== "default")
        .sort(),
    );
  });

  // An input that is only in the schema would be accepted, but neither diffed nor refreshed.
  for (const { name, schema, inputNames } of resourceTypes.values())
    test(`lists the same inputs for ${name} as its schema`, () => {
      assert.ok(schema instanceof z.ZodObject);
      assert.deepEqual([...inputNames].sort(), Object.keys(schema.shape as object).sort());
    });
});
