/** A program with a Cluster and an SmtpStack becomes a MailRelay, which then gains and loses its optional inputs. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { eventually, freshMachines, makeProject, oneSuite, succeeded } from "../../../harness/cluster";
import { offerPackages } from "../../../harness/cluster/packages";
import {
  newDkimKey,
  passwords,
  publishRecords,
  relayPackages,
  startSurroundings,
} from "../../../harness/mailRelay/example";
import { formerReadmeProgram, releasedInputs } from "../../../harness/mailRelay/firstPrograms";
import { addressNode, sh } from "../../../harness/postfix/stack";

const main = { myhostname: "mail.example.org", mynetworks: "127.0.0.0/8 192.0.2.1", relayhost: "[192.0.2.1]:25" };
const former = formerReadmeProgram({ ...releasedInputs, postfix: { main } });

const relay = (inputs: object) => `
exports.dnsRecords = new pacemaker.MailRelay("mail", {
  connection,
  nodes: connection.hosts,
  address: ip + "/" + cidrNetmask,
  hostname: "mail.example.org",
  relayFrom: ["192.0.2.1"],
  smarthost: { host: "192.0.2.1" },
  ...${JSON.stringify(inputs)},
}).dnsRecords;`;

test("a running relay becomes a MailRelay", async (t) => {
  const lab = await freshMachines(t, oneSuite("trixie"), "bare", 2);
  const { authority, hops, clients } = await startSurroundings(t, lab);
  for (const { name } of lab.nodes) await offerPackages(lab, name, relayPackages);
  const project = await makeProject(t, lab, { program: former });
  const up = async () => succeeded(await project.up([], { timeoutSeconds: 900 }));
  const onEachNode = (script: string) => Promise.all(lab.nodes.map(({ name }) => sh(lab, name, script)));
  await up();
  const processes = await onEachNode("pidof corosync master");

  async function change(inputs: object) {
    project.writeProgram(relay(inputs));
    const { steps } = succeeded(await project.preview());
    const receipts = await clients.during([{}, {}], up);
    assert.deepEqual(
      receipts.flatMap(({ error }) => error ?? []),
      [],
    );
    for (const { messageId } of receipts) await hops.arrivalOf(messageId);
    assert.deepEqual(await onEachNode("pidof corosync master"), processes);
    return steps;
  }

  await t.test("nothing is deleted or restarted, and no client sees an error", async () => {
    const steps = await change({});
    assert.deepEqual(
      steps.filter((step) => /^(create|delete|replace)/.test(step)),
      ["create mail"],
    );
  });

  const settings = "postconf -n; postconf -M | sort; ls /etc/postfix";
  const before = await onEachNode(settings);

  await t.test("logins, signatures and a smarthost on port 465 with a private authority are added", async () => {
    const { key, cert } = await authority.issue("mail.example.org");
    const ca = readFileSync(authority.path, "utf8");
    await change({
      smarthost: { host: "smtp.example.net", port: 465, user: "corp", password: passwords.smarthost, ca },
      tls: { key, cert },
      submission: { users: { alice: passwords.alice } },
      dkim: { "example.org": { keys: { first: newDkimKey() } } },
      postfix: { main: { smtp_host_lookup: "native" } },
    });
    await publishRecords(project, hops);
    const { messageId, error } = await clients.send({ port: 587, startsTls: true, login: ["alice", passwords.alice] });
    assert.equal(error, undefined);
    assert.deepEqual(await hops.arrivalOf(messageId), { hop: "smarthost", signer: "first._domainkey.example.org" });
  });

  await t.test("the header TLS-Required does not get the password sent to a server with another name", async () => {
    await hops.apply({ certificate: (await authority.issue("other.example.net")).path });
    const [logins, active] = [hops.logins().length, await addressNode(lab)];
    const { messageId } = await clients.send({ headers: ["TLS-Required: No"] });
    await eventually(
      "a deferral",
      async () => /certificate not verified/.exec(await sh(lab, active, "postqueue -p"))?.[0],
    );
    assert.equal(hops.logins().length, logins);
    await hops.apply({ certificate: (await authority.issue("smtp.example.net")).path });
    await sh(lab, active, "postqueue -f");
    await hops.arrivalOf(messageId);
  });

  await t.test("the revert of all that leaves the nodes as they were", async () => {
    await change({});
    assert.deepEqual(await onEachNode(settings), before);
    assert.deepEqual(
      await onEachNode("pidof opendkim dovecot || :; ls -d /etc/opendkim-relay /etc/dovecot/relay* 2>/dev/null || :"),
      ["", ""],
    );
  });
});
