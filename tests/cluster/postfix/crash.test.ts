/** `reportCrashes` for Postfix. The monitor runs once an hour, so only a report can make Pacemaker recover the service. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { Lab } from "../../../lab";
import {
  eventually,
  failedWith,
  hotUnits,
  labConnection,
  makeProject,
  nothingChanged,
  onEveryNode,
  onLab,
  onNode,
  Prober,
  servesHot,
  smtpStack,
  succeeded,
  suitesOr,
} from "../harness";
import { everywhere, filesOnNodes, hasReportedFailure, installed, watchReports } from "../harness/crashReport";

const program = (service: object, standby = "cold") => `
const common = { connection, group: "smtp-stack" };
const address = new pacemaker.FloatingIp("smtp_ip", { ...common, ip, cidrNetmask });
const service = new pacemaker.SystemdResource("smtp_service", {
  ...common, unit: "postfix", followWrapper: true, monitorInterval: "3600s", standby: "${standby}", ...${JSON.stringify(service)},
});
new pacemaker.ResourceGroup("smtp-stack", {
  connection, members: [address.resourceId, service.resourceId], standby: "${standby}",
});`;

const masterOn = async (lab: Lab, node: string) =>
  (await onNode(lab, node, "cat", "/var/spool/postfix/pid/master.pid")).trim();

/** Kills the master while a session is open, and waits for the next greeting. */
async function crash(t: TestContext, lab: Lab, node: string) {
  const loggedReports = await watchReports(lab);
  const prober = Prober.every(lab, 20);
  t.after(() => prober.stop());
  await prober.answered();
  const master = await masterOn(lab, node);
  const script = `exec 3<>/dev/tcp/127.0.0.1/25; read -r _ <&3; kill -KILL ${master}; cat <&3 || true`;
  await onNode(lab, node, "bash", "-ec", script);
  const { banner } = await prober.answered(undefined, 60);
  await prober.stop();
  t.diagnostic(`a killed master: ${prober.outage().toFixed(2)} s of outage`);
  assert.ok(await hasReportedFailure(lab, "smtp_service"));
  assert.equal(await loggedReports(node), 1);
  return banner;
}

/** Moves the service by a standby of its node, which must not count as a failure. Its outage is printed for comparison. */
async function move(t: TestContext, lab: Lab, node: string) {
  const loggedReports = await watchReports(lab);
  const prober = Prober.every(lab, 20);
  t.after(() => prober.stop());
  await prober.answered();
  await onNode(lab, node, "pcs", "node", "standby", node, "--wait");
  await prober.answered();
  await prober.stop();
  t.diagnostic(`a planned move: ${prober.outage().toFixed(2)} s of outage`);
  await onNode(lab, node, "pcs", "node", "unstandby", node, "--wait");
  assert.equal(await loggedReports(node), 0);
}

for (const suite of suitesOr("bookworm"))
  onLab(suite, "reportCrashes in cold standby", (lab) => {
    test("is turned on without a restart, reports a killed master, and is turned off", async (t) => {
      const unit = hotUnits[suite];
      const dropIn = `/etc/systemd/system/${unit}.service.d/pulumi-pacemaker-smtp_service.conf`;
      const project = await makeProject(t, lab(), { program: program({}) });
      succeeded(await project.up());
      const node = await smtpStack.serves(lab());
      const master = await masterOn(lab(), node);

      const operator = { ...labConnection(lab()), user: "operator" };
      project.writeProgram(program({ reportCrashes: true, connection: operator }));
      failedWith(
        await project.preview(),
        "smtp_service: reportCrashes writes to /etc/systemd/system on every node, which needs root.",
        "NOPASSWD: /usr/bin/python3 -I -",
      );

      // Only Debian 12 needs a reload.
      const reloads = suite === "bookworm";
      if (reloads) {
        project.writeProgram(program({ reportCrashes: true, maxDisruption: "none" }));
        failedWith(await project.preview(), `smtp_service reloads on ${node}`);
      }

      project.writeProgram(program({ reportCrashes: true, maxDisruption: "reload" }));
      const { output } = succeeded(await project.preview());
      const install = `will install ${dropIn} and its script on node-01, node-02, node-03`;
      assert.ok(output.includes(install), output);
      assert.equal(output.includes(`will reload ${unit}.service on ${node},`), reloads, output);
      assert.deepEqual(await filesOnNodes(lab(), "postfix*"), everywhere(lab(), ""));
      succeeded(await project.up());
      const files = everywhere(lab(), installed("smtp_service", unit));
      assert.deepEqual(await filesOnNodes(lab(), "postfix*"), files);
      const show = ["systemctl", "show", "--value", "-p", "MainPID", unit];
      assert.equal(await onNode(lab(), node, ...show), `${master}\n`);
      nothingChanged(await project.up(["--expect-no-changes"]));

      await move(t, lab(), node);
      await crash(t, lab(), await smtpStack.serves(lab()));

      await onNode(lab(), "node-02", "rm", dropIn);
      assert.match(
        succeeded(await project.refresh()).output,
        /reportCrashes is not as declared on node-02: \S+\.conf is not there/,
      );
      succeeded(await project.up());
      assert.deepEqual(await filesOnNodes(lab(), "postfix*"), files);

      project.writeProgram(program({ reportCrashes: false }));
      const removal = succeeded(await project.preview()).output;
      assert.ok(removal.includes(`will remove ${dropIn} and its`), removal);
      succeeded(await project.up());
      assert.deepEqual(await filesOnNodes(lab(), "postfix*"), everywhere(lab(), ""));
      assert.deepEqual(
        await onEveryNode(lab(), `systemctl show --value -p ExecStopPost ${unit} | tr -d '\\n'`),
        everywhere(lab(), ""),
      );
    });
  });

for (const suite of suitesOr("trixie"))
  onLab(suite, "reportCrashes in hot standby", (lab) => {
    test("is in effect from the first start, moves the address, and is removed by a destroy", async (t) => {
      const service = { reportCrashes: true, meta: { "migration-threshold": 1 } };
      const project = await makeProject(t, lab(), { program: program(service, "hot") });
      succeeded(await project.up());
      const activeNode = () => eventually("Postfix on all nodes", () => servesHot(lab()));
      await move(t, lab(), await activeNode());
      const node = await activeNode();
      nothingChanged(await project.refresh(["--expect-no-changes"]));

      assert.doesNotMatch(await crash(t, lab(), node), new RegExp(node));

      succeeded(await project.destroy());
      assert.deepEqual(await filesOnNodes(lab(), "postfix*"), everywhere(lab(), ""));
    });
  });
