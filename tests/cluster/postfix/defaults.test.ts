/** The smallest program keeps its address off a hung Postfix, and delivers the mail that a node is left with. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { bothSuites, eventually, makeProject, onEveryNode, succeeded } from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";
import { recipient, relayingParameters } from "../../../harness/delivery/stack";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import {
  addressLeaves,
  addressNode,
  freshLabForChecks,
  hangPostfix,
  otherNodes,
  sh,
  waitForResults,
} from "../../../harness/postfix/stack";

const programWith = (inputs = "") => `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, ${inputs} });`;

for (const suite of bothSuites("bookworm"))
  test(`a stack with only an address (${suite})`, async (t) => {
    const lab = await freshLabForChecks(t, suite);
    const parameters = Object.entries(relayingParameters).map(([name, value]) => `'${name}=${value}'`);
    await onEveryNode(lab, `postconf -e ${parameters.join(" ")}`);
    const project = await makeProject(t, lab, { program: programWith() });
    succeeded(await project.up());

    /** Hands in a message that has arrived `days` ago. Its sender is local, so a return would not reach the relay. */
    async function handIn(node: string, name: string, days = 0): Promise<string> {
      await sh(
        lab,
        node,
        `printf 'Message-ID: <${name}@lab.example>\\n\\nA test message.\\n' | sendmail -f root@localhost ${recipient} 2>/dev/null
        [ ${days} = 0 ] || touch -d '${days} days ago' /var/spool/postfix/maildrop/*`,
      );
      return `<${name}@lab.example>`;
    }
    const deferredOn = (node: string, count: number) =>
      eventually(
        `${count} deferred messages on ${node}`,
        () => sh(lab, node, `[ "$(find /var/spool/postfix/deferred -type f | wc -l)" = ${count} ] && echo yes`),
        120,
      );
    const moveTo = (node: string) =>
      sh(
        lab,
        node,
        `crm_resource --move -r smtp-stack --node ${node}; crm_resource --wait; crm_resource --clear -r smtp-stack`,
      );
    async function assertArrive(messages: string[]): Promise<void> {
      const relay = await startRelay(lab);
      try {
        assert.deepEqual(await missingAfter(relay, messages, 120_000), []);
      } finally {
        await relay.stop();
      }
    }
    /** Gives the deferred mail of a stopped Postfix the times that it would have after six days without an attempt. */
    const age = (node: string) =>
      sh(
        lab,
        node,
        `python3 - <<'END'
import glob, os, re, time
then = int(time.time()) - 6 * 86400
for path in glob.glob("/var/spool/postfix/deferred/*/*"):
    with open(path, "r+b") as file:
        text = re.sub(rb"(?s)(T.)\\d{10} ", lambda found: found.group(1) + b"%d " % then, file.read(), count=1)
        file.seek(0)
        file.write(text)
    os.utime(path, (then, then))
END`,
      );

    await t.test("the mail that a move leaves on the old node is delivered", async () => {
      const old = await addressNode(lab);
      const message = await handIn(old, "left");
      await deferredOn(old, 1);
      await moveTo(otherNodes(lab, old)[0]!);
      await assertArrive([message]);
      assert.notEqual(await addressNode(lab), old);
    });

    await t.test("mail that has waited beyond its lifetime outlasts a failed attempt", async () => {
      project.writeProgram(programWith("autoDrain: false"));
      succeeded(await project.up());
      const node = await addressNode(lab);
      const messages = [await handIn(node, "deferred")];
      await deferredOn(node, 1);
      await moveTo(otherNodes(lab, node)[0]!);

      await age(node);
      messages.push(await handIn(node, "before-the-drain", 6));
      const { stdout, stderr } = await ours(lab, ["queues", "--drain", node]);
      assert.match(stdout + stderr, /0 delivered, still queued: 2 messages/);

      await age(node);
      messages.push(await handIn(node, "before-the-start", 6));
      await moveTo(node);
      await deferredOn(node, 3);
      await assertArrive(messages);
    });

    await t.test("the address leaves a hung Postfix", async () => {
      const node = await addressNode(lab);
      await waitForResults(lab, { [node]: "passed" });
      await hangPostfix(lab, node);
      assert.notEqual(await addressLeaves(lab, node), node);
    });
  });
