import assert from "node:assert/strict";
import test from "node:test";

import { capture, run } from "../../lab/command";
import { enteringCgroups } from "../../lab/containers";
import { withProgress } from "../../lab/progress";

test("a program that takes too long is ended, and the error says so", async () => {
  await assert.rejects(run(["sh", "-c", "echo fetching >&2; exec sleep 30"], { timeoutMs: 1000 }), {
    message:
      "sh -c echo fetching >&2; exec sleep 30 ... did not end within 1 s, and was killed: fetching\n\nended by SIGTERM",
  });
});

test("a program's child that keeps its streams open is not waited for", async () => {
  const result = await capture(["sh", "-c", "sleep 60 & echo $!; wait"], { timeoutMs: 500 });
  assert.equal(result.timedOut, true);
  process.kill(Number(result.stdout));
});

test("a program that fails in time is not reported as timed out", async () => {
  await assert.rejects(run(["sh", "-c", "echo no >&2; exit 3"], { timeoutMs: 10_000 }), {
    message: "sh -c echo no >&2; exit 3 ... ended with code 3: no",
  });
});

test("a long command reports its elapsed time and its last line of output", async () => {
  const logged: string[] = [];
  let onLogged = () => {};
  await withProgress(
    "apt-get update",
    (line) => {
      logged.push(line);
      onLogged();
    },
    async (onLine) => {
      await run(["sh", "-c", "echo Get:1; echo 'Get:2 bookworm'"], { onLine });
      await new Promise<void>((resolve) => (onLogged = resolve));
    },
    300,
  );
  const before = logged.length;
  assert.match(logged.at(-1) ?? "", /^ {2}apt-get update: \d+ s, Get:2 bookworm$/);
  await new Promise((resolve) => setTimeout(resolve, 400));
  assert.equal(logged.length, before);
});

test("a node does not get the umask of whoever boots it", async () => {
  const before = process.umask(0o077);
  try {
    const argv = enteringCgroups([], ["/bin/sh", "-c", "umask"]);
    assert.match(await run(argv), /^0?022\n$/);
  } finally {
    process.umask(before);
  }
});
