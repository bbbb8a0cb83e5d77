/** Looks at the three nodes of the guide's set-up with fencing, and measures what the loss of one costs a client. */
import type { Lab } from "../../lab";
import { waitUntil } from "../../lab/wait";
import { startProber } from "../cluster/outage";
import { query, waitOn, waitSettled } from "../machines/observe";
import { nodes } from "./guide";

export const survivorsOf = (lost: string): string[] => nodes.filter((node) => node !== lost);

export async function activeNode(lab: Lab, asked = nodes[0]!): Promise<string> {
  return (await query(lab, asked, "crm_resource --quiet --locate --resource smtp_ip")).trim();
}

export async function currentDc(lab: Lab): Promise<string> {
  return (await query(lab, nodes[0]!, "crmadmin --dc_lookup --quiet")).trim();
}

export async function isUnclean(lab: Lab, node: string): Promise<boolean> {
  const status = await query(lab, survivorsOf(node)[0]!, "crm_mon -1 --exclude=all --include=nodes");
  return new RegExp(`Node ${node}: UNCLEAN`).test(status);
}

export const waitFenced = (lab: Lab, node: string): Promise<void> =>
  waitOn(lab, survivorsOf(node)[0]!, `the fencing of ${node}`, `crm_mon -1 | grep -q 'OFFLINE.*${node}'`);

/** Ends the wait of a node that has crashed, as the manual allows once its fencing has ended. */
export const rejoin = (lab: Lab, node: string): Promise<void> =>
  waitOn(lab, node, "Pacemaker", "{ systemctl kill pulumi-pacemaker-rejoin; pidof pacemaker-controld; }");

/** Waits until each node runs everything that it should, and returns the active one. */
export async function awaitStandbys(lab: Lab): Promise<string> {
  for (const node of nodes) await waitOn(lab, node, "Postfix", "pidof pacemaker-controld && pidof master");
  await waitOn(lab, nodes[0]!, "all resources", "crm_resource --wait && ! crm_mon -1r | grep -q Stopped");
  await waitSettled(lab, nodes);
  return activeNode(lab);
}

/** Makes the DC the active node, or another one. Returns that node. */
export async function placeAddress(lab: Lab, onDc: boolean): Promise<string> {
  const [active, dc] = [await awaitStandbys(lab), await currentDc(lab)];
  if ((active === dc) === onDc) return active;
  const target = onDc ? dc : survivorsOf(dc)[0]!;
  const resource = "crm_resource --resource smtp_ip";
  await query(lab, dc, `${resource} --move --node ${target}; crm_resource --wait; ${resource} --clear`);
  return awaitStandbys(lab);
}

/** Returns the longest time without a greeting from the fault until the next greeting. */
export async function outageSeconds(lab: Lab, fault: () => Promise<unknown>): Promise<number> {
  const prober = startProber(lab, new AbortController().signal, 200);
  try {
    await prober.greeted(5, Date.now());
    const began = Date.now();
    await fault();
    const since = Date.now() + 500;
    const look = async (): Promise<string | undefined> => (prober.firstSince(since) > 0 ? undefined : "there is none");
    await waitUntil("a greeting", look, { timeoutMs: 420_000 });
    return prober.outageSince(began) / 1000;
  } finally {
    await prober.stop();
  }
}
