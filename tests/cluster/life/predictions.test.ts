/** Compares the predictions of `pulumi preview` and `pulumi-pacemaker preview` with what Pacemaker then does. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { stopNode, waitMissed } from "../../../lab";
import {
  configuration,
  failedWith,
  makeProject,
  nameOf,
  oneSuite,
  onEveryNode,
  onLab,
  onNode,
  statuses,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { choices, happenedSince, momentOf } from "../../../harness/life/happened";
import { Operations } from "../../../harness/life/operations";
import { predictionsIn, previewReport, savedPlan, savePlan, type Report } from "./previewCommand";
import { address, dummy, group, makeUnit, programOf, service, type Declaration } from "../../../harness/life/programs";

const web = { group: "web" };

/** A group of an address and a service. `between` are further members, and `inputs` are those of the service. */
function program({
  last = 31,
  unit = "life-one",
  between = [] as readonly Declaration[],
  inputs = {},
  groupInputs = {},
}): string {
  return programOf(
    address("web_ip", last, web),
    ...between,
    service("web_service", unit, { ...web, ...inputs }),
    group("web", ["web_ip", ...between.map(([, id]) => id), "web_service"], groupInputs),
  );
}

onLab(oneSuite("trixie"), "predictions", (lab) => {
  const sh = (script: string) => onNode(lab(), "node-01", "/bin/sh", "-ec", script);

  test("pulumi preview predicts the effects of changes to a service, and maxDisruption limits them", async (t) => {
    for (const unit of ["life-one", "life-two"]) await makeUnit(t, lab(), unit);
    const members = ["web_ip", "web_service"];
    const project = await makeProject(t, lab(), { program: program({}) });
    const created = succeeded(await project.preview());
    succeeded(await project.up());
    const node = await whereAre(lab(), members);
    assert.deepEqual(predictionsIn(created), [
      "in total, not counting deletions: 2 starts.",
      ...members.map((id) => `${id}: is new, and starts on ${node}.`),
    ]);
    // Each message appears under its resource, including the first one that Pulumi checks.
    for (const id of members)
      assert.equal(
        nameOf(created.diagnostics.find(({ message }) => message.startsWith(`expected: ${id}: `))?.urn ?? ""),
        id,
      );

    await sh(`pcs resource create theirs ocf:pacemaker:Dummy
      pcs constraint colocation add theirs with web
      pcs constraint order web then theirs
      crm_resource --wait`);
    assert.equal(await whereAre(lab(), [...members, "theirs"]), node);

    const preview = async (text: string, expected: readonly (string | RegExp)[], args: readonly string[] = []) => {
      const before = await configuration(lab());
      project.writeProgram(text);
      const lines = predictionsIn(succeeded(await project.preview(args)));
      assert.equal(await configuration(lab()), before);
      assert.equal(lines.length, expected.length, lines.join("\n"));
      for (const [index, words] of expected.entries())
        if (typeof words === "string") assert.equal(lines[index]!.replace(/ \((last time:|its last) .*?\)/, ""), words);
        else assert.match(lines[index]!, words);
    };
    const apply = async (text: string, predictions: (string | RegExp)[], tasks: string[]) => {
      await preview(text, predictions);
      const operations = await Operations.watch(lab());
      succeeded(await project.up());
      await sh("crm_resource --wait");
      assert.deepEqual(
        await operations.words(),
        tasks.map((task) => `${task} ${node}`),
      );
    };

    await preview(program({ inputs: { resourceId: "web_daemon" } }), [
      /^in total, not counting deletions: .*web_service stops on .*theirs restarts on .*1 start\.$/,
      `web_daemon: replaces web_service, which stops on ${node}; it starts on ${node}.`,
    ]);

    // With --target, the provider does not see the whole program.
    const restart = `web_ip: this change will restart web_ip, web_service and theirs on ${node}.`;
    await preview(program({ last: 32 }), [restart], ["--target", "**::web_ip"]);

    // The group's limit applies to a change of a member, with a preview and without one.
    const unchanged = await configuration(lab());
    project.writeProgram(program({ last: 32, groupInputs: { maxDisruption: "reload" } }));
    const refusal = 'this change would exceed the disruption limit of web (maxDisruption "reload"): web_ip restarts on';
    failedWith(
      await project.preview(),
      refusal,
      /web_service restarts on .* PACEMAKER_MAX_DISRUPTION=restart in the environment/,
    );
    failedWith(await project.up(), refusal);
    assert.equal(await configuration(lab()), unchanged);

    await apply(
      program({ last: 32 }),
      [restart],
      ["stop theirs", "stop web_service", "stop web_ip", "start web_ip", "start web_service", "start theirs"],
    );
    const inputs = { monitorInterval: "20s" };
    await apply(
      program({ last: 32, inputs }),
      ["web_service: this change will not stop, restart or move anything."],
      [],
    );
    const between = [address("web_more", 33, web)];
    await apply(
      program({ last: 32, inputs, between }),
      [
        /^in total, not counting deletions: .*web_service restarts on .*1 start\.$/,
        `web_more: is new, and starts on ${node}.`,
        `web_service: is not changed, but restarts on ${node}.`,
      ],
      ["stop theirs", "stop web_service", "start web_more", "start web_service", "start theirs"],
    );
    await onEveryNode(lab(), "systemctl enable --quiet life-two");
    await apply(
      program({ last: 32, inputs, between, unit: "life-two" }),
      [
        /^on the nodes: systemctl disable .*life-two\.service on node-01, node-02, node-03\.$/,
        /^web_service: this change will restart web_service and theirs on \S+ \(last time: web_service \d+\.\d s, theirs \d+\.\d s\)\.$/,
      ],
      ["stop theirs", "stop web_service", "start web_service", "start theirs"],
    );
    await apply(
      programOf(address("web_ip", 32, web), ...between, group("web", ["web_ip", "web_more"])),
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

  test("pulumi preview takes into account that an update clears the failures of a resource", async (t) => {
    // The agent accepts a multicast address, but the kernel does not.
    const broken = address("lone_ip", 34, { ip: "ff02::34", cidrNetmask: 64, nic: "eth0" });
    const project = await makeProject(t, lab(), { program: programOf(broken) });
    failedWith(await project.up(), "lone_ip");
    project.writeProgram(programOf(address("lone_ip", 34)));
    const predictions = predictionsIn(succeeded(await project.preview()));
    succeeded(await project.up());
    assert.deepEqual(predictions, [
      `lone_ip: this change will start lone_ip on ${await whereAre(lab(), ["lone_ip"])}.`,
    ]);
  });

  test("the preview command predicts the effects of changes to groups, also on undeclared resources", async (t) => {
    for (const unit of ["one", "two"]) await makeUnit(t, lab(), `lab-${unit}`);
    // These undeclared resources get constraints that make them avoid and follow declared ones.
    await sh(
      `pcs resource create apart ocf:heartbeat:Dummy
        pcs resource create beside ocf:heartbeat:Dummy
        pcs resource defaults update resource-stickiness=0`,
    );
    const firstMembers = ["a1", "a2", "a3"];
    const members = (ids: readonly string[], name?: string) =>
      ids.map((id) => dummy(id, name === undefined ? {} : { group: name }));
    const svc = (unit: string) => service("svc", `lab-${unit}`, { group: "served" });
    const served = (unit: string) => [
      address("addr", 41, { group: "served" }),
      svc(unit),
      group("served", ["addr", "svc"]),
    ];
    const base = [
      ...members(firstMembers, "one"),
      group("one", firstMembers),
      ...members(["b1", "b2"], "two"),
      group("two", ["b1", "b2"]),
      ...served("one"),
      dummy("c"),
    ];
    const project = await makeProject(t, lab(), { program: programOf(...base) });
    const settled = () => sh("crm_resource --wait --timeout 60");
    const compare = async (what: string, resources: readonly Declaration[], normalize = (line: string) => line) => {
      project.writeProgram(programOf(...resources));
      await settled();
      const before = await momentOf(lab());
      await savePlan(project);
      const report = await previewReport(project, savedPlan);
      assert.deepEqual(await happenedSince(lab(), before), [], `the preview of: ${what}`);
      succeeded(await project.up());
      await settled();
      const actual = (await happenedSince(lab(), before)).map(normalize);
      // Where the preview names several possible nodes, any of them is correct.
      const predicted = choices(report)
        .map((lines) => lines.map(normalize))
        .map((lines) => lines.find((line) => actual.includes(line)) ?? (lines.includes("") ? "" : lines[0]!))
        .filter((line) => line !== "");
      assert.deepEqual(predicted.sort(), actual.sort(), what);
      assert.notDeepEqual(actual, [], what);
      assert.deepEqual(
        report.results.filter(({ why }) => why !== undefined),
        [],
        what,
      );
      return report;
    };

    // The group that is created first gets the emptiest node, and their order is not predictable.
    await compare("create all", base, (line) => line.replace(/ on .*/, ""));
    await sh(
      `pcs constraint location c prefers node-01=1000
        pcs constraint location apart prefers node-01=500
        pcs constraint colocation add apart with c score=-INFINITY
        pcs constraint colocation add beside with svc`,
    );
    const left = [...base.filter(([, name]) => !["a3", "one"].includes(name)), group("one", ["a1", "a2"]), dummy("a3")];
    await compare("leave a group to stand alone", left);
    const moved = [
      ...base.filter(([, name]) => !["a2", "a3", "one", "two"].includes(name)),
      dummy("a2", { group: "two" }),
      dummy("a3"),
      group("one", ["a1"]),
      group("two", ["b1", "a2", "b2"]),
    ];
    await compare("move between groups", moved);
    const other = moved.map((one) => (one[1] === "svc" ? svc("two") : one));
    await compare("another unit", other);
    const report = await compare(
      "a deletion that moves another resource",
      other.filter(([, name]) => name !== "c"),
    );
    assert.ok(report.effects.some((one) => !one.declared));
    const last = [
      ...other.filter(([, name]) => !["c", "a3"].includes(name)),
      dummy("a3", { agent: "ocf:pacemaker:Dummy" }),
      dummy("d"),
    ];
    await compare("a replacement beside a creation", last);

    // Another stack has none of the resources in its state, so it would adopt them all.
    const adopting = await makeProject(t, lab(), { program: programOf(...last) });
    await savePlan(adopting);
    const adopted = await previewReport(adopting, savedPlan);
    assert.deepEqual([...new Set(adopted.results.map(({ outcome }) => outcome))], ["taken over"]);
    assert.deepEqual(adopted.effects, []);

    // The preview gives the reason why a new resource would not run.
    const avoids = lab().nodes.map(({ name: node }) => ({ node }));
    project.writeProgram(programOf(...last, dummy("e", { avoids })));
    await savePlan(project);
    const { stopped, effects, results } = await previewReport(project, savedPlan);
    const done = results.filter(({ outcome }) => outcome !== "unchanged");
    assert.deepEqual(Object.fromEntries(done.map(({ resourceId, outcome }) => [resourceId, outcome])), {
      e: "created",
      ...Object.fromEntries(avoids.map(({ node }) => [`location-e-${node}--INFINITY`, "created"])),
    });
    assert.deepEqual(effects, []);
    assert.deepEqual(Object.keys(stopped), ["e"]);
    for (const { node } of avoids)
      assert.match(stopped.e!.join("\n"), new RegExp(`e is banned from ${node} by the constraint`));

    const freed = ["b1", "a2", "b2"];
    await compare("dissolve a group", [
      ...last.filter(([, name]) => ![...freed, "two"].includes(name)),
      ...members(freed),
    ]);
    await compare("delete all", []);
  });

  test("the preview command predicts which resources stop when a node is lost", async (t) => {
    const [first, ...others] = lab().nodes.map(({ name }) => name);
    const agent = "ocf:pacemaker:Dummy";
    const ids = ["addr", "free", "pinned"];
    const pinned = { agent, avoids: others.map((node) => ({ node })) };
    const project = await makeProject(t, lab(), {
      program: programOf(
        dummy("free", { agent }),
        dummy("pinned", pinned),
        address("addr", 41, { group: "served" }),
        group("served", ["addr"]),
      ),
    });
    const survives = (count: string) => previewReport(project, [...savedPlan, "--survives", count], 3);
    // Resources that do not exist yet are included.
    await savePlan(project);
    const before = await survives("1");
    const stops = ({ losses }: Report) =>
      losses!.map(({ lost, stopped }) => [lost.join(), Object.keys(stopped).sort().join()]);
    assert.deepEqual(stops(before), [[first, "pinned"], ...others.map((node) => [node, ""])]);
    for (const { noQuorum } of before.losses!) assert.equal(noQuorum, undefined);
    const why = before.losses![0]!.stopped.pinned!.join("\n");
    for (const node of others) assert.match(why, new RegExp(`pinned is banned from ${node}`));
    assert.match(why, new RegExp(`offline[^\n]*${first}`));
    succeeded(await project.up());

    await savePlan(project);
    const pairs = await survives("2");
    assert.deepEqual(stops(pairs).slice(0, 3), stops(before));
    assert.equal(pairs.losses!.length, 6);
    for (const { lost, noQuorum, stopped } of pairs.losses!.slice(3)) {
      assert.equal(lost.length, 2);
      assert.match(noQuorum!, /quorum needs 2 of 3 votes, and 2 would be/);
      assert.deepEqual(Object.keys(stopped).sort(), ids);
      assert.match(stopped.free!.join("\n"), /quorum/);
    }

    // Without a fencing device, the resources of a lost node are not started elsewhere.
    await sh("crm_attribute --name stonith-enabled --update true");
    const unfenced = await survives("1");
    const places = unfenced.after;
    for (const { lost, stopped } of unfenced.losses!)
      for (const [id, [node]] of Object.entries(places)) assert.equal(stopped[id] !== undefined, node === lost[0], id);
    assert.match(unfenced.losses![0]!.stopped.pinned!.join("\n"), /there is no fencing device/);
    await sh("crm_attribute --name stonith-enabled --update false");

    // A real node loss confirms the prediction.
    await stopNode(lab(), first!);
    await waitMissed(lab(), first!);
    await onNode(lab(), others[0]!, "/usr/sbin/crm_resource", "--wait");
    const left = await statuses(lab(), others[0]);
    assert.deepEqual(
      ids.map((id) => left.get(id)?.role),
      ["Started", "Started", "Stopped"],
    );
  });
});
