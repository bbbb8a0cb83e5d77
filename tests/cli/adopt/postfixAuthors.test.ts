/** How `adopt --postfix` follows the lists of other users. tests/cluster/postfix/foreignFiles.test.ts has real ones. */
import assert from "node:assert/strict";
import test from "node:test";
import { maxForeignReferences } from "../../../provider/src/cli/adopt/postfix/namedFiles";
import { adoptFake } from "./postfixServer";

const authors = ["user 38"];
const aliases = "team: :include:/etc/team\n";

test("a list that names too many files is carried, and its files are not asked for", async () => {
  const text = Array.from({ length: maxForeignReferences + 1 }, (_, at) => `:include:/etc/list-${at}\n`).join("");
  const { input, subjects, listing } = await adoptFake({
    files: { "/etc/aliases": aliases, "/etc/team": { text, authors } },
  });
  assert.deepEqual(Object.keys(input.files), ["/etc/team"]);
  assert.deepEqual(subjects("missing"), ["/etc/team"]);
  assert.match(listing, /^- \/etc\/team: The files that it names were not read/m);
});

test("a list cannot have a file of root's read as a list of its own", async () => {
  const { listing } = await adoptFake({
    main: "smtp_sasl_password_maps = texthash:/etc/postfix/logins",
    files: {
      "/etc/aliases": aliases,
      "/etc/team": { text: ":include:/etc/postfix/logins\n", authors },
      "/etc/postfix/logins": { text: "relay me:include:/marker\n", mode: 0o600 },
    },
  });
  assert.doesNotMatch(listing, /marker/);
});

test("a name is listed without its control characters", async () => {
  const { listing } = await adoptFake({ files: { "/etc/aliases": "team: :include:/etc/a\x1b[2J\u202eb\n" } });
  assert.match(listing, /^- \/etc\/a\\x1b\[2J\\u202eb: It does not exist/m);
});
