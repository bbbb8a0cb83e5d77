/** The options of `queues` that select and change messages. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { parseSelection } from "../../provider/src/cli/queues/options";
import { run } from "../../provider/src/cli/run";

const refused: [string[], RegExp][] = [
  [["--delete", "--yes"], /--delete needs a selection: --from, .* or --all/],
  [["--hold"], /--hold needs a selection/],
  [["--hold", "--delete", "--all"], /--hold and --delete cannot be used together/],
  [["--drain", "a", "--from", "a@b"], /--from can be used only with --list, --hold, --release, --retry or --delete/],
  [["--release-hold"], /--release-hold can be used only with --drain\n/],
  [["--list", "--yes"], /--yes can be used only with --delete/],
  [["--delete", "--all", "--to", "a@b"], /--all and --to cannot be used together/],
  [["--delete", "--from", ""], /--from "": must be an address/],
  [["--delete", "--to", "@"], /--to "@": must be an address/],
  [["--delete", "--reason", " "], /--reason " ": must be a part of a reason/],
  [["--delete", "--reason", "a", "--reason", "b"], /--reason can be given only once/],
  [["--delete", "--queue-id", "ALL"], /--queue-id "ALL": must be a queue id/],
  [["--show", "../\x1b[2J"], /--show "\.\.\/\\x1b\[2J": must be a queue id/],
  [["--delete", "--older-than", "5"], /--older-than "5": must be a whole number with the unit/],
  [["--list", "--older-than", "2h", "--newer-than", "1h"], /no message can have this age/],
];

for (const [args, message] of refused)
  test(`queues ${JSON.stringify(args)} is refused before a node is asked`, async () => {
    let text = "";
    assert.equal(await run(["queues", ...args], { out: assert.fail, err: (more) => (text += more) }), 2);
    assert.match(text, message);
  });

test("an age becomes seconds, and an address may have the brackets of the list", () => {
  const { from, olderThan, newerThan } = parseSelection({
    from: ["<a@b.test>", "<>", "@c.test"],
    "older-than": ["30m"],
    "newer-than": ["2d"],
  });
  assert.deepEqual([from, olderThan, newerThan], [["a@b.test", "<>", "@c.test"], 1800, 172_800]);
});
