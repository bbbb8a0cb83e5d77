import assert from "node:assert/strict";
import { describe, test } from "node:test";
import {
  planPostfixFiles,
  type DeclaredPostfix,
  type PostfixNode,
} from "../../../provider/src/mail/configuration/model/desiredFiles";
import { parseMainCf } from "../../../provider/src/mail/configuration/model/mainCf";

const folder = "/etc/postfix";
const services = "smtp unix - - y - - smtp\ntlsmgr unix - - y 1000? 1 tlsmgr\n";
const access = { owner: "root", group: "root", mode: "0644" };
const filters = ["smtp_delivery_status_filter", "lmtp_delivery_status_filter"];

function plan(main: string, declared: Partial<DeclaredPostfix> = {}, node: Partial<PostfixNode> = {}) {
  const seen = (text: string) => ({ isUnfinished: false, sha256: "0", text, ...access });
  const { files, additions } = planPostfixFiles(
    "x",
    { folder, main: {}, master: {}, maps: {}, files: {}, hasAdditions: true, ...declared },
    {
      name: "node-01",
      defaultType: "hash",
      altered: [],
      types: ["hash", "regexp"],
      seen: { [`${folder}/main.cf`]: seen(main), [`${folder}/master.cf`]: seen(services) },
      ...node,
    },
  );
  const textOf = (name: string) => files.findLast(({ path }) => path === `${folder}/${name}`)?.content;
  const text = textOf("main.cf")!;
  return { text, settings: parseMainCf(text), additions, hops: textOf("pulumi-pacemaker-hop-refusals") };
}

describe("the settings that the package adds", () => {
  test("are announced once, and then change nothing", () => {
    const first = plan("");
    assert.deepEqual([...first.settings.keys()], [...filters, "smtp_tls_security_level"]);
    assert.equal(first.additions.length, 3);
    assert.deepEqual(plan(first.text), { ...first, additions: [] });
  });

  test("are not expected of a state that an earlier release has written", () => {
    const { text, hops } = plan("a = b\n", { hasAdditions: false });
    assert.deepEqual([text, hops], ["a = b\n", undefined]);
  });

  test("yield to a value on the node, to one in the program, and to null", () => {
    const { text, hops } = plan("smtp_delivery_status_filter = regexp:/etc/own\n", {
      main: { lmtp_delivery_status_filter: null, smtp_tls_security_level: "encrypt" },
    });
    assert.equal(text, "smtp_delivery_status_filter = regexp:/etc/own\nsmtp_tls_security_level = encrypt\n");
    assert.equal(hops, undefined);
  });

  test("do not override another parameter that decides the same, even in one service", () => {
    const master = { "secure/unix": "- - y - - smtp -o smtp_enforce_tls=yes" };
    assert.deepEqual([...plan("", { master }).settings.keys()], filters);
    const later = plan(`${plan("").text}default_delivery_status_filter = regexp:/etc/own\n`);
    assert.deepEqual([...later.settings.keys()], ["smtp_tls_security_level", "default_delivery_status_filter"]);
  });

  test("are added to a main.cf that is declared as a whole", () => {
    const { settings } = plan("a = b\n", { files: { "main.cf": { content: "c = d\n", ...access } } });
    assert.deepEqual([...settings.keys()], ["c", ...filters, "smtp_tls_security_level"]);
  });

  test("offer STARTTLS only with a certificate that is known to exist", () => {
    const server = (...args: Parameters<typeof plan>) =>
      ["smtpd_tls_security_level", "smtpd_tls_cert_file"].map((name) => plan(...args).settings.get(name));
    const tls = { key: "KEY", cert: "CERT" };
    assert.deepEqual(server("", { tls }), ["may", "/etc/postfix/smtpd-cert.pem"]);
    assert.deepEqual(server("", {}, { hasSnakeoil: true }), ["may", "/etc/ssl/certs/ssl-cert-snakeoil.pem"]);
    assert.deepEqual(server("smtpd_tls_cert_file = /c\n", {}, { hasSnakeoil: true }), [undefined, "/c"]);
    assert.equal(server("smtpd_tls_security_level = none\n", { tls })[0], "none");
  });

  test("name the next hops of parameters, of declared tables and of the node's own", () => {
    const { hops } = plan(
      "relay_transport = relay:[Inner.example.org]:26\ntransport_maps = hash:/etc/postfix/a, hash:/etc/postfix/b\n",
      {
        maps: { a: { content: "one.test smtp:mx.example.net\ntwo.test smtp:\nx.test error:ask [desk]\n", ...access } },
      },
      { routes: { "/etc/postfix/a": ["smtp:[former]"], "/etc/postfix/b": [":[b.example.org]"], "/c": ["smtp:[c]"] } },
    );
    const [, names] = /look up host \)\((.*)\)\[ :\]/.exec(hops!)!;
    assert.deepEqual(names!.replaceAll("\\", "").split("|"), [
      "([^ ]+.)?mx.example.net",
      "b.example.org",
      "inner.example.org",
    ]);
  });
});

test("a node's temporary settings are no drift, and a new main.cf lacks them", () => {
  const lasting = plan("").text;
  const main = `${lasting}# pulumi-pacemaker, while this node is outdated: soft_bounce = yes\nsoft_bounce = yes\n`;
  assert.equal(plan(main).text, main);
  assert.equal(plan(main, { main: { a: "b" } }).text, `${lasting}a = b\n`);
});
