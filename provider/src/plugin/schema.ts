import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";

interface Schema {
  readonly resources: Readonly<
    Record<string, { readonly properties: object } | undefined>
  >;
}

/** Found by name, because this module runs from dist/ and, in tests, from provider/src. */
const root = dirname(require.resolve("pulumi-pacemaker/package.json"));

const read = (name: string): unknown =>
  JSON.parse(readFileSync(join(root, name), "utf8"));

export const { version } = read("package.json") as { version: string };

/** What other languages know the package by. The version is the package's, and does not stand in the file. */
export const schema = {
  ...(read("schema.json") as Schema),
  version,
};
