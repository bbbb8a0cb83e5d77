import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";

import { releaseLocks, withLock } from "../../lab/lock";
import { stateRoot } from "../../lab/paths";

/** Labs of the test's own. */
function ownState(t: TestContext): void {
  const asItWas = process.env.PACEMAKER_LAB_STATE;
  const folder = mkdtempSync(join(tmpdir(), "lab-state-"));
  process.env.PACEMAKER_LAB_STATE = folder;
  t.after(() => {
    rmSync(folder, { recursive: true });
    if (asItWas === undefined) delete process.env.PACEMAKER_LAB_STATE;
    else process.env.PACEMAKER_LAB_STATE = asItWas;
  });
}

test("a process that ends keeps no command waiting that it waits for", async (t) => {
  ownState(t);
  void withLock("x", () => new Promise(() => undefined));
  const enter = () => withLock("x", () => Promise.resolve("in"), { timeoutMs: 500 });
  await assert.rejects(enter(), /holds/);
  releaseLocks();
  assert.equal(await enter(), "in");
});

test("a waiting process gets the lock after the last lab is removed", async (t) => {
  ownState(t);
  const { promise, resolve: end } = withResolvers();
  const first = withLock("x", () => promise);
  const { promise: waiting, resolve: seen } = withResolvers();
  const second = withLock("x", () => Promise.resolve("in"), { log: seen });
  await waiting;
  end();
  await first;
  rmdirSync(stateRoot());
  assert.equal(await second, "in");
});

function withResolvers(): { promise: Promise<void>; resolve: () => void } {
  let resolve: () => void = () => undefined;
  const promise = new Promise<void>((done) => (resolve = done));
  return { promise, resolve };
}

test("a lock without an owner, as a full disk leaves it, does not block for ever", async (t) => {
  ownState(t);
  // One that was made just now may be about to get its owner.
  const enter = () => withLock("x", () => Promise.resolve("in"), { timeoutMs: 1000 });
  mkdirSync(stateRoot());
  const file = join(stateRoot(), ".x.lock");
  writeFileSync(file, "");
  await assert.rejects(enter(), /holds/);
  const old = Date.now() / 1000 - 60;
  utimesSync(file, old, old);
  assert.equal(await enter(), "in");
});
