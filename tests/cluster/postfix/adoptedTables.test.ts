/** What `adopt --postfix` makes of the jobs and the undefined variables of a real Debian 12. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { newInstallation } from "../../../harness/postfix/installation";
import { labObstacles, obstaclesMessage } from "../../../lab";
import { adoptPostfix } from "../../../provider/src/cli/adopt/postfix";
import { formatListing } from "../../../provider/src/cli/adopt/postfix/listing";
import { serverOverSsh } from "../../../provider/src/cli/adopt/postfix/server";

const obstacles = labObstacles();
const needsRoot = { skip: obstacles.length > 0 && obstaclesMessage(obstacles) };

const setUp = `cd /etc/postfix
mkdir -p /var/lib/lists /var/spool/cron/crontabs /opt/sync
tables="recipients fetched timed saved by-hand"
for table in $tables; do echo a@example.org OK >$table; done
echo a@example.org OK >/var/lib/lists/members
postmap $tables /var/lib/lists/members
postconf -e "relay_recipient_maps = $(printf 'hash:/etc/postfix/%s ' $tables) hash:/var/lib/lists/members"

echo '0 * * * * root /opt/sync/run --password canary' >/etc/cron.d/directory
printf '#!/bin/sh\\ncd /etc/postfix && ./export.pl && postmap recipients\\n' >/opt/sync/run
echo '0 * * * * curl -s -o /etc/postfix/fetched https://example.org/' >/var/spool/cron/crontabs/root
echo '[Timer]' >/etc/systemd/system/lists.timer
echo 'ExecStart=/usr/bin/rsync lists:timed /etc/postfix/timed' >/etc/systemd/system/lists.service
printf '#!/bin/sh\\ncp /etc/postfix/saved /srv/\\npostmap -s /etc/postfix/saved\\n# postmap /etc/postfix/by-hand\\n' >/etc/cron.daily/backup

echo 'submission inet n - y - - smtpd -o smtpd_client_restrictions=$mua_clients' >>master.cf
postconf -e 'smtp_sasl_password_maps = static:me:a$canary'`;

test("adopt of a server with jobs and undefined variables", needsRoot, async (t) => {
  const { sh, exec } = await newInstallation(t, "bookworm", "old");
  await sh(setUp);
  const adopted = await adoptPostfix(
    serverOverSsh({ address: "old", label: "old", exec: (argv, options) => exec(argv, String(options?.stdin ?? "")) }),
  );
  const listing = formatListing("old", adopted, []);

  await t.test("leaves out the tables that a job writes, and points to the manual", () => {
    const carried = adopted.files.map(({ path }) => path).filter((path) => /^\/(etc\/postfix|var)\//.test(path));
    assert.deepEqual(carried, ["/etc/postfix/by-hand", "/etc/postfix/saved"]);
    for (const start of [
      "/etc/postfix/recipients: /etc/cron.d/directory probably maintains it",
      "/etc/postfix/fetched: /var/spool/cron/crontabs/root probably maintains it",
      "/etc/postfix/timed: /etc/systemd/system/lists.service probably maintains it",
      "/var/lib/lists/members: A program probably maintains it",
      "/etc/postfix/saved: /etc/cron.daily/backup names it",
    ])
      assert.match(listing, new RegExp(`^- ${start}.*configuration\\.md#tables-that-a-program-maintains`, "m"));
    assert.doesNotMatch(listing, /by-hand/);
  });

  await t.test("declares an undefined variable as empty, unless its name is a part of a password", () => {
    assert.equal(adopted.main.get("mua_clients"), "");
    assert.match(listing, /^- smtp_sasl_password_maps: It refers to a variable that is not defined/m);
    assert.doesNotMatch(listing + [...adopted.main.keys()].join(), /canary/);
  });
});
