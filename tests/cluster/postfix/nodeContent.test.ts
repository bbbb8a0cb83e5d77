/** What an update, certbot's hook and a power cut leave of the files that the nodes have. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  eventually,
  failedWith,
  freshMachines,
  makeProject,
  nothingChanged,
  oneSuite,
  onEveryNode,
  succeeded,
} from "../../../harness/cluster";
import { runInLab } from "../../../harness/cluster/pulumi";
import { REPO } from "../../../harness/places";
import { addressNode, everywhere, otherNodes, sh } from "../../../harness/postfix/stack";
import { startNode, stopNode, waitMissed, waitOnline } from "../../../lab";

const program = (version: string, maps: object = {}) => `
const cluster = new pacemaker.Cluster("mail", { connection });
const properties = new pacemaker.ClusterProperties("properties", {
  connection: cluster.connection,
  properties: { "stonith-enabled": false },
});
const main = { smtpd_banner: "$myhostname ${version}", smtp_sasl_password_maps: "static:me:canary" };
const maps = { routes: { content: "${version}.example smtp:\\n" }, ...${JSON.stringify(maps)} };
const postfix = { main, maps, tls: new pulumi.Config().getSecretObject("tls") };
new pacemaker.SmtpStack("smtp", { connection: cluster.connection, ip, cidrNetmask, postfix }, { dependsOn: properties });
new pacemaker.SynchronizedFiles("keys", {
  connection: cluster.connection,
  files: { "/etc/dkim.pem": { content: "key" }, "/etc/token": { content: pulumi.secret("value") } },
});`;

const byHand = `cd /etc/postfix; echo 'own.example smtp:' >routes; postmap routes; chmod 600 routes routes.*
  echo old >/etc/dkim.pem; chown nobody /etc/dkim.pem; chmod 600 /etc/dkim.pem`;

const password = { logins: { content: "relay.example me:canary" } };

/** Makes the node's Python stand still after it has renamed the first file of Postfix. */
const stallAfterFirstRename = `cat >$(readlink -f /usr/lib/python3.*/sitecustomize.py) <<'END'
import os, time
def replace(source, *names, real=os.replace, **folders):
    real(source, *names, **folders)
    if os.path.exists("/run/stall") and str(source).endswith(".smtp_postfix.new"):
        open("/run/stalled", "w").close()
        time.sleep(3600)
os.replace = replace
END
touch /run/stall`;

test("the files that the nodes have", async (t) => {
  const lab = await freshMachines(t, oneSuite("trixie"), "installed", 2);
  const project = await makeProject(t, lab, { program: program("first", password) });
  const copiesOf = (name: string) => onEveryNode(lab, `cat /var/backups/pulumi-pacemaker/*/etc/postfix/${name} | sort`);
  const versions = (node: string) =>
    sh(lab, node, "cd /etc/postfix; postconf -h smtpd_banner; cat routes; postmap -s routes | cut -f 1");
  const first = "$myhostname first\nfirst.example smtp:\nfirst.example\n";

  await t.test("the first update keeps a copy of a table, and opens no file", async () => {
    await onEveryNode(lab, byHand);
    const { output } = succeeded(await project.up([], { timeoutSeconds: 900 }));
    assert.match(output, /\/etc\/postfix\/routes on node-02 .* A copy is in \/var\/backups\/pulumi-pacemaker\//);
    assert.deepEqual(await copiesOf("routes"), everywhere(lab, "own.example smtp:\n"));
    assert.deepEqual(
      await onEveryNode(lab, "cd /etc; stat -c '%a %U' postfix/routes postfix/routes.* dkim.pem token"),
      everywhere(lab, "600 root\n600 root\n600 nobody\n600 root\n"),
    );
    nothingChanged(await project.up());
  });

  await t.test("certbot's hook changes only the certificate, and the next update does the rest", async () => {
    const renew = async (): Promise<void> => {
      const request =
        "req -x509 -newkey ed25519 -nodes -subj /CN=mail.example.org -keyout privkey.pem -out fullchain.pem";
      execFileSync("openssl", request.split(" "), { cwd: project.dir, stdio: "ignore" });
      const hook = ["sh", join(REPO, "contrib/certbot/deploy.sh"), project.dir, "test"];
      const env = { ...project.env, RENEWED_LINEAGE: project.dir };
      succeeded(await runInLab(lab, hook, { cwd: project.dir, env, timeoutSeconds: 600 }));
      assert.deepEqual(
        await onEveryNode(lab, "cat $(postconf -h smtpd_tls_cert_file)"),
        everywhere(lab, readFileSync(join(project.dir, "fullchain.pem"), "utf8")),
      );
    };
    await sh(
      lab,
      "node-02",
      "cd /etc/postfix; echo 'edit.example smtp:' >>routes; postmap routes; postconf -e smtpd_banner=edited",
    );
    const before = await Promise.all(["node-01", "node-02"].map(versions));
    project.writeProgram(program("second"));
    await renew();
    await renew();
    assert.deepEqual(await Promise.all(["node-01", "node-02"].map(versions)), before);
    assert.deepEqual(await onEveryNode(lab, "postconf -h smtpd_tls_security_level"), everywhere(lab, "may\n"));
    assert.doesNotMatch(await project.exportText(), /canary/);

    succeeded(await project.up());
    assert.equal(await versions("node-02"), first.replaceAll("first", "second"));
    assert.deepEqual(await copiesOf("routes"), {
      "node-01": "own.example smtp:\n",
      "node-02": "edit.example smtp:\nfirst.example smtp:\nown.example smtp:\n",
    });
    assert.equal(await sh(lab, "node-01", "ls /var/backups/pulumi-pacemaker/*/etc/postfix/main.cf | wc -l"), "1\n");
  });

  const active = await addressNode(lab);
  const standby = otherNodes(lab, active)[0]!;
  const old = await versions(active);

  await t.test("the old files stay if Postfix cannot be held", async () => {
    await sh(lab, active, "systemd-run --unit=reader --property=StandardInput=file:/etc/postfix/master.cf sleep 900");
    project.writeProgram(program("third"));
    const outcome = await project.up();
    await sh(lab, active, "systemctl stop reader");
    failedWith(outcome, /Postfix did not come to rest: another process keeps \/etc\/postfix\/master\.cf open/);
    assert.deepEqual(await Promise.all([active, standby].map(versions)), [old, old]);
  });

  await t.test("a node that loses its power between two renames boots with its old files", async () => {
    await sh(lab, standby, stallAfterFirstRename);
    project.writeProgram(program("fourth"));
    const update = project.up([], { timeoutSeconds: 600 });
    await eventually("the first rename", async () => (await sh(lab, standby, "ls /run")).match(/^stalled$/m)?.[0], 240);
    assert.equal(await versions(standby), old.replace(/ \w+\n/, " fourth\n"));
    await stopNode(lab, standby);
    await waitMissed(lab, standby);
    await startNode(lab, standby);
    await waitOnline(lab);
    failedWith(await update, new RegExp(standby));
    assert.equal(await versions(standby), old);
    assert.match(
      await sh(lab, standby, "journalctl -b -u 'pulumi-pacemaker-undo-*'"),
      /Restored \/etc\/postfix\/main\.cf/,
    );
    assert.equal(await sh(lab, standby, "find /etc -name '*-undo-*' -o -name '.*.smtp_postfix.*'"), "");
  });

  await t.test("the copies stay after a destroy", async () => {
    const before = await copiesOf("routes");
    succeeded(await project.destroy([], { timeoutSeconds: 600 }));
    assert.deepEqual(await copiesOf("routes"), before);
  });
});
