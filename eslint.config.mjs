import js from "@eslint/js";
import prettier from "eslint-config-prettier";
import tseslint from "typescript-eslint";
import { noModuleState } from "./scripts/eslint/noModuleState.mjs";
import { testsAssert } from "./scripts/eslint/testsAssert.mjs";

const harnessUsers = ["tests", "soak", "bench", "scripts"];

/** Forbids a folder to import from the users of the harness, except from itself and from the given modules. */
function importsOnlyHarness(folder, { files = [`${folder}/**`], except = [] } = {}) {
  const others = harnessUsers.filter((user) => user !== folder);
  const allowed = except.map((path) => `(?!${path}$)`).join("");
  const regex = `^(\\.\\./)+${allowed}(${others.join("|")})(/|$)`;
  const message = "Move a helper that several folders use to harness/.";
  return { files, rules: { "no-restricted-imports": ["error", { patterns: [{ regex, message }] }] } };
}

const local = { rules: { "no-module-state": noModuleState, "tests-assert": testsAssert } };

const spreadLiteral = {
  selector: "SpreadElement > :matches(ArrayExpression, ObjectExpression)",
  message: "Write the items in place of a spread literal.",
};

export default tseslint.config(
  { ignores: ["**/dist/", "**/node_modules/", "coverage/"] },
  js.configs.recommended,
  tseslint.configs.recommended,
  prettier,
  { rules: { "no-restricted-syntax": ["error", spreadLiteral] } },
  {
    files: ["provider/src/{engine,resources,machines,mail}/**"],
    ignores: ["provider/src/engine/sdk/**"],
    rules: {
      "no-restricted-syntax": [
        "error",
        spreadLiteral,
        {
          selector:
            "TSAsExpression:matches([expression.name=connection], [expression.property.name=connection], [expression.elements.0.property.name=connection])",
          message: "In a preview, a text can stand in for the connection. Use connectionOf().",
        },
      ],
    },
  },
  ...["harness", "lab", "soak", "bench", "scripts"].map((folder) => importsOnlyHarness(folder)),
  // These scenarios are the long runs of two subjects in tests/, whose recordings and measuring program they use.
  importsOnlyHarness("soak", {
    files: ["soak/scenarios/{adoptRoundTrip,transportFaults}.test.ts"],
    except: ["tests/pacemaker/model/fixtures", "tests/cluster/transport/faults"],
  }),
  { files: ["**/*.mjs"], languageOptions: { globals: { process: "readonly", console: "readonly" } } },
  {
    files: ["provider/src/**/*.ts"],
    // These files hold the only module state: caches of pure functions, and the declarations in a program's own process.
    ignores: [
      "provider/src/common/nodeScripts.ts",
      "provider/src/pacemaker/model/{settings,xml}.ts",
      "provider/src/engine/sdk/{collectManifest,reference,registration}.ts",
    ],
    plugins: { local },
    rules: { "local/no-module-state": "error" },
  },
  {
    // Two rules that need types. One program for all files takes two thirds of the time that `projectService` does, which makes one
    // for each tsconfig.json.
    files: ["**/*.ts"],
    languageOptions: { parserOptions: { project: "./tsconfig.json", tsconfigRootDir: import.meta.dirname } },
    rules: {
      "@typescript-eslint/no-floating-promises": [
        "error",
        {
          // The runner waits for what it is told of.
          allowForKnownSafeCalls: [
            { from: "package", package: "node:test", name: ["test", "describe", "it", "suite"] },
          ],
        },
      ],
      "@typescript-eslint/no-misused-promises": "error",
    },
  },
  { files: ["{tests,soak,harness}/**/*.ts"], plugins: { local }, rules: { "local/tests-assert": "error" } },
);
