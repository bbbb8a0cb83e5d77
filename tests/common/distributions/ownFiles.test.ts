/** The files that a distribution's packages make on each machine, in the comparison of nodes and in `adopt --postfix`. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { postfixSetup } from "../../../harness/generated/postfixSetup";
import { findSetupDifferences } from "../../../provider/src/mail/comparison/model/setupDifferences";
import type { PostfixSetup, SetupFile } from "../../../provider/src/mail/comparison/model/sync";
import { adoptFake } from "../../cli/adopt/postfixServer";

/**
 * "node-01" is self-signed for that node, "image" as RHEL's package signs it on a machine of another name, and "pinned"
 * for a name of the service. An authority has signed "issued".
 */
function certificate(name: "node-01" | "image" | "pinned" | "issued"): SetupFile {
  return { source: [name], certificates: [readFileSync(join(__dirname, "fixtures", `${name}.pem`), "utf8")] };
}

function differences(...nodes: Partial<PostfixSetup>[]): string[] {
  const setups = nodes.map((parts, index) => {
    const node = `node-0${index + 1}`;
    return [node, postfixSetup({ names: [node], ...parts })] as const;
  });
  return findSetupDifferences(new Map(setups)).map(({ subject }) => subject);
}

const rhel = ["/etc/pki/tls/certs/postfix.pem", "/etc/pki/tls/private/postfix.key"] as const;
const debian = ["/etc/ssl/certs/ssl-cert-snakeoil.pem", "/etc/ssl/private/ssl-cert-snakeoil.key"] as const;

const withPair = ([path, key]: readonly [string, string], file: SetupFile | null, keyDigest: string) => ({
  main: { smtpd_tls_cert_file: path, smtpd_tls_key_file: key },
  files: { [path]: file, [key]: { source: [keyDigest] } },
});

for (const paths of [rhel, debian])
  describe(`at ${paths[0]}`, () => {
    const first = withPair(paths, certificate("node-01"), "1");

    test("the certificates that the package has made, and their keys, are no difference", () => {
      assert.deepEqual(differences(first, withPair(paths, certificate("image"), "2")), []);
    });

    test("a certificate of an authority is a difference, on whichever node", () => {
      const issued = withPair(paths, certificate("issued"), "2");
      assert.deepEqual(differences(first, issued), paths);
      assert.deepEqual(differences(issued, withPair(paths, certificate("image"), "3")), paths);
      assert.deepEqual(differences(issued, issued), []);
    });

    test("a missing or broken certificate is a difference", () => {
      assert.deepEqual(differences(first, withPair(paths, null, "2")), [paths[0]]);
      assert.deepEqual(differences(first, withPair(paths, { source: ["x"], certificates: [] }, "2")), paths);
    });

    test("the key is compared if it belongs to a real certificate elsewhere", () => {
      const node = (key: string) => withPair(["/etc/postfix/mail.pem", paths[1]], certificate("issued"), key);
      assert.deepEqual(differences(node("1"), node("2")), [paths[1]]);
    });
  });

test("a self-signed certificate for another name is the user's own at RHEL's path", () => {
  assert.deepEqual(
    differences(withPair(rhel, certificate("node-01"), "1"), withPair(rhel, certificate("pinned"), "2")),
    rhel,
  );
});

test("a self-signed certificate at any other path is a difference", () => {
  const paths = ["/etc/postfix/a.pem", "/etc/postfix/b.key"] as const;
  assert.deepEqual(
    differences(withPair(paths, certificate("node-01"), "1"), withPair(paths, certificate("image"), "2")),
    paths,
  );
});

for (const bundle of ["/etc/pki/tls/certs/ca-bundle.crt", "/etc/pki/tls/cert.pem"])
  describe(`the bundle ${bundle}`, () => {
    test("may have the authorities of another release, but not be missing", () => {
      const node = (file: SetupFile | null) => ({ files: { [bundle]: file } });
      assert.deepEqual(differences(node({ source: ["1"] }), node({ source: ["2"] })), []);
      assert.deepEqual(differences(node({ source: ["1"] }), node(null)), [bundle]);
    });

    test("stays out of an adopted program, and the list has its path on Debian", async () => {
      const { input, listing, subjects } = await adoptFake({
        isDebian: false,
        main: `smtp_tls_CAfile = ${bundle}\nsmtp_tls_CApath = /etc/pki/tls/certs`,
        files: { [bundle]: { text: "-----BEGIN CERTIFICATE-----\n", isLinked: true } },
      });
      assert.deepEqual(input.files, {});
      assert.equal(input.main.smtp_tls_CAfile, bundle);
      assert.deepEqual([subjects("package"), subjects("missing")], [["ca-certificates"], []]);
      assert.match(listing, /For nodes with Debian, change it to \/etc\/ssl\/certs\/ca-certificates\.crt\./);
    });
  });
