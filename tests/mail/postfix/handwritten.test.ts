/** Parsing and editing of hand-written main.cf and master.cf files. */
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import fc from "fast-check";
import {
  assertEffectiveSettings,
  parseEffectiveSettings,
  findIneffectiveParameters,
} from "../../../provider/src/mail/configuration/model/effective";
import { editMainCf, parseMainCf } from "../../../provider/src/mail/configuration/model/mainCf";
import { editMasterCf, parseMasterCf } from "../../../provider/src/mail/configuration/model/masterCf";
import { changedInputs } from "../../../provider/src/engine/lifecycle/changedInputs";
import { postfixSchema } from "../../../provider/src/mail/configuration/schema";
import { resourceTypes } from "../../../provider/src/registry";

describe("main.cf", () => {
  const biff = { biff: "no" };

  test("indented lines at the start of the file set no parameter", () => {
    const text = "# Ours\n  biff = no\n  relayhost = a\nmyorigin = b\n";
    assert.deepEqual([...parseMainCf(text)], [["myorigin", "b"]]);
    assert.equal(editMainCf(text, biff), "# Ours\n  relayhost = a\nmyorigin = b\nbiff = no\n");
  });

  test("a byte order mark or a no-break space is a part of the name", () => {
    assert.equal(editMainCf("\uFEFFbiff = no\nmyorigin = b\n", biff), "myorigin = b\nbiff = no\n");
    assert.equal(
      editMainCf("myorigin = b\n\u00A0biff = no\n", { myorigin: "c", ...biff }),
      "myorigin = c\n\u00A0biff = no\nbiff = no\n",
    );
  });

  test("a byte order mark is removed only if Postfix cannot read the file with it", () => {
    const commented = "\uFEFF# Ours\nbiff = no\n";
    assert.equal(editMainCf(commented, biff), "# Ours\nbiff = no\n");
    assert.equal(editMainCf(commented, {}), commented);
    const other = "\uFEFFrelayhost = a\nbiff = no\n";
    assert.equal(editMainCf(other, biff), other);
  });

  test("a parameter that postconf does not confirm is written again", () => {
    assert.equal(editMainCf("biff = no\nmyorigin = b\n", biff, ["biff"]), "myorigin = b\nbiff = no\n");
  });

  test("an edit changes only the declared parameters, and a second one changes nothing", () => {
    const line = fc.constantFrom("a = 1", "b=2", "  a = 3", "\tb = 4", "  more", "# a = 5", "", "a = 6\r");
    const value = fc.constantFrom("1", "", "x  y", "x\u00A0", null);
    fc.assert(
      fc.property(fc.array(line), value, (lines, a) => {
        const text = lines.join("\n");
        const after = editMainCf(text, { a });
        const values = parseMainCf(after);
        assert.equal(values.get("a"), a?.replace("  ", " "));
        assert.equal(values.get("b"), parseMainCf(text).get("b"));
        assert.equal(editMainCf(after, { a }), after);
      }),
    );
  });
});

describe("master.cf", () => {
  const smtp = "smtp inet n - y - - smtpd\n";
  const problemOf = (fields: string) =>
    postfixSchema.master.safeParse({ "587/inet": fields }).error?.issues[0]?.message;

  test("a service may have continuation lines, comments and blank lines", () => {
    const fields = "\n  n - y - - smtpd\r\n  # Why\n\n\t-o a=b\n    -o c=d\n";
    assert.equal(problemOf(fields), undefined);
    assert.equal(editMasterCf(smtp, { "587/inet": fields }), `${smtp}587 inet n - y - - smtpd\n  -o a=b\n  -o c=d\n`);
  });

  test("a line that is not indented is refused with its number", () => {
    assert.equal(
      problemOf("n - y - - smtpd\n  -o a=b\n2525 inet n - y - - smtpd"),
      "would begin another service in line 3: indent that line, or declare that service under its own key",
    );
    for (const fields of ["n - y - -\n # smtpd", "n - y - - smtpd\rx", "n - y - - smtpd\0"])
      assert.match(problemOf(fields) ?? "", /^must be the fields/);
  });

  test("the fields of a service never add another service, and a second edit changes nothing", () => {
    const part = fc.constantFrom("\n", "\r", " ", "\t", "#", "-o", "a=b", smtp);
    fc.assert(
      fc.property(fc.array(part), (parts) => {
        const changes = { "587/inet": `n - y - - smtpd${parts.join("")}` };
        const after = editMasterCf(smtp, changes);
        assert.deepEqual([...parseMasterCf(after).keys()], ["smtp/inet", "587/inet"]);
        assert.equal(editMasterCf(after, changes), after);
      }),
    );
  });

  test("a service that Postfix ignores is written again", () => {
    assert.equal(editMasterCf(`  ${smtp}`, { "smtp/inet": "n - y - - smtpd" }), `  ${smtp}${smtp}`);
  });
});

describe("the output of postconf", () => {
  const answer = (set: string) =>
    parseEffectiveSettings([
      { code: 0, words: "hash\n" },
      {
        code: 0,
        words:
          `effective configuration\n--\n${set}--\ninet_interfaces = all\n--\n` +
          "$vip:25 inet n - y - - smtpd\n--\n$vip:25 192.0.2.25:25\n",
      },
    ]);
  const required = { resource: "mail", node: "node-01", main: {}, hotAddresses: [] };

  test("decides which parameters are in effect", () => {
    const effective = answer("a = x y\nb = 1\nc =\nconfig_directory = /x\n");
    const declared = { a: "x  y", b: null, c: "", d: "1", e: null, config_directory: null };
    assert.deepEqual(findIneffectiveParameters(effective, declared), ["b", "d"]);
  });

  test("causes an error for a parameter that would not be in effect", () => {
    assert.throws(() => assertEffectiveSettings({ ...required, main: { process_name: "x" } }, answer("")), {
      message:
        'mail: process_name would not be in effect as declared on node-01, according to "postconf -n". Postfix sets some ' +
        "parameters itself, such as process_name: remove these from main. Nothing was changed.",
    });
  });

  test("causes an error for a service bound to the floating address, only in hot standby", () => {
    assertEffectiveSettings(required, answer(""));
    assert.throws(
      () => assertEffectiveSettings({ ...required, hotAddresses: ["192.0.2.25"] }, answer("")),
      /- on node-01: the service \$vip:25 in master\.cf is bound to 192\.0\.2\.25/,
    );
  });
});

test("a state without hotAddresses needs no update", () => {
  const type = { ...resourceTypes.get("postfixConfiguration")!, inputNames: ["main", "hotAddresses"] };
  assert.deepEqual(changedInputs(type, {}, { hotAddresses: ["192.0.2.25"] }), []);
});
