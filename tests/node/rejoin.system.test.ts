/** How long a node that has crashed stays out of the cluster. The soak on virtual machines runs the whole script. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { ensurePython36 } from "../../harness/tools/python36";
import { confOf } from "../machines/formation/support";
import { needsPython36 } from "./node";

async function evaluate(code: string, input: unknown): Promise<number> {
  const script = `import json, sys\nfrom rejoin import *\ngiven = json.load(sys.stdin)\n${code}`;
  const cwd = join(__dirname, "../../provider/src/machines/setup");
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

const off = '<nvpair id="a" name="startup-fencing" value="false"/>';
const on = '<nvpair id="b" name="startup-fencing" value="true"/>';

const cases: [title: string, peers: string[], heard: string, end: number, cib?: string][] = [
  ["in silence it waits for the whole time", ["a"], "", 60],
  ["the time counts from when a running node is first heard", ["a"], "a runs 20, a runs 30", 80],
  ["nodes that all wait start at once", ["a", "b"], "a waits 39, b waits 40", 40],
  ["a node that has stopped calling does not count as waiting", ["a", "b"], "a waits 5, b waits 40", 60],
  ["it starts together with the first node whose wait ends", ["a", "b"], "a waits 19, a runs 20", 20],
  ["but not while a third one may be fencing", ["a", "b"], "b runs 1, a waits 19, a runs 20", 61],
  ["a majority waits for a node that its start would fence", ["a", "b"], "a waits 1, a waits 10", 60],
  ["it does not if start-up fencing is off", ["a", "b"], "a waits 10", 10, off],
  ["but it listens for a running node first", ["a", "b"], "a waits 9", 60, off],
  ["and waits if it has heard one", ["a", "b"], "b runs 1, a waits 10", 61, off],
  ["half of the nodes are no majority", ["a", "b", "c"], "a waits 10", 60, off],
  ["an operator's start-up fencing overrides our mark", ["a", "b"], "a waits 10", 60, on + off],
];
for (const [title, peers, heard, end, cib = ""] of cases)
  test(title, needsPython36, async () => {
    const code = `wait = Wait(set(given[0]), 60, 0, fences_unseen_nodes(given[2]))
for peer, verb, at in (event.split() for event in given[1].split(",") if event):
    wait.hear(peer, verb == "waits", int(at))
print(wait.end)`;
    assert.equal(await evaluate(code, [peers, heard, cib]), end);
  });
