import assert from "node:assert/strict";
import { test } from "node:test";
import { read } from "../docs/pages";

const firstProgramOf = (page: string) => /```typescript\n(.*?)```/s.exec(read(page))?.[1];

test("the README, the demo and the guide have one first program, of at most twelve lines", () => {
  assert.equal(firstProgramOf("README.md"), read("index.ts"));
  assert.equal(firstProgramOf("docs/relay/setup.md"), read("index.ts"));
  assert.ok(read("index.ts").trimEnd().split("\n").length <= 12);
});
