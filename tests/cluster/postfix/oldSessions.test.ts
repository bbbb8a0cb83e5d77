/** How a rollout ends the sessions of a real Postfix that has the old configuration. No machine boots. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { newInstallation } from "../../../harness/postfix/installation";
import { labObstacles, obstaclesMessage } from "../../../lab";
import { programOf } from "../../../provider/src/node/program";

const obstacles = labObstacles();
const needsRoot = { skip: obstacles.length > 0 && obstaclesMessage(obstacles) };

test("a client gets the reply to each message that is queued, and to no other command", needsRoot, async (t) => {
  const machine = await newInstallation(t, "bookworm", "node-01");
  const source = readFileSync(join(__dirname, "oldSessions.py"), "utf8");
  const { code, stdout, stderr } = await machine.exec(["python3", "-", programOf("rollout.hold")], source);
  assert.equal(code, 0, stderr);
  assert.deepEqual(JSON.parse(stdout), {
    replies: { milter: "250", milterAfterPause: "250", policy: "250", slowRecipient: "reset", idle: "reset" },
    queued: ["milter", "milterAfterPause", "policy"],
  });
});
