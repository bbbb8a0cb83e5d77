/** A Java application outside of the nodes, with pools of Jakarta Mail connections. Half of its clients use STARTTLS. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { TestContext } from "node:test";
import { eventually } from "../../harness/cluster";
import { inNamespace, type Lab } from "../../lab";

const clientCount = 16;

export interface Attempt {
  readonly client: string;
  /**
   * An "idle" client sends one message at the start and one at the end, and a "busy" one sends without a break. Both
   * test their connection before each message, which an "unchecked" one does not. A "single" one connects for each.
   */
  readonly kind: "idle" | "busy" | "unchecked" | "single";
  readonly messageId: string;
  readonly outcome: "accepted" | "not connected" | "broken" | "hung";
  readonly error: string;
}

export interface Pools {
  /** Lets each client send a last message, and returns all attempts. */
  stop(): Promise<Attempt[]>;
}

/** Unpacks Debian's packages into a folder that ends with the test, and returns the class path. */
function unpackJakartaMail(t: TestContext): string {
  const cwd = mkdtempSync(join(tmpdir(), "soak-jakarta-"));
  t.after(() => rmSync(cwd, { recursive: true }));
  execFileSync("apt-get", ["download", "libjakarta-mail-java", "libjakarta-activation-java"], { cwd, stdio: "pipe" });
  for (const file of readdirSync(cwd)) execFileSync("dpkg", ["--extract", file, "."], { cwd });
  return ["mail", "activation"].map((name) => join(cwd, `usr/share/java/jakarta-${name}.jar`)).join(":");
}

/** Returns when each client has had a message accepted. */
export async function startPools(t: TestContext, lab: Lab, recipient: string): Promise<Pools> {
  const java = ["java", "-XX:TieredStopAtLevel=1", "-cp", unpackJakartaMail(t), join(__dirname, "Pools.java")];
  const [program = "", ...args] = inNamespace(lab.namespace, [...java, lab.floatingAddress, recipient]);
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  t.after(() => child.kill());
  const attempts: Attempt[] = [];
  createInterface(child.stdout).on("line", (line) => attempts.push(JSON.parse(line) as Attempt));
  const served = () => new Set(attempts.filter(({ outcome }) => outcome === "accepted").map(({ client }) => client));
  await eventually("a message of each Java client", () => Promise.resolve(served().size === clientCount || undefined));
  return {
    async stop() {
      child.stdin.end();
      await closed;
      return attempts;
    },
  };
}
