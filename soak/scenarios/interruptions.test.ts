import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { Lab } from "../../lab";
import { configuration, makeProject, oneSuite, onEveryNode, onLab, succeeded, whereAre } from "../../harness/cluster";
import { changesIn, interrupted, slowStop, type Interruption, type Step } from "../../harness/life/interrupt";
import { misordered, Operations } from "../../harness/life/operations";
import { address, group, makeUnit, programOf, service } from "../../harness/life/programs";

const web = { group: "web" };
const members = ["web_ip", "web_service"];
const program = (unit: string, last: number) =>
  programOf(address("web_ip", last, web), service("web_service", unit, web), group("web", members));

/** The command and the program of each phase of a stack's lifecycle. */
const lifecycle = {
  create: { verb: "up", program: program("life-one", 31) },
  update: { verb: "up", program: program("life-two", 32) },
  delete: { verb: "destroy", program: program("life-two", 32) },
} as const;
type Phase = keyof typeof lifecycle;
const phases = Object.keys(lifecycle) as Phase[];

/** For each phase of an uninterrupted run: the number of CIB changes, and the resulting configuration. */
const reference = new Map<Phase, { changes: number; outcome: string }>();

const units = ["life-one", "life-two"];

async function makeUnits(test: TestContext, lab: Lab): Promise<void> {
  for (const name of units) await makeUnit(test, lab, name, [slowStop]);
  await enableUnits(lab);
}

/** Enables and starts the units, as an installation does. */
async function enableUnits(lab: Lab): Promise<void> {
  await onEveryNode(lab, `systemctl enable --now --quiet ${units.join(" ")}`);
}

/**
 * Whether every step must be interrupted, which takes several lifecycles. Otherwise one lifecycle is enough.
 * PACEMAKER_EVERY_STEP=1 requires it for every kind of interruption.
 */
function hitsEvery(how: Interruption): boolean {
  return how === "provider" || process.env.PACEMAKER_EVERY_STEP === "1";
}

onLab(oneSuite("bookworm"), "interrupted runs", (lab) => {
  test("an uninterrupted run gives the reference", async (t) => {
    await makeUnits(t, lab());
    const project = await makeProject(t, lab(), { program: "" });
    for (const phase of phases) {
      project.writeProgram(lifecycle[phase].program);
      const since = await changesIn(lab());
      succeeded(await project[lifecycle[phase].verb]());
      const changes = (await changesIn(lab())) - since;
      t.diagnostic(`${phase}: ${changes} changes`);
      reference.set(phase, { changes, outcome: await configuration(lab()) });
    }
  });

  for (const how of ["provider", "CLI", "connection"] as Interruption[])
    test(`the ${how} ends at ${hitsEvery(how) ? "each step" : "some steps"} of create, update and delete: the next run resumes`, async (t) => {
      await makeUnits(t, lab());
      const project = await makeProject(t, lab(), { program: "" });
      const operations = await Operations.watch(lab());
      const remaining = new Map(phases.map((phase) => [phase, stepsOf(phase)]));

      /** Repeats a phase until it succeeds, and interrupts it at each step that has not been interrupted yet. */
      const runUntilDone = async (phase: Phase): Promise<void> => {
        const { verb } = lifecycle[phase];
        const steps = remaining.get(phase)!;
        const since = await changesIn(lab());
        project.writeProgram(lifecycle[phase].program);
        for (let count = 1; ; count += 1) {
          const { outcome, hits } = await interrupted(
            lab(),
            how,
            since,
            (step) => steps.has(step),
            (onStart) => project[verb]([], { onStart }),
          );
          for (const step of hits) steps.delete(step);
          t.diagnostic(
            `${phase}: code ${outcome.code}, ${outcome.seconds.toFixed(1)} s, interrupted at ${hits.join(", ") || "nothing"}`,
          );
          if (hits.length === 0) {
            succeeded(outcome);
            const changes = (await changesIn(lab())) - since;
            // Concurrent changes are batched, so this run may have fewer steps than the reference.
            if (count === 1) for (const step of changesAfter(changes)) steps.delete(step);
            return;
          }
          if (how === "CLI") {
            // A killed CLI leaves its lock, and its orphaned provider finishes the pending calls.
            const cancel = ["cancel", "--yes", "--stack", "test"];
            succeeded(await project.pulumi(cancel));
            succeeded(await project[verb]());
            return;
          }
          assert.ok(count < 20, outcome.output);
        }
      };

      // A step needs another lifecycle if it closely follows the previous one, or if an orphaned provider has run it.
      const most = hitsEvery(how) ? 9 : 1;
      for (let cycle = 1; cycle <= most; cycle += 1) {
        for (const phase of phases) {
          await runUntilDone(phase);
          const { outcome } = reference.get(phase)!;
          assert.equal(await configuration(lab()), outcome, phase);
          if (phase !== "delete") await whereAre(lab(), members);
        }
        if ([...remaining.values()].every(({ size }) => size === 0)) break;
        await enableUnits(lab());
      }
      for (const [phase, steps] of remaining)
        if (hitsEvery(how)) assert.deepEqual([...steps], [], `${phase} was never interrupted there`);
        else assert.ok(steps.size < stepsOf(phase).size, `${phase}: not interrupted`);
      assert.deepEqual(misordered(await operations.all(), "web_ip", "web_service"), []);
    });
});

const mostChanges = Array.from({ length: 20 }, (_, index) => `change ${index + 1}` as const);

const changesAfter = (count: number): Step[] => {
  assert.ok(count > 0, "it changed nothing");
  return mostChanges.slice(count);
};

/** Returns the steps at which a phase can be interrupted. */
function stepsOf(phase: Phase): Set<Step> {
  const { changes } = reference.get(phase)!;
  assert.ok(changes > 0, phase);
  return new Set<Step>([
    "staging",
    // Deleting stops the service on one node only, whichever it is.
    ...(phase === "delete" ? [] : (["stopping"] as const)),
    ...mostChanges.slice(0, changes),
  ]);
}
