/** Tables and lists as editors save them, in `maps` and in `files`. */
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { contentDigest } from "../../../provider/src/pacemaker/model/files";
import { planPostfixFiles } from "../../../provider/src/mail/configuration/model/desiredFiles";
import { readAsUtf8, savedAs } from "../../support/encodings";

const folder = "/etc/postfix";
const owned = { owner: "root", group: "root", mode: "0644" };
const seenFile = (text: string) => ({ ...owned, isUnfinished: false, sha256: contentDigest(text), text });

/** Returns what a node with this main.cf and master.cf gets of each declared file. */
function written(input: "maps" | "files", contents: Record<string, string>, main = "", master = "") {
  const declared = Object.fromEntries(Object.entries(contents).map(([name, content]) => [name, { ...owned, content }]));
  const seen = { [`${folder}/main.cf`]: seenFile(main), [`${folder}/master.cf`]: seenFile(master) };
  const { files } = planPostfixFiles(
    "p",
    { folder, main: {}, master: {}, maps: {}, files: {}, [input]: declared },
    { name: "node-01", types: ["hash", "regexp", "texthash"], defaultType: "hash", altered: [], seen },
  );
  const byPath = new Map(files.map(({ path, content }) => [path, content]));
  return Object.fromEntries(Object.keys(contents).map((name) => [name, byPath.get(`${folder}/${name}`)]));
}

describe("in any encoding, Postfix gets the clean text of", () => {
  for (const [input, clean, main, master] of [
    ["maps", "a b\nc d\n", ""],
    ["files", "a b\nc d\n", "transport_maps = texthash:/etc/postfix/t"],
    ["files", "/a/ OK\n/b/ OK\n", "header_checks = regexp:$config_directory/t"],
    ["files", "a.example\nb.example\n", "x = /etc/postfix/t\nrelay_domains = $x"],
    ["files", "hosts = a\nuser = b\n", "virtual_alias_maps = proxy:mysql:/etc/postfix/t"],
    ["files", "192.0.2.0/24\n", "", "smtp inet n - y - - smtpd -o mynetworks=/etc/postfix/t"],
  ] as const)
    test(`${input} in "${main}${master ?? ""}"`, () => {
      for (const [way, save] of Object.entries(savedAs))
        for (const t of readAsUtf8(save(clean)))
          assert.equal(written(input, { t }, main, master).t?.replaceAll("\r\n", "\n").trimEnd(), clean.trimEnd(), way);
    });
});

test("files that are named in other files are prepared too, also in a cycle", () => {
  const clean = {
    "main.cf": "relay_domains = /etc/postfix/list\nalias_maps = hash:/etc/postfix/aliases\n",
    list: "!/etc/postfix/inner\n# /etc/postfix/unused\n",
    inner: "ldap:/etc/postfix/ldap /etc/postfix/list\n",
    ldap: "domain = texthash:/etc/postfix/table\n",
    table: "a b\n",
    aliases: "staff: :include:/etc/postfix/staff\n",
    staff: "a, /etc/postfix/unused\n",
  };
  const marked = Object.fromEntries(Object.entries(clean).map(([name, text]) => [name, `\uFEFF${text}`]));
  assert.deepEqual(written("files", { ...marked, unused: "\uFEFFa" }), { ...clean, unused: "\uFEFFa" });
});

test("a file that Postfix does not read as text keeps every byte", () => {
  const t = "\uFEFF  a\u00A0b\r\0\uFFFD";
  for (const main of ["", "smtpd_tls_CAfile = ", "mailbox_command = ", "smtpd_milters = unix:"])
    assert.deepEqual(written("files", { t }, main && `${main}/etc/postfix/t`), { t });
});

test("a clean file keeps every byte", () => {
  for (const [use, t] of [
    ["relay_domains = ", "\n    a.example\r\n    b.example\n  "],
    ["transport_maps = texthash:", "# x\r\na\tb\r\n  c\r\n\r\nü d"],
  ] as const)
    assert.deepEqual(written("files", { t }, `${use}/etc/postfix/t`), { t });
});

describe("separators", () => {
  for (const [use, given, expected = given] of [
    ["x = texthash:", "  a b\r  c d\r", "a b\nc d\n"],
    ["x = texthash:", "a b\nc d\re f\r\n", "a b\nc d\ne f\r\n"],
    ["x = texthash:", "a\u00A0b\nc \u202Fd\u3000\r\ne\u200B\u2003f\n", "a b\nc  d \r\ne f\n"],
    ["x = texthash:", "\u00A0a b,\u00A0c,\n\u00A0\u00A0d\n\u00A0# e\n", "a b, c,\n d\n# e\n"],
    ["x = texthash:", "a\u00A0REJECT\u00A0Non,\u00A0merci\n", "a REJECT Non,\u00A0merci\n"],
    ["x = texthash:", "a FILTER\u00A0smtp:b\nc OK\u00A0\n", "a FILTER smtp:b\nc OK \n"],
    ["x = texthash:", '# a\u00A0b\n"c\u00A0d" "e,\u00A0f"\ng user:pass\u00A0word\nh 550 Non\n  merci\u00A0!\n'],
    ["x = regexp:", "if\u00A0/a/\n/b\u00A0c/i\u00A0OK\nendif\u00A0\n", "if /a/\n/b\u00A0c/i OK\nendif \n"],
    ["x = regexp:", "/a\rb/ OK\n!/c\\/ \u00A0/ OK\n"],
    ["relay_domains = ", "a\u00A0b\u00A0c\rd", "a b c\nd"],
    ["x = mysql:", "user\u00A0=\u00A0a\npassword = b\u00A0c\n", "user = a\npassword = b\u00A0c\n"],
  ] as const)
    test(`${use}${encodeURI(given)}`, () => {
      for (const input of ["maps", "files"] as const)
        assert.deepEqual(written(input, { t: given }, `${use}/etc/postfix/t`), { t: expected });
    });
});

test("a table that has lost a character is refused with its line, and is not quoted", () => {
  const t = Buffer.from("\uFEFFa b\r\nc user:sécret\r\n", "utf16le").toString();
  for (const input of ["maps", "files"] as const)
    assert.throws(() => written(input, { t }, "x = texthash:/etc/postfix/t"), {
      message:
        "p: the content of /etc/postfix/t is UTF-16 that was read as UTF-8, which has destroyed a character in line 2. " +
        "Save it as UTF-8. Nothing was changed.",
    });
});
