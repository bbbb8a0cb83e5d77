/** What root makes of the lists, links and queue files that other users control, on a real Debian 12. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { blockOf } from "../../../harness/commands/manual";
import { newInstallation } from "../../../harness/postfix/installation";
import { labObstacles, obstaclesMessage } from "../../../lab";
import { adoptPostfix } from "../../../provider/src/cli/adopt/postfix";
import { formatListing } from "../../../provider/src/cli/adopt/postfix/listing";
import { serverOverSsh } from "../../../provider/src/cli/adopt/postfix/server";
import { pythonCommand } from "../../../provider/src/common/python";
import { drainProgressScript } from "../../../provider/src/mail/queues/model/drain";
import { compareTablesCommand } from "../../../provider/src/mail/configuration/model/maps";
import { postfixSetupScript, type PostfixSetup } from "../../../provider/src/mail/comparison/model/sync";
import { shellLibrary } from "../../../provider/src/node/program";

const obstacles = labObstacles();
const needsRoot = { skip: obstacles.length > 0 && obstaclesMessage(obstacles) };

const lists = `umask 022
mkdir /srv/lists && cd /srv/lists
for name in closed closed-too named-by-root; do echo marker-$name >/etc/$name; chmod 600 /etc/$name; done
echo 'marker-table OK' >/etc/postfix/closed && chmod 600 /etc/postfix/closed && postmap /etc/postfix/closed
echo ann@example.org >/etc/public
echo ben@example.org >more && chmod 600 more
printf ':include:%s\\n' /etc/closed /etc/public /srv/lists/more /proc/version >members
echo 'a@example.org OK' | tee table >relinked && postmap table
ln -s /etc/closed-too linked
ln -s /etc/postfix/closed.db relinked.db
chown -hR list:list .
printf '%s: :include:%s\\n' team /srv/lists/members other /srv/lists/linked staff /etc/named-by-root >>/etc/aliases
newaliases
postconf -e 'relay_recipient_maps = hash:/srv/lists/table hash:/srv/lists/relinked'`;

test("the files of a list's owner", needsRoot, async (t) => {
  const { sh, exec } = await newInstallation(t, "bookworm", "old");
  await sh(lists);

  await t.test("adopt carries what is the owner's, and says why it leaves out the rest", async () => {
    const adopted = await adoptPostfix(
      serverOverSsh({ address: "old", label: "old", exec: (argv, options) => exec(argv, String(options?.stdin)) }),
    );
    assert.deepEqual(
      adopted.files.map(({ path, owner }) => `${path} ${owner}`),
      [
        "/etc/aliases root",
        "/etc/mailname root",
        "/etc/named-by-root root",
        "/etc/postfix/srv-lists-members list",
        "/etc/postfix/srv-lists-more list",
        "/etc/postfix/srv-lists-table list",
      ],
    );
    const listing = formatListing("old", adopted, []);
    for (const line of [
      "/etc/closed: It was not read, because the user list controls a file that names it, but may not read it.",
      "/etc/public: It was not read, because the user list controls a file that names it, but may not change it.",
      "/srv/lists/linked: It was not read, because the user list controls a link that leads to it, but may not read it.",
      "/srv/lists/relinked: It cannot be compared with /srv/lists/relinked.db",
      "/proc/version: It is not a regular file.",
    ])
      assert.ok(listing.includes(`\n- ${line}`), `${line}\n${listing}`);
  });

  await t.test("the comparison has digests only of what the owner could read", async () => {
    const { stdout, stderr } = await exec(pythonCommand("-"), postfixSetupScript("-"));
    assert.equal(stderr, "");
    const { files, omissions = {} } = JSON.parse(stdout) as PostfixSetup;
    const expected = {
      "/etc/closed": [],
      "/proc/version": [],
      "/srv/lists/linked": [],
      "/etc/named-by-root": ["source"],
      "/etc/public": ["source"],
      "/srv/lists/more": ["source"],
      "/srv/lists/relinked": ["source"],
      "/srv/lists/table": ["source", "built"],
    };
    const found = Object.keys(expected).map((path) => [path, Object.keys(files[path]!)]);
    assert.deepEqual(Object.fromEntries(found), expected);
    assert.deepEqual(Object.keys(omissions).sort(), ["/etc/closed", "/srv/lists/linked", "/srv/lists/relinked"]);
  });

  await t.test("a declared table of the owner counts as built, unless its file is such a link", async () => {
    await sh("echo 'marker-table OK' >/srv/lists/relinked; touch -d @1 /srv/lists/relinked /srv/lists/table");
    const { stdout } = await exec(compareTablesCommand("/etc/postfix", ["/srv/lists/table", "/srv/lists/relinked"]));
    assert.deepEqual(stdout.match(/^postmap hash:.*/gm), ["postmap hash:/srv/lists/relinked"]);
  });
});

/** The second name is that of a folder with a line break at its end, and of the path of the marker below it. */
const queue = `postfix check 2>/dev/null
echo marker >/etc/closed && chmod 600 /etc/closed
cd /var/spool/postfix
mkdir -p deferred/A 'deferred/A/x\n/etc'
echo message >deferred/A/A1B2C3
echo decoy >'deferred/A/x\n/etc/closed'
echo decoy >'active/x\nstarted'
echo dropped >maildrop/D4E5F6
chmod -R 700 deferred active && chown -R postfix:postfix deferred active
chmod 744 maildrop/D4E5F6 && chown list:postdrop maildrop/D4E5F6`;

test("the names in the queue", needsRoot, async (t) => {
  const { sh, exec } = await newInstallation(t, "bookworm", "old");
  await sh(queue);
  const drain = async (steps: string): Promise<string> => {
    const library = ["instance.sh", "idleMail.sh", "drainUnits.sh", "drainConfig.sh", "drain.sh"]
      .map(shellLibrary)
      .join("\n");
    return sh(`INSTANCE=- START_SECONDS=60 LIMIT_SECONDS=60\n${library}\nlocate\n${steps}`);
  };

  await t.test("a drain lists only the names that Postfix gives", async () => {
    assert.deepEqual((await drain("listMessages")).split("\n").sort(), ["", "id A1B2C3", "id D4E5F6", "id closed"]);
  });

  await t.test("a drain reads the queue with the rights of its owner", async () => {
    await sh("cd /var/spool/postfix/incoming; echo 'T.1000000000 1' >OLD; chmod 700 OLD");
    assert.equal(await drain("refuseAncientMail"), "");
    await sh("chown postfix /var/spool/postfix/incoming/OLD");
    assert.equal(await drain("refuseAncientMail"), "ancient /var/spool/postfix\n");
    await sh("rm /var/spool/postfix/incoming/OLD");
  });

  await t.test("a drain reads its log, but not through the link of another user", async () => {
    await sh(`mkdir /var/log/mail && chown list /var/log/mail && postconf -e maillog_file=/var/log/mail/log
      printf 'a[1]: %s\\n' 'A1: uid=0' 'A1: milter-reject: x: 4.7.1' >/var/log/mail/log`);
    const progress = async (offset: number): Promise<string | undefined> =>
      /^postponed (\d+)/m.exec((await exec(["sh"], drainProgressScript("-", { since: 0, offset }))).stdout)?.[1];
    assert.deepEqual([await progress(0), await progress(16)], ["1", "0"]);
    await sh("cd /var/log; mv mail/log closed; chmod 600 closed; ln -s ../closed mail/log");
    assert.equal(await progress(0), "0");
  });

  await t.test("the manual's commands move the messages, and no file from outside of the queue", async () => {
    const block = (index: number): string =>
      blockOf("docs/getting-started/migration.md", "Deliver the mail on another disk", index);
    await sh(`export HOME=/root\n(${block(0)}) || :`);
    assert.doesNotMatch(await sh("tar -xOf /root/queue.tar"), /marker/);
    await sh(`export HOME=/root\nrm /var/spool/postfix/maildrop/*\npostkick() { :; }\n${block(1)}`);
    const moved = await sh("cd /var/spool/postfix/maildrop; stat -c '%U:%G %a' A1B2C3 D4E5F6; cat A1B2C3 D4E5F6");
    assert.equal(moved, "postfix:postdrop 700\npostfix:postdrop 744\nmessage\ndropped\n");
    assert.doesNotMatch(await sh("ls /var/spool/postfix"), /import/);
  });
});
