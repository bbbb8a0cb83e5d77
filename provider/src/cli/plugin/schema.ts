/** Loads the package's version and its Pulumi schema. */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";

interface Schema {
  readonly resources: Readonly<Record<string, { readonly properties: object } | undefined>>;
}

/**
 * The package's directory. It is resolved by package name, because this module runs from dist/ and, in tests, from
 * provider/src.
 */
const packageRoot = dirname(require.resolve("pulumi-pacemaker/package.json"));

const readJson = (name: string): unknown => JSON.parse(readFileSync(join(packageRoot, name), "utf8"));

export const { version } = readJson("package.json") as { version: string };

/**
 * The Pulumi schema from which the SDKs of other languages are generated. schema.json has no version, so it is added
 * here.
 */
export const schema = { ...(readJson("schema.json") as Schema), version };
