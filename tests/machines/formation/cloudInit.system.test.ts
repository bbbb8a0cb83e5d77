/** Surveys machines that have a stub of cloud-init. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { waitForCloudInit } from "../../../provider/src/machines/setup/scripts";
import { isDownError } from "../../../provider/src/pacemaker/nodes/reach";
import { PacemakerError } from "../../../provider/src/common/errors";
import { Reporter } from "../../../provider/src/common/reporter";
import { findBlockingFailure } from "../../../provider/src/machines/formation/survey";
import { LocalMachine, surveyOf } from "./packages/localMachine";

const status = (text: string, code = 0): string => `echo "status: ${text}"; exit ${code}`;
const noStatus = `echo "invalid choice: 'status'" >&2; exit 2`;
const stageLeft = 'test "$1" = list-jobs && echo "142 cloud-final.service start waiting"';
const stageFailed = 'test "$1" = is-failed';

function machineWith(t: TestContext, cloudInit: string, systemctl = "exit 1"): LocalMachine {
  const machine = new LocalMachine(t);
  machine.stub("cloud-init", cloudInit);
  machine.stub("systemctl", systemctl);
  return machine;
}

const cases: [title: string, outcome: "ready" | "running" | "failed", cloudInit: string, systemctl?: string][] = [
  ["is done", "ready", status("done")],
  ["is done with warnings", "ready", status("done", 2)],
  ["is disabled", "ready", status("disabled")],
  ["will never run", "ready", status("not run")],
  ["has no status command and no stage left", "ready", noStatus],
  ["runs", "running", status("running")],
  ["runs with warnings", "running", status("degraded running", 2)],
  ["has not started yet", "running", status("not started"), stageLeft],
  ["has an error and a stage left", "running", status("error", 1), stageLeft],
  ["has no status command and a stage left", "running", noStatus, stageLeft],
  ["has ended with an error", "failed", status("error", 1)],
  ["was killed", "failed", status("running"), stageFailed],
];
for (const [title, outcome, cloudInit, systemctl] of cases)
  test(`a preview takes a cloud-init that ${title} as ${outcome}`, async (t) => {
    const messages: string[] = [];
    const survey = await surveyOf([machineWith(t, cloudInit, systemctl)], { isForChange: true, messages });
    const failure = findBlockingFailure(survey);
    assert.equal(survey.machines.size, outcome === "running" ? 0 : 1, failure?.message);
    // A preview only warns of this kind of failure.
    assert.equal(isDownError(failure), outcome === "running");
    assert.match(messages.join(), outcome === "failed" ? /cloud-init has failed on 10\.0\.0\.1,/ : /^$/);
  });

test("an update waits for cloud-init, and then sees the host name that it has set", async (t) => {
  const machine = machineWith(t, "");
  machine.stub(
    "cloud-init",
    `cd ${machine.folder}; if [ -e asked ]; then echo mail-1 >host-name; ${status("done")}; fi; : >asked; ${status("running")}`,
  );
  const { machines } = await surveyOf([machine], { isForChange: true, waitsForBoot: true });
  assert.equal(machines.get(machine.address)?.facts.hostName, "mail-1");
});

test("the wait outlasts a reboot", async (t) => {
  const { address, label, exec } = machineWith(t, status("done"));
  const failures = [new PacemakerError("connect", "connection refused")];
  const rebooting = (argv: readonly string[]) => (failures.length > 0 ? Promise.reject(failures.pop()!) : exec(argv));
  assert.equal(await waitForCloudInit(new Reporter(), { address, label, exec: rebooting }, 60), true);
});

test("the wait has a limit", async (t) => {
  await assert.rejects(waitForCloudInit(new Reporter(), machineWith(t, status("running")), 0.001), {
    kind: "timeout",
    message: /^10\.0\.0\.1: cloud-init did not finish within 0\.001 s.*"cloud-init status --long"/,
  });
});

test("timeoutFactor scales the wait and the limit in the script, each once", async (t) => {
  const machine = machineWith(t, "");
  // This stub reports a running cloud-init only if the script has given it the scaled limit.
  machine.stub("timeout", `[ "$1" = 50 ] && ${status("running")}`);
  const { address, label, exec } = machine;
  await assert.rejects(waitForCloudInit(new Reporter(), { address, label, exec, timeoutFactor: 2.5 }, 0.0004), {
    kind: "timeout",
    message: /did not finish within 0\.001 s.*raise timeoutFactor/,
  });
});

test("a running cloud-init holds up neither a refresh nor the change of a configured node", async (t) => {
  const machine = machineWith(t, status("running"));
  assert.equal((await surveyOf([machine])).machines.size, 1);
  machine.runCorosync({ isConfigured: true });
  assert.equal((await surveyOf([machine], { isForChange: true })).machines.size, 1);
});
