/** The parts of the virtual machines that need no QEMU. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import test from "node:test";

import { parseArguments } from "../../lab/arguments";
import { planLab } from "../../lab/plan";
import { bareRecipe, clusterRecipe, recipeOf, virtualRecipe } from "../../lab/recipes";
import { shellWords } from "../../lab/ssh";
import { mismatch } from "../../lab/up";
import { qemuArgv } from "../../lab/virtual/qemu";
import { parseResets } from "../../lab/virtual/resets";

const plan = planLab({ name: "vm", stage: "bare", nodes: 3, virtual: 2 });

test("the first nodes are virtual machines, and the others are containers at the stage", () => {
  assert.deepEqual(
    plan.nodes.map((node) => recipeOf(plan, node)),
    [virtualRecipe, virtualRecipe, bareRecipe],
  );
  assert.equal(mismatch(plan, { virtual: 2 }), undefined);
  assert.match(mismatch(plan, { virtual: 1 }) ?? "", /virtual machines is 2/);
});

test("virtual machines are refused in a formed cluster, on trixie, and beyond the number of nodes", () => {
  assert.throws(() => planLab({ virtual: 1 }), /the stage "bare" or "installed"/);
  assert.throws(() => planLab({ virtual: 1, stage: "bare", suite: "trixie" }), /the suite bookworm/);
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
  const argv = qemuArgv("vm", plan.nodes[1]!);
  assert.ok(argv.includes("-nodefaults"));
  assert.deepEqual(
    argv.filter((_, index) => /^-(netdev|nic|net)$/.test(argv[index - 1] ?? "")),
    ["tap,id=lab,ifname=node-02,script=no,downscript=no"],
  );
});

test("the events of one reset count once, and other or unfinished lines do not count", () => {
  const event = (name: string, seconds: number): string =>
    `${JSON.stringify({ timestamp: { seconds, microseconds: 250_000 }, event: name })}\r\n`;
  const output = [
    '{"QMP": {}}\r\n{"return": {}}\r\n',
    ...[event("NIC_RX_FILTER_CHANGED", 50), event("RESET", 100), event("RESET", 101)],
    ...[event("WATCHDOG", 200), event("RESET", 200), '{"timestamp": {"sec'],
  ];
  assert.deepEqual(parseResets(output.join("")), [
    { at: 100_250, by: "guest" },
    { at: 200_250, by: "watchdog" },
  ]);
});

test("the words of a command pass through a shell unchanged", () => {
  const words = ["two words", "it's", "$HOME", "", "*"];
  const printed = execFileSync("sh", ["-c", shellWords(["printf", "%s\\n", ...words])], { encoding: "utf8" });
  assert.deepEqual(printed.split("\n").slice(0, -1), words);
});
