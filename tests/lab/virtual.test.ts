/** The parts of the virtual machines that need no kernel. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import test from "node:test";

import { parseArguments } from "../../lab/arguments";
import { planLab } from "../../lab/plan";
import { bareRecipe, clusterRecipe, recipeOf, virtualRecipe } from "../../lab/recipes";
import { shellWords } from "../../lab/ssh";
import { mismatch } from "../../lab/up";
import { kernelArguments } from "../../lab/virtual/power";

const plan = planLab({ name: "vm", stage: "bare", nodes: 3, virtual: 2 });

test("the first nodes are virtual machines, and the others are containers at the stage", () => {
  assert.deepEqual(
    plan.nodes.map((node) => recipeOf(plan, node)),
    [virtualRecipe, virtualRecipe, bareRecipe],
  );
  assert.equal(mismatch(plan, { virtual: 2 }), undefined);
  assert.match(mismatch(plan, { virtual: 1 }) ?? "", /virtual machines is 2/);
});

test("virtual machines are refused in a formed cluster, and beyond the number of nodes", () => {
  assert.throws(() => planLab({ virtual: 1 }), /the stage "bare" or "installed"/);
  assert.throws(() => planLab({ virtual: 4, stage: "bare" }), /0 to 3 virtual machines/);
  assert.throws(() => parseArguments(["up", "--virtual", "two"]), /--virtual is a number/);
});

test("no base has sbd installed, and only that of a virtual machine offers it", () => {
  for (const recipe of [clusterRecipe, bareRecipe, virtualRecipe]) {
    assert.ok(!recipe.packages.includes("sbd"));
    assert.equal(
      recipe.hooks.some(({ args }) => args?.includes("sbd")),
      recipe === virtualRecipe,
    );
  }
});

test("a machine's only network is its own tap", () => {
  assert.deepEqual(
    kernelArguments("vm", plan.nodes[1]!).filter((word) => /^(vec|eth)\d/.test(word)),
    ["vec0:transport=tap,ifname=node-02,gro=1,mac=02:00:c0:00:02:0c"],
  );
});

test("the words of a command pass through a shell unchanged", () => {
  const words = ["two words", "it's", "$HOME", "", "*"];
  const printed = execFileSync("sh", ["-c", shellWords(["printf", "%s\\n", ...words])], { encoding: "utf8" });
  assert.deepEqual(printed.split("\n").slice(0, -1), words);
});
