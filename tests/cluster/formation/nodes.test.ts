import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { rebuildMachine, startNode, stopNode, suites, waitBooted, type Lab } from "../../../lab";
import {
  banner,
  cibText,
  eventually,
  failedWith,
  fenceAgent,
  fenceAgentText,
  freshMachines,
  nothingChanged,
  statuses,
  succeeded,
  suitesOr,
  whereAre,
} from "../harness";
import {
  assertNodes,
  clusterProgram,
  corosyncConf,
  hostsOf,
  long,
  namesOf,
  noFencing,
  projectOf,
  shell,
  smtpAfterFencing,
  withoutMissedGreeting,
} from "./support";

const members = ["smtp_ip", "smtp_service"];

/** A fencing device whose agent is a file of the program. */
const withFencing = (numbers: number[]): string => `
const agent = new pacemaker.SynchronizedFiles("agent", {
  connection: cluster.connection,
  files: {
    "/usr/sbin/${fenceAgent.name}": { content: ${JSON.stringify(fenceAgentText)}, mode: "0755" },
    "/root/fence_lab.key": { content: connection.privateKey, mode: "0600" },
  },
});
const fencing = new pacemaker.StonithDevice("power", {
  connection: cluster.connection,
  agent: "${fenceAgent.name}",
  options: { switch: "lab", password: "${fenceAgent.password}" },
  hosts: ${JSON.stringify(Object.fromEntries(numbers.map((n) => [`node-0${n}`, hostsOf(n)[0]])))},
}, { dependsOn: agent });`;

const mail = `healthCheck: {}, postfix: { main: { smtpd_banner: "$myhostname declared" } }`;

const activeNumber = async (lab: Lab, asked?: string): Promise<number> =>
  Number((await whereAre(lab, members, asked)).at(-1));

const waitUntilOffline = (lab: Lab, asked: string, node: string) =>
  eventually(
    `${node} to be offline`,
    async () => new RegExp(`OFFLINE: .*${node}`).test(await shell(lab, asked, "crm_mon -1")) || undefined,
  );

for (const suite of suites)
  test(`adding, removing and replacing nodes costs no greeting (${suite})`, async (t) => {
    const lab = await freshMachines(t, suite, "installed", 5);
    // With known keys, a preview could reach the default clusters, and must not check the resources against them.
    const knownHosts = readFileSync(lab.knownHostsPath, "utf8");
    const programOf = (...numbers: number[]): string =>
      clusterProgram(
        hostsOf(...numbers),
        `connection: { ...login, hosts: ${JSON.stringify(hostsOf(...numbers))}, knownHosts: ${JSON.stringify(knownHosts)} }, trustOnFirstUse: false, nodes: [{ host: "${hostsOf(...numbers)[0]}" }]`,
        withFencing(numbers) +
          smtpAfterFencing(mail) +
          "exports.pcs = cluster.nodes[0].versions.apply(({ pcs }) => pcs);",
      );
    const project = await projectOf(t, lab, programOf(1, 2, 3));
    const change = async (...numbers: number[]): Promise<string> => {
      project.writeProgram(programOf(...numbers));
      const { output } = await withoutMissedGreeting(lab, async () => succeeded(await project.up([], long)));
      await assertNodes(lab, namesOf(...numbers));
      assert.doesNotMatch(await cibText(lab, namesOf(...numbers)[0]), /pulumi-joining|fail-count/);
      return output;
    };
    assert.doesNotMatch(succeeded(await project.preview()).output, /could not check/);
    succeeded(await project.up([], long));

    project.writeProgram(programOf(1, 2, 3, 4));
    assert.match(succeeded(await project.preview()).output, /will add node-04 to the cluster/);
    await change(1, 2, 3, 4);
    assert.equal(await shell(lab, "node-04", "postconf -h smtpd_banner"), "$myhostname declared\n");
    assert.equal(await shell(lab, "node-04", "systemctl is-enabled postfix || true"), "disabled\n");
    assert.equal((await shell(lab, "node-04", "pcs status pcsd")).match(/Online/g)?.length, 4);
    nothingChanged(await project.up());

    await change(1, 2, 3);
    await shell(lab, "node-04", "test ! -e /etc/corosync/corosync.conf");

    const active = await activeNumber(lab);
    const [dead = 0, other = 0] = [3, 2, 1].filter((number) => number !== active);
    await stopNode(lab, `node-0${dead}`);
    await waitUntilOffline(lab, `node-0${active}`, `node-0${dead}`);
    project.writeProgram(programOf(1, 2, 3, 5));
    failedWith(await project.preview(), "adding node-05 would lose quorum");
    project.writeProgram(programOf(active, dead));
    failedWith(await project.preview(), `removing node-0${other} would lose quorum`);
    assert.match(await change(active, other, 5), /cannot be cleaned up/);

    // The new node can serve: it is the only one left that may.
    await shell(lab, "node-05", `pcs node standby ${namesOf(active, other).join(" ")} --wait`);
    assert.equal(await banner(lab), "220 node-05.lab.example declared");
    assert.doesNotMatch(await shell(lab, "node-05", "stonith_admin --history '*'"), /node-0[45] (success|fail)/);
  });

for (const suite of suitesOr("trixie")) {
  test(`a new node runs nothing until its files are there, and a leaving node is drained (${suite})`, async (t) => {
    const lab = await freshMachines(t, suite, "installed", 3);
    const files = `
new pacemaker.SynchronizedFiles("notes", {
  connection: cluster.connection,
  files: { "/etc/notes": { content: "text" } },
  check: ["/bin/sh", "-c", "test ! -e /etc/refuse"],
});`;
    const programOf = (numbers: number[], inputs = ""): string =>
      clusterProgram(hostsOf(...numbers), inputs, noFencing + files + smtpAfterFencing(`${mail}, standby: "hot"`));
    const project = await projectOf(t, lab, programOf([1]));
    succeeded(await project.up([], long));

    await shell(lab, "node-02", "touch /etc/refuse");
    project.writeProgram(programOf([1, 2]));
    await withoutMissedGreeting(lab, async () => {
      failedWith(await project.up(["--continue-on-error"], long), "notes");
      await shell(lab, "node-01", "crm_resource --wait");
      await assertNodes(lab, namesOf(1, 2));
      assert.doesNotMatch(await cibText(lab), /on_node="node-02"/);
      assert.match(succeeded(await project.refresh()).output, /node-02 runs nothing until synchronizedFiles-notes/);
      await shell(lab, "node-02", "rm /etc/refuse");
      succeeded(await project.up([], long));
      await eventually(
        "Postfix to run on node-02",
        async () => (await shell(lab, "node-02", "ss -Hltn 'sport = :25'")) || undefined,
      );
    });

    await shell(
      lab,
      "node-01",
      'echo text | sendmail someone@elsewhere.example; until [ -n "$(find /var/spool/postfix/deferred -type f)" ]; do sleep 0.1; done',
    );
    project.writeProgram(programOf([2]));
    failedWith(await project.preview(), "queued mail would be left", "node-01 has");

    await shell(
      lab,
      "node-01",
      "pcs resource create pinned ocf:pacemaker:Dummy; pcs constraint location pinned avoids node-02; crm_resource --wait",
    );
    project.writeProgram(programOf([2], 'strandedMail: "leave"'));
    failedWith(await project.up(), "pinned cannot move from node-01");
    await shell(
      lab,
      "node-01",
      `pcs resource delete pinned; pcs resource create db ocf:pacemaker:Stateful promotable
      cibadmin --create --scope constraints --xml-text '<rsc_location id="replica" rsc="db-clone" role="Promoted" node="node-02" score="-INFINITY"/>'
      until crm_mon -1 | grep -q 'Promoted: . node-01'; do sleep 0.2; done; crm_resource --wait`,
    );
    failedWith(await project.preview(), "db cannot move from node-01");
    await shell(lab, "node-01", "pcs constraint delete replica");
    succeeded(await project.up([], long));
    await assertNodes(lab, namesOf(2));
    assert.equal(await banner(lab), "220 node-02.lab.example declared");
    assert.equal((await statuses(lab, "node-02")).get("db")?.role, "Promoted");
    assert.deepEqual((await statuses(lab, "node-02")).get("smtp_ip")?.nodes, ["node-02"]);
  });

  test(`a changed host key is refused until the machine is declared as rebuilt (${suite})`, async (t) => {
    const lab = await freshMachines(t, suite, "installed", 3);
    const programOf = (inputs = ""): string =>
      clusterProgram(hostsOf(1, 2, 3), inputs, noFencing + smtpAfterFencing(mail));
    const project = await projectOf(t, lab, programOf());
    succeeded(await project.up([], long));
    const active = await activeNumber(lab);
    const [rebuilt = 0, down = 0] = [3, 2, 1].filter((number) => number !== active);

    const key = await rebuildMachine(lab, `node-0${rebuilt}`);
    project.writeProgram(programOf("totem: { token: 4000 }"));
    failedWith(await project.up(), "[trust]", "not the one that was recorded", "machineId");
    const declared = `nodes: [{ host: "${hostsOf(rebuilt)[0]}", machineId: "second" }]`;
    project.writeProgram(programOf(declared));
    await withoutMissedGreeting(lab, async () => succeeded(await project.up([], long)));
    await assertNodes(lab, namesOf(1, 2, 3));
    const { connection } = (await project.outputs()) as { connection: { hostKeys: Record<string, string> } };
    assert.equal(connection.hostKeys[hostsOf(rebuilt)[0]!], key);
    assert.equal(await shell(lab, `node-0${rebuilt}`, "postconf -h smtpd_banner"), "$myhostname declared\n");

    // A node that is down during a change gets it from the next update.
    await stopNode(lab, `node-0${down}`);
    await waitUntilOffline(lab, `node-0${active}`, `node-0${down}`);
    project.writeProgram(programOf(`${declared}, totem: { token: 4000 }`));
    assert.match(succeeded(await project.up([], long)).output, /is down and may lack this change/);
    await startNode(lab, `node-0${down}`);
    await waitBooted(lab, [lab.nodes[down - 1]!]);
    succeeded(await project.up([], long));
    assert.match(await corosyncConf(lab, `node-0${down}`), /token: 4000/);
    nothingChanged(await project.up());
  });
}
