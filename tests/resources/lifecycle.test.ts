import test, { describe } from "node:test";
import assert from "node:assert/strict";
import schema from "../../schema.json";
import { changedInputs } from "../../provider/src/engine/lifecycle/changedInputs";
import { parseCib } from "../../provider/src/pacemaker/model/cib";
import { classNameToTypeName } from "../../provider/src/cli/plugin/typeTokens";
import * as provider from "../../provider/src/provider";
import { resourceTypes } from "../../provider/src/registry";

/** The plugin moves `monitors` into `operations`, and `hotAddresses` only restricts the changes of other inputs. */
const notCompared = ["monitors", "hotAddresses"];

function publishedInputs(typeName: string): string[] {
  const [, resource] = Object.entries(schema.resources).find(
    ([token]) => classNameToTypeName(token.split(":").at(-1)!) === typeName,
  )!;
  return Object.keys(resource.inputProperties);
}

describe("the resource type registry", () => {
  test("has every resource type that the provider exports", () => {
    assert.deepEqual(
      [...resourceTypes.values()].map(({ name }) => name).sort(),
      Object.keys(provider)
        .filter((name) => name !== "default")
        .sort(),
    );
  });

  // `diff` would ignore an input that programs can set but that the type does not list.
  for (const [name, type] of resourceTypes)
    test(`notices a change of each input of ${name} that schema.json publishes`, () => {
      const published = publishedInputs(name);
      const valuesOf = (value: string) => Object.fromEntries(published.map((input) => [input, value]));
      assert.deepEqual(
        changedInputs(type, valuesOf("old"), valuesOf("new")).sort(),
        published.filter((input) => !notCompared.includes(input)).sort(),
      );
    });
});

describe("the types with the input unit", () => {
  const cibWith = (attributes: string) =>
    parseCib(
      `<cib admin_epoch="0" epoch="1" num_updates="0"><configuration><resources><primitive id="other" ${attributes}/></resources></configuration></cib>`,
    );
  const defaultInstance = cibWith(`class="systemd" type="postfix@-"`);

  for (const [name, type] of [...resourceTypes].filter(([, { inputNames }]) => inputNames.includes("unit")))
    test(`${name} is used by the cluster only if a resource runs the same instance of Postfix`, () => {
      assert.equal(type.isUsedByCluster?.(defaultInstance, { unit: "postfix" }), true);
      assert.equal(type.isUsedByCluster?.(defaultInstance, { unit: "postfix@mx" }), false);
      assert.equal(type.isUsedByCluster?.(defaultInstance, {}), false);
      assert.equal(type.isUsedByCluster?.(cibWith(`class="systemd" type="nginx"`), { unit: "nginx" }), false);
    });
});
