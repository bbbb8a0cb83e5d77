/** What the advice says of a file that cron has rewritten on a node. tests/cluster/postfix/maintainedTable.test.ts has the set-up. */
import assert from "node:assert/strict";
import test from "node:test";
import { formatSummary } from "../../../provider/src/inspect/diagnosis/diagnostic";
import { diagnoseDifferingNodes } from "../../../provider/src/mail/diagnosis/differingNodes";
import { diagnoseOutdatedNodes } from "../../../provider/src/mail/diagnosis/outdatedNodes";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { contentDigest } from "../../../provider/src/pacemaker/model/files";
import { resourceTypes } from "../../../provider/src/registry";
import { startRun } from "../../support/deployment";

const path = "/etc/postfix/recipients";
const connection = { hosts: ["one", "two"] };
const permissions = { owner: "root", group: "root", mode: "0644" };
const type = resourceTypes.get("synchronizedFiles")!;
const declaring = (content: string) => ({
  connection,
  resourceId: "mine",
  files: { [path]: { content, ...permissions } },
});

/** Returns a run in which the node "one" has "old", and "two" has the given file. */
function runWith(onTwo: { content?: string; mode?: string }) {
  const warnings: string[] = [];
  const answer = (node: string): string => {
    const { content = "old", mode = "0644" } = node === "two" ? onTwo : {};
    const files = { [path]: { ...permissions, mode, sha256: contentDigest(content) } };
    return JSON.stringify({ node, hostName: node, status: "", files, problems: [], failed: [], reports: [] });
  };
  const session = startRun(
    (_, address) =>
      Promise.resolve({
        address,
        label: address,
        exec: () => Promise.resolve({ code: 0, stdout: answer(address), stderr: "" }),
      }),
    ({ isWarning, text }) => Promise.resolve(void (isWarning && warnings.push(text))),
  ).session(connection);
  return { session, warnings };
}

const pointer = /configuration\.md#tables-that-a-program-maintains/;

test("a refresh says that the update discards other content, but not if only the mode differs", async () => {
  const refresh = async (onTwo: object) => {
    const { session, warnings } = runWith(onTwo);
    await type.read({ session, state: declaring("old") });
    return warnings.join("\n");
  };
  const text = await refresh({ content: "newer" });
  assert.match(
    text,
    /on two: .*"pulumi up" restores it\. That discards the present content of \/etc\/postfix\/recipients\./,
  );
  assert.match(text, pointer);
  assert.match(await refresh({ mode: "0600" }), /restores it\.$/);
});

test("a preview and an update without one warn of the content that they discard, also without a refresh", async () => {
  const preview = async (onTwo: object, content: string, state: object = {}) => {
    const { session, warnings } = runWith(onTwo);
    const previous = { ...declaring("old"), ...state };
    await type.previewChange({ session, previous, inputs: declaring(content), isReplacement: false });
    return warnings.join("\n");
  };
  const discards = /^mine: this change discards what was changed outside of the program in \S+recipients on two\./;
  for (const content of ["old", "next"]) assert.match(await preview({ content: "newer" }, content), discards);
  assert.equal(await preview({}, "next"), "");
  assert.equal(await preview({ content: "newer" }, "newer"), "");
  assert.equal(await preview({ content: "older" }, "old", { pendingNodes: ["two"] }), "");

  const { session, warnings } = runWith({ content: "newer" });
  await type.apply({ session, previous: declaring("old"), inputs: declaring("next") });
  assert.match(warnings[0] ?? "", discards);
});

test("explain says what its advice discards", () => {
  const cib = parseCib(`<cib><configuration><nodes><node id="2" uname="two"/></nodes></configuration></cib>`);
  const [remark] = diagnoseOutdatedNodes(cib, new Set(), [], [["two", "mine"]]);
  assert.match(formatSummary(remark!), /"pulumi up --refresh" .* discards what was changed in these files there/);
  assert.match(formatSummary(remark!), pointer);
});

test("explain does not advise to declare a table below /var", () => {
  const advice = (subject: string): string => {
    const differences = [{ subject, nodes: ["two"], text: "" }];
    const { session } = runWith({});
    const [remark] = diagnoseDifferingNodes(
      session,
      { service: "s", active: "one", differences, unread: new Map() },
      [],
    );
    return formatSummary(remark!);
  };
  assert.doesNotMatch(advice("/var/lib/lists/recipients"), /Declare it/);
  for (const subject of ["/var/lib/lists/recipients", path]) assert.match(advice(subject), pointer);
  assert.match(advice(path), /Declare it/);
  assert.doesNotMatch(advice("relayhost"), pointer);
});
