import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  suitesOr,
  configuration,
  failedWith,
  labConnection,
  makeProject,
  nameOf,
  onEveryNode,
  onLab,
  onNode,
  statuses,
  succeeded,
  whereAre,
  type Outcome,
} from "../harness";
import { oursIn } from "../postfix/command";
import { remoteCommands } from "./commands";
import { Operations } from "./operations";
import { address, group, makeUnit, programOf, service, type Declaration } from "./programs";

const web = { group: "web" };

/** A stack of an address and a service; `more` are members between them. */
function program({ last = 31, unit = "life-one", more = [] as readonly Declaration[], inputs = {} }): string {
  return programOf(
    address("web_ip", last, web),
    ...more,
    service("web_service", unit, { ...web, ...inputs }),
    group("web", ["web_ip", ...more.map(([, id]) => id), "web_service"]),
  );
}

function predictionsIn({ diagnostics }: Outcome): string[] {
  return diagnostics
    .flatMap(({ message }) => message.split("\n"))
    .filter((line) => line.startsWith("expected: "))
    .map((line) => line.replace("expected: ", ""))
    .sort();
}

for (const suite of suitesOr("trixie"))
  onLab(suite, "the predicted effects of a change", (lab) => {
    test("are shown in the preview, and match what the cluster then does", async (t) => {
      for (const unit of ["life-one", "life-two"]) await makeUnit(t, lab(), unit);
      const project = await makeProject(t, lab(), { program: program({}) });
      succeeded(await project.up());
      const node = await whereAre(lab(), ["web_ip", "web_service"]);
      const pcs = (...argv: string[]) => onNode(lab(), node, "pcs", ...argv);
      const theirs = ["resource", "create", "theirs", "ocf:pacemaker:Dummy"];
      await pcs(...theirs, "--wait");
      t.after(() => pcs("resource", "delete", "theirs", "--force"));
      await pcs("constraint", "colocation", "add", "theirs", "with", "web");
      await pcs("constraint", "order", "web", "then", "theirs");
      await whereAre(lab(), ["web_ip", "web_service", "theirs"]);

      const preview = async (text: string, expected: readonly (string | RegExp)[], args: readonly string[] = []) => {
        const before = await configuration(lab());
        project.writeProgram(text);
        const told = predictionsIn(succeeded(await project.preview(args)));
        assert.equal(await configuration(lab()), before, "it was changed");
        assert.equal(told.length, expected.length, told.join("\n"));
        for (const [index, words] of expected.entries())
          if (typeof words === "string")
            assert.equal(told[index]!.replace(/ \((last time:|its last) .*?\)/, ""), words);
          else assert.match(told[index]!, words);
      };
      // These messages do not depend on the Pacemaker version.
      if (suite === "bookworm") {
        const unchanged = await configuration(lab());
        project.writeProgram(program({ unit: "no-such-unit" }));
        failedWith(await project.preview(), '[cluster] web_service: there is no usable unit "no-such-unit"');
        assert.equal(await configuration(lab()), unchanged);
        await preview(program({ inputs: { resourceId: "web_daemon" } }), [
          /^in total, not counting deletions: .*web_service stops on .*theirs restarts on .*1 start\.$/,
          `web_daemon: replaces web_service, which stops on ${node}; it starts on ${node}.`,
        ]);
      }

      // With --target, the provider does not see the whole program, and simulates the change alone.
      await preview(
        program({ last: 32 }),
        [`web_ip: this change will restart web_ip, web_service and theirs on ${node}.`],
        ["--target", "**::web_ip"],
      );

      // Drift that a refresh finds is reported once, together with the other changes.
      await pcs("resource", "update", "web_service", "op", "monitor", "interval=25s");
      await preview(
        program({ last: 32 }),
        [
          /^in total, not counting deletions: /,
          `web_ip: is changed, and restarts on ${node}.`,
          `web_service: is changed, and restarts on ${node}.`,
        ],
        ["--refresh"],
      );
      await pcs("resource", "update", "web_service", "op", "monitor", "interval=30s");

      const made = async (text: string, told: (string | RegExp)[], done: string[]) => {
        await preview(text, told);
        const operations = await Operations.watch(lab());
        succeeded(await project.up());
        await whereAre(lab(), ["web_ip", "theirs"]);
        const words = done.map((one) => `${one} ${node}`);
        assert.deepEqual(await operations.words(), words);
      };
      await made(
        program({ last: 32 }),
        [`web_ip: this change will restart web_ip, web_service and theirs on ${node}.`],
        [
          ...["stop theirs", "stop web_service", "stop web_ip"],
          ...["start web_ip", "start web_service", "start theirs"],
        ],
      );
      const inputs = { monitorInterval: "20s" };
      await made(
        program({ last: 32, inputs }),
        [`web_service: this change will not stop, restart or move anything.`],
        [],
      );
      const more = [address("web_more", 33, web)];
      await made(
        program({ last: 32, inputs, more }),
        [
          /^in total, not counting deletions: .*web_service restarts on .*1 start\.$/,
          `web_more: is new, and starts on ${node}.`,
          `web_service: is not changed, but restarts on ${node}.`,
        ],
        [...["stop theirs", "stop web_service", "start web_more"], ...["start web_service", "start theirs"]],
      );
      await made(
        program({ last: 32, inputs, more, unit: "life-two" }),
        [
          /^web_service: this change will restart web_service and theirs on \S+ \(last time: web_service \d+\.\d s, theirs \d+\.\d s\)\.$/,
        ],
        [...["stop theirs", "stop web_service"], ...["start web_service", "start theirs"]],
      );
      await made(
        programOf(...[address("web_ip", 32, web), ...more], group("web", ["web_ip", "web_more"])),
        [`web: this change will stop web_service on ${node}.`],
        ["stop web_service"],
      );

      // Pulumi does not tell the provider that the group will be deleted, but its members still have to stop.
      await preview(programOf(address("web_ip", 32), address("web_more", 33)), [
        /^in total, not counting deletions: .*web_ip (restarts|moves) /,
        /^web_ip: is changed, and (restarts|moves) /,
        /^web_more: is changed, and (restarts|moves) /,
      ]);
    });
  });

for (const suite of suitesOr("bookworm"))
  onLab(suite, "the predicted effects of many changes and of multi-step changes", (lab) => {
    const dummy = (name: string, inputs: object = {}) =>
      ["Primitive", name, { agent: "ocf:pacemaker:Dummy", ...inputs }] as unknown as Declaration;

    test("are shown once for each of 12 resources, without separate remote commands", async (t) => {
      const ids = Array.from({ length: 12 }, (_, at) => `one${at + 10}`);
      const all = (version: string) =>
        programOf(
          ...ids.map((id) =>
            dummy(id, { options: { state: `/run/${id}-${version}` }, meta: { "resource-stickiness": 1 } }),
          ),
        );
      const project = await makeProject(t, lab(), { program: all("a") });
      succeeded(await project.up());
      const found = await statuses(lab());
      project.writeProgram(all("b"));
      project.env.PACEMAKER_DEBUG = "1";
      const preview = succeeded(await project.preview());
      assert.deepEqual(
        predictionsIn(preview).map((line) => line.replace(/ \(its last .*/, "")),
        [
          "in total, not counting deletions: 12 restarts.",
          ...ids.map((id) => `${id}: is changed, and restarts on ${found.get(id)!.nodes[0]}`),
        ],
      );
      for (const { urn = "", message } of preview.diagnostics)
        if (message.startsWith("expected: one")) assert.ok(message.startsWith(`expected: ${nameOf(urn)}: `), urn);
      // All queries use the shared session of each node.
      assert.deepEqual(remoteCommands(preview), []);
    });

    test("include disabling a new unit, and a restart or move for a member that leaves its group", async (t) => {
      for (const unit of ["life-one", "life-two"]) await makeUnit(t, lab(), unit);
      const project = await makeProject(t, lab(), { program: program({}) });
      succeeded(await project.up());
      const node = await whereAre(lab(), ["web_ip", "web_service"]);
      await onEveryNode(lab(), "systemctl enable --quiet life-two");
      project.writeProgram(program({ unit: "life-two" }));
      const [commands, change, ...more] = predictionsIn(succeeded(await project.preview()));
      assert.match(commands!, /^on the nodes: systemctl disable .*life-two\.service on node-01, node-02, node-03\.$/);
      assert.ok(change!.startsWith(`web_service: this change will restart web_service on ${node} `), change);
      assert.deepEqual(more, []);

      project.writeProgram(
        programOf(address("web_ip", 31, web), service("web_service", "life-one"), group("web", ["web_ip"])),
      );
      const told = predictionsIn(succeeded(await project.preview()));
      succeeded(await project.up());
      const now = await whereAre(lab(), ["web_service"]);
      const what = now === node ? `restarts on ${node}` : `moves from ${node} to ${now}`;
      assert.deepEqual(
        told.map((line) => line.replace(/ \(.*/, "")),
        [`in total, not counting deletions: web_service ${what}`, `web_service: is changed, and ${what}`],
      );
    });

    test("the preview command detects a changed secret without printing it", async (t) => {
      const text = (secret: string, priority = 1) => `
new pacemaker.Primitive("db", { connection, agent: "ocf:pacemaker:Dummy", meta: { priority: ${priority} },
  options: { state: pulumi.secret("/run/${secret}") } });`;
      const project = await makeProject(t, lab(), { program: text("hush-one") });
      succeeded(await project.up());
      writeFileSync(join(project.dir, "connection.json"), JSON.stringify(labConnection(lab())));
      const gated = async (program: string, ...args: string[]) => {
        project.writeProgram(program);
        const { code, stdout, stderr } = await oursIn(project, [
          ...["preview", "--connection", "connection.json"],
          ...["--max-disruption", "none", ...args],
        ]);
        assert.doesNotMatch(stdout + stderr, /hush/);
        return `${code} ${stdout}`;
      };
      assert.match(await gated(text("hush-one", 2)), /^0 [^]*~ db +changed\n/);
      assert.match(await gated(text("hush-two", 2)), /^3 [^]*~ db +changed; restarts on /);
      // A pull request's comment says why there is no plan.
      assert.match(
        await gated(text("hush-one").replace("Dummy", "Nothing"), "--markdown"),
        /^1 ### The preview failed[^]*\n {4}.*ocf:pacemaker:Nothing/,
      );
    });
  });

onLab("bookworm", "the predicted effects of a change to a failed resource", (lab) => {
  test("take into account that the update clears the failures", async (t) => {
    // The agent takes a multicast address, and the kernel does not.
    const broken = address("lone_ip", 34, { ...{ ip: "ff02::34", cidrNetmask: 64, nic: "eth0" } });
    const project = await makeProject(t, lab(), { program: programOf(broken) });
    failedWith(await project.up(), "lone_ip");
    project.writeProgram(programOf(address("lone_ip", 34)));
    const [told, ...more] = predictionsIn(succeeded(await project.preview()));
    assert.deepEqual(more, []);
    const [, node] = /^lone_ip: this change will start lone_ip on (\S+)\.$/.exec(told ?? "") ?? assert.fail(told);
    succeeded(await project.up());
    assert.equal(await whereAre(lab(), ["lone_ip"]), node);
  });
});
