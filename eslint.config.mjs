import js from "@eslint/js";
import prettier from "eslint-config-prettier";
import tseslint from "typescript-eslint";
import { noModuleState } from "./scripts/eslint/noModuleState.mjs";

export default tseslint.config(
  { ignores: ["**/dist/", "**/node_modules/", "coverage/"] },
  js.configs.recommended,
  tseslint.configs.recommended,
  prettier,
  {
    rules: {
      "no-restricted-syntax": [
        "error",
        {
          selector: "SpreadElement > :matches(ArrayExpression, ObjectExpression)",
          message: "Write the items in place of a spread literal.",
        },
      ],
    },
  },
  { files: ["**/*.mjs"], languageOptions: { globals: { process: "readonly", console: "readonly" } } },
  {
    files: ["provider/src/**/*.ts"],
    // These files hold the only module state: caches of pure functions, and the declarations in a program's own process.
    ignores: [
      "provider/src/common/nodeScripts.ts",
      "provider/src/model/{settings,xml}.ts",
      "provider/src/sdk/{collectManifest,reference,registration}.ts",
    ],
    plugins: { local: { rules: { "no-module-state": noModuleState } } },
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
);
