/** The relay of the delivery rounds. Unlike smtp-sink, it can go by the source address and by the recipient. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { eventually } from "../../../harness/cluster";
import { relayPort, type Relay } from "../../../harness/mail/relay";
import { basePath, inNamespace, type Lab } from "../../../lab";
import { clientAddress } from "../../../lab/plan";

export interface RelayPolicy {
  /** The source addresses whose recipients get 554. */
  readonly refuses?: readonly string[];
  /** The source addresses that get no answer. */
  readonly ignores?: readonly string[];
  /** The recipients that get 450. */
  readonly defers?: readonly string[];
}

export interface SelectiveRelay extends Relay {
  /** Replaces the policy. The relay listens when the first call returns. */
  apply(policy: RelayPolicy): Promise<void>;
}

export function startSelectiveRelay(lab: Lab): SelectiveRelay {
  const script = readFileSync(join(__dirname, "relay.py"), "utf8");
  const python = ["chroot", basePath(lab.suite), "/usr/bin/python3", "-IBc", script, clientAddress, String(relayPort)];
  const [program = "", ...argv] = inNamespace(lab.namespace, python);
  const child = spawn(program, argv, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  child.stdin.on("error", () => undefined);
  const lines: string[] = [];
  createInterface(child.stdout).on("line", (line) => lines.push(line));
  return {
    arrived: () => lines.filter((line) => line !== "applied"),
    freeze: (isFrozen) => void child.kill(isFrozen ? "SIGSTOP" : "SIGCONT"),
    async apply(policy) {
      const from = lines.length;
      child.stdin.write(`${JSON.stringify(policy)}\n`);
      await eventually("the relay to apply its policy", () => lines.includes("applied", from) || undefined);
    },
    async stop() {
      child.kill("SIGKILL");
      await closed;
    },
  };
}
