/** `gracePeriod` under faults, beside firewalls, and through changes of the program. delivery.test.ts has the main case. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import type { Lab } from "../../../lab";
import { startLoad, summarize, underLoad } from "../../../harness/delivery/load";
import { openSession, type OpenSession } from "../../../harness/delivery/openSession";
import { startSendingPostfix } from "../../../harness/delivery/sendingPostfix";
import { deliveryInputs, recipient } from "../../../harness/delivery/stack";
import { awaitIdle, makeSticky, restore } from "../../../harness/intake/stack";
import { missingAfter, relayHost, startRelay } from "../../../harness/mail/relay";
import { packagePath } from "../../../provider/src/resources/agents/files";
import { addClientIp6 } from "../examples/client";
import { installFirewall } from "../formation/firewallPackages";
import {
  banner,
  eventually,
  failedWith,
  makeProject,
  nothingChanged,
  oneSuite,
  onEveryNode,
  onNode,
  succeeded,
} from "../../../harness/cluster";
import { Operations } from "../../../harness/life/operations";
import { checkLine, ours } from "../../../harness/commands/command";
import {
  addressLeaves,
  addressNode,
  checkLog,
  drill,
  everywhere,
  freshLabForChecks,
  masters,
  ourTables,
  program,
  sh,
} from "../../../harness/postfix/stack";
import { installPackage } from "../../../harness/cluster/packages";
import { read } from "../../docs/pages";

const suite = oneSuite("trixie");
const pauseTable = "pulumi-pacemaker-smtp_service-pause";
const ip6 = "2001:db8::25";

/** Opens a session that stays in a transaction until the test ends, and for which a pause therefore waits. */
async function openTransaction(t: TestContext, lab: Lab, port = 25): Promise<OpenSession> {
  const session = await openSession(lab, "in a transaction", port);
  t.after(() => session.close());
  return session;
}

const seesItsEnd = (session: OpenSession) =>
  eventually("the client to see the end", () => Promise.resolve(session.hasEnded() || undefined));

/** Runs a script of this folder with the installed package, in a network of its own. Returns its lines. */
async function inOwnNetwork(lab: Lab, script: string, ...args: string[]): Promise<string[]> {
  const installed = packagePath({ check: "smtp_check", service: "smtp_service" });
  const python = ["python3", "-Bc", readFileSync(join(__dirname, script), "utf8"), installed];
  return (await onNode(lab, "node-01", "unshare", "--net", ...python, ...args)).trim().split("\n");
}

/** How often a stop on the node has waited for the whole grace period. */
const expiries = async (lab: Lab, node: string) =>
  Number(
    await sh(
      lab,
      node,
      "journalctl --sync; journalctl -qb -t smtp_grace | grep -c 'grace period of .* has ended' || :",
    ),
  );

/** Begins a move that waits for a transaction. */
async function beginSlowMove(t: TestContext, lab: Lab, node: string): Promise<void> {
  await openTransaction(t, lab);
  await sh(lab, node, `crm_resource --ban --resource smtp_ip --node ${node}`);
  await eventually("the pause", () => sh(lab, node, `nft list table inet ${pauseTable}`));
}

/**
 * Makes a node leave standby in the transition that moves the stack to it. Pacemaker runs one action at a time, as it
 * does under high load, so that only the constraints decide what has started there before the address.
 */
async function swapStandby(lab: Lab, returning: string, leaving: string): Promise<void> {
  const edits = [`node unstandby ${returning}`, `node standby ${leaving}`, "property set batch-limit=1"];
  const script = ["pcs cluster cib swap.xml", ...edits.map((one) => `pcs -f swap.xml ${one}`)];
  await sh(lab, returning, [...script, "pcs cluster cib-push swap.xml --config", "rm swap.xml"].join(" && "));
}

/** Sets a parameter of main.cf on every node, until the test ends. */
async function setParameter(t: TestContext, lab: Lab, name: string, value: string): Promise<void> {
  const edit = async (args: string) => {
    await onEveryNode(lab, `postconf ${args}`);
    await sh(lab, await addressNode(lab), "postfix reload");
  };
  t.after(() => edit(`-X ${name}`));
  await edit(`-e '${name} = ${value}'`);
}

async function liftBan(lab: Lab, standby: "cold" | "hot"): Promise<void> {
  await sh(lab, "node-01", "crm_resource --clear --resource smtp_ip");
  await restore(lab, standby);
}

test(`gracePeriod (${suite})`, async (t) => {
  const lab = await freshLabForChecks(t, suite);
  await makeSticky(lab);
  const relay = await startRelay(lab);
  t.after(() => relay.stop());
  const plain = { ...deliveryInputs("cold"), gracePeriod: undefined, autoDrain: false, strandedMail: "leave" };
  const graceful = { ...plain, gracePeriod: "8s", autoDrain: true };
  const project = await makeProject(t, lab, { program: program(plain) });
  const up = async (text: string) => {
    project.writeProgram(text);
    return succeeded(await project.up());
  };
  succeeded(await project.up());

  /** Changes the program while a transaction is open, for which a pause would wait. */
  async function assertRestartsNothing(t: TestContext, inputs: object) {
    const node = await addressNode(lab);
    const [operations, before, waits] = [await Operations.watch(lab), await masters(lab), await expiries(lab, node)];
    await openTransaction(t, lab);
    await up(program(inputs));
    await awaitIdle(lab);
    assert.deepEqual(
      (await operations.words()).filter((one) => one.includes("smtp_ip") || one.includes(`smtp_service ${node}`)),
      [],
    );
    assert.equal((await masters(lab))[node], before[node]);
    assert.equal(await expiries(lab, node), waits);
  }

  await t.test("without it, a drill counts refused connections and a broken session", async () => {
    const report = await drill(lab);
    assert.ok(report.connectionsRefused > 0 && report.sessionsReset > 0, JSON.stringify(report));
  });

  await t.test("a node without nft is refused in the preview", async (t) => {
    await sh(lab, "node-02", "mv /usr/sbin/nft /root");
    t.after(() => sh(lab, "node-02", "mv /root/nft /usr/sbin"));
    project.writeProgram(program(graceful));
    failedWith(await project.preview(), "node-02", "gracePeriod needs the program nft: install the package nftables");
  });

  await t.test("the preview warns of a long period, and of SMTP ports on the nodes or in the program", async (t) => {
    await sh(lab, "node-02", "postconf -M 'submission/inet=submission inet n - y - - smtpd'");
    t.after(() => sh(lab, "node-02", "postconf -MX submission/inet"));
    const postfix = { ...plain.postfix, master: { "2525/inet": "n - y - - smtpd" } };
    project.writeProgram(program({ ...graceful, postfix, gracePeriod: "20s" }));
    const { output } = succeeded(await project.preview());
    assert.match(output, /warning: smtp: clients may not wait out this gracePeriod/);
    assert.match(output, /does not cover the SMTP ports 587, 2525 .* Set listeningPorts to \[25, 587, 2525\]/);
    project.writeProgram(program({ ...graceful, gracePeriod: "10s", listeningPorts: [25, 587] }));
    assert.doesNotMatch(succeeded(await project.preview()).output, /wait out|does not cover/);
  });

  await t.test("turning it on restarts nothing", (t) => assertRestartsNothing(t, graceful));

  await t.test("adopt recognizes both inputs", async () => {
    const { stdout, stderr } = await ours(lab, ["adopt"]);
    assert.match(stdout, /gracePeriod: "8s"/, stderr);
    assert.doesNotMatch(stdout, /autoDrain|Primitive|Constraint/);
  });

  await t.test("a drill counts no error, and the wait", async () => {
    const report = await drill(lab);
    assert.deepEqual([report.connectionsRefused, report.sessionsReset], [0, 0]);
    assert.ok(report.longestWaitMs > 0);
  });

  await t.test("a sending Postfix that reuses its connections defers none of its backlog", async (t) => {
    await setParameter(t, lab, "smtpd_end_of_data_restrictions", "sleep 1");
    const node = await addressNode(lab);
    const before = await expiries(lab, node);
    const sender = startSendingPostfix(lab, { recipients: [recipient], connections: 20, backlog: 600, total: 600 });
    t.after(() => sender.stop());
    const connections = `ss -Htn state established 'sport = :25 and not dst 127.0.0.1' | wc -l`;
    await eventually("20 connections", async () => Number(await sh(lab, node, connections)) >= 20 || undefined);
    await sender.reuses();
    await sh(lab, node, `crm_resource --ban --resource smtp_ip --node ${node}`);
    await addressLeaves(lab, node);
    assert.ok(sender.outcome().accepted.length < 600, "the backlog has outlasted the move");
    await sender.finish();
    await liftBan(lab, "cold");
    const { accepted, failures } = sender.outcome();
    assert.deepEqual([failures.length, accepted.length], [0, 600], `${failures.length} failures: ${failures[0]}`);
    assert.deepEqual(await missingAfter(relay, accepted, 60_000), []);
    assert.equal(await expiries(lab, node), before);
  });

  await t.test("only a segment of exactly RSET ends a session, and none does if nft refuses the rule", async () => {
    const fates = (...args: string[]) => inOwnNetwork(lab, "reuse.py", ...args);
    for (const address of [lab.floatingAddress, ip6])
      assert.deepEqual(await fates(address, "knows"), ["reset", "passed", "passed", "passed", "3"]);
    assert.deepEqual(await fates(lab.floatingAddress, "refuses"), ["passed", "passed", "passed", "passed", "4"]);
  });

  await t.test("a silent client sees a reset, also if the kernel cannot destroy a socket", async () => {
    for (const address of [lab.floatingAddress, ip6])
      for (const kernel of ["can", "cannot"])
        assert.deepEqual(await inOwnNetwork(lab, "resets.py", address, kernel), ["reset", "reset", "open", "1"]);
  });

  await t.test("an idle session does not hold new clients for the period", async (t) => {
    const node = await addressNode(lab);
    const before = await expiries(lab, node);
    const session = await openSession(lab, "idle");
    t.after(() => session.close());
    await sh(lab, node, `crm_resource --ban --resource smtp_ip --node ${node}`);
    await addressLeaves(lab, node);
    await liftBan(lab, "cold");
    assert.equal(await expiries(lab, node), before);
    await seesItsEnd(session);
  });

  await t.test("a transaction with a proxy filter is not taken for an idle session", async (t) => {
    await setParameter(t, lab, "smtpd_proxy_filter", relayHost);
    const node = await addressNode(lab);
    const before = await expiries(lab, node);
    await beginSlowMove(t, lab, node);
    await addressLeaves(lab, node);
    await liftBan(lab, "cold");
    assert.equal(await expiries(lab, node), before + 1);
  });

  await t.test("a throttled backlog does not hold new clients for the period", async (t) => {
    await setParameter(t, lab, "default_destination_rate_delay", "1s");
    const node = await addressNode(lab);
    t.after(() => sh(lab, node, "postsuper -d ALL"));
    const before = await expiries(lab, node);
    await sh(lab, node, `smtp-source -d -m 100 -t ${recipient} 127.0.0.1`);
    await sh(lab, node, `crm_resource --ban --resource smtp_ip --node ${node}`);
    await addressLeaves(lab, node);
    await liftBan(lab, "cold");
    assert.equal(await expiries(lab, node), before);
  });

  await t.test("a delivery that is under way gets the whole period", async (t) => {
    const node = await addressNode(lab);
    const before = await expiries(lab, node);
    relay.freeze(true);
    t.after(() => relay.freeze(false));
    await sh(lab, node, `smtp-source -t ${recipient} 127.0.0.1`);
    await sh(lab, node, `crm_resource --ban --resource smtp_ip --node ${node}`);
    await addressLeaves(lab, node);
    await liftBan(lab, "cold");
    assert.equal(await expiries(lab, node), before + 1);
  });

  await t.test("a transaction delays a move only by the bound, also across a reload of the firewall", async (t) => {
    const node = await addressNode(lab);
    const before = await expiries(lab, node);
    await beginSlowMove(t, lab, node);
    await onEveryNode(lab, "nft flush ruleset");
    await eventually("the pause to be restored", () => sh(lab, node, `nft list table inet ${pauseTable}`));
    const next = await addressLeaves(lab, node);
    assert.equal(await expiries(lab, node), before + 1);
    await liftBan(lab, "cold");
    assert.match((await ourTables(lab, "smtp_service"))[next]!, /^table inet \S+-noreset\n$/);
  });

  await t.test("no client of haproxy with the manual's settings sees an error in a slow move", async (t) => {
    const node = await addressNode(lab);
    const { name, address } = lab.nodes.findLast((one) => one.name !== node)!;
    const [, settings] = /```haproxy\n(.*?)```/s.exec(read("docs/postfix/failover.md"))!;
    const text = `listen mail\nbind :2526\n${settings}server stack ${lab.floatingAddress}:25`;
    t.after(() => sh(lab, name, "systemctl disable --now haproxy"));
    await installPackage(lab, name, "haproxy", `echo '${text}' >/etc/haproxy/haproxy.cfg; systemctl restart haproxy`);
    const { errors } = await underLoad(lab, { recipient, host: address, port: 2526 }, async () => {
      await beginSlowMove(t, lab, node);
      await addressLeaves(lab, node);
    });
    await liftBan(lab, "cold");
    assert.deepEqual(errors, []);
  });

  await t.test("an update removes a service that has a session, and the other port stays served", async (t) => {
    const withService = (fields: string | null) =>
      program({ ...graceful, postfix: { ...graceful.postfix, master: { "2527/inet": fields } } });
    await up(withService("n - y - - smtpd"));
    await openTransaction(t, lab, 2527);
    const [node, before] = [await addressNode(lab), await masters(lab)];
    project.writeProgram(withService(null));
    const { output } = succeeded(await project.preview());
    assert.equal(output.includes(`on ${node}, a plain reload would hang while 2527/inet`), suite === "trixie", output);
    const { errors } = await underLoad(lab, { recipient }, () => up(withService(null)));
    assert.deepEqual(errors, []);
    assert.equal((await masters(lab))[node], before[node]);
  });

  if (suite === "trixie")
    await t.test("the check names the hang that follows the same removal by hand", async (t) => {
      const node = await addressNode(lab);
      await sh(lab, node, "postconf -M '2527/inet=2527 inet n - y - - smtpd'; postfix reload");
      await eventually("the new port", () => sh(lab, node, "ss -Htln sport = :2527 | grep ."));
      await openTransaction(t, lab, 2527);
      await sh(lab, node, "postconf -MX 2527/inet; postfix reload");
      await addressLeaves(lab, node);
      assert.match((await checkLog(lab, node)).join("\n"), /the master process is stuck in a loop/);
      await restore(lab, "cold");
    });

  await t.test("recovery from a crash waits for no session", async (t) => {
    const node = await addressNode(lab);
    const [before, operations] = [await expiries(lab, node), await Operations.watch(lab)];
    await openTransaction(t, lab);
    await sh(lab, node, "pkill -KILL -x master");
    await eventually(
      "the restart",
      async () => (await operations.tasks()).includes("start smtp_grace") || undefined,
      90,
    );
    assert.equal(await expiries(lab, node), before);
    await restore(lab, "cold");
  });

  for (const [title, script] of [
    ["maintenance mode", ":"],
    ["a killed agent", "pkill -KILL -f '[s]mtp_grace stop'"],
  ])
    await t.test(`${title} in the middle of a move leaves Postfix reachable`, async (t) => {
      const node = await addressNode(lab);
      await beginSlowMove(t, lab, node);
      await sh(lab, node, `crm_attribute --name maintenance-mode --update true; ${script}`);
      assert.match(await eventually("a greeting", () => banner(lab)), new RegExp(`^220 ${node}`));
      await sh(lab, node, "crm_resource --clear --resource smtp_ip; crm_attribute --name maintenance-mode --delete");
      await restore(lab, "cold");
      assert.match(await checkLine(lab), /^0 /);
    });

  await t.test("explain names a rule that pauses connections without a move", async () => {
    const node = await addressNode(lab);
    await sh(lab, node, "crm_attribute --name maintenance-mode --update true");
    await awaitIdle(lab);
    await sh(lab, node, `nft 'table inet ${pauseTable} { set ports { type inet_service; elements = { 25 }; }; }'`);
    assert.match(
      await checkLine(lab),
      new RegExp(`^2 .*the nftables table ${pauseTable} on ${node} drops new connections`),
    );
    await sh(lab, node, "crm_attribute --name maintenance-mode --delete");
    await eventually(
      "the cluster to remove it",
      async () => !(await ourTables(lab))[node]!.includes("pause") || undefined,
    );
  });

  const hot = { ...graceful, standby: "hot" };
  await t.test("a change to hot standby restarts nothing", async (t) => {
    await assertRestartsNothing(t, hot);
    nothingChanged(await project.up(["--refresh"]));
  });

  await t.test("a transaction that outlasts the period is reset, although Postfix does not stop", async (t) => {
    await restore(lab, "hot");
    const node = await addressNode(lab);
    const session = await openTransaction(t, lab);
    await sh(lab, node, `crm_resource --ban --resource smtp_ip --node ${node}`);
    await addressLeaves(lab, node);
    await seesItsEnd(session);
    await liftBan(lab, "hot");
  });

  await t.test("a drill notices a crash in hot standby, although no connection is refused", async () => {
    await restore(lab, "hot");
    assert.equal((await drill(lab, "--kind", "kill")).connectionsRefused, 0);
    await restore(lab, "hot");
  });

  await t.test("a change back, and another grace period, restart nothing", async (t) => {
    await assertRestartsNothing(t, { ...graceful, gracePeriod: "9s" });
    nothingChanged(await project.up(["--refresh"]));
  });

  await t.test("turning it off restarts nothing, and leaves no rule", async (t) => {
    await assertRestartsNothing(t, plain);
    assert.deepEqual(await ourTables(lab, "smtp_service"), everywhere(lab, ""));
  });

  await t.test("it works for a second address with IPv6 and a second port, beside firewalld and ufw", async (t) => {
    // A reset of the lab does not remove the firewalls.
    t.after(() => onEveryNode(lab, "systemctl disable --now firewalld || :; ufw --force disable || :"));
    await addClientIp6(t, lab);
    const postfix = { ...deliveryInputs("cold").postfix, master: { "587/inet": "n - y - - smtpd" } };
    await up(`const six = new pacemaker.FloatingIp("six", { connection, ip: "${ip6}", cidrNetmask: 64, nic: "eth0", group: "smtp-stack" });
      new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, members: [{ id: six.resourceId, place: "before" }],
        ...${JSON.stringify({ ...graceful, postfix, listeningPorts: [25, 587] })} });`);
    await sh(lab, "node-01", "crm_attribute --name maintenance-mode --update true");
    const firewalld =
      "firewall-cmd --permanent --add-service={high-availability,smtp,smtp-submission}; firewall-cmd --reload";
    await installFirewall(lab, "node-01", "firewalld");
    await sh(lab, "node-01", `bash -ec '${firewalld}'`);
    await installFirewall(lab, "node-02", "ufw");
    await sh(lab, "node-02", "ufw allow proto udp to any; ufw allow 25,587/tcp");
    await sh(
      lab,
      "node-03",
      "crm_attribute --name maintenance-mode --delete; crm_resource --ban --resource smtp_ip --node node-03",
    );
    await awaitIdle(lab);
    const node = await addressNode(lab);
    // With batch-limit=1, a move can outlast the default timeout. A wrong start order still refuses these clients.
    const clients = { recipient, patienceSeconds: 120 };
    const second = startLoad(lab, { ...clients, host: ip6, port: 587 });
    t.after(() => second.stop());
    await second.served();
    const { errors } = await underLoad(lab, clients, async (load) => {
      await sh(lab, node, `pcs node standby ${node}`);
      const other = await addressLeaves(lab, node);
      await Promise.all([load.served(), second.served()]);
      await awaitIdle(lab);
      await swapStandby(lab, node, other);
      await addressLeaves(lab, other);
      await second.served();
    });
    assert.deepEqual([...errors, ...summarize(await second.stop()).errors], []);
  });

  await t.test("destroy leaves no rule", async () => {
    succeeded(await project.destroy());
    assert.deepEqual(await ourTables(lab), everywhere(lab, ""));
  });
});
