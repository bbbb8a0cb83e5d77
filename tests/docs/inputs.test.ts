import assert from "node:assert/strict";
import test from "node:test";
import { docs, read } from "./pages";

/** By resource: its inputs and outputs, as docs/reference/api.md lists them, which another test holds against the sources. */
const reference = new Map(
  read("docs/reference/api.md")
    .split("\n### ")
    .slice(1)
    .map((section) => {
      const [name = "", ...lines] = section.split("\n");
      const own = lines.flatMap((line) => /^- \*\*`(\w+)`/.exec(line)?.[1] ?? []);
      const further = lines
        .filter((line) => line.startsWith("Described elsewhere: "))
        .flatMap((line) => [...line.matchAll(/`(\w+)`/g)].map(([, one]) => one!));
      return [name, [...own, ...further]] as const;
    }),
);

test("each input that a page names as `Resource.input` is one", () => {
  const named = docs.flatMap((name) =>
    [...read(name).matchAll(/`([A-Z][a-z]\w+)\.(?!yaml\b)(\w+)`/g)].map(([, kind, input]) => ({
      name,
      kind: kind!,
      input: input!,
    })),
  );
  assert.ok(named.some(({ name }) => name === "docs/getting-started/adopting.md"));
  assert.deepEqual(
    named.filter(({ kind, input }) => !reference.get(kind)?.includes(input)),
    [],
  );
});
