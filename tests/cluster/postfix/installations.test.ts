/** The comparison of the nodes, on the real Postfix packages of Debian 12 and 13. The cluster around them is in memory. */
import { newCluster } from "../../resources/fakeSsh";
import assert from "node:assert/strict";
import { test } from "node:test";
import { isSetupProgram } from "../../../harness/generated/postfixSetup";
import { newInstallation, settleDefaults, type Installation } from "../../../harness/postfix/installation";
import { labObstacles, obstaclesMessage } from "../../../lab";
import { writeRevisionCommand } from "../../../provider/src/pacemaker/nodes/fileRevisions";
import { pythonCommand } from "../../../provider/src/common/python";
import { findSetupDifferences } from "../../../provider/src/mail/comparison/model/setupDifferences";
import { postfixSetupScript, type PostfixSetup } from "../../../provider/src/mail/comparison/model/sync";
import { assertSamePostfix } from "../../../provider/src/mail/service/setup";
import { declareResource } from "../../resources/declare";
import { sessionFor } from "../../support/deployment";

const obstacles = labObstacles();
const needsRoot = { skip: obstacles.length > 0 && obstaclesMessage(obstacles) };

/** Returns what differs between the machines. */
async function differences(machines: readonly Installation[], login: readonly string[] = []): Promise<string[]> {
  const setups = machines.map(async ({ exec }, index) => {
    const { stdout, stderr } = await exec([...login, ...pythonCommand("-")], postfixSetupScript("-"));
    assert.equal(stderr, "");
    assert.doesNotMatch(stdout, /canary/, "the content of a file has left the node");
    return [`node-0${index + 1}`, JSON.parse(stdout) as PostfixSetup] as const;
  });
  return findSetupDifferences(new Map(await Promise.all(setups))).map(({ subject }) => subject);
}

/** Runs the package's own script, for a new installation or for an upgrade from the given version. */
const configurePackage = (from = "") =>
  `DEBIAN_FRONTEND=noninteractive DPKG_MAINTSCRIPT_PACKAGE=postfix DPKG_MAINTSCRIPT_ARCH=all \
    DPKG_MAINTSCRIPT_NAME=postinst /var/lib/dpkg/info/postfix.postinst configure ${from}`;

test("what Debian 12 and 13 install, and what the upgrade changes, is no difference", needsRoot, async (t) => {
  const older = await newInstallation(t, "bookworm", "node-01");
  const newer = await newInstallation(t, "trixie", "node-02");
  const upgraded = await newInstallation(t, "trixie", "node-03");
  for (const name of ["main.cf", "master.cf"])
    await upgraded.sh(`sed s/node-01/node-03/ >/etc/postfix/${name}`, await older.sh(`cat /etc/postfix/${name}`));
  await upgraded.sh(configurePackage("3.7.11-0+deb12u1"));
  assert.match(await upgraded.sh("postconf -n"), /^compatibility_level = 3.6\ncyrus_sasl_config_path = /m);
  assert.deepEqual(await differences([upgraded, newer]), []);
  assert.deepEqual(
    await differences([older, newer, upgraded]),
    ["smtpd_forbid_bare_newline", "smtpd_forbid_unauth_pipelining"],
    "but the defaults of Postfix that a client notices are",
  );
  for (const { sh } of [newer, upgraded]) await sh(settleDefaults);
  for (const other of [newer, upgraded]) assert.deepEqual(await differences([older, other]), []);

  await t.test("nor is a Debian 13 without ssl-cert, until the user has a certificate", async () => {
    await newer.sh(`rm /etc/ssl/*/ssl-cert-snakeoil.* /etc/postfix/main.cf; ${configurePackage()}
      echo node-02.lab.example >/etc/mailname; ${settleDefaults}`);
    assert.doesNotMatch(await newer.sh("postconf -n"), /tls/);
    assert.deepEqual(await differences([older, newer, upgraded]), []);
    for (const { sh } of [older, newer]) await sh("postconf -e smtpd_tls_cert_file=/c smtpd_tls_key_file=/k");
    assert.deepEqual(await differences([older, newer]), ["smtpd_tls_security_level"]);
  });
});

test("tables and files are compared by what Postfix gets from them", needsRoot, async (t) => {
  const machines = [await newInstallation(t, "bookworm", "node-01"), await newInstallation(t, "trixie", "node-02")];
  const [one, other] = machines as [Installation, Installation];
  for (const { sh } of machines)
    await sh(`cd /etc/postfix
      printf 'a.example me:canary\\nb.example you:canary\\n' >passwords; chmod 600 passwords
      echo "a.example smtp:[$(hostname).lab.example]" >transport
      echo '/^Received/ IGNORE' >headers; echo a@example.org >team; echo /etc/postfix/more >domains; echo a.example >more
      echo 'team: :include:/etc/postfix/team' >>/etc/aliases
      postmap passwords transport; postalias /etc/aliases
      echo 'clean unix n - y - 0 cleanup -o { header_checks = regexp:$config_directory/headers }' >>master.cf
      for cache in /var/lib/postfix/smtp_scache.db /var/log/postfix.log; do head -c 99 /dev/urandom >$cache; done
      postconf -e smtp_sasl_password_maps=hash:/etc/postfix/passwords transport_maps=proxy:hash:/etc/postfix/transport \
        relay_domains=/etc/postfix/domains maillog_file=/var/log/postfix.log`);
  await other.sh(settleDefaults);
  await other.sh(`cd /etc/postfix; printf '# Ours\\nb.example\\n  you:canary\\na.example\\tme:canary\\n' >passwords
    postmap passwords; rm transport`);
  // The address is on neither machine.
  for (const change of ["-e inet_interfaces=192.0.2.25", "-X mynetworks"]) {
    for (const { sh } of machines) await sh(`postconf ${change}`);
    assert.deepEqual(await differences(machines), []);
  }

  await one.sh(`cd /etc/postfix; mkdir /run/tools; echo inet_interfaces=loopback-only >/run/tools/main.cf
    echo a.example me:canary2 | postmap -c /run/tools -ir hash:passwords
    echo '/^X/ IGNORE' >>headers; echo b@example.org >>team; echo b.example >>more; echo example.org >/etc/mailname
    rm transport.db`);
  const files = ["headers", "more", "passwords", "team", "transport"].map((name) => `/etc/postfix/${name}`);
  assert.deepEqual(await differences(machines), ["myorigin", ...files]);
  assert.deepEqual(
    await differences(machines, ["runuser", "-u", "nobody", "--"]),
    ["myorigin", ...files.filter((path) => !path.endsWith("passwords"))],
    "a file that the login may not read is no difference",
  );
});

test("a parameter that only mynetworks refers to is compared", needsRoot, async (t) => {
  const machines = [await newInstallation(t, "trixie", "node-01"), await newInstallation(t, "trixie", "node-02")];
  for (const { sh } of machines) await sh("postconf -e 'mynetworks=127.0.0.0/8 $office'");
  await machines[0]!.sh("postconf -e office=10.1.0.0/16");
  assert.deepEqual(await differences(machines), ["office"]);
  await machines[1]!.sh("postconf -e office=10.1.0.0/16 default_destination_recipient_limit=9");
  assert.deepEqual(await differences(machines), ["default_destination_recipient_limit"], "and no default that follows");
});

test("a rollout records its perNode parameters for the comparison", needsRoot, async (t) => {
  const machines = [await newInstallation(t, "trixie", "node-01"), await newInstallation(t, "trixie", "node-02")];
  const files = { key: "postfixConfiguration-mail", readers: ["postfix=/etc/postfix"] };
  const after = async (perNode?: string[]) => {
    for (const { exec } of machines) await exec(writeRevisionCommand(files, 1, perNode));
    return differences(machines);
  };
  for (const [index, { sh }] of machines.entries()) await sh(`postconf -e mail_name=Name${index}`);
  assert.deepEqual(await after([]), ["mail_name"]);
  assert.deepEqual(await after(["mail_name"]), []);
  assert.deepEqual(await after(), [], "as version 0.5.0 has written it");
  await machines[0]!.exec(["postconf", "-e", "biff=yes"]);
  assert.deepEqual(await differences(machines), ["biff", "mail_name"]);
});

test("a relay that was made by hand is taken over only once all of it is declared", needsRoot, async (t) => {
  const machines = [await newInstallation(t, "bookworm", "node-01"), await newInstallation(t, "bookworm", "node-02")];
  const [blank, relay] = machines as [Installation, Installation];
  const relaying = { relayhost: "[192.0.2.1]:587", mynetworks: "192.0.2.0/24" };
  const sasl = { smtp_sasl_auth_enable: "yes", smtp_sasl_password_maps: "hash:/etc/postfix/relay" };
  const settings = Object.entries({ ...relaying, ...sasl }).map(([name, value]) => `'${name}=${value}'`);
  const installMechanism = "(cd /usr/lib/*/sasl2; touch libplain.so libcrammd5.so)";
  await relay.sh(`cd /etc/postfix; echo '[192.0.2.1]:587 me:canary' >relay; chmod 600 relay; postmap relay
    ${installMechanism}; echo 'submission inet n - y - - smtpd' >>master.cf; postconf -e ${settings.join(" ")}`);
  const contents = () => Promise.all(machines.map(({ sh }) => sh("cat /etc/postfix/m*.cf; ls /etc/postfix /tmp")));
  const before = await contents();

  /** Returns the start of each line of the refusal's differences. */
  async function refusal(declared: object): Promise<string[]> {
    const { cluster, connection: login } = newCluster(["node-01", "node-02"]);
    const connection = { ...login, user: "root" };
    for (const [index, node] of cluster.nodes.entries())
      node.answer = (argv, { stdin }) => (isSetupProgram(stdin) ? machines[index]!.exec(argv, stdin) : undefined);
    declareResource(connection, "postfixConfiguration", { resourceId: "conf", ...declared });
    const service = { connection, resourceId: "mail", unit: "postfix" };
    const message = await assertSamePostfix(sessionFor(connection), service, "node-02").then(() => "", String);
    assert.doesNotMatch(message, /canary|[0-9a-f]{12}/);
    return [...message.matchAll(/^ +(.*?): /gm)].map(([, subject]) => subject!);
  }

  const lines = (...names: string[]) => names.map((name) => `main.cf, ${name}`);
  const master = { "submission/inet": "n - y - - smtpd" };
  assert.deepEqual(await refusal({ main: relaying, master }), lines(...Object.keys(sasl)));
  assert.deepEqual(await refusal({ main: { myhostname: "mail.example.org" } }), [
    ...lines("mynetworks", "relayhost", ...Object.keys(sasl)),
    "master.cf, submission/inet",
  ]);
  const main = { ...relaying, ...sasl };
  assert.deepEqual(await refusal({ main, master }), ["/etc/postfix/relay", "the package libsasl2-modules"]);
  await blank.sh(installMechanism);
  assert.deepEqual(await refusal({ main, master, maps: { relay: { content: "[192.0.2.1]:587 me:canary" } } }), []);
  const removed = { smtp_sasl_auth_enable: null, smtp_sasl_password_maps: null };
  assert.deepEqual(await refusal({ main: { ...relaying, ...removed }, master: { "submission/inet": null } }), []);
  assert.deepEqual(await contents(), before);
});
