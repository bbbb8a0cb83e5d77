/** The network rounds of the mail soak: a part of the service network fails for some time, and is repaired. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { makeProject, succeeded } from "../../../harness/cluster";
import { checkLine } from "../../../harness/commands/command";
import { underLoad } from "../../../harness/delivery/load";
import { recipient } from "../../../harness/delivery/stack";
import { ignoreHostLoad, pollUntil, restore } from "../../../harness/intake/stack";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import { faultsOfHost, type NetworkFault } from "../../../harness/network/faults";
import { assertWhole, dualStackProgram, floatingCidr, holders } from "../../../harness/network/stack";
import { addressNode, otherNodes } from "../../../harness/postfix/stack";
import type { Standby } from "../../../harness/postfix/standby";
import { Random } from "../../../harness/random";
import { labReset, type Lab, type Log } from "../../../lab";
import { addServiceNetwork, families, repairServiceNetwork, routerPort } from "../../../lab/serviceNetwork";
import type { SoakOptions } from "../../arguments";
import { Cleanup } from "../../chaos/run";
import { Clients, nodesThatCouldServe } from "./judge";

const servedWithinSeconds = 30;
const wellWithinSeconds = 120;

/** Returns the exit code. */
export async function networkRounds(plainLab: Lab, options: SoakOptions, say: Log): Promise<number> {
  let failed = 0;
  for (const standby of options.standbys) {
    const cleanup = new Cleanup();
    say(`network: ${plainLab.suite}, ${standby}, seed ${options.seed}`);
    await labReset(plainLab);
    await ignoreHostLoad(plainLab);
    const lab = await addServiceNetwork(plainLab);
    failed += await runRounds(lab, standby, options, cleanup, say).finally(() => cleanup.run());
  }
  return failed > 0 ? 1 : 0;
}

/** Returns how many rounds have failed. */
async function runRounds(
  lab: Lab,
  standby: Standby,
  { seed, from, rounds }: SoakOptions,
  cleanup: Cleanup,
  say: Log,
): Promise<number> {
  const project = await makeProject(cleanup.context, lab, { program: dualStackProgram(standby) });
  succeeded(await project.up([], { timeoutSeconds: 600 }));
  const clients = new Clients(lab);
  const relay = await startRelay(lab);
  cleanup.context.after(() => Promise.all([clients.stop(), relay.stop()]));
  await awaitWell(lab, clients, Date.now());
  let failed = 0;
  for (let number = from; number < from + rounds; number += 1) {
    const random = new Random(seed, standby, "network", number);
    const fault = await drawFault(lab, random);
    // A long fault outlasts the clients' limit, and a monitor of IPaddr2.
    const seconds = random.chance(0.6) ? random.between(33, 45) : random.between(1, 15);
    say(`round ${number}: ${fault.name} fails for ${seconds} s`);
    try {
      await runRound(lab, clients, fault, seconds, say);
      const { accepted, errors } = await underLoad(lab, { recipient, seconds: [0.5, 0.5] }, () => Promise.resolve());
      assert.deepEqual([...errors, ...(await missingAfter(relay, accepted, 60_000))], []);
    } catch (error) {
      failed += 1;
      say(`  FAILED: ${(error as Error).message}`);
      say(
        `  To repeat: npm run soak -- mail --only network --suite ${lab.suite} --standby ${standby} --seed ${seed} --from ${number} --rounds 1`,
      );
      await repairServiceNetwork(lab);
      await restore(lab, standby);
    }
  }
  console.log(`network: ${rounds - failed} rounds passed, ${failed} failed (seed ${seed}, ${lab.suite}, ${standby})`);
  return failed;
}

async function drawFault(lab: Lab, random: Random): Promise<NetworkFault> {
  const active = await addressNode(lab);
  const passive = otherNodes(lab, active);
  const places = [
    { weight: 4, where: "the active node", hosts: [active] },
    { weight: 1, where: "a passive node", hosts: passive.slice(0, 1) },
    { weight: 2, where: "all nodes", hosts: [active, ...passive] },
    { weight: 1, where: "the router", hosts: [routerPort] },
  ];
  const { where, hosts } = random.pick(places.flatMap((one) => Array<typeof one>(one.weight).fill(one)));
  const faults = (await Promise.all(hosts.map((host) => faultsOfHost(lab, host, families.map(floatingCidr))))).flat();
  const part = random.pick([...new Set(faults.map(({ name }) => name))].sort());
  const cause = async (): Promise<void> => {
    await Promise.all(faults.filter(({ name }) => name === part).map((one) => one.cause()));
  };
  return { name: `${part} of ${where}`, cause };
}

async function runRound(lab: Lab, clients: Clients, fault: NetworkFault, seconds: number, say: Log): Promise<void> {
  const began = Date.now();
  await fault.cause();
  const [able, check] = await Promise.all([
    nodesThatCouldServe(lab),
    seconds > servedWithinSeconds ? sleep((seconds - 10) * 1000).then(() => clients.compareWithCheck()) : undefined,
    sleep(seconds * 1000),
  ]);
  const serving = seconds > servedWithinSeconds && clients.wereServedSince(Date.now() - 5000) ? await holders(lab) : [];
  await repairServiceNetwork(lab);
  const ended = Date.now();
  if (check) say(`  ${check.agrees === undefined ? "(not judged) " : ""}${check.line}`);
  const node = await awaitWell(lab, clients, ended);
  const wait = clients.longestWait(able.length > 0 ? began : ended);
  say(
    `  ${able.join(" and ") || "no node"} could serve; clients waited ${wait.toFixed(1)} s for a node that could; ` +
      `all was well on ${node} after ${Math.ceil((Date.now() - ended) / 1000)} s`,
  );
  assert.ok(wait <= servedWithinSeconds, "the clients were not served in time");
  assert.ok(check?.agrees !== false, "explain --check disagrees with the clients");
  assert.ok(serving.length === 0 || serving.includes(node), "the stack has moved after the fault");
}

/** Returns the node that serves. */
async function awaitWell(lab: Lab, clients: Clients, sinceMs: number): Promise<string> {
  let outcome = "";
  const isWell = await pollUntil(sinceMs + wellWithinSeconds * 1000, async () => {
    try {
      assert.ok(clients.wereServedSince(Math.max(sinceMs, Date.now() - 2000)), "the clients are not served");
      await assertWhole(lab);
      assert.match(await checkLine(lab, "--connect"), /^0 /);
      outcome = await assertWhole(lab);
      return true;
    } catch (error) {
      outcome = (error as Error).message;
      return false;
    }
  });
  assert.ok(isWell, `all is not well after ${wellWithinSeconds} s: ${outcome}`);
  return outcome;
}
