import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { contentDigest } from "../../../provider/src/pacemaker/model/files";
import { checkCommandsForPlan, planFiles } from "../../../provider/src/pacemaker/plan/files";
import { normalizeMapText, withAliasColons } from "../../../provider/src/mail/configuration/model/mapText";
import { planPostfixFiles } from "../../../provider/src/mail/configuration/model/desiredFiles";

describe("the text of a map", () => {
  for (const [what, given, written = given] of [
    ["loses its common indentation", "\n  a b\n  c\n    d\n  ", "\na b\nc\n  d\n"],
    ["loses tabs, and keeps CRLF", "\r\n\ta b\r\n\r\n\tc d\r\n", "\r\na b\r\n\r\nc d\r\n"],
    ["is dedented whatever its comments are", "# x\n  a b\n # y\n", "# x\na b\n# y\n"],
    ["loses each byte order mark", "\uFEFF# x\na b\n\uFEFFc d\n", "# x\na b\nc d\n"],
    ["loses a mark and indentation", "\uFEFF  a b\n  \uFEFFc d", "a b\nc d"],
    ["keeps continuation lines", "a b\n  c d\n  # e\n  \n"],
    ["keeps indentation that is not common", "\ta b\n  c d\n"],
    ["may be empty", ""],
  ] as const)
    test(what, () => assert.equal(normalizeMapText(given), written));
});

describe("an alias", () => {
  for (const [given, written] of [
    ["root admin@example.org", "root: admin@example.org"],
    ["root\ta, b\r\n", "root:\ta, b\r\n"],
    ["root\n# c\n  a,\n  b\nx: y", "root:\n# c\n  a,\n  b\nx: y"],
    ["list :include:/etc/list", "list: :include:/etc/list"],
    ["list a, :include:/etc/list", "list: a, :include:/etc/list"],
    ['"a: b" "|/bin/c d:e"', '"a: b": "|/bin/c d:e"'],
    ["root a@[IPv6:2001:db8::1]", "root: a@[IPv6:2001:db8::1]"],
  ] as const)
    test(`${JSON.stringify(given)} gets its colon, once`, () => {
      assert.equal(withAliasColons(given), written);
      assert.equal(withAliasColons(written), written);
    });

  test("keeps each spelling that aliases(5) allows", () => {
    const text = "a:b\nc : d\ne\n  : f\ng::include:/h\ni : :include:/j\nJohn Doe: k\n# l m\n";
    assert.equal(withAliasColons(text), text);
  });
});

const folder = "/etc/postfix";
const owned = { owner: "root", group: "root", mode: "0644" };
const seenFile = (text: string) => ({ ...owned, isUnfinished: false, sha256: contentDigest(text), text });

/** Plans the Postfix files for a node that has only the given main.cf and master.cf. */
function wanted(declared: object, main = "", master = "", altered: string[] = []) {
  const seen = { [`${folder}/main.cf`]: seenFile(main), [`${folder}/master.cf`]: seenFile(master) };
  const types = ["hash", "regexp", "pcre", "cidr", "texthash"];
  return {
    seen,
    ...planPostfixFiles(
      "p",
      { folder, main: {}, master: {}, maps: {}, files: {}, ...declared },
      {
        name: "node-01",
        types,
        defaultType: "hash",
        defaults: { data_directory: "/var/lib/postfix" },
        altered,
        seen,
      },
    ),
  };
}

describe("a table is built with", () => {
  const smtpd = "smtp inet n - y - - smtpd";
  for (const [tool, name, main, master = "", content = "a b\n"] of [
    ["postalias", "/etc/aliases", ""],
    ["postalias", "t", "alias_database = /etc/postfix/t"],
    ["postalias", "t", "alias_maps = hash:/etc/aliases,proxy:hash:${config_directory}/t"],
    ["postalias", "t", "x = $default_database_type:/etc/postfix/t $x\nalias_maps = $(x)"],
    ["postalias", "t", "", `${smtpd}\n  -o alias_maps=hash:/etc/postfix/t`],
    ["postalias", "t", "", `${smtpd} -o { alias_maps = hash:\${config_directory}/t } -o a=b`],
    ["postmap", "t", "alias_maps = hash:/etc/postfix/t2"],
    ["postmap", "aliases", "virtual_alias_maps = hash:/etc/postfix/aliases"],
    ["postmap", "t", "alias_maps = hash:/etc/postfix/t", "", "a b\nc@example.org d\n"],
  ] as const)
    test(`${tool}: ${name} in ${JSON.stringify(main + master)}`, () => {
      const maps = { [name]: { ...owned, content } };
      const { files, builds } = wanted({ maps }, main, master);
      assert.equal(builds[0]?.argv[3], tool);
      assert.equal(files.at(-1)?.content, tool === "postalias" ? "a: b\n" : content);
    });
});

describe("variables are expanded", () => {
  const table = { ...owned, content: "a b\n" };

  for (const [main, master] of [
    ["indexed = ${default_database_type}:${config_directory}/\ntls_server_sni_maps = ${indexed}sni", ""],
    ["", "smtp inet n - y - - smtpd -o tls_server_sni_maps=hash:$config_directory/sni"],
    ["tls_server_sni_maps = $names", "smtp inet n - y - - smtpd -o names=hash:/etc/postfix/sni"],
  ] as const)
    test(`to find a built table of certificates in ${JSON.stringify(main + master)}`, () =>
      assert.throws(() => wanted({ maps: { sni: table } }, main, master), /Set its type to "texthash"/));

  test("in the default type", () => {
    const { builds } = wanted({ maps: { table } }, "kind = hash\ndefault_database_type = $kind");
    assert.equal(builds[0]?.makes, `${folder}/table.db`);
  });

  test("to find a type that the node lacks", () =>
    assert.throws(() => wanted({ main: { relay_domains: "${sql}a.cf" } }, "sql = mysql:/etc/"), /postfix-mysql/));

  test("with the node's built-in directories", () => {
    const maps = { "/var/lib/postfix/t": table };
    assert.deepEqual(wanted({ maps }, "header_checks = pcre:$data_directory/t").builds, []);
  });
});

test("a main.cf that is declared as a file can name a table of aliases", () => {
  const { builds } = wanted({
    maps: { t: { ...owned, content: "a: b\n" } },
    files: { "main.cf": { ...owned, content: "alias_maps = hash:/etc/postfix/t" } },
  });
  assert.equal(builds[0]?.argv[3], "postalias");
});

test("a table of aliases has drifted only if it differs from what postalias builds", () => {
  const maps = { "/etc/aliases": { ...owned, content: "a: b\n" } };
  const isAltered = (tool: string) => wanted({ maps }, "", "", [`${tool} hash:/etc/aliases`]).builds[0]?.isAltered;
  assert.equal(isAltered("postmap"), false);
  assert.equal(isAltered("postalias"), true);
});

describe("a table that Postfix reads as text", () => {
  const content = "/a/ OK\n";
  const t = { ...owned, content };
  const path = `${folder}/t`;
  const used = `header_checks = pcre:${path}\n`;

  test("is checked and not built, whether its type is declared or taken from main.cf", () => {
    for (const { builds, checks } of [
      wanted({ maps: { t: { ...t, type: "pcre" } } }),
      wanted({ maps: { t } }, used),
      wanted({ files: { t } }, used),
    ]) {
      assert.deepEqual(builds, []);
      assert.deepEqual(
        checks.map(({ argv }) => argv.at(-1)),
        [`pcre:{${path}}`],
      );
    }
  });

  test("is neither checked nor built if it is a plain list", () => {
    const { builds, checks } = wanted({ maps: { t } }, `relay_domains = ${path}`);
    assert.deepEqual([builds, checks], [[], []]);
  });

  test("is checked when it changes or comes into use, and not with other changes", () => {
    const count = (main: object, oldMain: string, oldContent: string) => {
      const { seen, ...files } = wanted({ main, maps: { t } }, oldMain);
      const plan = planFiles(files, { ...seen, [path]: seenFile(oldContent) });
      return checkCommandsForPlan(files, plan).length;
    };
    assert.equal(count({}, used, "other"), 1);
    assert.equal(count({ header_checks: `pcre:${path}` }, "", content), 1);
    assert.equal(count({ biff: "no" }, used, content), 0);
  });
});

describe("where Postfix redirects hash and btree", () => {
  const path = `${folder}/access`;
  const builtIn = { non_bdb_migration_level: "disable", default_cache_db_type: "lmdb" };
  const redirect = "non_bdb_migration_level = enable-redirect\n";

  /** Returns the table and the file that a node without Berkeley DB builds for a map that main.cf names with `type`. */
  function built(type: string, mainCf: string, main = {}, node = {}) {
    const seen = { [`${folder}/main.cf`]: seenFile(mainCf), [`${folder}/master.cf`]: seenFile("") };
    const maps = { access: { ...owned, content: "a b\n", type } };
    const { builds } = planPostfixFiles(
      "p",
      { folder, main: { ...main, transport_maps: `${type}:${path}` }, master: {}, maps, files: {} },
      { name: "node-01", types: ["cdb", "lmdb"], defaultType: "lmdb", defaults: builtIn, altered: [], seen, ...node },
    );
    return builds.flatMap(({ argv, makes }) => [argv.at(-1), makes]);
  }
  const as = (type: string, extension = type): string[] => [`${type}:{${path}}`, `${path}.${extension}`];

  test("a map is built as the type that Postfix opens", () => {
    assert.deepEqual(built("hash", redirect), as("lmdb"));
    assert.deepEqual(built("hash", redirect, { default_database_type: "cdb" }), as("cdb"));
    assert.deepEqual(built("btree", redirect, { default_database_type: "cdb" }), as("lmdb"));
    assert.deepEqual(built("cdb", redirect), as("cdb"));
  });

  test("the same change may turn the redirection on or off, also on a node with Berkeley DB", () => {
    const node = { types: ["hash", "lmdb"] };
    assert.deepEqual(built("hash", "", { non_bdb_migration_level: "enable-reindex" }, node), as("lmdb"));
    assert.deepEqual(built("hash", redirect, { non_bdb_migration_level: null }, node), as("hash", "db"));
  });

  test("an older Postfix ignores the parameter", () => {
    assert.deepEqual(built("hash", redirect, {}, { types: ["hash", "lmdb"], defaults: {} }), as("hash", "db"));
  });

  test("a type that leads to no supported one is refused", () => {
    const refusal = /type "hash", but Postfix on node-01 supports only/;
    assert.throws(() => built("hash", ""), refusal);
    assert.throws(() => built("hash", redirect, { default_database_type: "sdbm" }), refusal);
  });

  test("a custom mapping is not guessed", () => {
    const custom = `${redirect}non_bdb_custom_mapping = inline:{hash=cdb}\n`;
    assert.throws(() => built("hash", custom), /non_bdb_custom_mapping may redirect on node-01\. Set its type/);
    assert.deepEqual(built("cdb", custom), as("cdb"));
  });
});
