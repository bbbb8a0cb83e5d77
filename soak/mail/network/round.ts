/** One network round: a routing, a harmless change node by node, and a fault that may come with one of Postfix. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { checkLine } from "../../../harness/commands/command";
import { hungPostfix } from "../../../harness/intake/conditions";
import { pollUntil, restore } from "../../../harness/intake/stack";
import { faultsOfHost, ipOn, type NetworkFault } from "../../../harness/network/faults";
import { assertWhole, floatingCidr, holders } from "../../../harness/network/stack";
import { addressNode, otherNodes, sh } from "../../../harness/postfix/stack";
import type { Standby } from "../../../harness/postfix/standby";
import type { Random } from "../../../harness/random";
import type { Lab, Log } from "../../../lab";
import { families, remotePrefix, routerPort } from "../../../lab/serviceNetwork";
import { familiesByNode, type Clients } from "./judge";
import { applyRouting, deadRoute, drawRouting, harmlessChanges, type Routing } from "./routing";

const servedWithinSeconds = 30;
/** What a hang adds to that: an interval and three timeouts of the check, and the stop of a hung master. */
const hangSeconds = 20;
/** What the loss of another route than the default adds. */
const patienceSeconds = 300;
const wellWithinSeconds = 120;
/** This is longer than the check takes to move the address for a route. */
const changePauseMs = 12_000;

export interface Round {
  readonly lab: Lab;
  readonly standby: Standby;
  readonly clients: Clients;
  readonly random: Random;
  readonly say: Log;
}

export async function runRound(round: Round): Promise<void> {
  const { lab, clients, random, say } = round;
  const routing = drawRouting(random);
  say(`  routes: ${routing.join(", ")}`);
  await applyRouting(lab, routing);
  await changeHarmlessly(round, routing, await awaitWell(lab, clients, Date.now()));
  await disturb(round, routing);
}

async function changeHarmlessly({ lab, clients, random, say }: Round, routing: Routing, active: string): Promise<void> {
  const began = Date.now();
  const change = random.pick(harmlessChanges(routing));
  const order = [active, ...otherNodes(lab, active)];
  if (random.chance(0.5)) order.reverse();
  say(`  ${change}, on the ${order[0] === active ? "active" : "passive"} node first`);
  for (const node of order) {
    if (node !== order[0]) await sleep(changePauseMs);
    await ipOn(lab, node, change);
  }
  await applyRouting(lab, routing);
  if (random.chance(0.4)) {
    const [node, route] = [random.pick(order), deadRoute(random.pick(families))];
    say(`  the ${node === active ? "active" : "passive"} node has the dead route ${route}`);
    await ipOn(lab, node, `route add ${route}`);
    await sleep(changePauseMs);
  }
  assert.deepEqual(await holders(lab), [active], "a harmless change has moved the stack");
  assert.ok(clients.wereServedSince(began), "a client was not served during a harmless change");
}

async function drawFault({ lab, random }: Round, active: string): Promise<NetworkFault & { isPatient: boolean }> {
  const passive = otherNodes(lab, active);
  const places = [
    { weight: 4, where: "the active node", hosts: [active] },
    { weight: 2, where: "a passive node", hosts: passive.slice(0, 1) },
    { weight: 2, where: "all nodes", hosts: [active, ...passive] },
    { weight: 1, where: "the router", hosts: [routerPort] },
  ];
  const { where, hosts } = random.pick(places.flatMap((one) => Array<typeof one>(one.weight).fill(one)));
  const faults = (await Promise.all(hosts.map((host) => faultsOfHost(lab, host, families.map(floatingCidr))))).flat();
  const part = random.pick([...new Set(faults.map(({ name }) => name))].sort());
  const drawn = faults.filter(({ name }) => name === part);
  return {
    name: `${part} of ${where}`,
    cause: async () => void (await Promise.all(drawn.map((one) => one.cause()))),
    isPatient: hosts.join() === active && families.map(remotePrefix).includes(drawn[0]!.destination ?? ""),
  };
}

async function disturb(round: Round, routing: Routing): Promise<void> {
  const { lab, standby, clients, random, say } = round;
  const active = await addressNode(lab);
  const fault = await drawFault(round, active);
  const running = [active, active, ...(standby === "hot" ? otherNodes(lab, active) : [])];
  const hung = random.chance(0.4) ? random.pick(running) : undefined;
  const limit = servedWithinSeconds + (hung ? hangSeconds : fault.isPatient ? patienceSeconds : 0);
  // A long fault outlasts the clients' limit, and a monitor of IPaddr2.
  const isLong = hung !== undefined || random.chance(0.6);
  const seconds = isLong ? limit + random.between(3, 15) : random.between(1, 15);
  const place = hung === active ? "active" : "passive";
  say(`  ${fault.name} fails for ${seconds} s${hung ? `, and Postfix hangs on the ${place} node` : ""}`);

  const began = Date.now();
  if (hung) await sh(lab, hung, hungPostfix.apply);
  await fault.cause();
  const [reached, check] = await Promise.all([
    familiesByNode(lab),
    isLong ? sleep((seconds - 10) * 1000).then(() => clients.compareWithCheck()) : undefined,
    sleep(seconds * 1000),
  ]);
  const serving = isLong && clients.wereServedSince(Date.now() - 5000) ? await holders(lab) : [];
  if (hung) await sh(lab, hung, hungPostfix.undo);
  await applyRouting(lab, routing);
  const ended = Date.now();
  if (check) say(`  ${check.agrees === undefined ? "(not judged) " : ""}${check.line}`);
  if (hung) {
    await pollUntil(ended + limit * 1000, async () => clients.wereServedSince(Date.now() - 2000) === true);
    // The ban for a hang lasts ten minutes.
    await restore(lab, standby);
  }
  const node = await awaitWell(lab, clients, ended);

  const count = Math.max(0, ...[...reached].filter(([name]) => name !== hung).map(([, served]) => served.length));
  const wait = Math.max(...clients.longestWaits(began).slice(0, count), ...clients.longestWaits(ended));
  say(
    `  a node could serve ${count} of the families; clients waited ${wait.toFixed(1)} s for it; ` +
      `all was well on ${node} after ${Math.ceil((Date.now() - ended) / 1000)} s`,
  );
  assert.ok(wait <= limit, "the clients were not served in time");
  assert.ok(check?.agrees !== false, "explain --check disagrees with the clients");
  assert.ok(serving.length === 0 || serving.includes(node), "the stack has moved after the fault");
}

/** Returns the node that serves. */
export async function awaitWell(lab: Lab, clients: Clients, sinceMs: number): Promise<string> {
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
