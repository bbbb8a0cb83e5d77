/** The README's figures are those of examples/from-scratch, so its program and the demo's must declare the same. */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { compileFunction } from "node:vm";
import ts from "typescript";
import { read } from "../docs/pages";

const settings: Record<string, unknown> = { ip: "192.0.2.25", cidrNetmask: 24, waitForQuorum: false };

/** Runs a program with classes that only record their arguments. Returns the class, the name and the inputs of each. */
function declarationsOf(path: string, source = read(path)): unknown {
  const declarations: unknown[] = [];
  const recorderOf = (type: string | symbol) =>
    class {
      readonly connection = `the connection of a ${String(type)}`;
      constructor(name: string, inputs: object) {
        declarations.push([type, name, inputs]);
      }
    };
  const packages: Record<string, object> = {
    "pulumi-pacemaker": new Proxy({}, { get: (_target, type) => recorderOf(type) }),
    "@pulumi/pulumi": {
      Config: function () {
        return new Proxy({}, { get: () => (key: string) => settings[key] });
      },
    },
  };
  function load(text: string): object {
    const exports = {};
    const compilerOptions = { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2021 };
    const require = (name: string): object => packages[name] ?? load(read(join(dirname(path), `${name}.ts`)));
    const { outputText } = ts.transpileModule(text, { compilerOptions });
    Reflect.apply(compileFunction(outputText, ["exports", "require"]), undefined, [exports, require]);
    return exports;
  }
  load(source);
  assert.notDeepEqual(declarations, []);
  // JSON leaves out the inputs that are undefined.
  return JSON.parse(JSON.stringify(declarations));
}

const guide = "examples/from-scratch/index.ts";

test("the README shows what the guide's program declares with waitForQuorum false", () => {
  const [, shown = ""] = /```typescript\n(.*?)```/s.exec(read("README.md")) ?? [];
  assert.deepEqual(declarationsOf("README.md", shown), declarationsOf(guide));
});

test("the demo's program declares the same", () => {
  assert.deepEqual(declarationsOf("index.ts"), declarationsOf(guide));
});
