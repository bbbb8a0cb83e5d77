/** Tests the progress line that a long wait prints. */
import { test } from "node:test";
import assert from "node:assert/strict";
import { waitForStart } from "../../../provider/src/engine/waits/start";
import { sessionFor } from "../../support/deployment";
import { FakeCluster } from "./fakeCluster";

test("the progress line of a group names the member that is still starting, and not the one that has started", async (t) => {
  const fake = new FakeCluster();
  fake.edit(
    "resource create first ocf:heartbeat:Dummy",
    "resource create second ocf:heartbeat:Dummy",
    "resource group add web first second",
  );
  fake.idle = false;

  const lines: string[] = [];
  t.mock.method(process.stderr, "write", (text: string) => {
    if (text.startsWith("still waiting")) lines.push(text);
    return true;
  });

  // The second member keeps starting until a progress line is printed.
  for (const node of fake.nodes)
    node.answer = async (argv, options) => {
      if (lines.length > 0 || argv[0] !== "/usr/sbin/crm_mon") return undefined;
      const result = await fake.run(node, argv, options);
      const stdout = result.stdout.replace(
        /(<resource id="second"[^>]*) role="Started"/,
        '$1 role="Starting" pending="Starting"',
      );
      return { ...result, stdout };
    };

  const session = sessionFor(fake.connection, fake.open);
  const started = await waitForStart(session, "web", ["first", "second"]);

  assert.equal(started?.node, "node-01");
  assert.equal(lines.length, 1);
  assert.match(
    lines[0]!,
    /^still waiting for web to start \(\d+ s of at most \d+ s\): second is Starting on node-01\n$/,
  );
});
