/** What `pulumi preview` says of the whole program, and what neither it nor an update lets through. */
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

/** What is foreseen, and what is warned of, each message with all its lines. */
function toldIn({ diagnostics }: Outcome): string[] {
  return diagnostics
    .filter(({ message }) => !message.includes("pacemaker: "))
    .map(({ message }) => message.trim())
    .filter((message) => /^(foreseen|web): /.test(message))
    .sort();
}

onLab("bookworm", "the whole of a program in preview", (lab) => {
  test("says what becomes of what is new, and lets nothing be disturbed beyond maxDisruption", async (t) => {
    await makeUnit(t, lab(), "gate-one");
    // The machine that the clients are on has that address.
    const taken = await makeProject(t, lab(), { program: stack(1) });
    assert.match(
      succeeded(await taken.preview()).output,
      /lint: web_ip: 192\.0\.2\.1 answers, though the cluster runs it nowhere/,
    );
    const env = { PACEMAKER_DEBUG: "1" };
    const project = await makeProject(t, lab(), { program: stack(31), env });
    const created = succeeded(await project.preview());
    const [, node] =
      /web_ip: is new, and starts on (\S+)\./.exec(created.output) ??
      assert.fail(created.output);
    assert.deepEqual(toldIn(created), [
      "foreseen: altogether, deletions left out: 2 start.",
      `foreseen: web_ip: is new, and starts on ${node}.`,
      `foreseen: web_service: is new, and starts on ${node}.`,
    ]);
    // Also of the first one that Pulumi asks about.
    for (const id of members) {
      const told = created.diagnostics.find(({ message }) =>
        message.startsWith(`foreseen: ${id}: `),
      );
      assert.match(told?.urn ?? "", new RegExp(`::${id}$`));
    }
    t.diagnostic(
      `creation: ${created.seconds.toFixed(1)} s, ${remoteCommands(created).length} remote commands`,
    );
    succeeded(await project.up());
    assert.equal(await whereAre(lab(), members), node);

    // Another state knows nothing of them.
    const other = await makeProject(t, lab(), { program: stack(31) });
    assert.deepEqual(toldIn(succeeded(await other.preview())), [
      "foreseen: altogether, deletions left out: nothing starts, stops or moves.",
      ...["web", ...members].map(
        (id) =>
          `foreseen: ${id}: is there as it is declared, and is taken over untouched.`,
      ),
    ]);

    // An address that is another one restarts what comes after it: neither preview nor an update without one does it.
    const made = await configuration(lab());
    project.writeProgram(stack(32, { maxDisruption: "reload" }));
    failedWith(
      await project.preview(),
      'this change would disturb more than is declared of web (maxDisruption "reload"): web_ip restarts on',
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
      'this change would disturb more than is declared of web_ip (maxDisruption "reload"): web_ip restarts on',
    );
    // The limit of the group counts when another one is changed, also where nobody has looked before; and so when one is deleted.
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
      'this change would disturb more than is declared of web (maxDisruption "reload"): web_ip restarts on',
    );
    assert.equal(await configuration(lab()), made);
    assert.deepEqual(await operations.words(), []);
    project.env.PACEMAKER_MAX_DISRUPTION = "restart";
    succeeded(await project.up());
    assert.notEqual(await configuration(lab()), made);
    delete project.env.PACEMAKER_MAX_DISRUPTION;
  });

  test("warns of the loss that what is to survive it would not, and touches nothing for that", async (t) => {
    await makeUnit(t, lab(), "gate-one");
    const project = await makeProject(t, lab(), {
      program: stack(31, { survives: 1 }),
    });
    succeeded(await project.up());
    const node = await whereAre(lab(), members);
    assert.deepEqual(toldIn(succeeded(await project.preview())), []);
    const others = lab().nodes.flatMap(({ name }) =>
      name === node ? [] : [name],
    );
    for (const one of others)
      await onNode(
        ...([lab(), node, "pcs", "constraint"] as const),
        ...["location", "web", "avoids", one],
      );
    const banned = await configuration(lab());
    const [warning = "", ...more] = toldIn(succeeded(await project.preview()));
    assert.deepEqual(more, []);
    assert.match(
      warning,
      new RegExp(
        `^web: would not survive the loss of ${node}, though survives is 1: web_ip, web_service would run nowhere:\n`,
      ),
    );
    for (const one of others)
      assert.match(warning, new RegExp(`web is banned from ${one} by`));
    // How much may be disturbed, and what is to be survived, is nothing of the cluster's.
    project.writeProgram(stack(31, { maxDisruption: "none" }));
    assert.deepEqual(succeeded(await project.up()).changes, {
      same: 3,
      update: 1,
    });
    assert.equal(await configuration(lab()), banned);

    // What cannot start anyway is disturbed by nobody.
    const pcs = (...words: string[]) => onNode(lab(), node, "pcs", ...words);
    const dummy = "ocf:pacemaker:Dummy";
    await pcs("resource", "create", "off", dummy, "--disabled");
    await pcs("resource", "create", "waiting", dummy);
    await pcs("constraint", "order", "off", "then", "waiting");
    const calm = { maxDisruption: "none", meta: { priority: 5 } };
    project.writeProgram(stack(31, calm));
    succeeded(await project.preview());
    succeeded(await project.up());

    // Who leaves a group that may be moved stands alone then; both changes are made at once.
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
