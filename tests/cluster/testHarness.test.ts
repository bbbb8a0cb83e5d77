/** Parts of the harness that other tests rely on. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ensureLab, labReset } from "../../lab";
import { eventually, oneSuite, onLab, onlyOn, onNode, Prober, Sampler } from "../../harness/cluster";

onLab(oneSuite("bookworm"), "the harness", (lab) => {
  test("the sampler sees every start of Postfix on a node without the address, and reports its own end", async (t) => {
    const node = "node-02";
    const address = `${lab().floatingAddress}/${lab().cidrNetmask}`;
    const unit = lab().suite === "bookworm" ? "postfix@-" : "postfix";
    const run = (...argv: string[]) => onNode(lab(), node, ...argv);
    const sampler = await Sampler.start(lab());
    t.after(() => sampler.stop());
    const seen = (active: boolean, holds: boolean) => {
      const now = Date.now() / 1000;
      return eventually(`active=${active}, holds=${holds}`, () =>
        sampler.samples(node).find((s) => s.t > now && s.active === active && s.holds === holds),
      );
    };

    await run("systemctl", "stop", unit);
    await seen(false, false);
    assert.deepEqual(sampler.misplacements(), [], "the stop of the installed Postfix");

    await run("systemctl", "start", unit);
    await seen(true, false);
    await run("systemctl", "stop", unit);
    await seen(false, false);
    assert.equal(sampler.misplacements().length, 1, "a start by systemd");

    await run("postfix", "start");
    await seen(true, false);
    await run("postfix", "stop");
    await seen(false, false);
    assert.equal(sampler.misplacements().length, 2, "a start without systemd");

    await run("ip", "address", "add", address, "dev", "eth0");
    await seen(false, true);
    await run("systemctl", "start", unit);
    await seen(true, true);
    await run("ip", "address", "delete", address, "dev", "eth0");
    await seen(true, false);
    await sampler.stop();
    const found = sampler.misplacements();
    assert.equal(found.length, 3, "the address was removed");
    assert.ok(found.every((one) => one.node === node));
    assert.deepEqual(sampler.neverTakenOver(), ["node-01", "node-03"]);

    const killed = await Sampler.start(lab(), [node]);
    await run("kill", "-KILL", String(killed.pidOn(node)));
    await assert.rejects(killed.stop(), /the sampler on node-02 ended/);
  });

  test("a lab that is up is reused, and the result says so", async () => {
    assert.equal((await ensureLab({ name: lab().name })).isReused, true);
  });

  test("a prober waits for each answer before it connects again, unless its connections overlap", async (t) => {
    const run = (...argv: string[]) => onNode(lab(), "node-01", ...argv);
    const [serial, overlapping] = [Prober.every(lab(), 20), Prober.overlapping(lab(), 20)];
    t.after(() => Promise.all([serial.stop(), overlapping.stop()]));
    const hasOverlap = ({ answers }: Prober): boolean =>
      answers.slice(1).some((answer, index) => Math.round(answer.t * 1000) < answers[index]!.endedMs);

    // No node has the address yet, so each connection waits in vain.
    await eventually(
      "three failures",
      () => (serial.answers.length >= 3 && overlapping.answers.length >= 3) || undefined,
    );
    assert.deepEqual([hasOverlap(serial), hasOverlap(overlapping)], [false, true]);

    const address = [`${lab().floatingAddress}/${lab().cidrNetmask}`, "dev", "eth0"];
    await run("ip", "address", "add", ...address);
    t.after(() => run("ip", "address", "delete", ...address));
    await Promise.all([serial.answered("node-01"), overlapping.answered("node-01")]);
  });

  // Debian 12 has a systemd generator that makes postfix.service want a unit for each instance in main.cf.
  for (const suite of onlyOn("bookworm"))
    test(`a reset removes the unit of a Postfix instance that a test has added (${suite})`, async () => {
      const sh = (script: string) => onNode(lab(), "node-01", "/bin/sh", "-ec", script);
      const wanted = () => sh("systemctl show --property=Wants postfix.service");
      const before = await wanted();
      await sh(`postmulti -e init
        postmulti -I postfix-extra -e create
        rm -rf /etc/postfix-extra /var/spool/postfix-extra /var/lib/postfix-extra
        systemctl daemon-reload`);
      assert.notEqual(await wanted(), before);
      await labReset(lab());
      assert.equal(await wanted(), before);
    });
});
