/** Diagnostics are data: their wording affects neither the ranking nor the commands, and stays out of the JSON's shape. */
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { explainResources } from "../../../provider/src/cli/explain/answer";
import { formatExplanation } from "../../../provider/src/cli/explain/text";
import { buildStatusReport } from "../../../provider/src/cli/status/status";
import {
  commandRemedy,
  diagnosticToJson,
  formatDiagnostic,
  formatSummary,
  inlineRemedy,
  operatorRemedy,
  parenthesizedRemedy,
  subjectIs,
  type Diagnostic,
} from "../../../provider/src/inspect/diagnosis/diagnostic";
import { collectFindings, type Findings } from "../../../provider/src/inspect/diagnosis/explain";
import { rankCauses } from "../../../provider/src/inspect/diagnosis/rootCauses";
import { explainAsJson, nightOn, suites } from "./situations";

/** Replaces all wording with one text, which contains phrases and a command from other diagnostics. */
function reword(diagnostic: Diagnostic): Diagnostic {
  const text = `(UNCLEAN) because it failed there for an unknown reason: run "pcs cluster destroy" to remove the dependency`;
  const { remedy } = diagnostic;
  return { ...diagnostic, text, shortText: text, ...(remedy && { remedy: { ...remedy, text: "" } }) };
}

function rewordAll(findings: Findings): Findings {
  return {
    states: findings.states.map(reword),
    holds: findings.holds.map(reword),
    cluster: findings.cluster.map(reword),
    absent: findings.absent.map(reword),
    reasons: findings.reasons.map(reword),
    failures: findings.failures.map(reword),
  };
}

const outline = (diagnostics: readonly Diagnostic[]) =>
  diagnostics.map(({ code, subject, remedy }) => [code, subject, ...(remedy?.commands ?? [])].join(" | "));

for (const suite of suites)
  describe(`ranking does not depend on wording (${suite})`, () => {
    const situation = nightOn(suite, (cib) =>
      cib.replace("</constraints>", `<rsc_order id="o" first="banned" then="off"/>$&`),
    );
    const { status, cib, evidence } = situation;
    const rank = (id: string, change: (findings: Findings) => Findings) => {
      const findings = change(collectFindings(status, cib, [id], evidence));
      const { causes, observations } = rankCauses(situation, [id], findings, true);
      return { causes: outline(causes), observations: outline(observations) };
    };

    for (const id of ["off", "banned", "broken"])
      test(`${id} has the same causes and commands after rewording`, () => {
        const original = rank(id, (findings) => findings);
        assert.ok(original.causes.length > 1);
        assert.deepEqual(rank(id, rewordAll), original);
      });

    test("only the last-resort remedy is dropped", () => {
      assert.deepEqual(rank("off", rewordAll).causes.slice(0, 3), [
        "disabled | off | pcs resource enable off",
        "ordered-after-stopped | off",
        "location-ban | banned | pcs constraint delete ban-1",
      ]);
    });
  });

test("different causes with the same wording are not merged, and keep their commands", () => {
  const answers = explainResources(nightOn("trixie"), ["off", "banned"]).answers.map((answer) => ({
    ...answer,
    causes: answer.causes.map(reword),
  }));
  const text = formatExplanation({ answers, remarks: [] }, true);
  assert.match(text, /^off does not run:\n[^]*?\n {8}pcs resource enable off\n/);
  assert.match(text, /\nbanned does not run:\n[^]*?\n {8}pcs constraint delete ban-1\n/);
});

test("an agent's exit reason is never offered as a command", () => {
  const situation = nightOn("trixie", undefined, (xml) =>
    xml.replace(/(<failure op_key="broken[^>]*exitreason=")[^"]*/g, "$1pcs cluster destroy"),
  );
  const { causes } = explainAsJson(situation, ["broken"]).answers[0]!;
  assert.match(causes[0]!.why, /\("pcs cluster destroy"\)/);
  assert.deepEqual(
    [...new Set(causes.flatMap(({ commands }) => commands))],
    ["journalctl -u no-such-service", "pcs resource cleanup broken"],
  );
});

describe("formats", () => {
  const disabled: Diagnostic = { code: "disabled", ...subjectIs("my_web", "off") };
  const command = `cibadmin --delete --xpath "//*[@id='a']/nvpair"`;

  test("a remedy is part of an error's line, and is listed separately in JSON", () => {
    for (const [remedy, line] of [
      [commandRemedy(command), `my_web is off: run "${command}" to undo this`],
      [commandRemedy(command, ""), `my_web is off: "${command}"`],
      [operatorRemedy(command), `my_web is off; left unchanged. Run "${command}" to undo this`],
      [parenthesizedRemedy(command), `my_web is off ("${command}")`],
    ] as const) {
      assert.equal(formatDiagnostic({ ...disabled, remedy }), line);
      assert.deepEqual(diagnosticToJson({ ...disabled, remedy }), { why: "my_web is off", commands: [command] });
    }
  });

  test("an inline remedy stays in the sentence in JSON", () => {
    const remedy = inlineRemedy(["a", "b"], (a, b) => `: run ${a} or ${b}`);
    assert.deepEqual(diagnosticToJson({ ...disabled, remedy }), {
      why: `my_web is off: run "a" or "b"`,
      commands: ["a", "b"],
    });
  });

  test("a summary omits only the subject that is already shown", () => {
    assert.equal(formatSummary(disabled, "my_web"), "off");
    assert.equal(formatSummary(disabled, "web"), "my_web is off");
  });

  test("status --json has sentences, not diagnostics", () => {
    const { nodes, resources, remarks } = JSON.parse(JSON.stringify(buildStatusReport(nightOn("trixie")))) as Record<
      "nodes" | "resources" | "remarks",
      Record<string, unknown>[]
    >;
    assert.deepEqual(nodes[2], { name: "node-03", idle: ["node-03 is in standby"] });
    assert.equal(resources.find(({ id }) => id === "off")!.why, "off is disabled by an operator (target-role=Stopped)");
    assert.deepEqual(Object.keys(remarks[0]!), ["why", "commands"]);
  });
});
