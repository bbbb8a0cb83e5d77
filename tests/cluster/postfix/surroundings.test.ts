/** What Postfix looks up outside of its configuration, on the real packages of Debian 12 and 13. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { newInstallation, settleDefaults, type Installation } from "../../../harness/postfix/installation";
import { labObstacles, obstaclesMessage } from "../../../lab";
import { adoptPostfix } from "../../../provider/src/cli/adopt/postfix";
import { formatListing } from "../../../provider/src/cli/adopt/postfix/listing";
import { serverOverSsh } from "../../../provider/src/cli/adopt/postfix/server";
import { pythonCommand } from "../../../provider/src/common/python";
import { findSetupDifferences } from "../../../provider/src/mail/comparison/model/setupDifferences";
import {
  postfixSetupScript,
  type PlannedSettings,
  type PostfixSetup,
} from "../../../provider/src/mail/comparison/model/sync";
import type { Host } from "../../../provider/src/ssh/exec";

const obstacles = labObstacles();
const needsRoot = { skip: obstacles.length > 0 && obstaclesMessage(obstacles) };

async function twoMachines(t: TestContext) {
  const machines = [await newInstallation(t, "bookworm", "node-01"), await newInstallation(t, "trixie", "node-02")];
  const [old, fresh] = machines as [Installation, Installation];
  await fresh.sh(settleDefaults);
  return {
    old,
    fresh,
    onBoth: (script: string) => Promise.all(machines.map(({ sh }) => sh(script))),
    /** Returns the lines of the comparison, with these settings declared. */
    differences: async (declared: Partial<PlannedSettings> = {}): Promise<string[]> => {
      const planned = { main: {}, master: {}, files: {}, ...declared };
      const setups = machines.map(async ({ exec }, index) => {
        const { stdout, stderr } = await exec(pythonCommand("-"), postfixSetupScript("-", { planned }));
        assert.equal(stderr, "");
        assert.doesNotMatch(stdout, /canary/, "the content of a table has left the node");
        return [`node-0${index + 1}`, JSON.parse(stdout) as PostfixSetup] as const;
      });
      return findSetupDifferences(new Map(await Promise.all(setups))).map(({ text }) => text);
    },
  };
}

function listingOf({ exec }: Installation): Promise<string> {
  const run: Host["exec"] = (argv, options) => exec(argv, options?.stdin);
  return adoptPostfix(serverOverSsh({ exec: run } as Host)).then((adopted) => formatListing("old", adopted, []));
}

test("the accounts that get mail are listed and compared", needsRoot, async (t) => {
  const { old, fresh, onBoth, differences } = await twoMachines(t);
  await onBoth(`cd /etc/postfix
    printf '%s\\n' 'info@example.org Alice+info, canary' 'out@example.org admin@example.net' \
      'team@example.org team@localhost' >virtual
    printf '%s\\n' 'team: :include:/etc/postfix/team, "|/bin/true admin"' >>/etc/aliases; echo bob >team
    postmap virtual; postalias /etc/aliases; postconf -e virtual_alias_maps=hash:/etc/postfix/virtual`);
  await onBoth("echo lab.example >/etc/mailname");
  await old.sh("for name in admin alice bob carol team; do useradd $name; done; echo From >/var/mail/carol");
  assert.deepEqual(await differences(), [
    "the accounts alice, bob: present on node-01; missing on node-02. Mail is delivered there. " +
      'Create each account on every node with "useradd", or lead its mail elsewhere',
  ]);
  const listing = await listingOf(old);
  assert.match(listing, /^- the account alice: virtual_alias_maps leads mail to it\. .*useradd/m);
  assert.match(listing, /^- the account bob: alias_maps /m);
  assert.match(listing, /^- the account carol: It has a mailbox/m);
  assert.doesNotMatch(listing, /account (admin|team|root)|canary/);
  assert.deepEqual(await differences({ main: { mailbox_transport: "lmtp:unix:private/dovecot" } }), []);
  await fresh.sh("useradd alice; useradd bob");
  assert.deepEqual(await differences(), []);
});

test("the authorities are listed and compared where Postfix verifies", needsRoot, async (t) => {
  const { old, fresh, differences } = await twoMachines(t);
  const verify = { main: { smtp_tls_security_level: "verify" } };
  // The releases may differ in their public authorities.
  await old.sh("sed -i '0,/^mozilla/s//!mozilla/' /etc/ca-certificates.conf");
  const path = "/usr/local/share/ca-certificates/company.crt";
  const pem = await old.sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /dev/null \
    -subj '/CN=Company CA' -out ${path}; cat ${path}; update-ca-certificates >&2`);
  assert.deepEqual(await differences(), []);
  assert.doesNotMatch(await listingOf(old), /Company CA/);

  await fresh.sh(`cat >${path}`, pem);
  const [line = "", ...others] = await differences(verify);
  assert.deepEqual(others, []);
  assert.match(line, /^the authority "Company CA" .*: trusted on node-01; not trusted on node-02\. /);
  assert.match(line, /company\.crt .*"update-ca-certificates"/);
  const policy = { "/etc/postfix/policy": "canary.example secure match=nexthop" };
  const main = { smtp_tls_policy_maps: "texthash:/etc/postfix/policy" };
  assert.equal((await differences({ main, files: policy })).length, 1);
  await old.sh("postconf -P relay/unix/smtp_tls_security_level=secure");
  assert.match(await listingOf(old), /^- the authority "Company CA" .*company\.crt .*"update-ca-certificates"/m);

  await old.sh("postconf -PX relay/unix/smtp_tls_security_level");
  await fresh.sh("update-ca-certificates");
  assert.deepEqual(await differences(verify), []);
});

test("the next hops in /etc/hosts are listed and compared if Postfix looks there", needsRoot, async (t) => {
  const { old, fresh, onBoth, differences } = await twoMachines(t);
  await onBoth(`cd /etc/postfix
    printf '%s\\n' 'a.example smtp:[Store.corp]:2525' 'b.example smtp:[canary.corp]' 'c.example lmtp:inet:imap.corp:24' \
      'd.example smtp:[localhost]:10025' 'e.example smtp:[node-01.lab.example]' >transport
    postmap transport; postconf -e transport_maps=hash:/etc/postfix/transport 'relayhost=[gate.corp]'`);
  await old.sh(`printf '%s\\n' '192.0.2.7 store.corp' '192.0.2.8 gate gate.corp # ours' '192.0.2.9 printer.corp imap.corp' \
    '127.0.0.1 localhost' >>/etc/hosts`);
  await fresh.sh("echo 192.0.2.88 gate.corp >>/etc/hosts");
  assert.deepEqual(await differences(), []);
  assert.doesNotMatch(await listingOf(old), /next hop/);

  await onBoth("postconf -e 'smtp_host_lookup = dns, native'");
  const advice = "Give it the same line in /etc/hosts on every node, and restart Postfix where it runs";
  assert.deepEqual(await differences(), [
    `the next hop gate.corp in /etc/hosts: 192.0.2.8 on node-01; 192.0.2.88 on node-02. ${advice}`,
    `the next hop store.corp in /etc/hosts: 192.0.2.7 on node-01; nothing on node-02. ${advice}`,
  ]);
  const listing = await listingOf(old);
  assert.match(listing, /^- the next hop store\.corp in \/etc\/hosts: .*"192\.0\.2\.7 store\.corp"/m);
  assert.doesNotMatch(listing, /printer|imap|canary|hop localhost|hop node-01/);
  await fresh.sh("sed -i s/192.0.2.88/192.0.2.8/ /etc/hosts; echo 192.0.2.7 store.corp >>/etc/hosts");
  assert.deepEqual(await differences(), []);
});
