/** Each command of docs/relay/setup.md in its order, on two bare machines, with the packed package, certbot, pebble and Prometheus. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, onlyOn } from "../../../harness/cluster";
import { underLoad } from "../../../harness/delivery/load";
import { recipient } from "../../../harness/delivery/stack";
import { run } from "../../../harness/install";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import { adminHost, forNode, monitoringHost, pair, pathOn, runOn } from "../../../harness/production/guide";
import { awaitAlerts } from "../../../harness/production/observe";
import { assertAlerts } from "./alerts";
import {
  activeNode,
  check,
  deploy,
  deployCertificate,
  deployedSerial,
  fencingBlocks,
  freshGuideMachines,
  installAlerts,
} from "./deployedGuide";
import { assertClosedPorts } from "./ports";
import { assertPreviews, changesFiles, changesNodes, restartsAddress, type Change } from "./previews";

/** Each is an expression of sed for the program. */
const changes: Record<string, Change> = {
  address: [["s/2.25.24/2.26\\/24/"], restartsAddress],
  hostname: [["s/mail.example.org/other.example.org/"], changesFiles],
  "another node": [['s/"192.0.2.12"/&, "192.0.2.13"/'], changesNodes],
  "an open relay": [["s/192.0.2.0.24/0.0.0.0\\/0/"], /the relay would be open/],
};

for (const suite of onlyOn("bookworm"))
  test(`the guide into production (${suite})`, async (t) => {
    const { lab, guide } = await freshGuideMachines(t, suite, "two plain machines");
    const nextHop = { relay: await startRelay(lab) };
    t.after(() => nextHop.relay.stop());
    const configure = await deploy(t, guide);

    async function withoutErrors(work: () => Promise<unknown>): Promise<void> {
      const { errors, accepted } = await underLoad(lab, { recipient }, work);
      assert.deepEqual(errors, []);
      assert.deepEqual(await missingAfter(nextHop.relay, accepted, 180_000), []);
    }

    await t.test("only the nodes reach pcsd, and besides them only the monitoring host reaches the exporter", () =>
      assertClosedPorts(lab),
    );

    await assertPreviews(t, changes, ([edit]) =>
      guide.run(`sed -i.saved '${edit}' index.ts; npx pulumi-pacemaker preview || :; mv index.ts.saved index.ts`),
    );

    await t.test("a colleague's clone installs without the tarball's folder, and changes nothing", async () => {
      const clone = `git init -q; git add .; git -c user.name=A -c user.email=a@example.org commit -qm Relay
        git clone -q . ../clone; rm -rf .git ../*.tgz; cd ../clone; CC=false CXX=false npm ci --prefer-offline --no-audit`;
      // The lab has no route to npm's registry.
      await run(pathOn(lab, adminHost, "root/mail"), "sh", "-ec", clone);
      assert.match(await guide.run("pulumi up --cwd ../clone --stack prod --expect-no-changes --yes"), /unchanged/);
    });

    await t.test("a new and a renewed certificate reach every node, and no client sees an error", async () => {
      const first = await deployCertificate(lab, guide);
      // certbot's timer has none of the shell's variables.
      const renew = `systemd-run --wait --pipe ${guide.take("Renewal")}`;
      await withoutErrors(async () => assert.match(await runOn(lab, adminHost, renew), /~ 1 updated/));
      assert.notEqual(await deployedSerial(lab, guide), first);
    });

    await t.test("a healthy cluster has no alert", () => installAlerts(lab, guide));

    await t.test("the drill moves the stack, and a probe of another port raises an alert", async () => {
      const before = await activeNode(lab);
      await guide.follow("The first drill");
      assert.notEqual(await activeNode(lab), before);
      await guide.follow("The first drill", monitoringHost);
      await awaitAlerts(lab, "MailNotTaken");
      await guide.follow("The first drill", monitoringHost);
      await awaitAlerts(lab);
    });

    await t.test("an update moves the stack, and no client sees an error", async () => {
      const active = await activeNode(lab);
      await withoutErrors(async () => {
        const [begin, end] = [guide.take("Monthly updates"), guide.take("Monthly updates")];
        assert.match(await guide.run(forNode(lab, active, begin)), /is in standby.*\n\d+ upgraded/s);
        const other = pair.find((node) => node !== active)!;
        assert.match(await guide.run(forNode(lab, other, begin)), /no other node is available.*changed\.\n$/);
        assert.match(await guide.run(forNode(lab, active, end)), /It could take over/);
      });
      await eventually("the check to pass", () => guide.run(check), 120);
      assert.notEqual(await activeNode(lab), active);
    });

    await t.test("a new state and passphrase take the running relay over", async () => {
      const running = () => Promise.all(pair.map((node) => runOn(lab, node, "pidof corosync master")));
      const before = await running();
      await guide.run("mkdir ~/lost; mv ~/.pulumi ~/.mail-passphrase ~/lost; cp Pulumi.prod.yaml ~/lost");
      try {
        await guide.follow("If the state is lost");
        await guide.run(configure);
        await guide.follow("If the state is lost");
        assert.match(await guide.run(check), /^PACEMAKER OK/m);
        assert.deepEqual(await running(), before);
      } finally {
        await guide.run("rm -rf ~/.pulumi; mv ~/lost/.pulumi ~/lost/.mail-passphrase ~; mv ~/lost/*.yaml .");
      }
    });

    await assertAlerts(t, lab, guide, nextHop);

    await guide.follow("Remove the relay");
    await guide.follow("Remove the relay");
    for (const node of pair) await runOn(lab, node, 'test -z "$(pidof corosync master)"');
    assert.deepEqual(
      guide.blocks.map(({ heading }) => heading),
      fencingBlocks,
    );
  });
