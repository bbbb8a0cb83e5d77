import assert from "node:assert/strict";
import { test } from "node:test";
import { holds, previews, type PreviewReport } from "../../../soak/preview/run";
import { onLab } from "../harness";

/** PACEMAKER_PREVIEW_SEED=N plays other rounds; `npm run soak -- preview` plays a hundred. */
const seed = Number(process.env.PACEMAKER_PREVIEW_SEED ?? 1);
const rounds = 12;
/** No further round begins after this time, in seconds: a slow machine plays fewer, and these in any case. */
const enough = 240;
const fewest = 4;

onLab("trixie", "random changes of random programs", (lab) => {
  test("the preview says what Pacemaker then does, and nothing starts where it is forbidden", async (t) => {
    t.diagnostic(`seed ${seed}`);
    const reports: PreviewReport[] = [];
    await previews(
      ...([lab(), { seed, from: 1, rounds }] as const),
      (line) => t.diagnostic(line),
      (report) => reports.push(report),
      ...([enough, fewest] as const),
    );
    for (const report of reports)
      assert.ok(holds(report), `seed ${seed}: ${JSON.stringify({ ...report, log: undefined }, undefined, 2)}`);
    t.diagnostic(`${reports.length} rounds`);
    assert.ok(reports.length >= fewest, `${reports.length} rounds`);
  });
});
