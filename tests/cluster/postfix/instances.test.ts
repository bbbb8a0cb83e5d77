/** Two stacks side by side, each with its own instance of Postfix and its own address. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab, Suite } from "../../../lab";
import { underLoad } from "../../../harness/delivery/load";
import {
  activeUnits,
  bothSuites,
  eventually,
  failedWith,
  makeProject,
  oneSuite,
  onEveryNode,
  succeeded,
  whereAre,
  withOnly,
} from "../../../harness/cluster";
import { Operations } from "../../../harness/life/operations";
import { ours } from "../../../harness/commands/command";
import { linesBelow } from "./runbook";
import {
  everywhere,
  freshLabForChecks,
  installedFiles,
  otherNodes,
  reloadCounts,
  sh,
} from "../../../harness/postfix/stack";

/** The units of the two instances, how the release ties them together, and where docs/postfix/stack.md separates them. */
const stable = {
  bookworm: {
    smtp: "postfix@-",
    mx: "postfix@postfix-mx",
    // Both services have this conflict, and the preview ends at the one that Pulumi checks first.
    tie: /_service: postfix must not start postfix@\S+ at boot, but it is the only unit that starts postfix@\S+ there/,
    heading: "### Separate the units on Debian 12",
  },
  trixie: {
    smtp: "postfix",
    mx: "postfix@mx",
    tie: /mx_service: systemd stops postfix@mx\.service whenever postfix\.service stops/,
    heading: "### Separate the units on Debian 13",
  },
};
const releases = { ...stable, testing: stable.trixie };

const mxAddress = "192.0.2.26";
const healthCheck = { interval: "2s", timeout: "2s", failures: 2 };

/** The default instance listens at all addresses of its node, and the instance "mx" only at its own. */
function stackOf(suite: Suite, name: "smtp" | "mx", inputs: object, main = {}): string {
  const postfix = {
    main: {
      myhostname: `${name}.example.org`,
      mydestination: ["localhost", `${name}.example.org`],
      relay_domains: `${name}.example`,
      myorigin: "localhost",
      defer_transports: "local",
      master_service_disable: "",
      transport_maps: "$default_database_type:$config_directory/transport",
      ...main,
    },
    master: name === "mx" ? { "smtp/inet": null, [`${mxAddress}:smtp/inet`]: "n - y - - smtpd" } : {},
    maps: { transport: { content: `${name}.example discard:\n` } },
    trial: name === "mx",
  };
  const all = { unit: releases[suite][name], verifySync: true, verify: { banner: `${name}.example.org` }, postfix };
  return `new pacemaker.SmtpStack("${name}", { connection, ip: ${name === "mx" ? `"${mxAddress}"` : "ip"}, cidrNetmask,
    ...${JSON.stringify(withOnly({ ...all, ...inputs }))} });\n`;
}

/** The lab's reset restores /etc/postfix, but knows nothing of other instances. */
const removeInstance = `
systemctl stop 'postfix@*mx.service' || true
systemctl disable --quiet postfix@-.service || true
rm -rf /etc/postfix-mx /var/spool/postfix-mx /var/lib/postfix-mx /etc/systemd/system/postfix@.service
systemctl daemon-reload`;

/** Whether an instance runs on a node, and how many messages it has deferred, as the `queues` command shows them. */
async function shown(lab: Lab, instance: string, node: string) {
  const { code, stdout, stderr } = await ours(lab, ["queues", "--json", "--instance", instance]);
  assert.equal(code, 0, stderr);
  const { postfix, deferred } = JSON.parse(stdout).nodes[node];
  return `${postfix} ${deferred}`;
}

for (const suite of bothSuites("trixie"))
  test(`two instances of Postfix (${suite})`, async (t) => {
    const lab = await freshLabForChecks(t, suite);
    t.after(() => onEveryNode(lab, removeInstance));

    const { smtp, mx, tie, heading } = releases[suite];
    const instance = mx.replace("postfix@", "");
    // The releases differ in their units. Health checks and queues are tested on one of them.
    const isComplete = suite === oneSuite("trixie");
    const inputs = isComplete ? { healthCheck } : { gracePeriod: "10s" };
    const smtpStack = stackOf(suite, "smtp", inputs);
    const project = await makeProject(t, lab, { program: smtpStack + stackOf(suite, "mx", inputs) });
    const nodeOf = (stack: string) => whereAre(lab, [`${stack}_ip`, `${stack}_service`]);
    const home = "node-01";
    const master = (name: string) => sh(lab, home, `cat /var/spool/${name}/pid/master.pid`);

    await t.test("the preview reports a missing instance, and units that depend on each other", async () => {
      const make = linesBelow("### Create an instance");
      await Promise.all(["node-01", "node-02"].map((node) => sh(lab, node, make)));
      if (isComplete)
        failedWith(
          await project.preview(),
          `mx_postfix: there is no instance "${instance}" of Postfix on node-03. Create it there ("postmulti -e init"`,
        );
      await sh(lab, "node-03", make);
      assert.match((await project.preview()).output.replace(/\s+/g, " "), tie);
      await onEveryNode(lab, linesBelow(heading));
    });

    await t.test("each stack configures its own instance", async () => {
      // Both stacks start on one node, and stay where they are until they are moved.
      const setStandby = (value: string) =>
        sh(
          lab,
          home,
          otherNodes(lab, home)
            .map((node) => `crm_attribute --node ${node} --name standby --update ${value}`)
            .join("\n"),
        );
      await sh(lab, home, "crm_attribute --type rsc_defaults --name resource-stickiness --update 100");
      await setStandby("on");
      const { output } = succeeded(await project.up());
      await setStandby("off");
      assert.doesNotMatch(output, /systemd stops postfix@mx|configuration differs between the nodes/);
      assert.deepEqual([await nodeOf("smtp"), await nodeOf("mx")], [home, home]);
      assert.deepEqual(
        await onEveryNode(
          lab,
          `for one in postfix postfix-mx; do
            postconf -c /etc/$one -h myhostname
            postmap -q mx.example "$(postconf -c /etc/$one -h default_database_type):/etc/$one/transport" || echo nothing
          done`,
        ),
        everywhere(lab, "smtp.example.org\nnothing\nmx.example.org\ndiscard:\n"),
      );
    });

    await t.test("a change of one instance reloads only that one", async () => {
      const state = async (name: string) => ({
        pid: await master(name),
        reloads: (await reloadCounts(lab, name))[home]!,
      });
      const [smtpBefore, mxBefore] = [await state("postfix"), await state("postfix-mx")];
      project.writeProgram(smtpStack + stackOf(suite, "mx", inputs, { message_size_limit: 2048000 }));
      succeeded(await project.up());
      assert.deepEqual(await state("postfix"), smtpBefore);
      const mxAfter = await state("postfix-mx");
      assert.equal(mxAfter.pid, mxBefore.pid);
      assert.ok(mxAfter.reloads > mxBefore.reloads);
    });

    if (isComplete)
      await t.test("each instance has its own queue", async () => {
        const send = (ip: string) => `swaks --silent 2 --server ${ip} --from a@example.net --to root@localhost`;
        await sh(lab, "node-02", [lab.floatingAddress, mxAddress, mxAddress].map(send).join("\n"));
        const count = (name: string) => `$(find /var/spool/${name}/deferred -type f | wc -l)`;
        await eventually("the mail to be deferred", () =>
          sh(lab, home, `[ ${count("postfix")} = 1 ] && [ ${count("postfix-mx")} = 2 ]`),
        );
        assert.deepEqual([await shown(lab, "-", home), await shown(lab, "mx", home)], ["running 1", "running 2"]);
      });

    if (isComplete)
      await t.test("a hung instance moves although the other one answers at the same port", async () => {
        await sh(lab, home, "crm_resource --wait");
        const operations = await Operations.watch(lab);
        await sh(lab, home, `systemctl kill --signal=STOP ${mx}`);
        await eventually(`mx to leave ${home}`, async () => (await nodeOf("mx")) !== home || undefined, 120);
        assert.deepEqual(await operations.tasks(), [
          "stop mx_service",
          "stop mx_ip",
          "start mx_ip",
          "start mx_service",
        ]);
      });

    if (isComplete)
      await t.test(
        "the mail that it has left is reported and drained, and the other instance is not touched",
        async () => {
          const pid = await master("postfix");
          assert.match(
            succeeded(await project.refresh()).output,
            new RegExp(
              `mx_service: mail is queued on ${home}, where Postfix is not running: 2 messages.*"npx pulumi-pacemaker queues --drain ${home} --instance ${instance}"`,
            ),
          );
          await sh(lab, home, "postconf -c /etc/postfix-mx -e defer_transports=");
          const drained = await ours(lab, ["queues", "--drain", home, "--instance", "mx", "--json"]);
          assert.equal(drained.code, 0, drained.stderr);
          const { delivered, remaining } = JSON.parse(drained.stdout);
          assert.deepEqual({ delivered, remaining }, { delivered: 2, remaining: 0 });
          assert.equal(await shown(lab, "-", home), "running 1");
          assert.equal(await master("postfix"), pid);
        },
      );

    if (!isComplete)
      await t.test(
        "the default instance moves, the other one keeps running, and no client of either sees an error",
        async () => {
          const pid = await master("postfix-mx");
          const other = await underLoad(lab, { recipient: "a@mx.example", host: mxAddress }, async () => {
            const moved = await underLoad(lab, { recipient: "a@smtp.example" }, async () => {
              await sh(lab, home, `crm_resource --ban --resource smtp-stack --node ${home}`);
              await eventually(`smtp to leave ${home}`, async () => (await nodeOf("smtp")) !== home || undefined);
            });
            assert.deepEqual(moved.errors, []);
          });
          assert.deepEqual(other.errors, []);
          assert.equal(await nodeOf("mx"), home);
          assert.deepEqual((await activeUnits(lab, [smtp, mx]))[home], [mx]);
          assert.equal(await master("postfix-mx"), pid);
        },
      );

    await t.test("one stack is removed, whatever the other one has in its queue, and the other one stays", async () => {
      project.writeProgram(smtpStack);
      succeeded(await project.up());
      const node = await nodeOf("smtp");
      assert.deepEqual(await activeUnits(lab, [smtp, mx]), { ...everywhere(lab, []), [node]: [smtp] });
      for (const files of Object.values(await installedFiles(lab))) {
        assert.doesNotMatch(files, /mx/);
        if (isComplete) assert.match(files, /resource\.d\/pulumi-pacemaker\/smtp_check$/m);
      }
    });
  });
