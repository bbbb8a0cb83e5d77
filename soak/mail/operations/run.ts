/** The operations rounds of the mail soak: routine steps overlap with an outage, and then our claim of a standby is tested. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { startTraffic } from "../../../harness/machines/mail";
import { missingAfter } from "../../../harness/mail/relay";
import { nodes, runOn } from "../../../harness/production/guide";
import { awaitAlerts, issuedSerial, servedSerial } from "../../../harness/production/observe";
import { Random } from "../../../harness/random";
import { labDown, labUp, prepareLabs, type Log, type Suite } from "../../../lab";
import type { SoakOptions } from "../../arguments";
import { Cleanup } from "../../chaos/run";
import { claimsStandby, claimsStandbyLater, cutActiveNode, followExplain, lastLines } from "./claim";
import { outages, steps, update } from "./events";
import { setUpSite, type Site } from "./site";

/** The time for one scrape and one evaluation of the rules. */
const prometheusMs = 35_000;
/** The interval and the timeout of a device's monitor come on top of that. docs/cluster/fencing.md has this limit. */
const noticeMs = 80_000 + prometheusMs;

/** Returns the exit code. */
export async function operationsRounds(name: string, suite: Suite, options: SoakOptions, say: Log): Promise<number> {
  const { seed, from, rounds } = options;
  const cleanup = new Cleanup();
  let [failed, cuts] = [0, 0];
  say(`operations: ${suite}, seed ${seed}`);
  try {
    await prepareLabs([suite], say);
    await labDown(name);
    const site = await setUpSite(cleanup.context, await labUp({ name, suite, stage: "bare", nodes: 5 }, say), say);
    await awaitAlerts(site.lab);
    for (let number = from; number < from + rounds; number += 1) {
      say(`round ${number}`);
      try {
        cuts += Number(await runRound(site, new Random(seed, "operations", number)));
      } catch (error) {
        failed += 1;
        say(`  FAILED: ${(error as Error).message}`);
        say(
          `  To repeat: npm run soak -- mail --only operations --suite ${suite} --seed ${seed} --from ${number} --rounds 1`,
        );
        await followExplain(site);
      }
    }
    // An alert that never ends would have made no claim to test.
    await awaitAlerts(site.lab);
  } finally {
    await cleanup.run();
  }
  console.log(
    `operations: ${rounds - failed} rounds passed, ${failed} failed, ${cuts} ended in a power cut (seed ${seed}, ${suite})`,
  );
  return failed > 0 ? 1 : 0;
}

/** One operator takes the steps in turn. */
async function takeSteps(site: Site, random: Random): Promise<void> {
  for (const [name, step] of random.shuffle(Object.entries(steps)).slice(0, random.between(1, 2))) {
    const node = random.pick(nodes);
    site.say(`  step: ${name} (${node})`);
    await step(site, node, new Random(random.next())).catch((error: Error) =>
      site.say(`    it has failed: ${lastLines(error)}`),
    );
  }
}

/** Returns whether the round has ended in a power cut. */
export async function runRound(site: Site, random: Random): Promise<boolean> {
  const { lab, say } = site;
  const [part, fail] = random.pick(Object.entries(outages));
  const [node, isLasting, offsetMs] = [random.pick(nodes), random.chance(0.25), random.between(-10, 15) * 1000];
  const traffic = startTraffic(lab, 1000);
  const accepted: string[] = [];
  let isClaimed: boolean;
  try {
    const working = sleep(Math.max(0, -offsetMs)).then(() => takeSteps(site, random));
    await Promise.race([working, sleep(Math.max(0, offsetMs))]);
    say(`  outage: ${part} (${node}), ${isLasting ? "which lasts" : "until the steps have ended"}`);
    const repair = await fail(site, node);
    const noticedAt = Date.now() + noticeMs;
    await working;
    if (!isLasting) await repair();
    try {
      await sleep(Math.max(prometheusMs, noticedAt - Date.now()));
      isClaimed = (await claimsStandby(site)) || (!isLasting && (await claimsStandbyLater(site)));
      if (isClaimed) accepted.push(...(await cutActiveNode(site, random.chance(0.7))));
    } finally {
      if (isLasting) await repair();
    }
    await followExplain(site);
  } finally {
    accepted.push(...(await traffic.stop()));
  }
  // Postfix would try deferred mail again only after five minutes.
  for (const one of nodes) await runOn(lab, one, "postqueue -f || :");
  const awaited = accepted.filter((id) => !site.accounted.has(id));
  assert.deepEqual(await missingAfter(site.relay, awaited, 660_000), [], "accepted messages have not arrived");
  // The guide tells the operator to do this after a hook has failed.
  if ((await servedSerial(lab)) !== (await issuedSerial(lab))) await site.guide.run(update);
  say(`  passed, with ${accepted.length} messages`);
  return isClaimed;
}
