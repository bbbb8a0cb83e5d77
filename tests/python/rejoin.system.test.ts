/** How long a node that has crashed stays out of the cluster. The soak on virtual machines runs the whole script. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { ensurePython36 } from "../../harness/tools/python36";
import { confOf } from "../formation/support";
import { needsPython36 } from "./node";

async function evaluate(code: string, input: unknown): Promise<number> {
  const script = `import json, sys\nfrom rejoin import *\ngiven = json.load(sys.stdin)\n${code}`;
  const cwd = join(__dirname, "../../provider/src/cluster/machines");
  return Number(
    execFileSync(await ensurePython36(console.log), ["-Bc", script], { cwd, input: JSON.stringify(input) }),
  );
}

test("the wait covers the detection and the longest fencing that is configured", needsPython36, async () => {
  const seconds = (...given: unknown[]) => evaluate("print(round(fencing_seconds(*given)))", given);
  const conf = confOf(1, 2).withDevice({ address: "10.0.0.9", algorithm: "ffsplit" });
  const short = conf.withOptions(new Map([["quorumDevice.sync_timeout", "6000"]]));
  assert.equal(await seconds(conf.text, "", 70), 117);
  assert.equal(await seconds(short.text, "", 16), 56);
  assert.equal(await seconds(short.text, '<nvpair name="stonith-watchdog-timeout" value="2min"/>', 16), 160);
});

const cases: [string, string[], string, number][] = [
  ["in silence it waits for the whole time", ["a"], "", 60],
  ["the time counts from when a running node is first heard", ["a"], "a runs 20, a runs 30", 80],
  ["nodes that all wait start at once", ["a", "b"], "a waits 39, b waits 40", 40],
  ["a node that has stopped calling does not count as waiting", ["a", "b"], "a waits 5, b waits 40", 60],
  ["it starts together with the first node whose wait ends", ["a", "b"], "a waits 19, a runs 20", 20],
  ["but not while a third one may be fencing", ["a", "b"], "b runs 1, a waits 19, a runs 20", 61],
];
for (const [title, peers, heard, end] of cases)
  test(title, needsPython36, async () => {
    const code = `wait = Wait(set(given[0]), 60, 0)
for peer, verb, at in (event.split() for event in given[1].split(",") if event):
    wait.hear(peer, verb == "waits", int(at))
print(wait.end)`;
    assert.equal(await evaluate(code, [peers, heard]), end);
  });
