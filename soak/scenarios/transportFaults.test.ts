/** One fault of the first host at each stage, from tests/cluster/transport/faults.ts. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { oneSuite, onLab } from "../../harness/cluster";
import type { Row } from "../../tests/cluster/transport/faults";

onLab(oneSuite("bookworm"), "a first host that fails", (lab) => {
  test("another host is used when the first one fails at any stage, from connecting to running a command", async (t) => {
    const table = join(__dirname, "../../tests/cluster/transport/table.ts");
    const { stdout } = await promisify(execFile)(process.execPath, ["--import", "tsx", table, lab().name, "--quick"], {
      timeout: 240_000,
    });
    const { rows } = JSON.parse(stdout) as { rows: Row[] };
    const stages = new Set(rows.map(({ stage }) => stage));
    assert.deepEqual([...stages].sort(), [
      "banner",
      "channel",
      "cluster",
      "command",
      "connect",
      "key exchange",
      "login",
      "trust",
    ]);
    for (const { fault, next, stage } of rows) {
      t.diagnostic(`${stage}, ${fault}: ${next.seconds.toFixed(1)} s`);
      if (fault.startsWith("its sshd is killed")) continue;
      const [first, second] = lab().nodes.map(({ name }) => name);
      // The second node may still be waiting for the first, so the third, which is queried in parallel, may answer.
      if (fault.startsWith("its cable")) {
        assert.notEqual(next.node, first);
        continue;
      }
      assert.equal(next.node, second, fault);
      // The next host is tried when the first one fails or is slow to answer, without waiting for a timeout.
      assert.doesNotMatch(next.askedAfter ?? "", /within [\d.]+ s/, fault);
    }
  });
});
