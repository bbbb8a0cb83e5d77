/** The client of a drill watches until the drill ends, and the report has all that it has seen. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { startPair } from "./pair";

interface Report {
  downAtEnd?: string;
  errors?: string[];
  noFailoverWithinMs?: number;
  outageMs: number;
  onReturnMs: number;
  totalOutageMs: number;
  gaps: { beganMs: number; durationMs: number }[];
}

const fenceFirst = ["--kind", "fence", "--node", "node-01"];

test("if a fencing resets both nodes, the report begins with the fact that mail is down", async (t) => {
  const pair = await startPair(t);
  pair.on.fence = () => Object.assign(pair, { restarted: ["node-01", "node-02"], drops: Infinity });
  const folder = mkdtempSync(join(tmpdir(), "drill-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const { code, stdout, stderr } = await pair.drill(...fenceFirst, "--svg", join(folder, "drill.svg"));
  assert.match(
    stdout,
    /^MAIL IS DOWN: 127.0.0.1:\d+ has not answered for the last .*\nfence: .* is not proven/,
    stderr,
  );
  assert.match(readFileSync(join(folder, "drill.svg"), "utf8"), />MAIL IS DOWN\. fence: /);
  assert.equal(code, 1);
});

test("a drill that runs into its time limit still reports the outage, beside its error", async (t) => {
  const pair = await startPair(t);
  pair.on.inject = () => (pair.activeNode = "node-01");
  pair.on.revert = () => (pair.drops = Infinity);
  const { code, stdout, stderr } = await pair.drill("--json");
  const report = JSON.parse(stdout) as Report;
  assert.match(report.downAtEnd ?? "", /the outage goes on/);
  assert.equal(report.outageMs, report.gaps.at(-1)!.durationMs);
  assert.match(report.errors!.join(), /the cluster did not settle within 10 s/);
  assert.match(stderr, /^timeout: ip: the fault was reverted, but the cluster did not settle/m);
  assert.equal(report.noFailoverWithinMs, undefined);
  assert.equal(code, 1);
});

test("the drill of a passive node counts the pause after its fencing, and the one at its return", async (t) => {
  const pair = await startPair(t);
  pair.on.fence = () => Object.assign(pair, { restarted: ["node-01"], drops: 30 });
  pair.on.rejoin = () => (pair.drops = 60);
  const { code, stdout, stderr } = await pair.drill(...fenceFirst, "--json");
  assert.equal(code, 0, stderr);
  const { gaps = [], downAtEnd, outageMs, totalOutageMs } = JSON.parse(stdout) as Report;
  const durations = gaps.map(({ durationMs }) => durationMs);
  assert.ok(durations.length >= 2, stdout);
  assert.deepEqual(
    [downAtEnd, outageMs, totalOutageMs],
    [undefined, Math.max(...durations), durations.reduce((sum, one) => sum + one)],
  );
});
