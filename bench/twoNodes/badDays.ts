/** The faults in which the nodes lose each other, and what the clients see of them. */
import { setTimeout as sleep } from "node:timers/promises";
import { startProber } from "../../harness/cluster/outage";
import { startLoad, summarize, type Load } from "../../harness/delivery/load";
import { recipient } from "../../harness/delivery/stack";
import { holders } from "../../harness/network/stack";
import { otherNodes } from "../../harness/postfix/stack";
import { Faults, type Fault } from "../../harness/withoutQuorum/faults";
import type { Lab } from "../../lab";
import { outageSeconds } from "../faults";
import { loadMeasure, loneBoot, loneSurvivor, type LoadedDay, type TwoNodeMeasured } from "../twoNodesFigures";
import type { Side } from "./sides";

const switchAwayMs = 30_000;
const splitMs = 60_000;
/** The nodes find each other undisturbed for this long, which is more than keepalived waits for a master. */
const reunionMs = 5000;
/** A longer wait for a reply is an error. Each round waits this long for a session that hangs. */
const patienceSeconds = 10;

/**
 * Counts what the clients see from the start of the work, which ends a fault, until the nodes are whole again. It throws
 * unless mail is accepted then, so that clients which do not run cannot be taken for clients without errors.
 */
async function untilWhole(side: Side, day: LoadedDay, work: (load: Load) => Promise<void>): Promise<TwoNodeMeasured> {
  const load = startLoad(side.lab, { recipient, patienceSeconds });
  try {
    await work(load);
    await sleep(reunionMs);
    await side.awaitWhole();
    await load.served();
  } finally {
    await load.stop();
  }
  const { refused, broken, accepted, longestWaitSeconds } = summarize(await load.stop());
  return {
    [loadMeasure(day, "errors")]: refused + broken,
    [loadMeasure(day, "messages accepted")]: accepted.length,
    [loadMeasure(day, "longest wait")]: longestWaitSeconds,
  };
}

/** The clients begin with the return. Earlier ones would still wait in their old sessions, and see nothing of it. */
export async function switchAway(side: Side, keepsCarrier: boolean): Promise<TwoNodeMeasured> {
  await side.restore();
  const faults = new Faults(side.lab);
  // The router must know the holder, as it does on a relay that is in use.
  await outageSeconds(side.lab, () => Promise.resolve());
  await faults.cause({ kind: "switch", keepsCarrier });
  await sleep(switchAwayMs);
  return untilWhole(side, "switch back after 30 s", () => faults.undoAll());
}

export async function heartbeatsLost(side: Side): Promise<TwoNodeMeasured> {
  await side.restore();
  return untilWhole(side, "heartbeats lost for 60 s", async (load) => {
    await load.served();
    await side.withoutHeartbeats(async () => {
      await sleep(splitMs);
      if (!(await side.isSplit())) throw new Error("The nodes have not noticed the loss of their heartbeats.");
    });
  });
}

/** The active node loses its power, and then the other. That one boots alone, and then the first returns. */
export async function lastNode(side: Side, phase: number): Promise<TwoNodeMeasured> {
  const { lab } = side;
  const active = await side.restoreLeader();
  const [passive = ""] = otherNodes(lab, active);
  const faults = new Faults(lab);
  const survived = await outageSeconds(lab, async () => {
    await side.awaitHeartbeat(phase);
    await faults.cause({ kind: "power", node: active });
    await side.awaitTakeover(active);
  });
  const passiveOff: Fault = { kind: "power", node: passive };
  await faults.cause(passiveOff);
  if ((await holders(lab)).length > 0) throw new Error("A node without power still has the address.");
  const booted = await secondsToGreeting(lab, () => faults.undo(passiveOff));
  const returned = await untilWhole(side, "the other node returns", async (load) => {
    await load.served();
    await faults.undoAll();
  });
  return { [loneSurvivor]: survived, [loneBoot]: booted, ...returned };
}

async function secondsToGreeting(lab: Lab, cause: () => Promise<void>): Promise<number> {
  const prober = startProber(lab, new AbortController().signal);
  try {
    const began = Date.now();
    await cause();
    await prober.greeted(1, began);
    return (prober.firstSince(began) - began) / 1000;
  } finally {
    await prober.stop();
  }
}
