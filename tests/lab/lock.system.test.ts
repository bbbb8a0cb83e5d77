import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";

import { labNames } from "../../lab/folder";
import { releaseLocks, withLock, type LockOptions } from "../../lab/lock";
import { stateRoot } from "../../lab/paths";

/** Gives the test a temporary state folder. */
function useTemporaryState(t: TestContext): void {
  const original = process.env.PACEMAKER_LAB_STATE;
  const folder = mkdtempSync(join(tmpdir(), "lab-state-"));
  process.env.PACEMAKER_LAB_STATE = folder;
  t.after(() => {
    rmSync(folder, { recursive: true });
    if (original === undefined) delete process.env.PACEMAKER_LAB_STATE;
    else process.env.PACEMAKER_LAB_STATE = original;
  });
}

/** Takes the lock of the lab "x", and returns a function that ends the work under it. */
function hold(): Promise<() => Promise<void>> {
  return new Promise((resolve) => {
    const done: Promise<void> = withLock(
      "x",
      () =>
        new Promise<void>((end) => {
          resolve(() => {
            end();
            return done;
          });
        }),
    );
  });
}

const enter = (options: LockOptions = { timeoutMs: 0 }): Promise<string> =>
  withLock("x", () => Promise.resolve("in"), options);

test("a timeout names the owner of the lock", async (t) => {
  useTemporaryState(t);
  const end = await hold();
  await assert.rejects(enter(), {
    message: `Waited 0 s for a lock: process ${process.pid} holds ${join(stateRoot(), ".lock-x")}`,
  });
  await end();
});

test("a signal ends the wait with its reason", async (t) => {
  useTemporaryState(t);
  const end = await hold();
  const controller = new AbortController();
  const reason = new Error("interrupted");
  await assert.rejects(enter({ signal: controller.signal, log: () => controller.abort(reason) }), reason);
  await end();
});

test("releaseLocks frees a lock, and its former owner does not free it again", async (t) => {
  useTemporaryState(t);
  const endFirst = await hold();
  releaseLocks();
  assert.equal(await enter(), "in");
  const endSecond = await hold();
  await endFirst();
  await assert.rejects(enter(), /holds/);
  await endSecond();
});

test("a waiting process gets the lock after the state folder is removed", async (t) => {
  useTemporaryState(t);
  const end = await hold();
  let second: Promise<string> | undefined;
  await new Promise<string>((log) => {
    second = enter({ log });
  });
  await end();
  rmdirSync(stateRoot());
  assert.equal(await second, "in");
});

test("a lock is not listed as a lab", async (t) => {
  useTemporaryState(t);
  assert.deepEqual(await withLock("x", () => Promise.resolve(labNames())), []);
});

test("a lock with no owner or a dead one is taken over, and removed afterwards", async (t) => {
  useTemporaryState(t);
  const dir = join(stateRoot(), ".lock-x");
  for (const owner of [undefined, "999999999.1"]) {
    mkdirSync(dir, { recursive: true });
    if (owner) writeFileSync(join(dir, owner), "");
    assert.equal(await enter(), "in");
    assert.deepEqual(readdirSync(stateRoot()), []);
  }
});
