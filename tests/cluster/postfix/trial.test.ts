/** A configuration that stops mail never goes live. trialVariants.test.ts has more configurations, without Pulumi. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { failedWith, makeProject, onEveryNode, onLab, onNode, smtpStack, succeeded, suitesOr } from "../harness";

const [key, cert] = ["key", "cert"].map((what) =>
  readFileSync(join(__dirname, "../../outcome/fixtures", `mail.${what}.pem`), "utf8"),
);

const stackOf = (postfix: object, options = "{}"): string =>
  `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, postfix: ${JSON.stringify(postfix)} }, ${options});`;

const access = (table: string) => ({ smtpd_recipient_restrictions: [`check_recipient_access ${table}`, "permit"] });

const badBoolean = { main: { smtpd_helo_required: "true" } };

const refused: [object, string][] = [
  [badBoolean, "fatal: bad boolean configuration: smtpd_helo_required = true"],
  [
    { main: access("hash:/etc/postfix/absent") },
    "error: open database /etc/postfix/absent.db: No such file or directory",
  ],
  [
    { main: access("btree:/etc/postfix/list"), maps: { list: { content: "a@b.example OK\n", type: "hash" } } },
    "error: open database /etc/postfix/list.db",
  ],
  [{ main: access("hsah:/etc/postfix/list") }, "error: unsupported dictionary type: hsah"],
  [
    {
      main: {
        smtpd_tls_security_level: "encrypt",
        smtpd_tls_cert_file: "/etc/absent/cert.pem",
        smtpd_tls_key_file: "/etc/absent/key.pem",
      },
    },
    "/etc/absent/cert.pem",
  ],
  [
    { master: { "submission/inet": "n - y - - smtpd -o smtpd_client_restrictions=permit_sasl_authenticated, reject" } },
    "fatal: unexpected command-line argument: reject",
  ],
];

for (const suite of suitesOr("bookworm"))
  onLab(suite, "the trial of Postfix's configuration", (lab) => {
    const files = () => onEveryNode(lab(), "cd /etc/postfix; ls -A; cat main.cf master.cf");

    test("the preview refuses a configuration that would stop mail, and an update restores the old files if SMTP tests fail", async (t) => {
      t.after(() => onEveryNode(lab(), "rm -rf /srv/queue"));
      const original = await files();
      const project = await makeProject(t, lab(), { program: stackOf({}) });
      for (const [postfix, line] of refused) {
        project.writeProgram(stackOf(postfix));
        failedWith(
          await project.preview(),
          "smtp_postfix: the check of its files failed. Nothing was changed on any node. On node-01:",
          "fails in a trial of the new configuration:",
          line,
          "On node-03:",
          `If the configuration is right as it is, set "trial" to false.`,
        );
      }

      project.writeProgram(stackOf({ ...badBoolean, trial: false }));
      succeeded(await project.preview());

      // A table that another resource brings is not there yet in the preview.
      project.writeProgram(
        `const list = new pacemaker.SynchronizedFiles("list", { connection, files: { "/etc/postfix/list": { content: "a@b.example OK\\n" } } });
        ${stackOf({ main: access("texthash:/etc/postfix/list") }, "{ dependsOn: [list] }")}`,
      );
      assert.match(
        succeeded(await project.preview()).output,
        /smtp\/inet needs a file that a SynchronizedFiles resource of the program installs/,
      );

      await onEveryNode(lab(), "mkdir /srv/queue");
      project.writeProgram(stackOf({ main: { queue_directory: "/srv/queue" } }));
      succeeded(await project.preview());
      assert.deepEqual(Object.values(await onEveryNode(lab(), "ls -A /srv/queue")), ["", "", ""]);
      assert.deepEqual(await files(), original);

      // Only one node has the address, and the certificate is in the private copy alone.
      const working = {
        main: { inet_interfaces: `127.0.0.1, ${lab().floatingAddress}` },
        master: { [`${lab().floatingAddress}:465/inet`]: "n - y - - smtpd -o smtpd_tls_wrappermode=yes" },
        tls: { key, cert },
      };
      project.writeProgram(stackOf(working));
      assert.doesNotMatch(succeeded(await project.up()).output, /warning: smtp_postfix/);
      const active = await smtpStack.serves(lab());
      const deployed = await files();

      project.writeProgram(stackOf({ ...working, main: { ...working.main, ...access("hash:/etc/postfix/absent") } }));
      failedWith(await project.up(), "/etc/postfix/absent.db");
      assert.deepEqual(await files(), deployed);
      assert.equal(
        await onNode(lab(), active, "/bin/sh", "-c", "journalctl -b -t postfix/smtpd | grep -c absent.db || true"),
        "0\n",
      );

      const milter = { smtpd_milters: "inet:127.0.0.1:8891", milter_default_action: "tempfail" };
      project.writeProgram(stackOf({ ...working, main: { ...working.main, ...milter } }));
      failedWith(
        await project.up(),
        "on node-01, node-02, node-03, Postfix depends on a milter that is not responding",
        `smtp_postfix: the new files do not work on ${active}: smtp/inet fails an SMTP test that passed before the change:`,
        "connect to Milter service inet:127.0.0.1:8891: Connection refused",
        "The old files were restored on every node.",
      );
      assert.deepEqual(await files(), deployed);
      assert.equal(await smtpStack.serves(lab()), active);
    });
  });
