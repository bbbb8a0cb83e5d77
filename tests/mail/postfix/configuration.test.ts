import test, { describe } from "node:test";
import assert from "node:assert/strict";
import fc from "fast-check";
import { editMainCf, parseMainCf } from "../../../provider/src/mail/configuration/model/mainCf";
import { editMasterCf, parseMasterCf } from "../../../provider/src/mail/configuration/model/masterCf";
import { planTableBuild, findTableTypes } from "../../../provider/src/mail/configuration/model/maps";
import { mainParametersForNode, planPostfixFiles } from "../../../provider/src/mail/configuration/model/desiredFiles";

const main = `# See postconf(5)
myhostname = node-01.example.org

relayhost =
# of an older one
mynetworks = 127.0.0.0/8
    # inside
    10.0.0.0/8
smtpd_tls_security_level=may
relayhost = [old.example.org]
`;

describe("main.cf", () => {
  test("values continue across lines and comments, and the last definition wins", () => {
    assert.deepEqual(
      [...parseMainCf(main)],
      [
        ["myhostname", "node-01.example.org"],
        ["relayhost", "[old.example.org]"],
        ["mynetworks", "127.0.0.0/8 10.0.0.0/8"],
        ["smtpd_tls_security_level", "may"],
      ],
    );
  });

  test("leaves a parameter that already has its value unchanged", () => {
    assert.equal(
      editMainCf(main, { relayhost: "[old.example.org]", mynetworks: "127.0.0.0/8   10.0.0.0/8", never_there: null }),
      main,
    );
  });

  test("a change replaces the effective definition, and removes its duplicates", () => {
    assert.equal(
      editMainCf(main, { relayhost: "[new.example.org]", biff: "no" }),
      main.replace("relayhost =\n", "").replace("[old.example.org]", "[new.example.org]") + "biff = no\n",
    );
  });

  test("null removes a parameter with its continuation lines", () => {
    assert.equal(editMainCf(main, { mynetworks: null }), main.replace(/mynetworks[^]*?10\.0\.0\.0\/8\n/, ""));
  });

  test("adds a missing final newline before it appends a line", () => {
    assert.equal(editMainCf("a = b", { c: "d" }), "a = b\nc = d\n");
  });

  test("an edit sets the values, and is idempotent", () => {
    const name = fc.constantFrom("relayhost", "mynetworks", "biff", "myhostname");
    const value = fc.option(fc.constantFrom("", "x", "a b", "[c]:25"), { nil: null });
    fc.assert(
      fc.property(fc.dictionary(name, value), (changes) => {
        const after = editMainCf(main, changes);
        const values = parseMainCf(after);
        for (const [key, wanted] of Object.entries(changes)) assert.equal(values.get(key) ?? null, wanted);
        assert.equal(editMainCf(after, changes), after);
      }),
    );
  });
});

const master = `# service type  private unpriv  chroot  wakeup  maxproc command
smtp      inet  n       -       y       -       -       smtpd
#submission inet n      -       y       -       -       smtpd
pickup    unix  n       -       y       60      1       pickup
maildrop  unix  -       n       n       -       -       pipe
  flags=DRXhu user=vmail argv=/usr/bin/maildrop -d \${recipient}
`;

describe("master.cf", () => {
  test("parses the fields of services, including continuation lines", () => {
    assert.deepEqual(
      [...parseMasterCf(master)],
      [
        ["smtp/inet", "n - y - - smtpd"],
        ["pickup/unix", "n - y 60 1 pickup"],
        ["maildrop/unix", "- n n - - pipe flags=DRXhu user=vmail argv=/usr/bin/maildrop -d ${recipient}"],
      ],
    );
  });

  test("keeps an unchanged service, and replaces, adds and removes others", () => {
    assert.equal(
      editMasterCf(master, {
        "smtp/inet": "n  - y - - smtpd",
        "pickup/unix": "n - y 30 1 pickup",
        "submission/inet": "n - y - - smtpd -o a=b -o c=d",
        "maildrop/unix": null,
      }),
      master.replace(/pickup .*\n/, "pickup unix n - y 30 1 pickup\n").replace(/maildrop[^]*$/, "") +
        "submission inet n - y - - smtpd\n  -o a=b\n  -o c=d\n",
    );
  });
});

const folder = "/etc/postfix";
const file = {
  path: "/etc/postfix/transport",
  content: "a b\n",
  owner: "root",
  group: "postfix",
  mode: "0640",
};

describe("maps", () => {
  test("an indexed map type has a database file, and a text type has none", () => {
    const node = { name: "node-01", types: ["hash", "lmdb", "cidr"], altered: [] };
    assert.equal(planTableBuild("x", file, "hash", node, folder)?.makes, `${file.path}.db`);
    assert.equal(planTableBuild("x", file, "lmdb", node, folder)?.makes, `${file.path}.lmdb`);
    assert.equal(planTableBuild("x", file, "lmdb", node, folder)?.mode, "0640");
    assert.equal(planTableBuild("x", file, "cidr", node, folder), undefined);
  });

  test("refuses a type that a node does not support, and lists the supported types", () => {
    assert.throws(
      () =>
        planTableBuild("smtp_postfix", file, "lmdb", { name: "node-02", types: ["hash", "cidr"], altered: [] }, folder),
      {
        message:
          `smtp_postfix: the map /etc/postfix/transport has the type "lmdb", but Postfix on node-02 supports only hash, ` +
          `cidr. Install the package postfix-lmdb there, or choose another type. Nothing was changed.`,
      },
    );
  });

  test("finds map types in parameter values", () => {
    assert.deepEqual(findTableTypes("proxy:hash:/etc/a, lmdb:$config_directory/b inet:host:25 cidr:/c"), [
      "hash",
      "lmdb",
      "cidr",
    ]);
  });
});

describe("the configuration of each node", () => {
  const declared = {
    folder,
    main: { a: true, b: ["x", "y"], c: 5, d: { perNode: { "node-01": "one", "node-02": null } } },
  };

  test("converts values to strings, and resolves perNode values", () => {
    assert.deepEqual(mainParametersForNode("x", declared, "node-01"), { a: "yes", b: "x, y", c: "5", d: "one" });
    assert.equal(mainParametersForNode("x", declared, "node-02").d, null);
  });

  test("a node that perNode does not name is refused", () => {
    assert.throws(() => mainParametersForNode("x", declared, "node-03"), {
      kind: "validation",
      message:
        "x: main.d has no value for the node node-03: perNode must name each of the cluster's nodes. Nothing was changed.",
    });
  });

  test("allows a different type only for a table that postmap builds", () => {
    const seen = {
      isUnfinished: false,
      sha256: "0",
      text: "",
      owner: "root",
      group: "root",
      mode: "0644",
    };
    const configured = (type: string) =>
      planPostfixFiles(
        "x",
        { folder, master: {}, files: {}, maps: {}, main: { header_checks: `${type}:/etc/postfix/checks` } },
        {
          name: "node-01",
          defaultType: "lmdb",
          altered: [],
          types: ["lmdb"],
          seen: { "/etc/postfix/main.cf": seen, "/etc/postfix/master.cf": seen },
        },
      );
    assert.throws(() => configured("hash"), /"\$default_database_type:\.\.\."/);
    assert.throws(() => configured("pcre"), /lmdb\. Install the package postfix-pcre there\. Nothing/);
  });

  test("refuses an SNI table that is not read as text", () => {
    const seen = (text: string) => ({
      isUnfinished: false,
      sha256: "0",
      text,
      owner: "root",
      group: "root",
      mode: "0644",
    });
    const configured = (type: string) =>
      planPostfixFiles(
        "x",
        {
          folder,
          master: {},
          files: {},
          main: { tls_server_sni_maps: `${type}:/etc/postfix/sni` },
          maps: { sni: { ...file, type: undefined as never } },
        },
        {
          name: "node-01",
          defaultType: "hash",
          altered: [],
          types: ["hash", "texthash"],
          seen: { "/etc/postfix/main.cf": seen(""), "/etc/postfix/master.cf": seen(master) },
        },
      );
    assert.throws(() => configured("hash"), /Set its type to "texthash"/);
    assert.ok(configured("texthash"));
  });

  test("applies the declared values to the node's files, and keeps their owner and mode", () => {
    const seen = (text: string) => ({
      isUnfinished: false,
      sha256: "0",
      text,
      owner: "root",
      group: "adm",
      mode: "0640",
    });
    const { files, builds } = planPostfixFiles(
      "x",
      {
        folder,
        main: { relayhost: "r" },
        master: {},
        maps: { transport: { ...file, type: undefined as never } },
        files: {},
        tls: { key: "KEY", cert: "CERT\n" },
      },
      {
        name: "node-01",
        types: ["cdb"],
        defaultType: "cdb",
        altered: [],
        seen: {
          "/etc/postfix/main.cf": seen("a = b\nsmtpd_tls_chain_files = /etc/old.pem\n"),
          "/etc/postfix/master.cf": seen(master),
        },
      },
    );
    assert.deepEqual(
      files.map(({ path, content, group, mode }) => [path, content, group, mode]),
      [
        [
          "/etc/postfix/main.cf",
          "a = b\nsmtpd_tls_key_file = /etc/postfix/smtpd-key.pem\n" +
            "smtpd_tls_cert_file = /etc/postfix/smtpd-cert.pem\nrelayhost = r\n",
          "adm",
          "0640",
        ],
        ["/etc/postfix/master.cf", master, "adm", "0640"],
        ["/etc/postfix/transport", "a b\n", "postfix", "0640"],
        ["/etc/postfix/smtpd-key.pem", "KEY\n", "root", "0600"],
        ["/etc/postfix/smtpd-cert.pem", "CERT\n", "root", "0644"],
      ],
    );
    assert.deepEqual(
      builds.map(({ makes }) => makes),
      ["/etc/postfix/transport.cdb"],
    );
  });
});
