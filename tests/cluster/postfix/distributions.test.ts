/** RHEL's paths and habits, on a real Postfix of Debian 13. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { newInstallation, type Installation } from "../../../harness/postfix/installation";
import { labObstacles, obstaclesMessage } from "../../../lab";
import { pythonCommand } from "../../../provider/src/common/python";
import { postfixCheckScript } from "../../../provider/src/mail/configuration/model/check";
import { findSetupDifferences } from "../../../provider/src/mail/comparison/model/setupDifferences";
import { postfixSetupScript, type PostfixSetup } from "../../../provider/src/mail/comparison/model/sync";

const obstacles = labObstacles();
const needsRoot = { skip: obstacles.length > 0 && obstaclesMessage(obstacles) };

async function setupOf({ exec }: Installation): Promise<PostfixSetup> {
  const { stdout, stderr } = await exec(pythonCommand("-"), postfixSetupScript("-"));
  assert.equal(stderr, "");
  return JSON.parse(stdout) as PostfixSetup;
}

const missingOn = async (machine: Installation): Promise<string[]> =>
  Object.entries((await setupOf(machine)).needs).flatMap(([what, { isMet }]) => (isMet ? [] : what));

/** The check runs Postfix on a terminal. The mount ends with the command. */
const terminals = "mkdir -p /dev/pts; mount -t devpts -o newinstance devpts /dev/pts; ln -sf pts/ptmx /dev/ptmx";

test("nodes with RHEL's habits", needsRoot, async (t) => {
  const first = await newInstallation(t, "trixie", "node-01");
  const second = await newInstallation(t, "trixie", "node-02");
  const onBoth = (script: string) => Promise.all([first, second].map(({ sh }) => sh(script)));
  async function differences(): Promise<string[]> {
    const [one, other] = await Promise.all([setupOf(first), setupOf(second)]);
    return findSetupDifferences(new Map(Object.entries({ one, other }))).map(({ subject }) => subject);
  }

  await t.test("the check refuses the bundle of another distribution, and names the node's own", async () => {
    const check = async (bundle: string) => {
      await first.sh(
        `rm -rf /tmp/conf*; cp -a /etc/postfix /tmp/conf; postconf -c /tmp/conf smtp_tls_CAfile=${bundle}`,
      );
      return first.exec(["sh", "-c", `${terminals}\n${postfixCheckScript()}`, "sh", "/tmp/conf", "smtp_tls_CAfile"]);
    };
    const { code, stdout } = await check("/etc/pki/tls/certs/ca-bundle.crt");
    assert.match(
      stdout,
      /smtp_tls_CAfile names .* this node has its authorities in \/etc\/ssl\/certs\/ca-certificates/,
    );
    assert.equal(code, 1);
    assert.equal((await check("/etc/ssl/certs/ca-certificates.crt")).code, 0);
  });

  await t.test("the certificate that each node has made is no difference", async () => {
    const [certificate, key] = ["/etc/pki/tls/certs/postfix.pem", "/etc/pki/tls/private/postfix.key"];
    await onBoth(`mkdir -p /etc/pki/tls/certs /etc/pki/tls/private
      openssl req -x509 -newkey ed25519 -nodes -subj "/CN=$(uname -n)" -keyout ${key} -out ${certificate}
      postconf smtpd_tls_cert_file=${certificate} smtpd_tls_key_file=${key}`);
    assert.deepEqual(await differences(), []);
  });

  await t.test("the mechanism ANONYMOUS does not do for a login", async () => {
    await onBoth(`cd /usr/lib/*/sasl2; rm -f lib*; touch libanonymous.so
      postconf smtpd_sasl_auth_enable=yes; postconf -X cyrus_sasl_config_path`);
    assert.deepEqual(await missingOn(first), ["the package libsasl2-modules"]);
    await onBoth("cd /usr/lib/*/sasl2; touch libplain.so");
    assert.deepEqual(await missingOn(first), []);
  });

  await t.test("/etc/sasl2/smtpd.conf is compared", async () => {
    const write = (method: string) => `mkdir -p /etc/sasl2; echo 'pwcheck_method: ${method}' >/etc/sasl2/smtpd.conf`;
    await first.sh(write("saslauthd"));
    assert.deepEqual(await differences(), ["/etc/sasl2/smtpd.conf"]);
    await second.sh(write("auxprop"));
    assert.deepEqual(await differences(), ["/etc/sasl2/smtpd.conf"]);
    await second.sh(write("saslauthd"));
    assert.deepEqual(await differences(), []);
  });
});
