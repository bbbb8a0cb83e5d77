/** examples/mail-relay on two bare machines, judged by real clients, next hops and dkimpy. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { test } from "node:test";
import { eventually, freshMachines, oneSuite, onNode, succeeded } from "../../../harness/cluster";
import { oursIn } from "../../../harness/commands/command";
import type { Letter } from "../../../harness/mailRelay/clients";
import {
  editProgram,
  exampleOn,
  passwords,
  publishRecords,
  startSurroundings,
} from "../../../harness/mailRelay/example";
import { outsideAddress } from "../../../harness/mailRelay/nextHops";
import { everywhere, sh, waitForResults } from "../../../harness/postfix/stack";
import { startNode, stopNode, waitOnline } from "../../../lab";

const [s2026, s2027] = ["s2026._domainkey.example.org", "s2027._domainkey.example.org"];
const outsider = { source: outsideAddress };
const alice: Letter = { ...outsider, port: 587, startsTls: true, login: ["alice", passwords.alice] };
const bob: Letter = { ...outsider, port: 465, login: ["Bob", passwords.bob] };

test("a company's relay", async (t) => {
  const lab = await freshMachines(t, oneSuite("bookworm"), "bare", 2);
  const surroundings = await startSurroundings(t, lab);
  const { authority, hops, clients } = surroundings;
  const project = await exampleOn(t, lab, surroundings);
  const up = async (...args: string[]) => succeeded(await project.up(args, { timeoutSeconds: 900 }));
  const onEachNode = (script: string) => Promise.all(lab.nodes.map(({ name }) => sh(lab, name, script)));

  async function arrival(letter: Letter) {
    const { messageId, error } = await clients.send(letter);
    assert.equal(error, undefined, JSON.stringify(letter));
    return hops.arrivalOf(messageId);
  }
  const refusal = async (letter: Letter) => (await clients.send(letter)).error ?? "accepted";

  async function assertPolicy(node: string) {
    assert.deepEqual(await arrival({}), { hop: "smarthost", signer: s2026 });
    assert.deepEqual(await arrival({ from: "App@Example.ORG" }), { hop: "smarthost", signer: s2026 });
    assert.deepEqual(await arrival({ from: "app@other.example" }), { hop: "smarthost", signer: null });
    assert.deepEqual(await arrival({ to: "buyer@partner.example" }), { hop: "partner", signer: s2026 });
    assert.deepEqual(await arrival({ to: "somebody@sub.example.org" }), { hop: "smarthost", signer: s2026 });
    assert.deepEqual(await arrival(alice), { hop: "smarthost", signer: s2026 });
    assert.deepEqual(await arrival(bob), { hop: "smarthost", signer: s2026 });
    // The outsider forges the domain's sender.
    assert.deepEqual(await arrival({ ...outsider, to: "Alice@example.org" }), { hop: "backend", signer: null });
    const id = `<${Date.now()}@${node}>`;
    await sh(
      lab,
      node,
      `printf 'From: cron@example.org\\nMessage-ID: ${id}\\n\\nHello.\\n' | sendmail x@elsewhere.example`,
    );
    assert.deepEqual(await hops.arrivalOf(id), { hop: "smarthost", signer: s2026 });

    assert.match(await refusal(outsider), /554.*Relay access denied/);
    assert.match(await refusal({ ...outsider, to: "buyer@partner.example" }), /554.*Relay access denied/);
    assert.match(await refusal({ ...outsider, to: "nobody@example.org" }), /550.*User unknown/);
    assert.match(await refusal({ ...outsider, port: 587, startsTls: true }), /554.*Access denied/);
    assert.match(await refusal({ ...alice, startsTls: false }), /AUTH extension not supported/);
    assert.match(await refusal({ ...alice, port: 25 }), /AUTH extension not supported/);
    assert.match(await refusal({ ...alice, login: ["alice", passwords.bob] }), /535/);
  }

  /** Runs the update under numbered mail. No client may see an error, and each message must arrive with a signature. */
  async function upUnderMail() {
    const receipts = await clients.during([{}, {}, alice], () => up());
    assert.deepEqual(
      receipts.flatMap(({ error }) => error ?? []),
      [],
    );
    // A delivery that meets a reload may be deferred for five minutes.
    t.diagnostic(`deferred: ${(await onEachNode("postqueue -j | grep delay_reason || :; postqueue -f")).join("")}`);
    for (const { messageId } of receipts)
      assert.match((await hops.arrivalOf(messageId)).signer ?? "none", /^s202[67]\./);
    t.diagnostic(`${receipts.length} messages during the update`);
  }

  succeeded(await project.preview());
  await up();
  await publishRecords(project, hops);
  const active = String((await project.outputs()).activeNode);
  const passive = lab.nodes.find(({ name }) => name !== active)!.name;

  await t.test("each kind of mail arrives, and outsiders and wrong passwords are refused", () => assertPolicy(active));

  await t.test("the commands find the nodes, and a second update changes nothing", async () => {
    await waitForResults(lab, everywhere(lab, "passed"));
    for (const command of [["lint"], ["explain", "--check"], ["preview"]]) {
      const { code, stdout, stderr } = await oursIn(project, command);
      assert.equal(code, 0, stdout + stderr);
    }
    await up("--refresh", "--expect-no-changes");
  });

  await t.test("the resources and the nodes have no password of a user", async () => {
    // Pulumi stores the stack's configuration, encrypted, as the inputs of its dynamic provider.
    const resources = (await project.resources(true)).filter(({ type }) => !type.startsWith("pulumi:providers:"));
    assert.doesNotMatch(JSON.stringify(resources), /a: \$b #c/);
    assert.doesNotMatch(await project.exportText(), /x:y \$z|PRIVATE KEY|SCRAM/);
    assert.deepEqual(await onEachNode("grep -rlF 'a: $b #c' /etc /var/lib /var/log || :"), ["", ""]);
  });

  await t.test("a server with another name gets no password", async () => {
    await hops.apply({ certificate: (await authority.issue("other.example.net")).path });
    const before = hops.logins().length;
    const { messageId } = await clients.send({ headers: ["TLS-Required: No"] });
    await eventually(
      "a deferral",
      async () => /certificate not verified/.exec(await onNode(lab, active, "postqueue", "-p"))?.[0],
    );
    assert.equal(hops.logins().length, before);
    await hops.apply({ certificate: (await authority.issue("smtp.example.net")).path });
    await onNode(lab, active, "postqueue", "-f");
    assert.equal((await hops.arrivalOf(messageId)).hop, "smarthost");
  });

  await t.test("the same holds after a power cut", async () => {
    await stopNode(lab, active);
    await eventually("mail on the other node", async () => (await refusal({})) === "accepted" || undefined);
    await assertPolicy(passive);
    await startNode(lab, active);
    await waitOnline(lab);
    await waitForResults(lab, everywhere(lab, "passed"));
  });

  await t.test("keys and passwords are rotated, and a user is removed, under mail", async () => {
    const { key, cert } = await authority.issue("mail.example.org");
    await hops.apply({ logins: [`corp:${passwords.smarthost}`, "corp:the next one"] });
    await project.configure({}, { smarthostPassword: "the next one", "tls.key": key, "tls.cert": cert });
    succeeded(await project.pulumi(["config", "rm", "--path", "users.bob"]));
    editProgram(project, `signWith: "s2026"`, `signWith: "s2027"`);
    await upUnderMail();
    await hops.apply({ logins: ["corp:the next one"] });
    assert.deepEqual(await arrival({}), { hop: "smarthost", signer: s2027 });
    assert.equal((await clients.send(alice)).serial, new X509Certificate(cert).serialNumber);
    assert.match(await refusal(bob), /535/);
  });

  await t.test("a change is reverted, and a key leaves the nodes, under mail", async () => {
    editProgram(project, "{ s2026, s2027 }", "{ s2027 }");
    const settings = "postconf -n; postconf -M | sort; ls /etc/postfix";
    const before = await onEachNode(settings);
    const revert = editProgram(
      project,
      "postfix: { main: {",
      `postfix: {
        maps: { blocked: { content: "spam@example.org REJECT" } },
        master: { "2526/inet": "n - n - - smtpd", "smtp/inet": "n - n - - smtpd -o syslog_name=postfix/changed" },
        main: { smtpd_banner: "$myhostname changed", smtpd_sender_restrictions: "check_sender_access hash:/etc/postfix/blocked",`,
    );
    await upUnderMail();
    assert.match(await refusal({ from: "spam@example.org" }), /Access denied/);
    assert.deepEqual(await onEachNode("ls /etc/opendkim-relay | grep pem"), [`${s2027}.pem\n`, `${s2027}.pem\n`]);
    revert();
    await upUnderMail();
    assert.deepEqual(await onEachNode(settings), before);
    assert.deepEqual(await arrival({ from: "spam@example.org" }), { hop: "smarthost", signer: s2027 });
  });

  await t.test("a destroy removes the keys and the logins", async () => {
    succeeded(await project.destroy([], { timeoutSeconds: 900 }));
    assert.deepEqual(await onEachNode("ls -d /etc/opendkim-relay /etc/dovecot/relay* 2>/dev/null || :"), ["", ""]);
  });
});
