/** SynchronizedFiles and PostfixConfiguration on their own, without a cluster resource. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startNode, stopNode, waitMissed, waitOnline, type Lab } from "../../../lab";
import { pythonCommand } from "../../../provider/src/common/python";
import { formatArgvForMessage } from "../../../provider/src/ssh/command";
import {
  failedWith,
  makeProject,
  nothingChanged,
  oneSuite,
  onEveryNode,
  onLab,
  onNode,
  succeeded,
} from "../../../harness/cluster";
import { remoteCommands } from "../../../harness/life/commands";
import { everywhere, sh } from "../../../harness/postfix/stack";

const canary = "canary-in-a-file";

/** A service of three files; the check and the activation are scripts on the nodes, which a test can break. */
const files = (one: string, more: Record<string, unknown> = {}) => `
new pacemaker.SynchronizedFiles("lab", { connection, ...${JSON.stringify({
  files: {
    "/etc/lab/one.conf": { content: one },
    "/etc/lab/two.conf": { content: `password = ${canary}\n`, owner: "postfix", group: "postfix", mode: "640" },
  },
  check: ["/usr/local/bin/lab-check", "{/etc/lab}", "{/etc/lab/one.conf}"],
  activate: ["/usr/local/bin/lab-activate"],
  ...more,
})} });`;

const scripts = `
mkdir -p /etc/lab
echo other >/etc/lab/other.conf
cat >/usr/local/bin/lab-check <<'EOF'
#!/bin/sh
[ ! -e /run/lab-check-fails ] || { echo "line 1: $(cat "$1/two.conf")"; exit 3; }
cmp "$1/one.conf" "$2" && cmp "$1/other.conf" /etc/lab/other.conf && [ "$1" != /etc/lab ]
EOF
cat >/usr/local/bin/lab-activate <<'EOF'
#!/bin/sh
[ ! -e /run/lab-activate-fails ] || exit 4
cat /etc/lab/one.conf >>/run/lab-activated
EOF
chmod 755 /usr/local/bin/lab-*`;

const remove = `rm -rf /etc/lab /usr/local/bin/lab-* /run/lab-*`;

/** By node: the folder's listing, one.conf, and what the activations have logged. */
function shown(lab: Lab): Promise<Record<string, string>> {
  return onEveryNode(
    lab,
    `cd /etc/lab; stat -c '%A %U %G %n' $(ls -A); cat one.conf; cat /run/lab-activated 2>/dev/null || true`,
  );
}

const maps = {
  "/etc/aliases": { content: "root: admin@example.org\n" },
  lists: { content: "staff one@example.org,\n  two@example.org\n" },
  transport: {
    content: `
      a.example smtp:[relay-a.example]
      b.example
        smtp:[relay-b.example]
    `,
  },
  marked: { content: "\uFEFFfirst.example OK\n" },
  separators: { content: "a.example\u00A0OK\rb.example\u00A0REJECT\r" },
  clients: { content: "2001:db8:: REJECT\n" },
  headers: {
    content: `
      if /^Subject:/
      /offer/ REJECT
      endif
    `,
  },
  networks: { type: "cidr", content: "\uFEFF2001:db8::/32 OK\n" },
};

const lookups = `cd /etc/postfix
postalias -q root hash:/etc/aliases
postalias -q staff hash:lists
postmap -q a.example hash:transport
postmap -q b.example hash:transport
postmap -q first.example hash:marked
postmap -q b.example hash:separators
postmap -q first.example texthash:senders
postmap -q first.example texthash:nested
head -n 1 domains
postmap -q 2001:db8:: hash:clients
postmap -q 'Subject: an offer' regexp:headers
postmap -q 2001:db8::1 cidr:networks`;

const answers = `admin@example.org
one@example.org, two@example.org
smtp:[relay-a.example]
smtp:[relay-b.example]
OK
REJECT
OK
OK
first.example
REJECT
REJECT
OK
`;

const submission = `
    n - y - - smtpd
      # The name in the log.
      -o syslog_name=postfix/submission\r
    \t-o { smtpd_client_restrictions =
        permit_mynetworks, reject }
  `;

const handwritten = {
  main: {
    message_size_limit: 2048000,
    alias_maps: "hash:/etc/aliases, hash:$config_directory/lists",
    alias_database: "$alias_maps",
    header_checks: "regexp:/etc/postfix/headers",
    smtpd_sender_restrictions: "check_sender_access texthash:/etc/postfix/senders",
    relay_domains: "/etc/postfix/domains",
  },
  master: { "submission/inet": submission },
  maps,
  files: {
    senders: { content: "\uFEFFfirst.example OK\r\n" },
    domains: { content: "\uFEFFfirst.example\rtexthash:/etc/postfix/nested\r" },
    nested: { content: "\uFEFFfirst.example OK\r\n" },
  },
};

const postfixProgram = (inputs: object, options = "{}") =>
  `new pacemaker.PostfixConfiguration("mail", { connection, ...${JSON.stringify(inputs)} }, ${options});`;

/** Returns a shell command that inserts text, given as a printf format, at the start of main.cf. */
const prepend = (text: string) =>
  `{ printf '${text}'; cat /etc/postfix/main.cf; } >/run/main.cf; cat /run/main.cf >/etc/postfix/main.cf; rm /run/main.cf`;

onLab(oneSuite("trixie"), "files on every node", (lab) => {
  test("SynchronizedFiles are checked, restored after a failure, repaired, and sent to a node that was down", async (t) => {
    t.after(() => onEveryNode(lab(), remove));
    const project = await makeProject(t, lab(), { program: files("first\n"), env: { PACEMAKER_DEBUG: "1" } });
    const texts = new Map<string, string>();

    failedWith(
      await project.preview(),
      "[conflict] lab: its files cannot be written as declared. Nothing was changed.",
      "- /etc/lab/one.conf on node-01: the directory /etc/lab does not exist: create it on each node, or correct the path",
      "- /etc/lab/two.conf on node-03: the directory /etc/lab",
    );
    await onEveryNode(lab(), scripts);
    const preview = succeeded(await project.preview(["--diff"]));
    texts.set("preview", preview.output);
    assert.match(
      preview.output,
      /expected: lab: this change will install \/etc\/lab\/one\.conf, \/etc\/lab\/two\.conf on node-01, node-0/,
    );

    const content = (one: string, activated: string) =>
      `-rw-r--r-- root root one.conf\n-rw-r--r-- root root other.conf\n` +
      `-rw-r----- postfix postfix two.conf\n${one}${activated}`;
    texts.set("up", succeeded(await project.up(["--diff"])).output);
    const first = everywhere(lab(), content("first\n", "first\n"));
    assert.deepEqual(await shown(lab()), first);
    const commands = remoteCommands(nothingChanged(await project.refresh()));
    // Each node is asked once for its files, and once for its identity.
    for (const part of [formatArgvForMessage(pythonCommand("-")), "/etc/machine-id"])
      assert.equal(commands.filter((command) => command.includes(part)).length, lab().nodes.length, part);

    // If the check fails on one node, no node is changed. File content in the check's output is redacted.
    project.writeProgram(files("second\n"));
    await onNode(lab(), "node-02", "touch", "/run/lab-check-fails");
    const checked = failedWith(
      await project.up(["--diff"]),
      "lab: the check of its files failed. Nothing was changed on any node. On node-02:",
      `"/usr/local/bin/lab-check '{/etc/lab}' '{/etc/lab/one.conf}'" failed with exit code 3: line 1: [secret] = [secret]`,
    );
    texts.set("failed check", checked.output);
    assert.deepEqual(await shown(lab()), first);
    await onNode(lab(), "node-02", "rm", "/run/lab-check-fails");

    // If activation fails on the last node, the old files are restored and activated on the others.
    await onNode(lab(), "node-03", "touch", "/run/lab-activate-fails");
    const put = failedWith(
      await project.up(),
      "lab: the new files could not be activated on node-03:",
      `"/usr/local/bin/lab-activate" failed with exit code 4: no output`,
      "The old files were restored on node-03, but could not be activated there:",
    );
    texts.set("failed activation", put.output);
    const back = content("first\n", "first\nsecond\nfirst\n");
    assert.deepEqual(await shown(lab()), { "node-01": back, "node-02": back, "node-03": first["node-03"] });
    await onNode(lab(), "node-03", "rm", "/run/lab-activate-fails");
    await onEveryNode(lab(), "rm /run/lab-activated");

    // A node that is down causes a warning, and receives the files when it is back.
    await stopNode(lab(), "node-03");
    await waitMissed(lab(), "node-03");
    const down = succeeded(await project.up());
    const late =
      /warning: lab: node-03 did not receive these files, because it was down\. A failover to it would run an old configuration\./;
    assert.match(down.output, late);
    assert.match(succeeded(await project.preview()).output, late);
    await startNode(lab(), "node-03");
    await waitOnline(lab(), ["node-03"]);
    const caught = succeeded(await project.up());
    assert.deepEqual(caught.changes, { same: 1, update: 1 });
    assert.doesNotMatch(caught.output, late);
    const second = everywhere(lab(), content("second\n", "second\n"));
    assert.deepEqual(await shown(lab()), second);

    // A refresh reports a file that was changed by hand, without its content.
    await onNode(lab(), "node-02", "/bin/sh", "-ec", "echo theirs >/etc/lab/one.conf; chmod 644 /etc/lab/two.conf");
    const drift = succeeded(await project.refresh(["--diff"]));
    texts.set("drift", drift.output);
    assert.match(
      drift.output,
      /warning: lab: is not as declared on node-02: \/etc\/lab\/one\.conf has other content \(SHA-256 \w{12}, declared \w{12}\); \/etc\/lab\/two\.conf has the mode 0644 instead of 0640\./,
    );
    assert.doesNotMatch(drift.output, /theirs/);
    texts.set("state with drift", await project.exportText());
    const repaired = succeeded(await project.up());
    assert.deepEqual(repaired.changes, { same: 1, update: 1 });
    assert.deepEqual(await shown(lab()), { ...second, "node-02": content("second\n", "second\nsecond\n") });

    // A delete leaves the files on the nodes.
    succeeded(await project.destroy());
    assert.match((await shown(lab()))["node-01"]!, /one\.conf/);
    for (const [where, text] of texts) assert.ok(!text.includes(canary), `${where} holds the canary`);
  });

  test("handwritten Postfix files and lookup tables take effect, and their drift is repaired", async (t) => {
    await onEveryNode(lab(), "cp -a /etc/aliases /run/aliases.before");
    t.after(() =>
      onEveryNode(lab(), "mv /run/aliases.before /etc/aliases; rm /etc/aliases.db; postalias /etc/aliases"),
    );
    const setting = String.raw`message_size_limit = 2048000\n`;
    const byteOrderMark = String.raw`\357\273\277`;
    await sh(lab(), "node-01", prepend(`  ${setting}`));
    await sh(lab(), "node-02", prepend(byteOrderMark + setting));
    await sh(lab(), "node-03", prepend(`${byteOrderMark}# A comment\\n`));
    const assertInEffect = async () =>
      assert.deepEqual(
        await onEveryNode(lab(), `${lookups}; postconf -h message_size_limit; postconf -P submission/inet`),
        everywhere(
          lab(),
          `${answers}2048000\n` +
            "submission/inet/smtpd_client_restrictions = permit_mynetworks, reject\n" +
            "submission/inet/syslog_name = postfix/submission\n",
        ),
      );
    const project = await makeProject(t, lab(), { program: postfixProgram(handwritten) });
    succeeded(await project.up());
    await assertInEffect();

    await onEveryNode(lab(), "newaliases");
    await assertInEffect();
    const again = nothingChanged(await project.up(["--refresh", "--expect-no-changes"]));
    assert.doesNotMatch(again.output, /not as declared/);

    await sh(lab(), "node-01", "echo 'x: y' | postalias -i /etc/aliases");
    await sh(lab(), "node-02", "postmap /etc/aliases");
    await sh(lab(), "node-03", `postconf -X message_size_limit; ${prepend(`\\t${setting}`)}`);
    const { output } = succeeded(await project.up(["--refresh"]));
    assert.match(output, /not as declared on node-01: \/etc\/aliases\.db holds other entries/);
    assert.match(output, /not as declared on node-02: \/etc\/aliases\.db holds other entries/);
    assert.match(output, /not as declared on node-03: \/etc\/postfix\/main\.cf/);
    await assertInEffect();

    // In a preview, the trial lacks a table that another resource of the program installs.
    const main = {
      ...handwritten.main,
      smtpd_recipient_restrictions: "check_recipient_access texthash:/etc/postfix/access_list",
    };
    project.writeProgram(
      `const list = new pacemaker.SynchronizedFiles("list", {
        connection, files: { "/etc/postfix/access_list": { content: "a@b.example OK\\n" } } });
      ${postfixProgram({ ...handwritten, main }, "{ dependsOn: [list] }")}`,
    );
    assert.match(
      succeeded(await project.preview()).output,
      /smtp\/inet needs a file that a SynchronizedFiles resource of the program installs/,
    );
  });
});
