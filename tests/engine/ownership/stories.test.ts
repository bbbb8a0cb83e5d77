/** Stories that are too rare to be drawn in every run of the property test. */
import assert from "node:assert/strict";
import test from "node:test";
import type { Content, Kind } from "./program";
import type { Edit, Step } from "./steps";
import { World, type Case } from "./world";

const contentOf = (...kinds: Kind[]): Content => ({ kinds, varied: [], addressId: "ip", adopts: false });

const up = (edit: Edit): Step => ({
  edit,
  command: "up",
  flags: { skipPreview: true, isParallel: true, target: null },
});

const secondStack = { stack: 1, part: "main" } as const;

async function play(byHand: Kind[], first: Content, isShared: boolean, steps: Step[]): Promise<Case[]> {
  const seen: Case[] = [];
  await new World((what) => seen.push(what)).play({ byHand, first, isCopy: false, usesBoth: false, isShared, steps });
  return seen;
}

test("an adoption does not start a resource that waits for its group in another stack", async () => {
  const seen = await play(["address", "group"], contentOf("service", "group"), false, [
    up({ do: "declare", ...secondStack, content: contentOf("service") }),
  ]);
  assert.ok(seen.includes("an update that meets a foreign object is refused"));
});

test("the replacement of a member does not stop the members of another stack", async () => {
  const seen = await play([], contentOf("address", "service", "group"), true, [
    up({ do: "hand over", ...secondStack, selection: "address" }),
    up({ do: "change id", ...secondStack }),
  ]);
  assert.ok(seen.includes("an update that meets a foreign object is refused"));
});
