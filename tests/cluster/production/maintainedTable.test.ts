/** The migration of a relay whose host key is unknown, and whose table of recipients a job rewrites. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { oneSuite } from "../../../harness/cluster";
import { blockOf } from "../../../harness/commands/manual";
import { addressOf, nodes, startSite } from "../../../harness/migration/site";
import { sh } from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");
const trust = "Trust the old server's host key";
const table = "/var/lib/mail-tables/recipients";

test(`a table that a job maintains survives the migration and an update (${suite})`, async (t) => {
  const [newNode, oldServer] = ["node-01", "node-02"];
  const { lab, page } = await startSite(t, { suite, stage: "installed", oldServer });
  const address = addressOf(lab, oldServer);
  const job = blockOf("docs/postfix/configuration.md", "Tables that a program maintains");
  const entries = (...names: string[]) => `printf '%s@lists.example OK\\n' ${names.join(" ")} >recipients`;
  const replies = async (name: string): Promise<string[]> => {
    const script = `import smtplib; s = smtplib.SMTP("127.0.0.1"); s.helo("client.lab.example"); s.mail("")
print(s.rcpt("${name}@lists.example")[0]); s.quit()`;
    return Promise.all(nodes.map(async (node) => (await sh(lab, node, `python3 -c '${script}'`)).trim()));
  };
  const check = () => page.onAdminHost("npx pulumi-pacemaker explain --check || :");
  await page.onAdminHost(`${entries("first")}\n${job}`);
  await sh(
    lab,
    oldServer,
    `echo example.org >/etc/mailname
    postconf -e myorigin=/etc/mailname relay_domains=lists.example relay_recipient_maps=hash:${table}; postfix reload`,
  );
  await sh(lab, newNode, "postconf -X myorigin; rm /etc/mailname");
  await page.onAdminHost(`ssh-keygen -f ~/.ssh/known_hosts -R ${address}
    pulumi config rm --path 'pacemaker:connection.hostKeys["${address}"]'`);
  const adopt = page.block("Write the program").trim();

  await t.test("adopt reads the server once ssh has compared its fingerprint", async () => {
    assert.match(await page.onAdminHost(`${adopt} || :`), /the host key is unknown/);
    const [fingerprint] = /SHA256:\S+/.exec(await page.onMachine(oldServer, page.block(trust)))!;
    await page.onAdminHost(`printf '#!/bin/sh\\necho ${fingerprint}\\n' >~/paste; chmod +x ~/paste
      export SSH_ASKPASS=~/paste SSH_ASKPASS_REQUIRE=force\n${page.block(trust, 1)}`);
    const listing = await page.onAdminHost(`${adopt} || echo "exit code $?"`);
    assert.match(listing, new RegExp(`^- ${table}: .*#tables-that-a-program-maintains[^]*exit code 1`, "m"));
  });

  await page.onAdminHost(`pulumi up --yes --skip-preview --exclude '**SmtpStack**'
    pulumi up --yes --skip-preview`);
  assert.equal((await sh(lab, newNode, "cat /etc/mailname")).trim(), "example.org");
  assert.deepEqual(await replies("second"), ["550", "550"]);

  await page.onAdminHost(`${entries("first", "second")}\n${job.replace(`${addressOf(lab, newNode)} `, "")}`);
  const warning = await check();
  assert.match(
    warning,
    new RegExp(`WARNING .*differs from the active node-0. in ${table}.*Give every node the newest`),
  );
  assert.doesNotMatch(warning, /Declare it|up --refresh/);

  await page.onAdminHost(job);
  await page.onAdminHost("pulumi up --yes --skip-preview --refresh");
  assert.deepEqual(await replies("second"), ["250", "250"]);
  assert.match(await check(), /^PACEMAKER OK - /m);
});
