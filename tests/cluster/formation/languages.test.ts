import assert from "node:assert/strict";
import { test } from "node:test";
import {
  banner,
  cibText,
  freshMachines,
  labConnection,
  nothingChanged,
  onEveryNode,
  succeeded,
  suitesOr,
} from "../harness";
import { makeYamlProject, writeYaml } from "../harness/yaml";
import { assertNodes, hostsOf, long, namesOf, shell, withoutMissedGreeting } from "./support";

for (const suite of suitesOr("trixie"))
  test(`a YAML program forms a cluster and adds a node (${suite})`, async (t) => {
    const lab = await freshMachines(t, suite, "installed", 2);
    const { privateKey } = labConnection(lab);
    const connection = "${mail.connection}";
    const programOf = (hosts: string[]) => ({
      resources: {
        mail: {
          type: "pacemaker:Cluster",
          properties: { connection: { hosts, privateKey }, trustOnFirstUse: true, totem: { token: 4000 } },
        },
        fencing: {
          type: "pacemaker:ClusterProperties",
          properties: { connection, properties: { "stonith-enabled": false } },
        },
        smtp: {
          type: "pacemaker:SmtpStack",
          properties: {
            ...{ connection, ip: lab.floatingAddress, cidrNetmask: lab.cidrNetmask },
            postfix: { main: { smtpd_banner: "declared" } },
          },
          options: { dependsOn: ["${fencing}"] },
        },
      },
      outputs: { id: "${mail.nodes[0].id}", password: "${mail.credentials.haclusterPassword}" },
    });
    const project = await makeYamlProject(t, lab, "mail", programOf(hostsOf(1)));
    succeeded(await project.preview());
    succeeded(await project.up([], long));
    assert.equal(await banner(lab), "220 declared");
    const { id, password } = await project.outputs();
    assert.equal(id, 1);
    const state = await project.exportText();
    assert.ok(!state.includes(password as string) && !state.includes("PRIVATE KEY"));

    writeYaml(project, "mail", programOf(hostsOf(1, 2)));
    assert.match(succeeded(await project.preview()).output, /will add node-02/);
    await withoutMissedGreeting(lab, async () => succeeded(await project.up([], long)));
    await assertNodes(lab, namesOf(1, 2));
    assert.equal(await shell(lab, "node-02", "postconf -h smtpd_banner"), "declared\n");
    assert.doesNotMatch(await cibText(lab), /pulumi-joining/);
    nothingChanged(await project.up(["--refresh"]));

    succeeded(await project.destroy([], long));
    await onEveryNode(lab, "test ! -e /etc/corosync/corosync.conf");
  });
