/** The provider to which a relay sends. It refuses mail for good from a node that lacks the password. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { TestContext } from "node:test";
import { basePath, inNamespace, type Lab } from "../../lab";
import { clientAddress } from "../../lab/plan";
import { recipeOf } from "../../lab/recipes";
import { relayPort, type SinkRelay } from "../mail/relay";

export const nextHopLogin = { user: "relay", password: "canary-of-the-next-hop" };

/** The next hop defers this recipient from its start. */
export const deferredRecipient = "someone@later.test";

export interface NextHop extends SinkRelay {
  defer(isDeferring: boolean): void;
}

/** It runs at `relayHost` until the test ends. */
export async function startNextHop(t: TestContext, lab: Lab): Promise<NextHop> {
  const script = readFileSync(join(__dirname, "nextHop.py"), "utf8");
  const args = [clientAddress, String(relayPort), nextHopLogin.user, nextHopLogin.password];
  const python = ["chroot", basePath(lab.suite, recipeOf(lab)), "/usr/bin/python3", "-IBc", script, ...args];
  const [program = "", ...argv] = inNamespace(lab.namespace, python);
  const child = spawn(program, argv, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  const sources = new Map<string, string>();
  const lines = createInterface(child.stdout);
  const nextHop: NextHop = {
    arrived: () => [...sources.keys()],
    sourceOf: (messageId) => sources.get(messageId),
    freeze: (isFrozen) => void child.kill(isFrozen ? "SIGSTOP" : "SIGCONT"),
    defer: (isDeferring) => void child.stdin.write(isDeferring ? "defer\n" : "accept\n"),
    async stop() {
      child.kill("SIGKILL");
      await closed;
    },
  };
  t.after(() => nextHop.stop());
  await Promise.race([once(lines, "line"), closed.then(() => Promise.reject(new Error("The next hop has ended.")))]);
  lines.on("line", (line) => sources.set(...(line.split(" ") as [string, string])));
  return nextHop;
}
