/** `adopt --postfix` on servers of other versions. tests/cluster/postfix/adoptedPolicy.test.ts runs the modules. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { adoptFake, type ServerSpec } from "./postfixServer";

const read = (path: string): string => readFileSync(join(__dirname, path), "utf8");
const recorded = (name: string): string =>
  `${read(`../../../provider/src/cli/adopt/postfix/nodeDefaults/${name}.cf`)}\nconfig_directory = /etc/postfix`;
const [postfix210, postfix37, postfix310] = [
  read("fixtures/postfix-2.10.1.cf"),
  recorded("bookworm"),
  recorded("trixie"),
];

describe("the defaults of an adopted Postfix", () => {
  test("keep the relay restrictions of 2.10, and the list names what 2.10 lacks", async () => {
    const { input, subjects, listing } = await adoptFake({ defaults: postfix210, isDebian: false });
    assert.equal(
      input.main.smtpd_relay_restrictions,
      "permit_mynetworks, permit_sasl_authenticated, defer_unauth_destination",
    );
    assert.deepEqual(subjects("default").sort(), [
      "alias_maps",
      "cleanup_replace_stray_cr_lf",
      "header_from_format",
      "smtp_balance_inet_protocols",
      "smtpd_forbid_bare_newline",
      "smtpd_forbid_unauth_pipelining",
      "smtpd_forbidden_commands",
      "smtpd_relay_before_recipient_restrictions",
      "smtpd_relay_restrictions",
    ]);
    assert.match(
      listing,
      /^- smtpd_forbid_unauth_pipelining: The server behaves as with "no". That is not kept, because the default of Postfix 3.10, "yes", defends against SMTP smuggling. Declare it once /m,
    );
    for (const name of ["smtpd_forbid_unauth_pipelining", "smtpd_forbidden_commands"])
      assert.ok(!(name in input.main), name);
    assert.deepEqual(subjects("missing"), []);
  });

  test("that are security fixes are those of Debian 13 on every node, unless the server sets the parameter", async () => {
    const valuesOf = async (spec: ServerSpec) => {
      const { input, subjects } = await adoptFake(spec);
      return subjects("default").map((name) => [name, input.main[name]]);
    };
    assert.deepEqual(await valuesOf({ defaults: postfix37 }), [
      ["smtpd_forbid_bare_newline", "normalize"],
      ["smtpd_forbid_unauth_pipelining", "yes"],
    ]);
    const { input, listing } = await adoptFake({ defaults: postfix37, main: "smtpd_forbid_unauth_pipelining = no" });
    assert.equal(input.main.smtpd_forbid_unauth_pipelining, "no");
    assert.match(listing, /^- smtpd_forbid_bare_newline: It is set to "normalize", .* SMTP smuggling\. .*"no"/m);
    assert.deepEqual(await valuesOf({ defaults: postfix310, main: "smtpd_forbid_bare_newline = reject" }), [
      ["smtpd_forbid_unauth_pipelining", "yes"],
    ]);
  });

  test("do not include a value that the first fix of SMTP smuggling cannot read", async () => {
    const defaults = postfix37.replace(/^smtpd_forbid_bare_newline_reject_code.*/m, "");
    const { input, subjects } = await adoptFake({ defaults });
    assert.ok(subjects("default").includes("smtpd_forbid_bare_newline"));
    assert.ok(!("smtpd_forbid_bare_newline" in input.main));
  });

  test("of a feature count only where it is on, also in a single service", async () => {
    const master = "587 inet n - n - - smtpd -o smtpd_milters=inet:localhost:8891";
    assert.equal((await adoptFake({ defaults: postfix37, master })).input.main.milter_default_action, "tempfail");
  });

  test("do not bring outdated ciphers back", async () => {
    const { input, listing } = await adoptFake({ defaults: postfix210, main: "smtpd_tls_security_level = may" });
    assert.deepEqual(
      Object.keys(input.main).filter((name) => /cipher|_tls_\w*protocols/.test(name)),
      [],
    );
    assert.match(listing, /^- TLS: The defaults of smtpd_tls_ciphers, /m);
  });

  test("count for any parameter, also if they differ only under overload", async () => {
    const defaults = `${postfix37}\nmessage_size_limit = 5000000\nsmtpd_timeout = 300s\nsmtpd_junk_command_limit = \${stress?1}\${stress:100}`;
    const { main } = (await adoptFake({ defaults })).input;
    assert.deepEqual(
      [main.message_size_limit, main.smtpd_timeout, main.smtpd_junk_command_limit],
      ["5000000", "300s", undefined],
    );
  });
});

describe("an adopted Postfix is not complete if a node may relay more", () => {
  const cases: Record<string, ServerSpec> = {
    mynetworks: { settings: { derived: new Map() } },
    relay_domains: {
      main: "relay_domains = $lost",
      settings: { effective: new Map([["relay_domains", "!a.example"]]) },
    },
    smtpd_relay_restrictions: { defaults: `${postfix37}\nsmtpd_relay_restrictions = $vendor\nvendor = reject` },
    "587/inet": { master: "587 inet n - n - - smtpd -o mynetworks_style=host" },
    permit_mx_backup: { main: "smtpd_restriction_classes = a\na = permit_mx_backup" },
    permit_tls_all_clientcerts: {
      master: "587 inet n - n - - smtpd -o smtpd_relay_restrictions=permit_tls_all_clientcerts,reject",
      main: "tls_append_default_CA = yes",
    },
  };
  for (const [subject, spec] of Object.entries(cases))
    test(`because of ${subject}`, async () => {
      const { subjects, listing } = await adoptFake({ defaults: postfix37, ...spec });
      assert.deepEqual(subjects("missing"), [subject]);
      assert.ok(listing.includes(`- ${subject}: A node may relay mail that the server refuses. `));
    });
});
