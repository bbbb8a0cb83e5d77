/** Handwritten main.cf and master.cf syntax, both in the files on the nodes and in the program's inputs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import { failedWith, freshLab, makeProject, nothingChanged, onEveryNode, onNode, succeeded } from "../harness";
import { oursIn } from "./command";

const stack = (standby: string, postfix?: object) =>
  `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, ...${JSON.stringify({ standby, postfix })} });`;

const sh = (lab: Lab, node: string, script: string) =>
  onNode(lab, node, "/bin/sh", "-ec", `cd /etc/postfix; ${script}`);

const everywhere = (lab: Lab, text: string) => Object.fromEntries(lab.nodes.map(({ name }) => [name, text]));

const files = (lab: Lab) => onEveryNode(lab, "cat /etc/postfix/main.cf /etc/postfix/master.cf");

/** Returns a shell command that inserts text, given as a printf format, at the start of main.cf. */
const prepend = (text: string) => `{ printf '${text}'; cat main.cf; } >/run/main.cf; cat /run/main.cf >main.cf`;

const byteOrderMark = String.raw`\357\273\277`;

const save = "mkdir -p /run/saved; cp -p /etc/postfix/*.cf /run/saved/";
const restore = "cp -p /run/saved/*.cf /etc/postfix/";

test("hot standby is refused if a parameter expands to the floating address (bookworm)", async (t) => {
  const lab = await freshLab(t, "bookworm");
  await onEveryNode(lab, save);
  const ip = lab.floatingAddress;
  const project = await makeProject(t, lab, { program: "" });
  const preview = (postfix?: object) => {
    project.writeProgram(stack("hot", postfix));
    return project.preview();
  };
  const sender = "- - y - - smtp -o smtp_bind_address=$source";
  const sends = `the service out in master.cf sends from ${ip} (smtp_bind_address)`;
  const bound = `the service $vip:25 in master.cf is bound to ${ip}`;

  await t.test("with the service and the value declared in the program", async () => {
    failedWith(
      await preview({
        main: { vip: ip, source: "${vip}" },
        master: { "$vip:25/inet": "n - y - - smtpd", "out/unix": sender },
      }),
      "smtp: postfix: Postfix cannot run as a hot standby",
      bound,
      sends,
    );
  });

  await t.test("with the service and the value on one node", async (t) => {
    t.after(() => onEveryNode(lab, restore));
    await sh(
      lab,
      "node-02",
      `postconf -e vip=${ip} 'source=\${vip?$vip}'
        printf '%s\\n' '$vip:25 inet n - y - - smtpd' 'out unix ${sender}' >>master.cf`,
    );
    failedWith(
      await preview(),
      "smtp_service: Postfix cannot run as a hot standby",
      `- on node-02: ${bound}`,
      `- on node-02: ${sends}`,
    );
  });

  await t.test("with the service declared and the value on the nodes", async (t) => {
    t.after(() => onEveryNode(lab, restore));
    await onEveryNode(lab, `postconf -e source=127.0.0.1`);
    await sh(lab, "node-03", `postconf -e vip=${ip} 'source=$(vip)'`);
    const before = await files(lab);
    project.writeProgram(stack("hot", { master: { "out/unix": sender } }));
    failedWith(await project.preview(), "smtp_postfix: Postfix cannot run as a hot standby", `- on node-03: ${sends}`);
    assert.deepEqual(await files(lab), before);
  });

  await t.test("with the value declared and the service on the nodes", async (t) => {
    t.after(() => onEveryNode(lab, restore));
    await onEveryNode(lab, `postconf -e source=127.0.0.1; echo 'out unix ${sender}' >>/etc/postfix/master.cf`);
    failedWith(await preview({ main: { source: ip } }), "smtp_postfix: Postfix cannot run as a hot standby", sends);
    succeeded(await preview({ main: { source: "127.0.0.2" } }));
  });
});

test("declared settings take effect in handwritten files, and drift is repaired (trixie)", async (t) => {
  const lab = await freshLab(t, "trixie");
  const setting = String.raw`message_size_limit = 2048000\n`;
  await sh(lab, "node-01", prepend(`  ${setting}`));
  await sh(lab, "node-02", prepend(byteOrderMark + setting));
  await sh(lab, "node-03", prepend(`${byteOrderMark}# A comment\\n`));
  const main = {
    message_size_limit: 2048000,
    mail_name: { perNode: { "node-01": "One", "node-02": "Two", "node-03": null } },
  };
  const submission = `
      n - y - - smtpd
        # The name in the log.
        -o syslog_name=postfix/submission\r
      \t-o { smtpd_client_restrictions =
          permit_mynetworks, reject }
    `;
  const master = { "submission/inet": submission };
  const program = (postfix: object) =>
    `new pacemaker.PostfixConfiguration("mail", { connection, ...${JSON.stringify(postfix)} });`;
  const project = await makeProject(t, lab, { program: program({ main, master }) });
  const limit = () => onEveryNode(lab, "postconf -h message_size_limit");
  succeeded(await project.up());

  await t.test("a parameter takes effect although main.cf starts with indentation or a byte order mark", async () => {
    assert.deepEqual(await limit(), everywhere(lab, "2048000\n"));
  });

  await t.test(
    "the options on a service's continuation lines take effect, and the next up changes nothing",
    async () => {
      assert.deepEqual(
        await onEveryNode(lab, "postconf -P submission/inet"),
        everywhere(
          lab,
          "submission/inet/smtpd_client_restrictions = permit_mynetworks, reject\n" +
            "submission/inet/syslog_name = postfix/submission\n",
        ),
      );
      const before = await files(lab);
      nothingChanged(await project.up(["--refresh", "--expect-no-changes"]));
      assert.deepEqual(await files(lab), before);
    },
  );

  await t.test("refresh reports an indented parameter as drift, and up repairs it", async () => {
    await sh(lab, "node-02", `postconf -X message_size_limit; ${prepend(`\\t${setting}`)}`);
    assert.match(
      succeeded(await project.refresh()).output,
      /mail: is not as declared on node-02: \/etc\/postfix\/main\.cf/,
    );
    succeeded(await project.up());
    assert.deepEqual(await limit(), everywhere(lab, "2048000\n"));
  });

  await t.test(
    "preview refuses a master.cf entry that contains a second service, and a read-only parameter",
    async () => {
      const injected = "n - y - - smtpd\n2525 inet n - y - - smtpd";
      project.writeProgram(program({ main, master: { "submission/inet": injected } }));
      failedWith(await project.preview(), "would begin another service in line 2");
      project.writeProgram(program({ main: { ...main, process_name: "x" } }));
      failedWith(await project.preview(), "mail: process_name would not be in effect as declared on node-0");
    },
  );

  await t.test("lint reports a perNode value only if it is not as declared", async () => {
    project.writeProgram(`${program({ main, master })}\n${stack("cold")}`);
    succeeded(await project.up());
    const differences = async (): Promise<string> => {
      const { stdout, stderr } = await oursIn(project, ["lint", "--json"]);
      assert.equal(stderr, "");
      const { findings } = JSON.parse(stdout) as { findings: { name: string; why: string }[] };
      return findings.flatMap(({ name, why }) => (name === "nodes-differ" ? [why] : [])).join();
    };
    assert.equal(await differences(), "");
    await sh(lab, "node-02", "postconf -e mail_name=Other");
    assert.match(await differences(), /main\.cf, mail_name: "One" on node-01; "Other" on node-02; nothing on node-03/);
    succeeded(await project.destroy());
  });
});
