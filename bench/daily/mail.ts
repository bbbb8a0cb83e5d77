/** The groups of the part "daily" that look after mail: a node in maintenance, long queues and large logs. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../harness/cluster";
import { succeeded } from "../../harness/cluster/pulumi";
import { addressNode, handIn } from "../../harness/postfix/stack";
import { sshArgv } from "../../lab";
import { nodePaths } from "../../lab/paths";
import { ssh } from "../ssh";
import { withLog, withQueue, type queueCommands } from "./figures";
import { countQueueIds, readDeferred, wantedSender, writeCopies, writeLog } from "./generate";
import type { Sizes } from "./options";
import type { DailyRelay, Measured } from "./relay";

/** By the name of the figure. */
export type Rows = Record<string, () => Promise<Measured>>;

export interface Site {
  readonly relay: DailyRelay;
  readonly sizes: Sizes;
  /** Measures the rows in turns, and reports those that fail. */
  readonly measure: (rows: Rows) => Promise<void>;
  readonly withoutNextHop: <Result>(work: () => Promise<Result>) => Promise<Result>;
}

/** Runs a command that must succeed. */
export async function ask(relay: DailyRelay, ...args: string[]): Promise<Measured> {
  const measured = await relay.command(args);
  succeeded(measured);
  return measured;
}

function requireCount(measured: Measured, found: number | undefined, expected: number): Measured {
  const { seconds, output } = measured;
  if (found === expected) return measured;
  throw new Error(
    `it has counted ${found ?? "no"} messages of ${expected}, in ${seconds} s:\n${output.slice(0, 1500)}`,
  );
}

/** Returns a number of messages in the output of `explain` that is not the expected one, or else that one. */
export function explainedCount(output: string, expected: number): number | undefined {
  const counts = (output.match(/\b\d[\d,]*(?= (\w+ )?messages\b| \(oldest )/g) ?? []).map((one) =>
    Number(one.replaceAll(",", "")),
  );
  return counts.find((count) => count !== expected) ?? counts[0];
}

export async function measureStandby({ relay, measure }: Site): Promise<void> {
  let node = "";
  await measure({
    "standby of the active node": async () => {
      node = await addressNode(relay.lab);
      const measured = await ask(relay, "standby", node);
      assert.notEqual(await addressNode(relay.lab), node, "the address has not moved");
      return measured;
    },
    unstandby: () => ask(relay, "unstandby", node),
  });
}

export async function measureQueues({ relay, sizes, measure, withoutNextHop }: Site): Promise<void> {
  const { lab } = relay;
  const node = await addressNode(lab);
  const spool = join(nodePaths(lab.name, node).root, "var/spool/postfix");
  const emptyQueue = () => ssh(lab, node, "cd /var/spool/postfix && find deferred defer -type f -delete");
  const message = await withoutNextHop(async () => {
    await handIn(lab, node, "someone@dest.example");
    const list = async () => (await ssh(lab, node, "find /var/spool/postfix/deferred -type f -printf %f")) || undefined;
    const deferred = readDeferred(spool, await eventually("a deferred message", list));
    await emptyQueue();
    return deferred;
  });
  const commands: Record<(typeof queueCommands)[number], (size: number) => Promise<Measured>> = {
    async queues(size) {
      const measured = await ask(relay, "queues", "--json");
      const { nodes } = JSON.parse(measured.stdout) as { nodes: Record<string, { deferred: number }> };
      return requireCount(measured, nodes[node]?.deferred, size);
    },
    async "queues --list"(size) {
      const measured = await ask(relay, "queues", "--list", "--json");
      return requireCount(measured, countQueueIds(measured.stdout), size);
    },
    async explain(size) {
      const measured = await relay.command(["explain"]);
      return requireCount(measured, explainedCount(measured.stdout, size), size);
    },
  };
  try {
    for (const [index, size] of sizes.messages.entries()) {
      writeCopies(spool, message, sizes.messages[index - 1] ?? 0, size);
      const rows = Object.entries(commands).map(([what, run]) => [withQueue(what, size), () => run(size)] as const);
      await measure(Object.fromEntries(rows));
    }
  } finally {
    await emptyQueue();
  }
}

export async function measureTrace({ relay, sizes, measure }: Site): Promise<void> {
  const { lab } = relay;
  const node = await addressNode(lab);
  const log = "/var/log/mail.log";
  const path = join(nodePaths(lab.name, node).root, log);
  try {
    for (const bytes of sizes.logBytes) {
      const wanted = writeLog(path, node, bytes);
      // Otherwise the kernel would write the file to the disk while a command is timed.
      await ssh(lab, node, `sync ${log}`);
      const found = (measured: Measured): Measured => requireCount(measured, countQueueIds(measured.stdout), wanted);
      await measure({
        [withLog("grep", bytes)]: () =>
          relay.run([...sshArgv(lab, node), `grep -F ${wantedSender} ${log}`]).then(found),
        [withLog("trace", bytes)]: () => ask(relay, "trace", "--from", wantedSender, "--json").then(found),
      });
    }
  } finally {
    rmSync(path, { force: true });
  }
}
