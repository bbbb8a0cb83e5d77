/** Kills the engine and the provider in the middle of a run. soak/scenarios/interruptions.test.ts does so at every step. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { inNamespace, type Lab } from "../../../lab";
import {
  configuration,
  during,
  eventually,
  makeProject,
  oneSuite,
  onEveryNode,
  onLab,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import {
  changesIn,
  family,
  interrupted,
  killCli,
  slowStop,
  type Interruption,
  type Step,
} from "../../../harness/life/interrupt";
import { misordered, Operations } from "../../../harness/life/operations";
import { address, group, makeUnit, programOf, service } from "../../../harness/life/programs";

const web = { group: "web" };
const members = ["web_ip", "web_service"];
const program = programOf(address("web_ip", 31, web), service("web_service", "life-one", web), group("web", members));

/** The processes that the CLI has started to run our provider. */
function providersOf(cli: number): number[] {
  return family(cli)
    .filter(({ argv }) => argv.some((word) => /dynamic-provider|resource-pulumi-nodejs/.test(word)))
    .map(({ pid }) => pid);
}

const connections = ["ss", "-Htnp", "state", "established", "dport = :22"];

/** Waits until the provider's processes, its connections, and its processes and files on the nodes are gone. */
async function nothingIsLeft(lab: Lab, providers: number[]): Promise<void> {
  await eventually("the provider to end", () => providers.every((pid) => family(pid).length === 0) || undefined);
  const [ss = "", ...args] = inNamespace(lab.namespace, connections);
  assert.equal(execFileSync(ss, args, { encoding: "utf8" }), "");
  await eventually("what it ran on the nodes to end", async () => {
    const found = await onEveryNode(
      lab,
      "ls -d /tmp/pacemaker-* /tmp/tmp.*/new.xml 2>/dev/null || true; pgrep -f '[r]unner.py' || true",
    );
    return Object.values(found).every((text) => text === "") || undefined;
  });
}

/** A start creates /run/life-starts, and does not finish while /run/life-hold exists. */
const heldStart = "ExecStartPre=/bin/sh -c 'touch /run/life-starts; while [ -e /run/life-hold ]; do sleep 0.1; done'";

onLab(oneSuite("bookworm"), "a killed run", (lab) => {
  test("leaves no process or file behind, and the next run completes the work", async (t) => {
    const before = await configuration(lab());
    const removeFlags = () => onEveryNode(lab(), "rm -f /run/unit-stops /run/life-starts /run/life-hold");
    await makeUnit(t, lab(), "life-one", [slowStop, heldStart]);
    t.after(removeFlags);
    await removeFlags();
    await onEveryNode(lab(), "systemctl enable --now --quiet life-one; rm /run/life-starts; touch /run/life-hold");
    const project = await makeProject(t, lab(), { program, ownProcesses: true });
    const operations = await Operations.watch(lab());

    let cli = 0;
    const checkAndUnlock = async (providers: number[]) => {
      assert.equal(providers.length, 2, "the script, and its node");
      await nothingIsLeft(lab(), providers);
      succeeded(await project.pulumi(["cancel", "--yes", "--stack", "test"]));
    };
    const kill = async (victim: Interruption, verb: "up" | "destroy", step: Step) => {
      let providers: number[] = [];
      const { hits } = await interrupted(
        lab(),
        victim,
        await changesIn(lab()),
        (now) => {
          if (now === step) providers = providersOf(cli);
          return now === step;
        },
        (onStart) => project[verb]([], { onStart: (pid) => onStart((cli = pid)) }),
      );
      assert.deepEqual(hits, [step]);
      if (victim === "CLI") await checkAndUnlock(providers);
    };

    await kill("CLI", "up", "stopping");

    const waiting = project.up([], { onStart: (pid) => (cli = pid) });
    await during(waiting, "the service starts", async () => {
      const found = await onEveryNode(lab(), "ls /run/life-starts 2>/dev/null || true");
      return Object.values(found).some((one) => one !== "") || undefined;
    });
    const providers = providersOf(cli);
    assert.ok(killCli(cli));
    await waiting;
    await checkAndUnlock(providers);
    await removeFlags();

    succeeded(await project.up());
    await whereAre(lab(), members);
    assert.doesNotMatch(await configuration(lab()), /pulumi-|target-role/);

    await kill("provider", "destroy", "change 1");
    await kill("CLI", "destroy", "staging");
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), before);
    assert.deepEqual(misordered(await operations.all(), "web_ip", "web_service"), []);
  });
});
