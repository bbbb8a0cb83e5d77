/** `queues` finds and changes messages on a node where Postfix runs, and on one where it is stopped. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { inNamespace, stopNode, type Lab } from "../../../lab";
import { quoteArgv } from "../../../provider/src/common/quote";
import type { QueuedMessage } from "../../../provider/src/mail/queues/model/queuedMessages";
import { eventually, freshLab, makeProject, oneSuite, smtpStack, succeeded, withOnly } from "../../../harness/cluster";
import { checkLine, ours } from "../../../harness/commands/command";
import { REPO } from "../../../harness/places";
import { otherNodes, sh } from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");

const program = `new pacemaker.SmtpStack("smtp", { ...${JSON.stringify(withOnly())}, connection, ip, cidrNetmask });`;

type Listed = QueuedMessage & { node: string; outcome?: string };

/** Runs our command on a terminal, and types the answer when it asks. Returns the exit code and the screen. */
async function onTerminal(lab: Lab, args: readonly string[], answer: () => Promise<string>) {
  const connection = [...lab.hosts.map((host) => `--host=${host}`), `--identity=${lab.privateKeyPath}`];
  const words = [process.execPath, join(REPO, "bin/pulumi-pacemaker.js"), ...args, ...connection];
  const command = quoteArgv([...words, `--known-hosts=${lab.knownHostsPath}`]);
  const [program = "", ...argv] = inNamespace(lab.namespace, ["script", "-qec", command, "/dev/null"]);
  const child = spawn(program, argv);
  let screen = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => (screen += text));
  const closed = once(child, "close");
  try {
    await eventually("the question", async () => screen.includes('Type "yes"') || undefined, 120);
    child.stdin.write(`${await answer()}\n`);
    const [code] = (await closed) as [number];
    return { code, screen };
  } finally {
    child.kill();
  }
}

test(`queued messages (${suite})`, async (t) => {
  const lab = await freshLab(t, suite);
  succeeded(await (await makeProject(t, lab, { program })).up());
  const active = await smtpStack.serves(lab);
  const [passive, third] = otherNodes(lab, active) as [string, string];

  const queues = async (...args: string[]) => {
    const { code, stdout, stderr } = await ours(lab, ["queues", ...args]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const messages = async (...args: string[]) =>
    (JSON.parse(await queues(...args, "--json")) as { messages: Listed[] }).messages;
  const summary = (list: readonly Listed[]) =>
    list.map(({ node, sender, queue, outcome }) => `${node} <${sender}> ${outcome ?? queue}`).sort();
  const deferred = async (node: string) =>
    Number(await sh(lab, node, "find /var/spool/postfix/deferred -type f | wc -l"));
  const defer = async (node: string, sender: string, recipients: string, text = "Subject: hello\\n\\nhello\\n") => {
    const before = await deferred(node);
    await sh(lab, node, `printf '${text}' | sendmail -f "${sender}" ${recipients}`);
    await eventually("a deferred message", async () => (await deferred(node)) > before || undefined);
  };

  // Nothing listens at the relay. The passive node ends as in a cold standby that binds to the floating address.
  const relay = "postconf -e 'relayhost=[127.0.0.1]:2999' smtputf8_enable=yes";
  await sh(lab, active, `${relay}; postfix reload`);
  await sh(lab, passive, `${relay} enable_long_queue_ids=no; postfix start`);
  await defer(active, "ann@a.test", "bob@b.test cy@c.test");
  await defer(active, "", "ann@a.test");
  await defer(passive, "ann@a.test", "dan@d.test");
  await defer(
    passive,
    "$(printf 'e\\342\\200\\256ve')@e.test",
    "bob@b.test",
    "Subject: \\033[2J\\n\\n\\302\\233 \\377\\n",
  );
  await sh(lab, passive, "postfix stop; postconf -e inet_interfaces=192.0.2.25");
  const eve = "e\\u202eve@e.test";

  await t.test("the list has the messages of all nodes, with their reasons", async () => {
    const text = await queues("--list", "--from", "Ann@A.test");
    const recipient = "    to <\\S+>: .*connect to 127.0.0.1\\[127.0.0.1\\]:2999: Connection refused\n";
    for (const [node, count] of [[active, 2] as const, [passive, 1] as const])
      assert.match(text, new RegExp(`^\\w+  ${node}  deferred  .* from <ann@a.test>\n(${recipient}){${count}}`, "m"));
    assert.match(text, new RegExp(`^${third}: 0 messages$`, "m"));
    assert.deepEqual(summary(await messages("--list", "--from", "<>")), [`${active} <> deferred`]);
    const selection = ["--to", "@b.test", "--reason", "REFUSED", "--newer-than", "1h", "--node", passive];
    assert.deepEqual(summary(await messages("--list", ...selection)), [`${passive} <${eve}> deferred`]);
  });

  await t.test("a message is shown without its control characters", async () => {
    const [{ queueId }] = (await messages("--list", "--from", "@e.test")) as [Listed];
    const text = await queues("--show", queueId);
    assert.match(text, /from <e\\u202eve@e.test>\n[^]*\nSubject: \\x1b\[2J\n[^]*\n\n\\x9b \\xff\n$/);
    assert.match(text + (await queues("--show", queueId, "--json")), /^[\t\n -~]*$/);
    const missing = await ours(lab, ["queues", "--show", "0123456789"]);
    assert.deepEqual([missing.code, missing.stdout], [1, ""]);
  });

  await t.test("a selection is held, released and retried", async () => {
    const ann = (state: string) => [`${active} <ann@a.test> ${state}`, `${passive} <ann@a.test> ${state}`].sort();
    assert.deepEqual(summary(await messages("--hold", "--from", "ann@a.test")), ann("done"));
    assert.deepEqual(summary((await messages("--list")).filter(({ queue }) => queue === "hold")), ann("hold"));
    assert.deepEqual(summary(await messages("--retry", "--from", "ann@a.test")), ann("skipped"));
    assert.match(await queues("--release", "--all"), new RegExp(`${active}: 1 message released, 1 skipped`));

    const due = () => sh(lab, passive, "find /var/spool/postfix/deferred -type f ! -newermt now | wc -l");
    await sh(lab, passive, "find /var/spool/postfix/deferred -type f -exec touch -d '1 hour' {} +");
    await sh(lab, active, "find /var/spool/postfix/deferred -type f -exec touch -d '1 hour' {} +");
    await sh(lab, active, "postconf -e default_transport=discard; postfix reload");
    assert.match(await queues("--retry", "--from", "ann@a.test"), new RegExp(`queues --drain ${passive} `));
    assert.equal(await due(), "1\n");
    await eventually(
      "the delivery",
      async () => (await messages("--list", "--node", active)).length === 1 || undefined,
    );
    assert.deepEqual(summary(await messages("--list", "--node", active)), [`${active} <> deferred`]);
    await sh(lab, active, "postconf -e default_transport=smtp; postfix reload");
  });

  await t.test("a delete needs a confirmation", async () => {
    const { code, stdout, stderr } = await ours(lab, ["queues", "--delete", "--all"]);
    assert.deepEqual([code, stdout.match(/ from </g)?.length], [1, 3]);
    assert.match(stderr, /Nothing was deleted. To delete without a terminal, add --yes/);
    assert.equal((await onTerminal(lab, ["queues", "--delete", "--all"], async () => "")).code, 1);
    assert.equal((await messages("--list")).length, 3);
  });

  await t.test("a delete spares a later message, also one with a queue id that it has shown", async () => {
    const [{ queueId, arrivalTime }] = (await messages("--list", "--from", "ann@a.test")) as [Listed];
    const { code, screen } = await onTerminal(lab, ["queues", "--delete", "--all"], async () => {
      await defer(active, "late@a.test", "bob@b.test");
      const file = `/var/spool/postfix/deferred/${queueId[0]}/${queueId}`;
      const later = `sed 's/${arrivalTime}/${arrivalTime + 1}/' ${file} >/run/later; cat /run/later >${file}`;
      await sh(lab, passive, later);
      return "yes";
    });
    assert.equal(code, 0, screen);
    assert.match(screen, new RegExp(`${queueId}  ${passive}[^]*Delete 3 messages`));
    assert.match(screen, new RegExp(`${passive}: 1 message deleted, 1 had left the queue meanwhile`));
    const left = [`${active} <late@a.test> done`, `${passive} <ann@a.test> done`].sort();
    assert.deepEqual(summary(await messages("--delete", "--all", "--yes")), left);
    assert.deepEqual(await messages("--list"), []);
  });

  await t.test("another instance has a queue of its own, with mail that was never picked up", async () => {
    await sh(
      lab,
      third,
      `postmulti -e init; postmulti -I postfix-mx -e create
      postconf -c /etc/postfix-mx -X authorized_submit_users
      echo hello | sendmail -C /etc/postfix-mx -f mx@a.test bob@b.test`,
    );
    const instance = ["--instance", "postfix-mx", "--node", third];
    assert.deepEqual(await messages("--list"), []);
    assert.deepEqual(summary(await messages("--list", ...instance)), [`${third} <mx@a.test> maildrop`]);
    assert.deepEqual(summary(await messages("--delete", "--yes", ...instance)), [`${third} <mx@a.test> done`]);
    assert.deepEqual(await messages("--list", ...instance), []);
    await sh(lab, third, "postmulti -i postfix-mx -e destroy");
  });

  await t.test("100,000 messages are counted exactly, listed and deleted", async () => {
    await defer(active, "s-000000@bulk.test", "r-000000@far.test");
    const [{ queueId }] = (await messages("--list")) as [Listed];
    const script = readFileSync(join(__dirname, "longQueue.py"), "utf8");
    // A command on a node has a time limit.
    for (let start = 1; start < 100_000; start += 11_111)
      await sh(lab, active, quoteArgv(["python3", "-c", script, queueId, `${start}`, `${start + 11_111}`]));
    const { deferred, oldestSeconds } = JSON.parse(await queues("--json")).nodes[active];
    assert.equal(deferred, 100_000);
    assert.ok(oldestSeconds > 100_000, `${oldestSeconds} s`);
    assert.match(await checkLine(lab), new RegExp(`mail does not leave ${active}: 100000 messages for up to 2\\d h`));
    assert.equal((await messages("--list")).length, 100_000);
    const { code, stdout, stderr } = await ours(lab, ["queues", "--delete", "--from", "@bulk.test", "--yes"]);
    assert.equal(code, 0, stderr);
    assert.match(stderr, new RegExp(`^${active}: 50000 of 100000 messages$`, "m"));
    assert.match(stdout.slice(-200), new RegExp(`^${active}: 100000 messages deleted$`, "m"));
    assert.equal(await sh(lab, active, "cd /var/spool/postfix; find deferred defer -type f | wc -l"), "0\n");
  });

  await t.test("a node that does not answer is named, unless only others are asked", async () => {
    await stopNode(lab, third);
    const { address } = lab.nodes.find(({ name }) => name === third)!;
    const { code, stdout } = await ours(lab, ["queues", "--hold", "--all"]);
    assert.equal(code, 1);
    assert.match(stdout, new RegExp(`^${active}: 0 messages put on hold\n[^]*^${address}: could not be asked$`, "m"));
    assert.equal(await queues("--list", "--node", active), `${active}: 0 messages\n`);
  });
});
