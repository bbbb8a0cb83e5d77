/** The faults that several parts cause, and the client that measures their outage. */
import { startProber } from "../harness/cluster/outage";
import { cutNode, healNode, startNode, stopNode, type Lab } from "../lab";

/** The longest time without a greeting for a client that connects every 25 ms. */
export async function outageSeconds(lab: Lab, cause: () => Promise<unknown>): Promise<number> {
  const prober = startProber(lab, new AbortController().signal);
  try {
    await prober.greeted(10, Date.now());
    const began = Date.now();
    await cause();
    await prober.greeted(40, Date.now());
    return prober.outageSince(began) / 1000;
  } finally {
    await prober.stop();
  }
}

/** The node leaves the network first, because the processes of a container can still send while they are killed. */
export async function cutPower(lab: Lab, node: string): Promise<void> {
  await cutNode(lab, node);
  await stopNode(lab, node);
}

/** Boots the node after `cutPower`, and does not wait for it. */
export async function restorePower(lab: Lab, node: string): Promise<void> {
  await healNode(lab, node);
  await startNode(lab, node);
}
