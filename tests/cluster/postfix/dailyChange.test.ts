/** The daily change of a table that the program gives by its path. */
import assert from "node:assert/strict";
import { appendFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { epoch, eventually, failedWith, makeProject, oneSuite, onEveryNode, succeeded } from "../../../harness/cluster";
import { everywhere, freshLabForChecks, program, reloadCounts, sh } from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");

const postfix = {
  main: {
    relay_domains: "dest.test",
    relay_recipient_maps: "$default_database_type:/etc/postfix/recipients",
    transport_maps: "$default_database_type:/etc/postfix/routes",
  },
  maps: { recipients: { path: "recipients" }, routes: { path: "routes" } },
};

const entries = Array.from({ length: 60_000 }, (_, index) => `user${index}@dest.test OK\n`).join("");

test(`the daily change of a table (${suite})`, async (t) => {
  const lab = await freshLabForChecks(t, suite);
  const makeOne = async () => {
    const made = await makeProject(t, lab, { program: program({ standby: "hot", postfix }), ownProcesses: true });
    writeFileSync(join(made.dir, "recipients"), entries);
    writeFileSync(join(made.dir, "routes"), "dest.test smtp:[192.0.2.1]:2525\n");
    return made;
  };
  const replyTo = async (name: string): Promise<number> => {
    const dialogue = `import smtplib; s = smtplib.SMTP("${lab.floatingAddress}"); s.helo(); s.mail("")`;
    return Number(
      await sh(lab, "node-01", `python3 -c '${dialogue}; print(s.rcpt("${name}@dest.test")[0]); s.quit()'`),
    );
  };
  const lastEntries = () => onEveryNode(lab, "tail -n 1 /etc/postfix/recipients | tr -d '\\n'");
  const project = await makeOne();
  const recipients = join(project.dir, "recipients");
  succeeded(await project.up());

  await t.test("a new recipient is taken at once, without a reload or a change of the CIB", async () => {
    // An smtpd that has the old table open now waits for the next client.
    assert.equal(await replyTo("new"), 550);
    const before = [await reloadCounts(lab), await epoch(lab)];
    appendFileSync(recipients, "new@dest.test OK\n");
    assert.equal(succeeded(await project.up()).changes.update, 1);
    assert.deepEqual([await replyTo("new"), await replyTo("nobody")], [250, 550]);
    assert.deepEqual([await reloadCounts(lab), await epoch(lab)], before);
    assert.deepEqual(await lastEntries(), everywhere(lab, "new@dest.test OK"));
    assert.doesNotMatch(await project.exportText(true), /@dest\.test OK/);
  });

  await t.test("a bad line is refused with its number", async () => {
    appendFileSync(recipients, "user7@dest.test OK\n");
    failedWith(await project.up(), /recipients, line 60002: duplicate entry: line 8 has the same key/);
    assert.deepEqual(await lastEntries(), everywhere(lab, "new@dest.test OK"));
    assert.deepEqual(await onEveryNode(lab, "ls /var/tmp | grep ^pulumi || :"), everywhere(lab, ""));
  });

  await t.test("a refresh needs no file, and finds an entry that somebody has added to the built table", async () => {
    rmSync(recipients);
    assert.doesNotMatch(succeeded(await project.refresh()).output, /is not as declared/);
    await sh(lab, "node-02", "echo 'theirs@dest.test OK' | postmap -i /etc/postfix/recipients");
    assert.match(succeeded(await project.refresh()).output, /on node-02: \S+recipients\.db holds other entries/);
    writeFileSync(recipients, `${entries}new@dest.test OK\n`);
    succeeded(await project.up());
    assert.equal(await sh(lab, "node-02", "postmap -q theirs@dest.test /etc/postfix/recipients || :"), "");
  });

  await t.test("a route needs a reload", async () => {
    const before = await reloadCounts(lab);
    appendFileSync(join(project.dir, "routes"), "other.test smtp:[192.0.2.1]:2525\n");
    succeeded(await project.up());
    for (const [node, count] of Object.entries(await reloadCounts(lab))) assert.equal(count, before[node]! + 1);
  });

  await t.test("a second update waits for the first one", async () => {
    const other = await makeOne();
    const state = join(other.dir, "state.json");
    writeFileSync(state, await project.exportText(true));
    succeeded(await other.pulumi(["stack", "import", "--stack", "test", "--file", state]));
    appendFileSync(join(other.dir, "recipients"), "second@dest.test OK\n");
    appendFileSync(recipients, "first@dest.test OK\n");
    // The first update stays in its build until the file is gone.
    const wait = "test $1 = -o && touch /run/building && while [ -e /run/building ]; do sleep 0.1; done";
    const wrap = `cd /usr/sbin; mv postmap postmap.real; printf '#!/bin/sh\\n%s\\nexec /usr/sbin/postmap.real "$@"\\n' '${wait}' >postmap; chmod +x postmap`;
    const unwrap = () => sh(lab, "node-01", "rm -f /run/building; cd /usr/sbin; mv postmap.real postmap || :");
    await sh(lab, "node-01", wrap);
    t.after(unwrap);
    const first = project.up();
    await eventually("the first build", async () => (await sh(lab, "node-01", "ls /run/building || :")) || undefined);
    let released: Promise<unknown> | undefined;
    const second = other.up([], {
      onOutput: (output) => void (output.includes("waits for another") && (released ??= unwrap())),
    });
    succeeded(await first);
    assert.match(succeeded(await second).output, /this update waits for another one/);
    assert.deepEqual(await lastEntries(), everywhere(lab, "second@dest.test OK"));
  });
});
