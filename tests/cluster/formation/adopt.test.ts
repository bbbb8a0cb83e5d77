import assert from "node:assert/strict";
import { test } from "node:test";
import { adoptInto, configure, newProject } from "../commands/adoptedProject";
import { failedWith, freshMachines, nothingChanged, onEveryNode, succeeded, suitesOr } from "../harness";
import { oursIn } from "../postfix/command";
import { assertNodes, clusterProgram, hostsOf, long, namesOf, projectOf, shell } from "./support";

for (const suite of suitesOr("trixie"))
  test(`a cluster that was made with pcs is adopted without a restart, and outlives a destroy (${suite})`, async (t) => {
    const machines = await freshMachines(t, suite, "installed", 3);
    const lab = { ...machines, nodes: machines.nodes.slice(0, 2), hosts: hostsOf(1, 2) };
    await onEveryNode(lab, "pcs cluster destroy --force; echo hacluster:by-hand | chpasswd");
    const nodes = "node-01 addr=192.0.2.11 node-02 addr=192.0.2.12";
    await shell(lab, "node-01", `pcs host auth ${nodes} -u hacluster -p by-hand`);
    await shell(lab, "node-01", `pcs cluster setup mail ${nodes} totem token=4000 --start`);
    await shell(lab, "node-01", "until pcs status | grep -q 'Online: . node-01 node-02'; do sleep 1; done");
    await shell(lab, "node-01", "pcs property set stonith-enabled=false; pcs resource create job systemd:cron --wait");
    await onEveryNode(lab, "systemctl disable cron");
    const daemons = () =>
      onEveryNode(lab, "pidof corosync pacemakerd; md5sum /etc/corosync/*.conf /etc/corosync/authkey /etc/shadow");
    const before = await daemons();

    const other = await projectOf(t, lab, clusterProgram(hostsOf(1, 2), "totem: { token: 5000 }"));
    failedWith(await other.up(), "totem.token is 4000 instead of 5000", "pacemaker does not start at boot");
    other.writeProgram(clusterProgram(hostsOf(1), 'adopt: "update"'));
    failedWith(await other.up(), "also has the node node-02");

    const project = await newProject(t, lab);
    const { program, stderr } = await adoptInto(project, ["--cluster"]);
    assert.doesNotMatch(stderr, /refused/);
    assert.match(program, /new pacemaker.Cluster\("mail", \{[^]*token: 4000[^]*startOnBoot: false/);
    assert.match(program, /SystemdResource\("job", \{\s+connection: cluster.connection/);
    await configure(project, program);
    assert.match(succeeded(await project.preview()).output, /will take over the existing cluster/);
    succeeded(await project.up());
    assert.deepEqual(await daemons(), before);
    nothingChanged(await project.up(["--refresh"]));
    for (const command of ["status", "preview", "lint"]) {
      const { stdout, stderr } = await oursIn(project, [command]);
      assert.doesNotMatch(stdout + stderr, /pulumi-setup|pulumi-cluster-marks|Error|could not/);
    }

    await project.configure({
      "pacemaker:connection.hosts[2]": "192.0.2.13",
      'pacemaker:connection.hostKeys["192.0.2.13"]': lab.hostKeys["192.0.2.13"]!,
    });
    assert.match(succeeded(await project.up([], long)).output, /no resource-stickiness is set/);
    await assertNodes(machines, namesOf(1, 2, 3));
    assert.equal(
      await shell(machines, "node-03", "systemctl is-enabled cron pacemaker || true"),
      "disabled\ndisabled\n",
    );

    await shell(lab, "node-01", "pcs resource delete job");
    assert.match(succeeded(await project.destroy()).output, /this resource did not create it/);
    await assertNodes(machines, namesOf(1, 2, 3));
  });
