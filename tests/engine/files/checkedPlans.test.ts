import assert from "node:assert/strict";
import test from "node:test";
import { resourceTypes } from "../../../provider/src/registry";
import { startRun } from "../../support/deployment";

test("the preview of a change of files asks the nodes nothing that its check has asked", async () => {
  const type = resourceTypes.get("synchronizedFiles")!;
  const connection = { hosts: ["one"] };
  const declaring = (content: string) => ({
    connection,
    resourceId: "mine",
    files: { "/etc/mine": { content, owner: "root", group: "root", mode: "0644" } },
  });
  const answer = { node: "one", hostName: "one", status: "", files: {}, problems: [], failed: [], reports: [] };
  const messages: string[] = [];
  let commands = 0;
  const exec = () => {
    commands += 1;
    return Promise.resolve({ code: 0, stdout: JSON.stringify(answer), stderr: "" });
  };
  const session = startRun(
    (_, address) => Promise.resolve({ address, label: address, exec }),
    ({ text }) => Promise.resolve(void messages.push(text)),
  ).session(connection);
  const request = { session, previous: declaring("old"), inputs: declaring("new") };
  await type.preflight(request);
  commands = 0;
  await type.previewChange({ ...request, isReplacement: false });
  assert.deepEqual(messages, ["expected: mine: this change will install /etc/mine on one."]);
  assert.equal(commands, 0);
});
