import assert from "node:assert/strict";
import { test } from "node:test";
import { execOnNode, stopNode, waitMissed } from "../../lab";
import {
  eventually,
  failedWith,
  makeProject,
  oneSuite,
  onLab,
  onNode,
  smtpStack,
  statuses,
  succeeded,
} from "../../harness/cluster";
import { remoteCommands } from "../../harness/life/commands";
import { noWaitTimedOut, recordConnectionAttempts } from "./life/waits";

onLab(oneSuite("trixie"), "a cluster with nodes down", (lab) => {
  test("up succeeds with the first host down, and refresh, destroy and up fail without quorum", async (t) => {
    const [first = "", second = "", third = ""] = lab().nodes.map(({ name }) => name);
    await stopNode(lab(), first);
    await waitMissed(lab(), first);
    const project = await makeProject(t, lab(), { program: smtpStack.program, ownProcesses: true });
    const attemptsTo = recordConnectionAttempts(project);
    const up = succeeded(await project.up());
    noWaitTimedOut(up);
    // The failure is remembered for a minute, so that not every command waits for the host that is down.
    const attempts = attemptsTo(lab().hosts[0]!, 22);
    const allowed = 1 + Math.floor(up.seconds / 60);
    assert.ok(attempts >= 1 && attempts <= allowed, `${attempts} attempts`);
    await smtpStack.serves(lab(), third);
    assert.match(up.output, new RegExp(`smtp_service: .*disabled on ${first}: offline`));

    await stopNode(lab(), second);
    await eventually("the loss of quorum", async () => {
      const asked = await execOnNode(lab(), third, ["crm_node", "--quorum"]);
      return asked.stdout.trim() === "0" ? true : undefined;
    });
    project.env.PACEMAKER_DEBUG = "1";
    for (const run of [
      () => project.refresh(),
      () => project.destroy(),
      () => {
        project.writeProgram(smtpStack.program.replace("cidrNetmask }", 'cidrNetmask, monitorInterval: "20s" }'));
        return project.up();
      },
    ]) {
      const outcome = failedWith(
        await run(),
        `${third} (192.0.2.13:22) is not in the quorate partition: its partition has no quorum. See `,
        "192.0.2.11:22: ",
        "192.0.2.12:22: ",
      );
      // Each handler reads the status a few times. Waiting for quorum would read it every 100 ms for 30 s.
      const reads = remoteCommands(outcome).filter((command) => command.includes("crm_mon"));
      assert.ok(reads.length >= 1 && reads.length <= 30, outcome.output);
    }
    delete project.env.PACEMAKER_DEBUG;
    // The refusal applies with every no-quorum-policy, because changes are lost when the other nodes rejoin.
    await onNode(lab(), third, "crm_attribute", "--name", "no-quorum-policy", "--update", "ignore");
    failedWith(await project.refresh(), "its partition has no quorum, but keeps running (no-quorum-policy=ignore): ");
    const names = (await project.resources()).map(({ type }) => type);
    assert.equal(
      names.filter((type) => type.startsWith("pulumi-nodejs:")).length,
      3,
      "a resource was removed from the state",
    );
    assert.ok((await statuses(lab(), third)).has("smtp_service"));
  });
});
