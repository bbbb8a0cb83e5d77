/** The messages that preview prints after simulating a whole program. */
import type { Outcome } from "../../provider/src/engine/manifest/typeFacts";
import type { Operation, OperationResult } from "../../provider/src/engine/preview/operation";
import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Effect } from "../../provider/src/engine/preview/effects";
import type { ShadowCluster } from "../../provider/src/engine/preview/shadow/cluster";
import { observe } from "../../provider/src/pacemaker/cib/cibReader";
import { reportDryRun } from "../../provider/src/engine/preview/messages";
import { captureStderr } from "./captureStderr";
import { sessionFor } from "../support/deployment";
import { resourceTypes } from "../../provider/src/registry";

const stderr = captureStderr();

const result = (resourceId: string, outcome: Outcome, more: Partial<Operation> = {}): OperationResult => ({
  operation: {
    urn: resourceId,
    name: resourceId,
    type: resourceTypes.get("primitive")!,
    verb: "update",
    inputs: { resourceId },
    isReplacement: false,
    after: [],
    ...more,
  },
  outcome,
  why: `${resourceId} cannot`,
});

const same = (id: string) => result(id, "unchanged", { verb: "same" });

const on = (resource: string, what: Effect["what"], more: Partial<Effect> = {}): Effect => ({
  resource,
  what,
  from: what === "starts" ? [] : ["node-01"],
  to: what === "stops" ? [] : [what === "moves" ? "node-02" : "node-01"],
  ...more,
});

/** The lines of a preview while a, b and c run. The preview runs twice, as for a program that declares more later. */
async function previewLines(
  results: readonly OperationResult[],
  effects: readonly Effect[],
  stopped: Record<string, string[]> = {},
  isUntold = true,
): Promise<string[]> {
  const { cluster: fake, connection } = newCluster();
  fake.edit(
    "resource create a ocf:heartbeat:Dummy",
    "resource create b ocf:heartbeat:Dummy",
    "resource create c ocf:heartbeat:Dummy",
  );
  const cluster = sessionFor(connection);
  if (isUntold) cluster.previewsWholeProgram = true;
  const { fullXml: text, status } = await observe(cluster);
  const first = { text, status };
  const shadow = { initial: first, now: () => first, skippedCommands: [] } as unknown as ShadowCluster;
  const all = { shadow, results, stopped: new Map(Object.entries(stopped)) };
  await reportDryRun(cluster, all, effects, "");
  await reportDryRun(cluster, all, effects, "");
  return stderr.text
    .replace(/^expected: /gm, "")
    .trimEnd()
    .split("\n");
}

test("states the assumption about a systemd unit for a replacement, as for a new resource", async () => {
  const inputs = { resourceId: "a", agent: "systemd:nginx" };
  const lines = await previewLines(
    [result("a", "created", { verb: "create", isReplacement: true, inputs }), result("b", "changed")],
    [on("a", "restarts"), on("b", "restarts")],
  );
  assert.match(lines[0]!, /^a: is recreated, and .*, if systemd is not already running it on any node\.$/);
});

test("reports the effects of a single change in one sentence", async () => {
  assert.deepEqual(
    await previewLines(
      [result("a", "changed"), same("b")],
      [on("a", "restarts"), on("b", "restarts"), on("theirs", "moves")],
    ),
    ["a: this change will restart a and b on node-01 and move theirs from node-01 to node-02."],
  );
});

test("does not repeat a change that was already simulated individually", async () => {
  const results = [result("a", "changed"), result("n", "created", { verb: "create" })];
  assert.deepEqual(await previewLines(results, [on("a", "restarts"), on("n", "starts")], {}, false), [
    "n: is new, and starts on node-01.",
    "in total, not counting deletions: a restarts on node-01; 1 start.",
  ]);
});

test("does not count a connection-only update as a second change", async () => {
  const previous = { resourceId: "b", connection: { hosts: ["old"] } };
  assert.deepEqual(
    await previewLines([result("a", "changed"), result("b", "unchanged", { previous })], [on("b", "stops")]),
    ["a: this change will stop b on node-01."],
  );
});

test("uses the long form if another node may be chosen", async () => {
  const effect = on("a", "moves", { orTo: ["node-03"] });
  assert.deepEqual(await previewLines([result("a", "changed")], [effect]), [
    "a: is changed, and moves from node-01 to node-02 (or node-03).",
    "in total, not counting deletions: a moves from node-01 to node-02 (or node-03).",
  ]);
});

test("prints one line per resource for several changes, and includes undeclared resources in the summary", async () => {
  const replaced = { urn: "replaced", isReplacement: true };
  assert.deepEqual(
    await previewLines(
      [
        result("a", "changed"),
        result("b", "changed"),
        same("c"),
        same("d"),
        result("g", "changed", { type: resourceTypes.get("resourceGroup")! }),
        result("old", "deleted", { ...replaced, verb: "delete" }),
        result("new", "created", { ...replaced, verb: "create" }),
      ],
      [
        on("a", "restarts", { lastTook: 2100 }),
        on("c", "moves"),
        on("old", "stops"),
        on("new", "starts"),
        on("theirs", "starts"),
      ],
    ),
    [
      "a: is changed, and restarts on node-01 (its last stop and start took 2.1 s).",
      "b: is changed, and does not stop, restart or move.",
      "c: is not changed, but moves from node-01 to node-02.",
      "new: replaces old, which stops on node-01; it starts on node-01.",
      "in total, not counting deletions: a restarts on node-01 (its last stop and start took 2.1 s); c moves from node-01 to node-02; " +
        "old stops on node-01; theirs starts on node-01; 1 start.",
    ],
  );
});

test("the summary counts the program's resources if there are many, and names undeclared ones", async () => {
  const ids = Array.from({ length: 11 }, (_, at) => `r${at}`);
  const lines = await previewLines(
    ids.map((id) => result(id, "changed")),
    [...ids, "theirs"].map((id) => on(id, "restarts")),
  );
  assert.equal(lines.length, 12);
  assert.equal(lines.at(-1), "in total, not counting deletions: theirs restarts on node-01; 11 restarts.");
});

test("does not report a refused or unsimulated change as having no effect", async () => {
  const replaced = { urn: "replaced", isReplacement: true };
  assert.deepEqual(
    await previewLines(
      [
        result("a", "refused"),
        result("b", "not looked at"),
        result("c", "changed"),
        result("same", "not reached", { verb: "same" }),
        result("files", "not looked at", { type: resourceTypes.get("synchronizedFiles")! }),
        result("old", "refused", { ...replaced, verb: "delete" }),
        result("new", "not reached", { ...replaced, verb: "create" }),
      ],
      [],
    ),
    [
      "a: in the cluster's current state, this will be refused: a cannot",
      "b: its outcome cannot be predicted: b cannot.",
      "old: in the cluster's current state, this will be refused: old cannot",
      "in total, not counting deletions, a, b and old: nothing starts, stops or moves.",
    ],
  );
});

test("warns of a stopped resource only if it changes", async () => {
  assert.deepEqual(
    await previewLines([result("a", "changed"), same("b")], [], { a: ["a is banned"], b: ["b is banned"] }),
    [
      "a: this change will not stop, restart or move anything.",
      "warning: a: would not run afterwards:",
      "    a is banned",
    ],
  );
});
