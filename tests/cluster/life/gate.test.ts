/** Checks the predictions of `pulumi preview` against a live cluster, and the enforcement of maxDisruption. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  failedWith,
  makeProject,
  onLab,
  onNode,
  succeeded,
  whereAre,
  type Outcome,
} from "../harness";
import { remoteCommands } from "./commands";
import { Operations } from "./operations";
import { address, group, makeUnit, programOf, service } from "./programs";

const web = { group: "web" };
const members = ["web_ip", "web_service"];

const stack = (last: number, inputs: Record<string, unknown> = {}) =>
  programOf(
    address("web_ip", last, web),
    service("web_service", "gate-one", web),
    group("web", members, inputs),
  );

/** Returns the predictions and the group's warnings, sorted. A message can have several lines. */
function previewMessages({ diagnostics }: Outcome): string[] {
  return diagnostics
    .filter(({ message }) => !message.includes("pacemaker: "))
    .map(({ message }) => message.trim())
    .filter((message) => /^(expected|web): /.test(message))
    .sort();
}

onLab("bookworm", "the preview of a whole program", (lab) => {
  test("predicts where new resources start, and refuses changes that exceed maxDisruption", async (t) => {
    await makeUnit(t, lab(), "gate-one");
    // The machine that the clients are on has that address.
    const taken = await makeProject(t, lab(), { program: stack(1) });
    assert.match(
      succeeded(await taken.preview()).output,
      /lint: web_ip: 192\.0\.2\.1 responds, although the cluster does not run it on any node/,
    );
    const env = { PACEMAKER_DEBUG: "1" };
    const project = await makeProject(t, lab(), { program: stack(31), env });
    const created = succeeded(await project.preview());
    const [, node] =
      /web_ip: is new, and starts on (\S+)\./.exec(created.output) ??
      assert.fail(created.output);
    assert.deepEqual(previewMessages(created), [
      "expected: in total, not counting deletions: 2 starts.",
      `expected: web_ip: is new, and starts on ${node}.`,
      `expected: web_service: is new, and starts on ${node}.`,
    ]);
    // Each message appears under its resource, including the first one that Pulumi checks.
    for (const id of members) {
      const told = created.diagnostics.find(({ message }) =>
        message.startsWith(`expected: ${id}: `),
      );
      assert.match(told?.urn ?? "", new RegExp(`::${id}$`));
    }
    t.diagnostic(
      `creation: ${created.seconds.toFixed(1)} s, ${remoteCommands(created).length} remote commands`,
    );
    succeeded(await project.up());
    assert.equal(await whereAre(lab(), members), node);

    // A second stack has none of the resources in its state, so it adopts them.
    const other = await makeProject(t, lab(), { program: stack(31) });
    assert.deepEqual(previewMessages(succeeded(await other.preview())), [
      "expected: in total, not counting deletions: nothing starts, stops or moves.",
      ...["web", ...members].map(
        (id) =>
          `expected: ${id}: already exists as declared, and is adopted unchanged.`,
      ),
    ]);

    // A new address would restart the later members. Both the preview and the update refuse that.
    const made = await configuration(lab());
    project.writeProgram(stack(32, { maxDisruption: "reload" }));
    failedWith(
      await project.preview(),
      'this change would exceed the disruption limit of web (maxDisruption "reload"): web_ip restarts on',
      /web_service restarts on .* PACEMAKER_MAX_DISRUPTION=restart in the environment/,
    );
    const operations = await Operations.watch(lab());
    project.writeProgram(
      programOf(
        address("web_ip", 32, { ...web, maxDisruption: "reload" }),
        service("web_service", "gate-one", web),
        group("web", members),
      ),
    );
    failedWith(
      await project.up(),
      'this change would exceed the disruption limit of web_ip (maxDisruption "reload"): web_ip restarts on',
    );
    // The group's limit applies to a change of a member, even without a preview.
    const limited = group("web", members, { maxDisruption: "reload" });
    project.writeProgram(
      programOf(
        address("web_ip", 32, web),
        service("web_service", "gate-one", web),
        limited,
      ),
    );
    failedWith(
      await project.up(["--skip-preview"]),
      'this change would exceed the disruption limit of web (maxDisruption "reload"): web_ip restarts on',
    );
    assert.equal(await configuration(lab()), made);
    assert.deepEqual(await operations.words(), []);
    project.env.PACEMAKER_MAX_DISRUPTION = "restart";
    succeeded(await project.up());
    assert.notEqual(await configuration(lab()), made);
    delete project.env.PACEMAKER_MAX_DISRUPTION;
  });

  test("warns if a group would not survive a node loss, and writes neither limit to the CIB", async (t) => {
    await makeUnit(t, lab(), "gate-one");
    const project = await makeProject(t, lab(), {
      program: stack(31, { survives: 1 }),
    });
    succeeded(await project.up());
    const node = await whereAre(lab(), members);
    assert.deepEqual(previewMessages(succeeded(await project.preview())), []);
    const others = lab().nodes.flatMap(({ name }) =>
      name === node ? [] : [name],
    );
    for (const one of others)
      await onNode(
        ...([lab(), node, "pcs", "constraint"] as const),
        ...["location", "web", "avoids", one],
      );
    const banned = await configuration(lab());
    const [warning = "", ...more] = previewMessages(
      succeeded(await project.preview()),
    );
    assert.deepEqual(more, []);
    assert.match(
      warning,
      new RegExp(
        `^web: would not survive the loss of ${node}, although survives is 1: web_ip, web_service would not run on any node:\n`,
      ),
    );
    for (const one of others)
      assert.match(warning, new RegExp(`web is banned from ${one} by`));
    // maxDisruption and survives are not stored in the CIB.
    project.writeProgram(stack(31, { maxDisruption: "none" }));
    assert.deepEqual(succeeded(await project.up()).changes, {
      same: 3,
      update: 1,
    });
    assert.equal(await configuration(lab()), banned);

    // A resource that cannot start anyway does not count as disrupted.
    const pcs = (...words: string[]) => onNode(lab(), node, "pcs", ...words);
    const dummy = "ocf:pacemaker:Dummy";
    await pcs("resource", "create", "off", dummy, "--disabled");
    await pcs("resource", "create", "waiting", dummy);
    await pcs("constraint", "order", "off", "then", "waiting");
    const calm = { maxDisruption: "none", meta: { priority: 5 } };
    project.writeProgram(stack(31, calm));
    succeeded(await project.preview());
    succeeded(await project.up());

    // One run raises the group's limit to "move" and removes a member from the group.
    project.writeProgram(
      programOf(
        address("web_ip", 31, web),
        service("web_service", "gate-one"),
        group("web", ["web_ip"], { maxDisruption: "move" }),
      ),
    );
    succeeded(await project.preview());
    succeeded(await project.up());
  });
});
