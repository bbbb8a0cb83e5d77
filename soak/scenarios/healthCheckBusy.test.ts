/**
 * A Postfix that is busy, or that delays its greeting, is healthy. PACEMAKER_WATCH_SECONDS sets the length of each test,
 * and PACEMAKER_WATCH_ONLY selects one of `groups`.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { availableParallelism, loadavg } from "node:os";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { makeProject, onLab, oneSuite, onNode, succeeded } from "../../harness/cluster";
import { deployFastTakeover, ringIds } from "../../harness/delivery/takeover";
import { describeLoad, underLoad } from "../../harness/delivery/load";
import { recipient } from "../../harness/delivery/stack";
import { Operations } from "../../harness/life/operations";
import { startRelay } from "../../harness/mail/relay";
import { holders } from "../../harness/network/stack";
import { addressNode, checkLog, everywhere, program, results, sh, waitForResults } from "../../harness/postfix/stack";
import { deployRelay } from "../../harness/withoutQuorum/stack";
import type { Lab } from "../../lab";
import { defaultToleratedPauseMs } from "../../provider/src/pacemaker/model/timing";

const seconds = Number(process.env.PACEMAKER_WATCH_SECONDS ?? 60);
const processLimit = 5;

const groups = ["postfix", "fast", "two-nodes"] as const;
const selected = groups.filter((group) => group === (process.env.PACEMAKER_WATCH_ONLY ?? group));
assert.notDeepEqual(selected, [], `PACEMAKER_WATCH_ONLY takes one of ${groups.join(", ")}.`);

/** Clients that connect, say nothing, and connect again when Postfix ends the session. */
const idleClients = `import socket, sys, threading, time
def hold():
    while True:
        try:
            with socket.create_connection((sys.argv[1], 25)) as connection:
                while connection.recv(1000): pass
        except OSError:
            time.sleep(1)
for _ in range(${4 * processLimit}): threading.Thread(target=hold, daemon=True).start()
time.sleep(int(sys.argv[2]))`;

/**
 * Keeps every processor busy, and asserts that the check passes all the time and that nothing stops or starts.
 *
 * @param mayRun the resources that may start and stop all the same
 */
async function watch(t: TestContext, lab: Lab, node: string, mayRun: readonly string[] = []): Promise<void> {
  const operations = await Operations.watch(lab);
  const loop = `const end = Date.now() + ${seconds * 1000}; while (Date.now() < end);`;
  for (let count = 0; count < availableParallelism(); count += 1) {
    const child = spawn(process.execPath, ["-e", loop]);
    t.after(() => child.kill());
  }
  const loads = [];
  for (const end = Date.now() + seconds * 1000; Date.now() < end;) {
    assert.notEqual((await results(lab))[node], "failed");
    loads.push(loadavg()[0]!);
    await sleep(5000);
  }
  assert.deepEqual(
    (await operations.all()).filter(({ resource }) => !mayRun.includes(resource)),
    [],
  );
  await waitForResults(lab, everywhere(lab, "passed"));
  const failed = (await checkLog(lab, node)).length;
  const load = loads.reduce((sum, one) => sum + one) / loads.length;
  t.diagnostic(`${seconds} s at a mean load of ${load.toFixed(1)}: no failover, ${failed} failed dialogues`);
}

if (selected.includes("postfix"))
  onLab(oneSuite("bookworm"), "the health check under load", (lab) => {
    // In hot standby the check acts soonest, because it passes on the other nodes.
    async function stackWith(t: TestContext, postfix: object) {
      const project = await makeProject(t, lab(), { program: program({ standby: "hot", healthCheck: {}, postfix }) });
      succeeded(await project.up());
      await waitForResults(lab(), everywhere(lab(), "passed"));
      return addressNode(lab());
    }

    const postfixLog = (node: string) => sh(lab(), node, "journalctl -q -b -o cat SYSLOG_FACILITY=2");

    test("all smtpd processes are busy", async (t) => {
      const node = await stackWith(t, { master: { "smtp/inet": `n - y - ${processLimit} smtpd` } });
      const client = lab().nodes.find(({ name }) => name !== node)!.name;
      await onNode(
        lab(),
        client,
        "systemd-run",
        "--collect",
        "--quiet",
        "python3",
        "-c",
        idleClients,
        lab().floatingAddress,
        String(seconds + 10),
      );
      await watch(t, lab(), node);
      assert.match(await postfixLog(node), new RegExp(`has reached its process limit "${processLimit}"`));
    });

    test("postscreen delays the greeting", async (t) => {
      const node = await stackWith(t, {
        // By default the loopback address would skip the delay.
        main: { postscreen_access_list: "", postscreen_greet_wait: "10s" },
        master: { "smtp/inet": "n - y - 1 postscreen", "smtpd/pass": "- - y - - smtpd" },
      });
      await watch(t, lab(), node);
      const log = await postfixLog(node);
      assert.match(log, /HANGUP after \S+ from \[127\.0\.0\.1\]/);
      assert.doesNotMatch(log, /PREGREET \S+ after \S+ from \[127\.0\.0\.1\]/);
    });
  });

if (selected.includes("fast"))
  test("the values of the fast takeover tolerate busy processors and mail", async (t) => {
    const lab = await deployFastTakeover(t);
    const relay = await startRelay(lab);
    t.after(() => relay.stop());
    const rings = await ringIds(lab);
    const load = await underLoad(lab, { recipient }, async () => watch(t, lab, await addressNode(lab)));
    t.diagnostic(describeLoad(load));
    assert.deepEqual(await ringIds(lab), rings, "corosync has formed a new membership");
    assert.deepEqual(load.errors, []);
  });

if (selected.includes("two-nodes"))
  test("two nodes without quorum tolerate busy processors and mail", async (t) => {
    const { lab } = await deployRelay(t, 2, {
      timing: { toleratedPauseMs: defaultToleratedPauseMs, nodes: 2, links: 1 },
    });
    const relay = await startRelay(lab);
    t.after(() => relay.stop());
    const node = await addressNode(lab);
    const rings = await ringIds(lab);
    const daemon = "$(systemctl show --value --property MainPID pulumi-pacemaker-smtp_agents)";
    const memory = async () => (await sh(lab, node, `ps -o pid=,rss= -p ${daemon}`)).trim().split(/ +/).map(Number);
    const [pid, before] = await memory();
    // After a lost token, the passive node tries its gate, which keeps the address from it.
    const load = await underLoad(lab, { recipient }, () => watch(t, lab, node, ["smtp_gate"]));
    t.diagnostic(describeLoad(load));
    t.diagnostic(`corosync has ${isDeepStrictEqual(await ringIds(lab), rings) ? "kept" : "changed"} its membership`);
    const [laterPid, after] = await memory();
    t.diagnostic(`the daemon had ${before} kB before, and ${after} kB after`);
    assert.deepEqual([laterPid, after! < 1.05 * before!], [pid, true]);
    assert.deepEqual(await holders(lab), [node]);
    assert.deepEqual(load.errors, []);
  });
