import assert from "node:assert/strict";
import test from "node:test";
import { read } from "./pages";

test("docs/operating/errors.md describes every kind of error, and no other", () => {
  const union = /export type ErrorKind =([^;]+);/.exec(read("api/index.api.md"))![1]!;
  const kinds = [...union.matchAll(/"([^"]+)"/g)].map(([, kind]) => kind);
  const section = /^## Kinds\n([^]*?)^## /m.exec(read("docs/operating/errors.md"))![1]!;
  const described = [...section.matchAll(/^- `([^`]+)`: \S/gm)].map(([, kind]) => kind);
  assert.deepEqual(described.sort(), kinds.sort());
});
