/** The steps of the manual that give nodes new addresses, and the repair of a cluster whose addresses went first. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { inNamespace, type Lab } from "../../../lab";
import { bridge } from "../../../lab/network";
import {
  cibText,
  configuredConnection,
  eventually,
  freshMachines,
  makeProject,
  nothingChanged,
  onEveryNode,
  oneSuite,
  succeeded,
  whereAre,
  type Project,
} from "../../../harness/cluster";
import { fenceAgent, installFenceAgent } from "../../../harness/cluster/fenceAgent";
import { oursIn } from "../../../harness/commands/command";
import {
  assertNodes,
  clusterProgram,
  long,
  namesOf,
  projectOf,
  shell,
  smtpAfterFencing,
  votes,
} from "../../../harness/formation/support";
import { takeCensus } from "../../../harness/mail/census";
import { judge, type SentMessage } from "../../../harness/mail/ledger";
import { startSender } from "../../../harness/mail/sender";
import { trustHostKey, useKnownHosts } from "../../../harness/examples/life";
import { REPO } from "../../../harness/places";

const suite = oneSuite("bookworm");

const subnet = "198.51.100";

function addSubnetToClient(lab: Lab): void {
  const [program = "", ...argv] = inNamespace(lab.namespace, ["ip", "address", "add", `${subnet}.1/24`, "dev", bridge]);
  execFileSync(program, argv);
}

const changeAddress = (lab: Lab, node: string, verb: "add" | "delete", address: string): Promise<string> =>
  shell(
    lab,
    node,
    `echo 1 >/proc/sys/net/ipv4/conf/all/promote_secondaries; ip address ${verb} ${address}/24 dev eth0`,
  );

const declaring = (hosts: string[]): string =>
  `nodes: [${hosts.map((host) => `{ host: "${host}", addresses: ["${host}"] }`).join(", ")}]`;

const check = async (project: Project): Promise<string> => (await oursIn(project, ["explain", "--check"])).stdout;

const awaitCheck = (project: Project, pattern: RegExp): Promise<boolean> =>
  eventually(
    `the check to say ${pattern.source}`,
    async () => {
      assert.match(await check(project), pattern);
      return true;
    },
    120,
  );

/** Runs the work while a client sends numbered mail, and asserts that no attempt failed. */
async function underMail(lab: Lab, run: string, work: () => Promise<unknown>): Promise<SentMessage[]> {
  const sender = startSender(lab, run);
  await work().catch(async (error: unknown) => {
    await sender.finish();
    throw error;
  });
  const messages = await sender.finish();
  console.log(`${run}: ${messages.length} messages`);
  assert.ok(messages.length > 0);
  assert.deepEqual(messages.filter(({ attempts }) => attempts.join() !== "accepted").slice(0, 5), []);
  return messages;
}

const pairProgram = `import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";

const config = new pulumi.Config();
const { connection } = new pacemaker.Cluster("mail", { packages: ["postfix"] });
const [ip, cidrNetmask] = [config.require("ip"), config.requireNumber("cidrNetmask")];
new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, waitForQuorum: false, gracePeriod: "10s" });
`;

async function renumberGuide(t: TestContext): Promise<void> {
  const lab = await freshMachines(t, suite, "installed", 2);
  const names = namesOf(1, 2);
  const project = await makeProject(t, lab, { program: { folder: join(REPO, "examples/from-scratch") } });
  writeFileSync(join(project.dir, "index.ts"), pairProgram);
  const { plain, secret } = configuredConnection(lab);
  await project.configure({ ...plain, ip: lab.floatingAddress }, secret);
  await useKnownHosts(project);
  const moveHost = (index: number, host: string): Promise<void> => {
    trustHostKey(project, host, lab.hostKeys[lab.hosts[index]!]!);
    return project.configure({ [`pacemaker:connection.hosts[${index}]`]: host });
  };
  succeeded(await project.up([], long));
  const file = join(project.dir, "index.ts");
  const program = readFileSync(file, "utf8");
  const declare = (hosts: string[]): void =>
    writeFileSync(file, program.replace('Cluster("mail", {', `$& ${declaring(hosts)},`));
  const hosts = [`${subnet}.11`, `${subnet}.12`];
  const moved = { ...lab, floatingAddress: `${subnet}.25` };
  const sent: SentMessage[] = [];

  await t.test(
    "new hosts alone are reported, and declared addresses move corosync without a failed message",
    async () => {
      addSubnetToClient(lab);
      for (const [index, name] of names.entries()) await changeAddress(lab, name, "add", hosts[index]!);
      const messages = await underMail(lab, "subnet", async () => {
        for (const [index, host] of hosts.entries()) await moveHost(index, host);
        const { output } = succeeded(await project.up([], long));
        assert.match(output, /no longer names: 192\.0\.2\.11 on node-01, 192\.0\.2\.12 on node-02/);
        assert.ok(output.includes(declaring(hosts)), output);
        assert.match(await check(project), /WARNING - .*no longer names/);
        declare(hosts);
        assert.doesNotMatch(succeeded(await project.up([], long)).output, /no longer names|pcs host auth/);
      });
      sent.push(...messages);
    },
  );

  await t.test("the address follows, and the former subnet goes without a failed message", async () => {
    await project.configure({ ip: moved.floatingAddress });
    succeeded(await project.up([], long));
    const messages = await underMail(moved, "removal", async () => {
      for (const [index, name] of names.entries()) await changeAddress(lab, name, "delete", lab.hosts[index]!);
      assert.equal((await shell(lab, "node-01", "pcs status pcsd")).match(/Online/g)?.length, 2);
      await awaitCheck(project, /^PACEMAKER OK/);
      await assertNodes(lab, names);
    });
    sent.push(...messages);
  });

  await t.test("a holder whose address went first rejoins without a failed message", async () => {
    const holder = (await whereAre(lab, ["smtp_ip"]))!;
    const index = names.indexOf(holder);
    const [former, next] = [hosts[index]!, `${subnet}.32`];
    const messages = await underMail(moved, "repair", async () => {
      await changeAddress(lab, holder, "add", next);
      await changeAddress(lab, holder, "delete", former);
      await eventually("a split", async () => /Nodes:\s+1/.test(await votes(lab, holder)) || undefined);
      await moveHost(index, next);
      declare(hosts.with(index, next));
      succeeded(await project.up([], long));
      await awaitCheck(project, /^PACEMAKER OK/);
    });
    await assertNodes(lab, names);
    assert.doesNotMatch(await cibText(lab), /maintenance/);
    assert.deepEqual(judge([...sent, ...messages], await takeCensus(lab, "smtp_service")).wrong, []);
  });
}

/** The lab's fence agent switches a node off by ssh, so its plugs stay in the first subnet, as BMCs would. */
const fencedProgram = (lab: Lab, hosts: string[], inputs = ""): string =>
  clusterProgram(
    hosts,
    inputs,
    `const fencing = new pacemaker.StonithDevice("power", {
      connection: cluster.connection,
      agent: "${fenceAgent.name}",
      options: { switch: "lab", password: "${fenceAgent.password}" },
      hosts: ${JSON.stringify(Object.fromEntries(lab.nodes.map(({ name }, n) => [name, lab.hosts[n]])))},
    });` + smtpAfterFencing(),
  );

async function renumberFenced(t: TestContext): Promise<void> {
  const lab = await freshMachines(t, suite, "installed", 3);
  const names = namesOf(1, 2, 3);
  await installFenceAgent(lab);
  const project = await projectOf(t, lab, fencedProgram(lab, lab.hosts));
  succeeded(await project.up([], long));
  const hosts = [11, 12, 13].map((number) => `${subnet}.${number}`);
  const change = async (all: string[], declared = all): Promise<string> => {
    project.writeProgram(fencedProgram(lab, all, declaring(declared)));
    const { output } = succeeded(await project.up([], long));
    await assertNodes(lab, names);
    assert.doesNotMatch(await cibText(lab), /maintenance/);
    return output;
  };

  await t.test("corosync moves to another subnet without a failed message", async () => {
    addSubnetToClient(lab);
    for (const [index, name] of names.entries()) await changeAddress(lab, name, "add", hosts[index]!);
    await underMail(lab, "fenced", () => change(hosts));
  });

  await t.test(
    "without quorum anywhere, an unchanged update and the check name the cause, and their advice works",
    async () => {
      // Only ssh moves here, which is no fault, because the program names corosync's addresses.
      const apart = lab.hosts.map((host, index) => ({ host, addresses: [hosts[index]] }));
      project.writeProgram(fencedProgram(lab, lab.hosts, `nodes: ${JSON.stringify(apart)}`));
      assert.doesNotMatch(succeeded(await project.up([], long)).output, /corosync (still )?uses/);
      // Two nodes that kept their addresses for a moment longer would fence the third.
      await shell(lab, "node-01", "crm_attribute --name stonith-enabled --update false");
      await onEveryNode(lab, `ip address flush dev eth0 to ${subnet}.0/24`);
      for (const name of names)
        await eventually("the loss of quorum", async () => /Quorate:\s+No/.test(await votes(lab, name)) || undefined);
      await onEveryNode(lab, "crm_attribute --name stonith-enabled --delete");
      const { output } = nothingChanged(await project.up());
      assert.match(output, /its machine lacks: 198\.51\.100\.11 on node-01, /);
      assert.ok(output.includes(declaring(lab.hosts)), output);
      await awaitCheck(project, /CRITICAL - corosync uses an address that its machine lacks/);
      assert.match((await oursIn(project, ["explain"])).stdout, /machine\s+lacks/);
      await change(lab.hosts);
      await awaitCheck(project, /takes mail/);
    },
  );
}

test(`the guide's relay is renumbered (${suite})`, renumberGuide);
test(`a fenced cluster of three is renumbered (${suite})`, renumberFenced);
