/** A harmful change and a broken expectation are refused. policyTrial.test.ts and test_harms.py have the variants. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { labDown, labReset } from "../../../lab";
import { bringUp, makeProject, onEveryNode, oneSuite, succeeded, type Outcome } from "../../../harness/cluster";
import { InProcessHost } from "../../../harness/cluster/inProcess";
import { installPackage } from "../../../harness/cluster/packages";
import { checkLine, ours } from "../../../harness/commands/command";
import { relayHost } from "../../../harness/mail/relay";
import { startSelectiveRelay } from "../../../harness/mail/selectiveRelay";
import { program, sh } from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");

const people = (count: number): string => Array.from({ length: count }, (_, n) => `user${n}@dest.test OK\n`).join("");
const application = { client: "10.10.0.7", sender: "app@dest.test", recipient: "a@far.test" };

function stack({ networks = "", recipients = 20, password = "right-one", ...policy }: Record<string, unknown> = {}) {
  const main = {
    mynetworks: `127.0.0.0/8 10.10.0.0/24 ${String(networks)}`.trim(),
    relay_domains: "dest.test",
    relay_recipient_maps: "hash:/etc/postfix/recipients",
    relayhost: relayHost,
    smtp_sasl_auth_enable: "yes",
    smtp_sasl_security_options: "noanonymous",
    smtp_sasl_password_maps: "hash:/etc/postfix/passwords",
  };
  const maps = {
    recipients: { content: people(Number(recipients)) },
    passwords: { content: `${relayHost} u:${String(password)}\n` },
  };
  return program({ postfix: { main, maps, ...policy } });
}

function refusal({ code, output }: Outcome): string {
  assert.notEqual(code, 0, output);
  return output;
}

const namesIn = (output: string): string[] => JSON.parse(/accept: (\[.*?\])/.exec(output)![1]!) as string[];

test(`the policy of a relay (${suite})`, async (t) => {
  const lab = await bringUp(suite, 2);
  const inProcess = new InProcessHost(lab, { keepsConnections: false });
  const relay = startSelectiveRelay(lab);
  t.after(async () => {
    await Promise.all([relay.stop(), inProcess.stop()]);
    await labDown(lab.name);
  });
  await labReset(lab);
  await Promise.all(lab.nodes.map(({ name }) => installPackage(lab, name, "libsasl2-modules", ":")));
  const right = Buffer.from("\0u\0right-one").toString("base64");
  await relay.apply({ offersLogin: true, rules: [{ command: `AUTH PLAIN (?!${right})`, reply: "535 5.7.8 No" }] });
  const project = await makeProject(t, { ...lab, inProcess }, { program: stack() });
  const run = (verb: "up" | "preview", inputs: Record<string, unknown>): Promise<Outcome> => {
    project.writeProgram(stack(inputs));
    return project[verb]();
  };
  const files = () => onEveryNode(lab, "cd /etc/postfix; sha256sum main.cf recipients passwords; ls -A");
  succeeded(await project.up());
  const harmful = { networks: "0.0.0.0/0", recipients: 0, password: "mistyped" };
  let accept: string[] = [];

  await t.test("the preview refuses an open relay, lost recipients and a wrong password", async () => {
    const output = refusal(await run("preview", harmful));
    assert.match(output, /would relay mail for outsiders[^]*smtp\/inet answers the client .*: 250 /);
    assert.match(output, /recipients in relay_recipient_maps would lose 20 of its 20 entries/);
    assert.match(output, /a next hop does not take mail[^]*535 5.7.8 No/);
    assert.doesNotMatch(output, /mistyped|right-one/);
    assert.equal(relay.recorded("refusal").length, lab.nodes.length);
    accept = namesIn(output);
    assert.equal(accept.length, 3);
  });

  await t.test("their names accept no other harm, and the update changes nothing", async () => {
    const before = await files();
    assert.doesNotMatch(before["node-01"]!, /expect/);
    const output = refusal(await run("up", { ...harmful, recipients: 1, password: "another", accept }));
    const added = namesIn(output).filter((name) => !accept.includes(name));
    assert.deepEqual(added.map((name) => name.slice(0, -9)).sort(), ["lost-recipients", "next-hop"]);
    assert.deepEqual(await files(), before);
  });

  const expect = [{ ...application, result: "accepted", nextHop: relayHost }];

  await t.test("a change of `expect` alone is tried", async () => {
    const broken = [{ ...application, client: "10.11.0.7", result: "accepted" }];
    assert.match(refusal(await run("up", { expect: broken })), /an expectation is broken[^]*Relay access denied/);
    succeeded(await run("up", { expect }));
  });

  await t.test("the check holds each node to the expectations, without the project", async () => {
    assert.doesNotMatch(await checkLine(lab), /should be/);
    await sh(lab, "node-02", "postconf -e mynetworks=127.0.0.0/8");
    const warning = /^1 .*on node-02, mail from <app@dest.test> .* should be accepted .* Relay access denied/;
    assert.match(await checkLine(lab), warning);
  });

  await t.test("the accepted harms are applied, and lint reports the open relay", async () => {
    assert.doesNotMatch((await ours(lab, ["lint"])).stdout, /open-relay/);
    assert.match(succeeded(await run("up", { ...harmful, accept })).output, /as the program accepts, Postfix would/);
    assert.match((await ours(lab, ["lint"])).stdout, /open-relay[^]*relays for outsiders on node-01, node-02/);
    assert.match(await sh(lab, "node-02", "cat /etc/postfix/pulumi-pacemaker-expect-*"), /"expect": \[\]/);
    assert.deepEqual(relay.arrived(), []);
  });
});
