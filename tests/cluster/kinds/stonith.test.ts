/** Fencing on a live cluster: the password stays out of process arguments, and a lost node is powered off. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { execOnNode } from "../../../lab";
import {
  configuration,
  epoch,
  eventually,
  failedWith,
  installFenceAgent,
  makeProject,
  nothingChanged,
  onLab,
  onNode,
  statuses,
  succeeded,
  suitesOr,
  watchArguments,
} from "../harness";
import { byId, operationsOf, values } from "../life/observe";
import { canary, device, level, pcs, declared, levelsOf } from "../config/stonithHelpers";

for (const suite of suitesOr("bookworm"))
  onLab(suite, "fencing", (lab) => {
    test("creates, updates, repairs and deletes devices and levels without exposing the password", async (t) => {
      await installFenceAgent(lab());
      const first = await configuration(lab());
      let watch = watchArguments(t, lab(), [canary]);
      const assertPasswordNotInArguments = async () => {
        for (const [node, { count, found }] of Object.entries(await watch.stop())) {
          assert.ok(count > 50, `${count} samples on ${node}`);
          assert.deepEqual(found, [], node);
        }
      };
      const levels = (devices = "power.resourceId") =>
        level("one", `node: "node-02", level: 1, devices: [${devices}]`) +
        level("two", `pattern: "node-.*", level: 2, devices: [power.resourceId]`) +
        level("three", `attribute: { name: "rack", value: "a" }, level: 1, devices: [power.resourceId]`);
      const project = await makeProject(t, lab(), { program: device("power", declared) + levels() });
      const texts = [succeeded(await project.up()).output];
      assert.deepEqual(values(await byId(lab(), "power")), {
        ...declared.options,
        pcmk_host_list: "node-01 node-02 node-03",
      });
      assert.equal((await operationsOf(lab(), "power"))["monitor 60s"], "20s");
      assert.equal((await statuses(lab())).get("power")?.role, "Started");
      // The levels are created concurrently, so their order varies.
      const made = await levelsOf(lab());
      const expected = [
        { target: "node-02", index: "1", devices: "power" },
        { "target-pattern": "node-.*", index: "2", devices: "power" },
        { ...{ "target-attribute": "rack", "target-value": "a" }, ...{ index: "1", devices: "power" } },
      ];
      assert.equal(made.length, expected.length);
      for (const one of expected)
        assert.ok(
          made.some((found) => isDeepStrictEqual(found, one)),
          JSON.stringify({ one, made }),
        );
      const version = await epoch(lab());
      nothingChanged(await project.up(["--expect-no-changes"]));
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      assert.equal(await epoch(lab()), version);

      // Drift in declared values is shown and repaired. Values that an operator added are kept.
      // The watch pauses here, because pcs 0.12 itself passes the password to the agent as an argument.
      await assertPasswordNotInArguments();
      await pcs(lab(), ...["stonith", "update", "power", "switch=two", "tries=3"], ...["pcmk_host_list=node-01"]);
      watch = watchArguments(t, lab(), [canary]);
      await pcs(lab(), "stonith", "level", "delete", "1", "target", "node-02");
      const drift = succeeded(await project.preview(["--refresh", "--diff"]));
      texts.push(drift.output);
      assert.match(drift.output, /switch +: "two" => "one"/);
      texts.push(succeeded(await project.up(["--refresh"])).output);
      const repaired = values(await byId(lab(), "power"));
      assert.equal(repaired.switch, "one");
      assert.equal(repaired.tries, "3");
      assert.equal(repaired.pcmk_host_list, "node-01 node-02 node-03");
      assert.equal((await levelsOf(lab())).length, 3);

      // Change an option, add a meta attribute, map hosts to plugs, and add a second device to a level.
      project.writeProgram(
        device("power", {
          ...declared,
          options: { switch: "three", password: canary },
          hosts: { "node-01": 1, "node-02": "node-02", "node-03": 3 },
          meta: { priority: 2 },
        }) +
          device("second", { ...declared, hosts: ["node-02"] }) +
          levels("power.resourceId, second.resourceId"),
      );
      texts.push(succeeded(await project.up()).output);
      assert.deepEqual(values(await byId(lab(), "power")), {
        ...{ switch: "three", password: canary, tries: "3", priority: "2" },
        pcmk_host_map: "node-01:1;node-02:node-02;node-03:3",
      });
      assert.ok((await levelsOf(lab())).some(({ devices }) => devices === "power,second"));
      nothingChanged(await project.refresh(["--expect-no-changes"]));

      // The preview refuses invalid inputs.
      const other = await makeProject(t, lab(), { program: "" });
      const before = await configuration(lab());
      const refusals: [program: string, ...words: string[]][] = [
        [
          device("fresh", { ...declared, options: { password: canary, swich: "one", tries: "many" } }),
          "node-02: switch is missing: the agent requires it",
          "node-02: swich is not a parameter of the agent",
          "node-02: tries must be a whole number",
        ],
        [
          device("fresh", { ...declared, agent: "fence_nobody" }),
          "the agent stonith:fence_nobody cannot be used as declared",
        ],
        [level("new", `node: "node-09", level: 1, devices: ["power"]`), "the cluster has no node node-09"],
        [level("new", `node: "node-03", level: 1, devices: ["nobody"]`), "there is no fencing device nobody"],
        [
          level("new", `level: 1, devices: ["power"]`),
          `or "pattern" or "attribute" must be set, but only one of the three`,
        ],
        [
          level("new", `node: "node-02", level: 1, devices: ["second"]`),
          "its devices are power, second, but the program declares second",
        ],
      ];
      for (const [program, ...words] of refusals) {
        other.writeProgram(program);
        texts.push(failedWith(await other.preview(), ...words).output);
      }
      assert.equal(await configuration(lab()), before);

      texts.push(succeeded(await project.destroy()).output);
      const empty = (text: string) => text.replace(/\n *<fencing-topology>(?!\n +<fencing-level)/, "");
      assert.equal(empty(await configuration(lab())), first);
      texts.push(await project.exportText());
      for (const text of texts) assert.ok(!text.includes(canary), "the password was shown");
      await assertPasswordNotInArguments();
    });

    test("powers off a lost node with the second level when the first one fails", async (t) => {
      await installFenceAgent(lab());
      const project = await makeProject(t, lab(), {
        program:
          device("broken", { ...declared, options: { ...declared.options, broken: true } }) +
          device("power", declared) +
          `const levels = ["node-01", "node-02", "node-03"].flatMap((node) => [broken, power].map((one, at) =>
  new pacemaker.StonithLevel(node + "-" + (at + 1), { connection, node, level: at + 1, devices: [one.resourceId] })));
new pacemaker.ClusterProperties("fencing", { connection, adopt: "update", properties: { "stonith-enabled": true, "stonith-timeout": "30s" } }, { dependsOn: levels });\n`,
      });
      succeeded(await project.up());
      const lost = "node-03";
      await onNode(lab(), lost, "systemctl", "kill", "-s", "KILL", "corosync");
      await eventually(`${lost} to be off`, async () => {
        try {
          await execOnNode(lab(), lost, ["/bin/true"]);
          return undefined;
        } catch (error) {
          return /is down/.test(String(error)) ? true : undefined;
        }
      });
      const history = await eventually("the fencing to appear in the history", async () => {
        const text = await onNode(lab(), "node-01", ...["stonith_admin", "--history", lost, "--output-as=xml"]);
        return /status="success"/.test(text) ? text : undefined;
      });
      assert.match(history, new RegExp(`target="${lost}"`));
      await eventually("another node to watch the devices", async () => {
        const found = (await statuses(lab())).get("power");
        return found?.role === "Started" && !found.nodes.includes(lost) ? true : undefined;
      });
    });
  });
