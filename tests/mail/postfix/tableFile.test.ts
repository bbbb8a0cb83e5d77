/** Lookup tables that a program gives by their path, and the limits of sizes. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { after } from "node:test";
import { findUnmarkedSecrets } from "../../../provider/src/engine/lifecycle/stateSecrets";
import { contentDigest, maxContentBytes } from "../../../provider/src/pacemaker/model/files";
import {
  declaredMaps,
  withTableDigests,
  type CheckedMap,
} from "../../../provider/src/mail/configuration/model/declaredTables";
import { planPostfixFiles } from "../../../provider/src/mail/configuration/model/desiredFiles";
import { findOnlyTable, isReadByNewSessions } from "../../../provider/src/mail/configuration/model/onlyTable";
import { maxTableFileBytes } from "../../../provider/src/mail/configuration/model/tableFile";
import { resourceTypes } from "../../../provider/src/registry";
import { SmtpStack } from "../../../provider/src/index";
import { newCluster } from "../../resources/fakeSsh";
import { postfixConfiguration } from "../../support/provider";

const folder = "/etc/postfix";
const scratch = mkdtempSync(join(tmpdir(), "pacemaker-table-"));
after(() => rmSync(scratch, { recursive: true }));
const path = join(scratch, "table");
const owned = { owner: "root", group: "root", mode: "0644" };
const seenFile = (text: string) => ({ ...owned, isUnfinished: false, sha256: contentDigest(text), text });

function plan(map: object, main: Record<string, string> = {}, mainOfNode = "") {
  const maps = withTableDigests(folder, { main, maps: { t: { ...owned, ...map } } }, () => true);
  const seen = { [`${folder}/main.cf`]: seenFile(mainOfNode), [`${folder}/master.cf`]: seenFile("") };
  const { files, builds } = planPostfixFiles(
    "p",
    { folder, main, master: {}, files: {}, maps: declaredMaps(maps as Record<string, CheckedMap>) },
    { name: "node-01", types: ["hash", "regexp", "texthash"], defaultType: "hash", altered: [], seen },
  );
  return { file: files.find((one) => one.path === `${folder}/t`)!, tool: builds[0]?.argv[3] };
}

function byPath(bytes: Buffer | string, main?: Record<string, string>) {
  writeFileSync(path, bytes);
  const { file, tool } = plan({ path }, main);
  const text = [...file.pieces!()].join("");
  assert.equal(file.digest, contentDigest(text));
  return { text, tool };
}

async function check(map: object) {
  const { connection } = newCluster();
  const { inputs, failures } = await postfixConfiguration.check({}, { connection, resourceId: "p", maps: { t: map } });
  const reasons = failures.map(({ reason }) => reason).filter((reason) => reason.startsWith("[validation]"));
  return { inputs, refusal: reasons.join("\n") };
}

test("a table by its path is the same on the nodes as its text, also across the pieces of a large one", () => {
  const entries = (entry: (index: number) => string) =>
    Array.from({ length: 30_000 }, (_, index) => entry(index)).join("");
  const cases: [string, Record<string, string>][] = [
    [entries((index) => `üser${index}@example.org\u00A0OK\r\n`), {}],
    [entries((index) => `  user${index} REJECT a\u00A0b\n    c\u00A0d\n`), {}],
    [entries((index) => `user${index} REJECT a\n#\n  b\u00A0c\u00A0d\n`), {}],
    [entries((index) => `user${index} a,\n b\n`), { alias_maps: "hash:/etc/postfix/t" }],
    ["a@example.org b\n", { alias_maps: "hash:/etc/postfix/t" }],
    ["root b\n", { alias_maps: "texthash:/etc/postfix/t" }],
    ["/a\u00A0b/\u00A0OK\n", { header_checks: "regexp:$config_directory/t" }],
    ["a b\rc d\r", {}],
    ["", {}],
  ];
  for (const [content, main] of cases) {
    const { file, tool } = plan({ content }, main);
    assert.deepEqual(byPath(content, main), { text: file.content, tool });
  }
});

test("a byte order mark selects the encoding", () => {
  const wide = Buffer.from("\uFEFFü OK\n", "utf16le");
  for (const bytes of [Buffer.from("\uFEFFü OK\n"), wide, Buffer.from(wide).swap16()])
    assert.equal(byPath(bytes).text, "ü OK\n");
});

test("a file that cannot be used is refused with its name and the cause", async () => {
  for (const bytes of [Buffer.from("ü OK\n", "latin1"), Buffer.from("a OK\n", "utf16le")]) {
    writeFileSync(path, bytes);
    assert.match((await check({ path })).refusal, /maps\.t\.path cannot be used: .*table is neither UTF-8 nor/);
  }
  truncateSync(path, maxTableFileBytes + 1);
  assert.match((await check({ path })).refusal, /table has 268435457 bytes, and the limit is 256 MiB/);
  assert.match((await check({ path: `${path}2` })).refusal, /table2 cannot be read: ENOENT/);
  assert.match((await check({ path: scratch })).refusal, /is not a regular file/);
  assert.match((await check({ path, content: "" })).refusal, /maps\.t\.path contradicts "content"/);
  assert.match((await check({})).refusal, /maps\.t\.content is missing/);
});

test("a text beyond the limit is refused by the program and by the provider", async () => {
  const content = "a".repeat(maxContentBytes + 1);
  const refusal = /maps\.t\.content has 33554433 bytes, and the limit is 32 MiB/;
  assert.match((await check({ content })).refusal, refusal);
  const postfix = { maps: { t: { content } } };
  assert.throws(() => new SmtpStack("smtp", { ip: "192.0.2.25", cidrNetmask: 24, postfix }), refusal);
});

test("the state has only the digest, which is a secret", async () => {
  writeFileSync(path, "[relay] user:canary\n");
  const { inputs, refusal } = await check({ path });
  assert.equal(refusal, "");
  assert.doesNotMatch(JSON.stringify(inputs), /canary/);
  assert.deepEqual(findUnmarkedSecrets(resourceTypes.get("postfixConfiguration")!, inputs), [["maps", "t", "sha256"]]);
});

test("a file that changes after its check is not sent", () => {
  writeFileSync(path, "a OK\n");
  const { file } = plan({ path });
  writeFileSync(path, "b OK\n");
  assert.throws(() => [...file.pieces!()], /is no longer the one that this update has checked/);
});

test("a table that only the node reads as patterns is refused, because its text was prepared otherwise", () => {
  writeFileSync(path, "/a/ OK\n");
  const onNode = "header_checks = regexp:/etc/postfix/t\n";
  assert.throws(() => plan({ path }, {}, onNode), /Declare the settings that name it on node-01: header_checks/);
  assert.equal(plan({ path, type: "regexp" }, {}, onNode).tool, undefined);
});

test("only one table, without an interrupted rollout, is replaced on all nodes at once", () => {
  const maps = ["/a", "/b"];
  assert.equal(findOnlyTable(maps, ["/b", "/b.db"], {}), "/b");
  assert.equal(findOnlyTable(maps, ["/a", "/b"], {}), undefined);
  assert.equal(findOnlyTable(maps, ["/a", "/main.cf"], {}), undefined);
  assert.equal(findOnlyTable(maps, ["/a"], { "/b": { isUnfinished: true } }), undefined);
});

test("only a built table that no other daemon than smtpd reads needs no reload", () => {
  const needsNone = (content: string) =>
    isReadByNewSessions(folder, `${folder}/t`, [{ ...owned, path: `${folder}/main.cf`, content }]);
  assert.ok(needsNone("relay_recipient_maps = $default_database_type:/etc/postfix/t\n"));
  assert.ok(needsNone("smtpd_sender_restrictions = check_sender_access lmdb:$config_directory/t\n"));
  for (const main of [
    "",
    "relay_recipient_maps = texthash:/etc/postfix/t",
    "relay_recipient_maps = proxy:hash:/etc/postfix/t",
    "relay_recipient_maps = hash:/etc/postfix/t\ntransport_maps = $relay_recipient_maps",
  ])
    assert.ok(!needsNone(main), main);
});
