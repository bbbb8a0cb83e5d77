/** The way of the provider's data about files through Pulumi's plan into the command's report. */
import { simulatedCluster } from "../../resources/simulatedCluster";
import assert from "node:assert/strict";
import test from "node:test";
import { formatPreviewMarkdown } from "../../../provider/src/cli/preview/markdown";
import { buildPreviewReport } from "../../../provider/src/cli/preview/report";
import { parsePulumiPreview } from "../../../provider/src/cli/preview/steps";
import { formatPreviewTable } from "../../../provider/src/cli/preview/table";
import { findViolations } from "../../../provider/src/engine/preview/disruption/violations";
import { dryRun } from "../../../provider/src/engine/preview/dryRun";
import { encodeFileChanges, type FileChanges } from "../../../provider/src/engine/preview/fileChanges";
import { sessionFor } from "../../support/deployment";

const files: FileChanges = {
  reader: "Postfix",
  nodes: ["one"],
  changes: [{ kind: "parameter", name: "mail_name", old: "a", new: "```<b>|", nodes: ["one"] }],
  effects: [{ resource: "mail", what: "resets sessions", from: ["one"], to: ["one"] }],
};

async function preview(message: string, maxDisruption?: string) {
  const { connection } = simulatedCluster();
  const type = "pulumi-nodejs:dynamic/pacemaker:PostfixConfiguration";
  const urn = `urn:pulumi:test::project::${type}::conf`;
  const state = (name: string) => ({
    urn,
    type,
    inputs: { connection, resourceId: "conf", maxDisruption, main: { mail_name: name } },
  });
  const steps = [{ op: "update", urn, oldState: state("a"), newState: state("b") }];
  const { operations } = parsePulumiPreview(JSON.stringify({ steps, diagnostics: [{ urn, message }] }));
  const report = buildPreviewReport(["host"], await dryRun(sessionFor(connection), operations), []);
  return { report, violations: await findViolations(operations, [], () => Promise.resolve([])) };
}

const message = `conf: ${encodeFileChanges(files)}\n`;

test("each format has the changes and their effect once", async () => {
  const { report } = await preview(message);
  const lines = ["parameter mail_name: a => ```<b>|", "Postfix reloads and resets open sessions on one."];
  assert.deepEqual(formatPreviewTable(report).split("\n").slice(1), [
    "  ~ conf  changed",
    ...lines.map((line) => `      ${line}`),
    "In total: 1 session reset.",
    "",
  ]);
  assert.ok(formatPreviewMarkdown(report).endsWith(`\`conf\`:\n\n${lines.map((line) => `    ${line}\n`).join("")}`));
  assert.deepEqual(report.results[0]!.files, files);
  assert.deepEqual(
    report.effects.map(({ resource, disruption, byFiles }) => [resource, disruption, byFiles]),
    [["mail", "restart", "conf"]],
  );
});

test("the program's own limit applies", async () => {
  assert.deepEqual((await preview(message, "reload")).violations, [
    { ids: ["conf"], limit: "reload", effects: files.effects },
  ]);
  assert.deepEqual((await preview(message, "restart")).violations, []);
});

test("a change whose data Pulumi has damaged by masking is not simulated", async () => {
  const { report } = await preview(message.replace("eyJ", "[secret]"));
  assert.equal(report.results[0]!.outcome, "not looked at");
});
