/** With `healthCheck`, the cluster notices a hung or dead Postfix by itself, and the check never takes mail down. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  eventually,
  failedWith,
  makeProject,
  nothingChanged,
  onEveryNode,
  onLab,
  Prober,
  succeeded,
  suitesOr,
} from "../harness";
import { Operations } from "../life/operations";
import {
  addressNode,
  blockCheck,
  checkLog,
  everywhere,
  installedFiles,
  masters,
  program,
  results,
  sh,
  shortest,
  signalPostfix,
  unblockCheck,
  waitForResults,
} from "./healthCheckLab";

for (const suite of suitesOr("bookworm"))
  onLab(suite, "the health check of an SmtpStack", (lab) => {
    /** Waits until the check has given up on a node so many more times: a move would have begun by then. */
    async function staysFor(node: string, times: number): Promise<void> {
      const count = async () =>
        (await checkLog(lab(), node)).filter((line) => line.includes("stays on this node")).length;
      const goal = (await count()) + times;
      await eventually(`${times} more failed checks on ${node}`, async () => (await count()) >= goal || undefined, 90);
    }

    const leaves = (node: string) =>
      eventually(
        `the address to leave ${node}`,
        async () => {
          const now = await addressNode(lab());
          return now === node ? undefined : now;
        },
        90,
      );

    test("cold: it is turned on and off without a restart, moves a hung Postfix, and tries each node once", async (t) => {
      const project = await makeProject(t, lab(), { program: program({}) });
      t.after(() => onEveryNode(lab(), unblockCheck));
      succeeded(await project.up());
      const plain = await configuration(lab());
      const first = await addressNode(lab());
      const before = await masters(lab());

      project.writeProgram(program({ healthCheck: shortest }));
      const preview = succeeded(await project.preview());
      assert.match(preview.output, /\/usr\/lib\/ocf\/resource\.d\/pulumi-pacemaker\/smtp_check\b/);
      assert.deepEqual(await installedFiles(lab()), everywhere(lab(), ""));
      succeeded(await project.up(["--skip-preview"]));
      await waitForResults(lab(), { [first]: "passed" });
      assert.deepEqual(await masters(lab()), before);
      nothingChanged(await project.up(["--refresh", "--expect-no-changes"]));

      const prober = new Prober(lab());
      t.after(() => prober.stop());
      await signalPostfix(lab(), first, "STOP");
      const second = await leaves(first);
      await prober.answered(second, 60);
      await waitForResults(lab(), { [first]: "banned", [second]: "passed" });

      // The ban must not keep mail down when the other nodes go away.
      const others = lab().nodes.filter(({ name }) => name !== first);
      const names = others.map(({ name }) => name).join(" ");
      await sh(lab(), first, `pcs node standby ${names}`);
      await prober.answered(first, 60);
      await waitForResults(lab(), { [first]: "passed" });

      // With no other node to go to, a failing check moves nothing.
      const alone = await masters(lab());
      await onEveryNode(lab(), blockCheck);
      await staysFor(first, 2);
      assert.deepEqual(await masters(lab()), alone);

      const operations = await Operations.watch(lab(), ["start"]);
      await sh(lab(), first, `pcs node unstandby ${names}`);
      await waitForResults(lab(), everywhere(lab(), "failed"), 180);
      const last = await addressNode(lab());
      await staysFor(last, 3);
      await prober.answered(last);
      const starts = (await operations.words()).filter((one) => one.includes("smtp_service"));
      assert.deepEqual(
        starts.sort(),
        others.map(({ name }) => `start smtp_service ${name}`),
      );
      await onEveryNode(lab(), unblockCheck);
      await waitForResults(lab(), { [last]: "passed" });

      await signalPostfix(lab(), last, "STOP");
      const next = await leaves(last);
      await waitForResults(lab(), { [last]: "banned", [next]: "passed" });
      await sh(lab(), next, `attrd_updater --name smtp_check --delete --node ${last}`);
      await waitForResults(lab(), { [next]: "passed" });

      const running = await masters(lab());
      project.writeProgram(program({}));
      succeeded(await project.up(["--skip-preview"]));
      assert.deepEqual(await masters(lab()), running);
      assert.deepEqual(await installedFiles(lab()), everywhere(lab(), ""));
      assert.deepEqual(await results(lab()), {});
      const resources = (text: string) => text.slice(text.indexOf("<resources"));
      assert.equal(resources(await configuration(lab())), resources(plain));
    });

    test("hot: the address leaves a hung Postfix before that has stopped, and stays if the check fails everywhere", async (t) => {
      const inputs = { standby: "hot", healthCheck: shortest };
      const project = await makeProject(t, lab(), { program: program({ ...inputs, timeouts: { stop: "5s" } }) });
      failedWith(await project.preview(), 'must be at least "10s"');
      project.writeProgram(program(inputs));
      t.after(() => onEveryNode(lab(), unblockCheck));
      succeeded(await project.up());
      await waitForResults(lab(), everywhere(lab(), "passed"));
      const first = await addressNode(lab());
      const before = await masters(lab());
      const prober = new Prober(lab());
      t.after(() => prober.stop());

      const operations = await Operations.watch(lab());
      await onEveryNode(lab(), blockCheck);
      await waitForResults(lab(), everywhere(lab(), "failed"));
      await staysFor(first, 3);
      assert.deepEqual(await operations.words(), []);
      assert.deepEqual(await masters(lab()), before);
      await prober.answered(first);
      // Maintenance keeps the first node that recovers from taking the address.
      await sh(lab(), first, "pcs property set maintenance-mode=true");
      await onEveryNode(lab(), unblockCheck);
      await sh(lab(), first, "pcs property set maintenance-mode=");
      await waitForResults(lab(), everywhere(lab(), "passed"));

      await signalPostfix(lab(), first, "STOP");
      const second = await leaves(first);
      await prober.answered(second);
      const done = await eventually(
        "the hung Postfix to stop",
        async () => {
          const words = await operations.words();
          return words.length >= 3 ? words : undefined;
        },
        60,
      );
      assert.deepEqual(done, [`stop smtp_ip ${first}`, `start smtp_ip ${second}`, `stop smtp_service ${first}`]);

      await prober.stop();
      succeeded(await project.destroy());
      assert.deepEqual(await installedFiles(lab()), everywhere(lab(), ""));
      assert.deepEqual(await results(lab()), {});
    });
  });
