/** A MailRelay in YAML, on machines with the habits of RHEL's Postfix. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { labConnection, succeeded } from "../../../harness/cluster";
import { testLabName } from "../../../harness/cluster/labs";
import { installPackage } from "../../../harness/cluster/packages";
import { makeYamlProject } from "../../../harness/cluster/yaml";
import {
  newDkimKey,
  passwords,
  publishRecords,
  relayPackages,
  startSurroundings,
} from "../../../harness/mailRelay/example";
import { outsideAddress } from "../../../harness/mailRelay/nextHops";
import { labDown, labUp } from "../../../lab";

const secret = (text: string) => ({ "fn::secret": text.replaceAll("$", "$$$$") });

test("a MailRelay in YAML signs a user's mail on RHEL's imitation", async (t) => {
  const name = testLabName("rhel");
  await labDown(name);
  t.after(() => labDown(name));
  const lab = await labUp({ name, suite: "trixie", variant: "rhel", nodes: 2 }, console.log);
  // These machines come with a cluster, and have no package source.
  await Promise.all(lab.nodes.map((node) => installPackage(lab, node.name, relayPackages, "pcs cluster destroy")));
  const { authority, hops, clients } = await startSurroundings(t, lab);
  const { key, cert } = await authority.issue("mail.example.org");
  const { hosts, privateKey, hostKeys } = labConnection(lab);
  const ca = readFileSync(authority.path, "utf8");
  const properties = {
    nodes: hosts,
    connection: { privateKey: secret(privateKey), hostKeys },
    address: `${lab.floatingAddress}/24`,
    hostname: "mail.example.org",
    smarthost: { host: "smtp.example.net", user: "corp", password: secret(passwords.smarthost), ca },
    tls: { key: secret(key), cert },
    submission: { users: { alice: secret(passwords.alice) } },
    dkim: { "example.org": { keys: { first: secret(newDkimKey()) } } },
    postfix: { main: { smtp_host_lookup: "native" } },
  };
  const project = await makeYamlProject(t, lab, "relay", {
    resources: { mail: { type: "pacemaker:MailRelay", properties } },
    outputs: { dnsRecords: "${mail.dnsRecords}" },
  });
  succeeded(await project.preview());
  succeeded(await project.up([], { timeoutSeconds: 900 }));
  await publishRecords(project, hops);

  const { messageId, error } = await clients.send({ port: 587, startsTls: true, login: ["alice", passwords.alice] });
  assert.equal(error, undefined);
  assert.deepEqual(await hops.arrivalOf(messageId), { hop: "smarthost", signer: "first._domainkey.example.org" });
  assert.match((await clients.send({ source: outsideAddress })).error ?? "", /Relay access denied/);
  assert.doesNotMatch(await project.exportText(), /x:y \$z|PRIVATE KEY|SCRAM|a: \$b/);
  assert.ok(!(await project.exportText(true)).includes("a: $b #c"));
  succeeded(await project.up(["--expect-no-changes"]));
});
