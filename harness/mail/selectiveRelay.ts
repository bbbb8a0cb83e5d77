/** A relay outside of the nodes. Unlike smtp-sink, it can go by the source address and by the recipient. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { eventually } from "../cluster";
import { relayPort, type Relay } from "./relay";
import { basePath, inNamespace, type Lab } from "../../lab";
import { clientAddress } from "../../lab/plan";

export interface RelayRule {
  /** A pattern for the beginning of a command. CONNECT stands for the greeting, and END for the end of a message. */
  readonly command: string;
  /** The source addresses to which the rule applies. Default: all. */
  readonly sources?: readonly string[];
  readonly reply: string;
}

interface RelayRecord {
  readonly applied?: true;
  /** The address from which a session has come. */
  readonly source?: string;
  /** A reply that a rule has given. */
  readonly refusal?: string;
  /** The Message-ID of an accepted message, and of the message that an accepted notice returns. */
  readonly arrived?: string;
  readonly returned?: string;
}

export interface RelayPolicy {
  /** The source addresses whose recipients get 554. */
  readonly refuses?: readonly string[];
  /** The source addresses that get no answer. */
  readonly ignores?: readonly string[];
  /** The recipients that get 450. */
  readonly defers?: readonly string[];
  /** The first one that matches gives the reply. */
  readonly rules?: readonly RelayRule[];
  /** Whether it offers AUTH. It takes any password. */
  readonly offersLogin?: boolean;
}

export interface SelectiveRelay extends Relay {
  /** Replaces the policy. The relay listens when the first call returns. */
  apply(policy: RelayPolicy): Promise<void>;
  /** Returns the values that one field has had so far. */
  recorded(field: Exclude<keyof RelayRecord, "applied">): string[];
  /** Empties the records. */
  forget(): void;
}

export function startSelectiveRelay(lab: Lab, address: string = clientAddress): SelectiveRelay {
  const script = readFileSync(join(__dirname, "selectiveRelay.py"), "utf8");
  const python = ["chroot", basePath(lab.suite), "/usr/bin/python3", "-IBc", script, address, String(relayPort)];
  const [program = "", ...argv] = inNamespace(lab.namespace, python);
  const child = spawn(program, argv, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  child.stdin.on("error", () => undefined);
  const records: RelayRecord[] = [];
  createInterface(child.stdout).on("line", (line) => records.push(JSON.parse(line) as RelayRecord));
  const recorded: SelectiveRelay["recorded"] = (field) => records.flatMap((one) => one[field] ?? []);
  return {
    recorded,
    forget: () => void records.splice(0),
    arrived: () => recorded("arrived"),
    freeze: (isFrozen) => void child.kill(isFrozen ? "SIGSTOP" : "SIGCONT"),
    async apply(policy) {
      const from = records.length;
      child.stdin.write(`${JSON.stringify(policy)}\n`);
      await eventually("the relay to apply its policy", () => records.slice(from).find((one) => one.applied));
    },
    async stop() {
      child.kill("SIGKILL");
      await closed;
    },
  };
}
