/** The `postfix`, `verify` and `verifySync` inputs of a stack in cold standby. trial.test.ts has more configurations. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  failedWith,
  freshLab,
  linesInLogs,
  makeProject,
  nothingChanged,
  oneSuite,
  onEveryNode,
  smtpStack,
  succeeded,
  watchArguments,
  type Outcome,
} from "../../../harness/cluster";
import { checkLine, oursIn } from "../../../harness/commands/command";
import { startListener } from "./listener";
import { everywhere, masters, otherNodes, program, reloadCounts, sh } from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");

const password = "canary-of-the-relay";
const table = `"$(postconf -h default_database_type):/etc/postfix/sasl_passwd"`;
const verify = { banner: "mail.example.org", ehlo: ["SIZE"], certificate: { name: "mail.example.org", days: 14 } };

const makeCertificate = `cd /run
openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=mail.example.org \
  -addext subjectAltName=DNS:mail.example.org -keyout key.pem -out cert.pem 2>/dev/null
cat key.pem; echo; cat cert.pem; rm key.pem cert.pem`;

interface Changes {
  main?: object;
  master?: object;
  /** The trial takes time, so only the tests that are about it turn it on. */
  trial?: boolean;
  inputs?: object;
}

test(`the Postfix configuration of a cold standby (${suite})`, async (t) => {
  const lab = await freshLab(t, suite);
  const [key = "", cert = ""] = (await sh(lab, "node-01", makeCertificate)).split(/(?<=\n)\n/);
  const secrets = [password, ...key.split("\n").slice(1, -3)];
  const hostnames = Object.fromEntries(lab.nodes.map(({ name }) => [name, `${name}.mail.example.org`]));
  const stack = ({ main, master, trial = false, inputs }: Changes) =>
    program({
      // Pacemaker does not restart a Postfix that a test has made exit.
      monitorInterval: "3600s",
      verify,
      verifySync: true,
      postfix: {
        main: {
          relayhost: "[relay.example.org]:587",
          smtp_sasl_password_maps: "$default_database_type:/etc/postfix/sasl_passwd",
          smtpd_tls_security_level: "may",
          myhostname: { perNode: hostnames },
          ...main,
        },
        master: { "submission/inet": "n - y - - smtpd -o syslog_name=postfix/submission", ...master },
        maps: {
          sasl_passwd: { content: `[relay.example.org]:587 user:${password}\n`, mode: "0600" },
          // postmap folds such a capital as well.
          abroad: { content: "Österreich@example.org root\n" },
        },
        tls: { key, cert },
        trial,
      },
      ...inputs,
    });
  const project = await makeProject(t, lab, {
    program: "",
    env: { PACEMAKER_DEBUG: "1", PULUMI_EXPERIMENTAL: "true" },
  });

  /** All output of Pulumi, which the last test searches for secrets. */
  const printed: string[] = [];
  const record = (outcome: Outcome) => {
    printed.push(outcome.output);
    return outcome;
  };
  const preview = async (changes: Changes, ...args: string[]) => {
    project.writeProgram(stack(changes));
    return record(await project.preview(["--diff", ...args]));
  };
  const up = async (changes: Changes) => {
    project.writeProgram(stack(changes));
    return record(await project.up(["--diff"]));
  };
  const files = () => onEveryNode(lab, "cd /etc/postfix; ls -A; cat main.cf master.cf");
  const original = await onEveryNode(lab, "cat /etc/postfix/main.cf");

  await t.test("the preview refuses what Postfix's own check finds, and changes nothing", async () => {
    const before = await files();
    failedWith(
      await preview({ main: { relayhots: "x", message_size_limit: "abc" } }),
      "smtp_postfix: the check of its files failed. Nothing was changed on any node. On node-01:",
      "relayhots is no parameter of this Postfix, and nothing refers to it: check the spelling",
      "On node-03:",
      /fatal: bad numerical configuration: message_size_limit = abc/,
    );
    const plan = join(project.dir, "plan.json");
    succeeded(await preview({}, `--save-plan=${plan}`));
    printed.push(readFileSync(plan, "utf8"));
    assert.deepEqual(await files(), before);
  });

  await t.test("it is rolled out to every node, and no process has a secret in its arguments", async (t) => {
    const watcher = watchArguments(t, lab, secrets);
    assert.doesNotMatch(succeeded(await up({ trial: true })).output, /warning: smtp_postfix/);
    for (const [node, { count, found }] of Object.entries(await watcher.stop())) {
      assert.ok(count > 20, `${count} scans on ${node}`);
      assert.deepEqual(found, [], node);
    }
    assert.deepEqual(await onEveryNode(lab, "postconf -hx myhostname | tr -d '\\n'"), hostnames);
    assert.deepEqual(
      await onEveryNode(
        lab,
        `postmap -s ${table}
        cd /etc/postfix; stat -c '%a %U %G' smtpd-key.pem smtpd-cert.pem sasl_passwd sasl_passwd.*db
        ls -A | grep -v refusals | grep -c pacemaker || true
        postconf -Mx | grep ^submission
        postconf -n | grep ^relayhost
        postconf -x | grep '^relayhost '`,
      ),
      everywhere(
        lab,
        `[relay.example.org]:587\tuser:${password}\n600 root root\n644 root root\n600 root postfix\n600 root postfix\n0\n` +
          `submission inet  n       -       y       -       -       smtpd -o syslog_name=postfix/submission\n` +
          "relayhost = [relay.example.org]:587\n".repeat(2),
      ),
    );
    // The lines that are not declared stay as they were.
    for (const [node, text] of Object.entries(await onEveryNode(lab, "cat /etc/postfix/main.cf")))
      for (const line of original[node]!.split("\n"))
        if (!/^(relayhost|myhostname|smtpd_tls_(key_file|cert_file|security_level))\b/.test(line))
          assert.ok(text.split("\n").includes(line), `${node}: ${line}`);
  });

  const active = await smtpStack.serves(lab);
  const [passive = ""] = otherNodes(lab, active);
  const firstMasters = await masters(lab);

  await t.test("the trial refuses a configuration that would stop mail before it goes live", async () => {
    const before = await files();
    const reloads = await reloadCounts(lab);
    failedWith(
      await up({ main: { smtpd_helo_required: "true" }, trial: true }),
      "smtp_postfix: the check of its files failed. Nothing was changed on any node.",
      ...lab.nodes.map(({ name }) => `On ${name}: smtp/inet fails in a trial of the new configuration:`),
      "fatal: bad boolean configuration: smtpd_helo_required = true",
      `If the configuration is right as it is, set "trial" to false.`,
    );
    assert.deepEqual(await files(), before);
    assert.deepEqual(await reloadCounts(lab), reloads);
  });

  await t.test("a new policy server that is down is refused before the files go live", async () => {
    const reloads = await reloadCounts(lab);
    const restrictions = "permit_mynetworks, reject_unauth_destination, check_policy_service inet:127.0.0.1:10023";
    const { output } = failedWith(
      await up({ main: { smtpd_recipient_restrictions: restrictions }, trial: true }),
      `Nothing was changed on any node. On ${active}: the change makes Postfix depend on a policy server that it cannot reach: inet:127.0.0.1:10023`,
      `add it to "requires"`,
    );
    assert.ok(!output.includes(`On ${passive}:`), output);
    assert.deepEqual(await reloadCounts(lab), reloads);
  });

  await t.test("the old files are restored on every node if the running Postfix fails an SMTP test", async (t) => {
    // This milter accepts each connection, and closes it.
    t.after(await startListener(lab, active, "127.0.0.1:8891"));
    const before = await files();
    failedWith(
      await up({ main: { smtpd_milters: "inet:127.0.0.1:8891", milter_default_action: "reject" }, trial: true }),
      `smtp_postfix: the new files do not work on ${active}: smtp/inet fails an SMTP test that passed before the change:`,
      "greeting: 554 ",
      "milter inet:127.0.0.1:8891",
      "The old files were restored on every node.",
    );
    assert.deepEqual(await files(), before);
    assert.equal(await smtpStack.serves(lab), active);
  });

  await t.test("a reload keeps the master, and refreshes Debian's copies in the chroot", async (t) => {
    await sh(lab, active, "cp /etc/hosts /run/hosts.before; echo '# new' >>/etc/hosts");
    t.after(() => sh(lab, active, "cat /run/hosts.before >/etc/hosts; rm /run/hosts.before"));
    assert.equal(succeeded(await up({ main: { message_size_limit: 2048000 } })).changes.update, 1);
    assert.deepEqual(await masters(lab), firstMasters);
    await sh(lab, active, "cmp /etc/hosts /var/spool/postfix/etc/hosts");
    assert.equal(await sh(lab, active, "postfix check"), "");
  });

  const main = { inet_interfaces: `127.0.0.1, ${lab.floatingAddress}` };

  await t.test("the cluster restarts Postfix for a change of inet_interfaces, and the address stays", async () => {
    // Postfix logs this if it is reloaded with such a change.
    const ignored = () => onEveryNode(lab, "journalctl -b -t postfix/master | grep -c 'ignoring inet_' || :");
    const before = await ignored();
    succeeded(await up({ main }));
    assert.equal(await smtpStack.serves(lab), active);
    assert.notEqual((await masters(lab))[active], firstMasters[active]);
    assert.deepEqual(await ignored(), before);
  });

  await t.test("the address cannot change while Postfix is bound to it, nor together with that setting", async () => {
    const before = await masters(lab);
    const inputs = { ip: "192.0.2.26" };
    // Pulumi checks both resources, and ends with the first refusal.
    failedWith(
      await up({ main: { inet_interfaces: `127.0.0.1, ${inputs.ip}` }, inputs }),
      /smtp_postfix: Postfix would fail to restart on node-|smtp_ip: smtp_service would not start again without /,
    );
    failedWith(
      await preview({ main, inputs }),
      "[conflict] ",
      `without ${lab.floatingAddress}`,
      `Postfix on ${active}`,
      "(inet_interfaces)",
    );
    assert.deepEqual(await masters(lab), before);
  });

  await t.test("verify fails with the dialogue if the certificate has another name", async () => {
    const wrong = { ...verify, certificate: { name: "smtp.example.net" } };
    const { output } = failedWith(await up({ main, inputs: { verify: wrong } }));
    assert.match(
      output,
      /port 25, seen from node-0\d: the certificate is issued for DNS:mail\.example\.org, not for smtp\.example\.net\n +< 220 node-0\d\.mail\.example\.org ESMTP/,
    );
  });

  await t.test("verify needs a route from the machine that runs Pulumi only if it names that machine", async (t) => {
    const block =
      "add chain inet block in { type filter hook input priority 0; }; add rule inet block in ip saddr 192.0.2.1 tcp dport 25 drop";
    await sh(lab, active, `nft 'add table inet block; ${block}'`);
    t.after(() => sh(lab, active, "nft delete table inet block"));
    failedWith(
      await up({ main, inputs: { verify: { ...verify, from: ["pulumi"] } } }),
      /seen from the machine that runs Pulumi: .*no connection within 3 s/,
    );
    succeeded(await up({ main }));
  });

  await t.test("refresh and lint report changes by hand, and up repairs them", async () => {
    // postmap cannot use the node's main.cf, because the address in inet_interfaces is on another node.
    const postmap = (input: string, args: string) =>
      sh(
        lab,
        passive,
        `mkdir /run/by-hand; echo inet_interfaces=loopback-only >/run/by-hand/main.cf; touch -d '1 hour ago' /run/by-hand/main.cf
        echo '${input}' | postmap -c /run/by-hand ${args} ${table} || :; rm -r /run/by-hand`,
      );
    await postmap("theirs.example x:y", "-i");
    assert.equal(await postmap("", "-q theirs.example"), "x:y\n");
    await sh(lab, passive, "postconf -e myhostname=other.example.org line_length_limit=4711");

    const { output } = succeeded(record(await project.refresh(["--diff"])));
    assert.match(
      output,
      new RegExp(
        `warning: smtp_postfix: is not as declared on ${passive}: /etc/postfix/main\\.cf has other content[^;]*; ` +
          `/etc/postfix/sasl_passwd\\.l?m?db holds other entries than /etc/postfix/sasl_passwd\\. `,
      ),
    );
    assert.match(output, /the Postfix configuration differs between the nodes, [^]*main\.cf, line_length_limit: /);
    assert.doesNotMatch(output, /theirs/);
    const differences = async () => {
      const { stdout } = await oursIn(project, ["lint", "--json"]);
      const { findings } = JSON.parse(stdout) as { findings: { name: string; why: string }[] };
      return findings.flatMap(({ name, why }) => (name === "nodes-differ" ? [why] : [])).join();
    };
    assert.match(await differences(), /main\.cf, myhostname: .*"other\.example\.org"/);

    await sh(lab, passive, "postconf -X line_length_limit");
    succeeded(await up({ main }));
    assert.equal(await sh(lab, passive, "postconf -h myhostname"), `${hostnames[passive]}\n`);
    assert.equal(await postmap("", "-q theirs.example"), "");
    const refreshed = nothingChanged(record(await project.refresh(["--expect-no-changes"])));
    assert.doesNotMatch(
      refreshed.output,
      /not as declared|differs between the nodes|could not (be checked|be compared|check)/,
    );
    assert.equal(await differences(), "", "a perNode value that is as declared is no difference");
  });

  await t.test("the check warns of a node whose parameters or tables differ, and not of perNode values", async (t) => {
    assert.match(await checkLine(lab), /^0 .*with a standby/);
    const aliases = "/etc/aliases /etc/aliases.db";
    await sh(
      lab,
      passive,
      `cp -p ${aliases} /run; cp /etc/postfix/abroad.db /etc/aliases.db; postconf -e smtpd_client_restrictions=reject`,
    );
    t.after(() => sh(lab, passive, "cp -p /run/aliases /run/aliases.db /etc; postconf -X smtpd_client_restrictions"));
    const finding = `Postfix on ${passive} differs from the active ${active} in smtpd_client_restrictions and /etc/aliases:`;
    assert.match(await checkLine(lab), new RegExp(`^1 PACEMAKER WARNING - ${finding}`));
    assert.match(await checkLine(lab, "--user", "deploy"), new RegExp(finding));
  });

  await t.test("without the trial, the old files are restored if Postfix exits over its new master.cf", async () => {
    const before = await files();
    failedWith(
      await up({ main, master: { "submision/inet": "n - y - - smtpd" } }),
      "Postfix exited afterwards",
      "The old files were restored on every node",
    );
    assert.deepEqual(await files(), before);
  });

  await t.test("no output, plan, state or log holds a secret", async () => {
    for (const text of [...printed, await project.exportText()])
      for (const secret of secrets)
        assert.ok(!text.includes(secret), text.slice(Math.max(0, text.indexOf(secret) - 200), text.indexOf(secret)));
    const logged = await linesInLogs(lab, [...secrets, "reload -- version"]);
    assert.ok(logged[active]!.length > 0, "the logs were not read");
    assert.deepEqual(
      Object.values(logged).flatMap((lines) => lines.filter((line) => secrets.some((one) => line.includes(one)))),
      [],
    );
  });
});
