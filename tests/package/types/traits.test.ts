import assert from "node:assert/strict";
import { test } from "node:test";
import * as classes from "../../../provider/src/index";
import { typeNameToClassName } from "../../../provider/src/cli/plugin/typeTokens";
import * as provider from "../../../provider/src/provider";
import { resourceTypes } from "../../../provider/src/registry";
import { classFacts } from "../../../provider/src/engine/sdk/resource";

test("the classes, the registry and the provider have the same resource types", () => {
  const names = [...resourceTypes.keys()].sort();
  assert.deepEqual(Object.keys(provider).sort(), names);
  const classNames = Object.entries(classes)
    .filter(([, value]) => classFacts(value))
    .map(([name]) => name);
  assert.deepEqual(classNames.sort(), names.map(typeNameToClassName));
});

test("each class has the traits of its resource type", () => {
  for (const [name, type] of resourceTypes) {
    const facts = classFacts(classes[typeNameToClassName(name) as keyof typeof classes]);
    assert.equal(facts?.traits, type.traits, name);
  }
});
