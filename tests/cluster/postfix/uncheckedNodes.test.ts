/** A node that lacks the health check's agent is a last resort, is reported, and gets the agent with the next update. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { labDown, labUp, type Lab } from "../../../lab";
import {
  banner,
  eventually,
  hotUnits,
  labConnection,
  makeProject,
  oneSuite,
  succeeded,
} from "../../../harness/cluster";
import { watchReports } from "../../../harness/cluster/crashReport";
import { testLabName } from "../../../harness/cluster/labs";
import { installPackage } from "../../../harness/cluster/packages";
import { checkLine } from "../../../harness/commands/command";
import {
  addressLeaves,
  addressNode,
  blockCheck,
  checkGivesUp,
  everywhere,
  fastestCheck,
  hangPostfix,
  installedFiles,
  masters,
  program,
  sh,
  unblockCheck,
  waitForResults,
} from "../../../harness/postfix/stack";

const suite = oneSuite("trixie");
const remote = "node-03";

const warning = (node: string) =>
  `1 PACEMAKER WARNING - ${node} lacks the agent of smtp_check, so a hang of smtp_service goes unnoticed there: ` +
  `list the node in connection.hosts, and run "pulumi up --refresh"`;

/** How often a controller has been told to forget the check's history. */
async function historyRemovals(lab: Lab): Promise<number> {
  const count = `grep -c 'Notifying .* that smtp_check was deleted' /var/log/pacemaker/pacemaker.log || true`;
  return Number(await sh(lab, "node-01", count)) + Number(await sh(lab, "node-02", count));
}

test(`nodes without the health check (${suite})`, async (t) => {
  // A lab with a remote node cannot be reset.
  const name = testLabName("machines");
  await labDown(name);
  t.after(() => labDown(name));
  const lab = await labUp({ suite, name }, console.log);
  const pcs = (command: string) => sh(lab, "node-01", `pcs ${command}; crm_resource --wait`);
  const isOk = async (node: string) =>
    assert.equal(await checkLine(lab), `0 PACEMAKER OK - ${lab.floatingAddress} takes mail on ${node}, with a standby`);
  await pcs(`cluster node remove ${remote} --force`);
  await installPackage(lab, remote, "pacemaker-remote", "systemctl disable --now pacemaker_remote corosync postfix");

  const allHosts = labConnection(lab);
  const hosts = lab.hosts.slice(0, 2);
  const hostKeys = Object.fromEntries(hosts.map((host) => [host, lab.hostKeys[host]!]));
  const project = await makeProject(t, lab, {
    program: program({ healthCheck: fastestCheck }),
    connection: { ...allHosts, hosts, hostKeys },
  });
  await pcs("resource defaults update resource-stickiness=1");
  succeeded(await project.up());
  if ((await addressNode(lab)) !== "node-01") await pcs("resource move smtp-stack node-01");

  await t.test("a reinstalled node is no better than one whose check fails, and is the last resort", async () => {
    await sh(
      lab,
      "node-02",
      "pcs cluster stop --force; rm -r /usr/lib/ocf/*/pulumi-pacemaker /etc/systemd/system/postfix*.d",
    );
    await pcs("constraint location add wish smtp-stack node-02 1000");
    await sh(lab, "node-02", "pcs cluster start --wait");
    await sh(lab, "node-01", "crm_resource --wait");
    assert.equal(await addressNode(lab), "node-01");

    const before = await masters(lab);
    await sh(lab, "node-01", blockCheck);
    await checkGivesUp(lab, "node-01");
    await sh(lab, "node-01", unblockCheck);
    assert.deepEqual(await masters(lab), before);

    await pcs("node standby node-01");
    assert.equal(await addressNode(lab), "node-02");
    await pcs("node unstandby node-01");
    assert.equal(await addressNode(lab), "node-01");
  });

  await t.test("up --refresh installs the agent and the drop-in again", async () => {
    assert.equal(await checkLine(lab), warning("node-02"));
    // The preference for node-02 takes effect once that node has the agent.
    assert.match(
      succeeded(await project.preview(["--refresh"])).output,
      /move smtp_ip and smtp_service from node-01 to node-02/,
    );
    await pcs("constraint delete wish");
    succeeded(await project.up(["--refresh"]));
    const files = await installedFiles(lab);
    assert.match(files["node-02"]!, /resource\.d\/pulumi-pacemaker\/smtp_check\n.*smtp_service\.conf/s);
    await isOk("node-01");
  });

  await t.test("a remote node gets them in the run that lists it, and until then that run says why not", async () => {
    await pcs(`cluster node add-remote ${remote} ${lab.hosts[2]}`);
    assert.equal(await addressNode(lab), "node-01");
    assert.equal(await checkLine(lab), warning(remote));
    const { output } = succeeded(await project.up(["--refresh"]));
    assert.ok(output.includes(`its files cannot be installed on ${remote}: not among connection.hosts`), output);

    const [before, removedBefore] = [await masters(lab), await historyRemovals(lab)];
    project.useConnection(allHosts);
    assert.match(succeeded(await project.preview()).output, /will install \d+ files of this package on node-03\./);
    succeeded(await project.up(["--refresh"]));
    assert.match((await installedFiles(lab))[remote]!, /pulumi-pacemaker\/smtp_check\n.*smtp_service\.conf/s);
    // If the check's history is deleted again while the check starts on the remote node, Pacemaker records a failed
    // start on the cluster node that holds the remote connection.
    assert.equal((await historyRemovals(lab)) - removedBefore, 1);
    assert.deepEqual(await masters(lab), before);
    await isOk("node-01");
  });

  await t.test("the remote node is a standby although the other standby has failed the check", async () => {
    await sh(lab, "node-02", "attrd_updater --name smtp_check --update banned; crm_resource --wait");
    await isOk("node-01");
    await sh(lab, "node-02", "attrd_updater --name smtp_check --delete");
  });

  await t.test("a stack on the remote node has a standby, and its crash and its hang are noticed", async () => {
    await pcs(`constraint location add wish smtp-stack ${remote} 1000`);
    await waitForResults(lab, { [remote]: "passed" });
    await isOk(remote);
    const loggedReports = await watchReports(lab);
    await sh(lab, remote, `systemctl kill --signal=KILL ${hotUnits[suite]}`);
    await eventually("the report of the crash", async () => (await loggedReports(remote)) === 1 || undefined);
    await banner(lab, 60);
    await sh(lab, "node-01", "crm_resource --wait");
    await hangPostfix(lab, remote);
    await waitForResults(lab, { [remote]: "banned", [await addressLeaves(lab, remote)]: "passed" });
    await pcs("constraint delete wish");
  });

  await t.test("a destroy removes the files from every node", async () => {
    succeeded(await project.destroy());
    assert.deepEqual(await installedFiles(lab), everywhere(lab, ""));
  });
});
