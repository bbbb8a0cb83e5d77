/** The demo itself, act by act. Each takes what it needs, shows what it does, and returns what it measured. */

import type { Lab } from "../../lab";
import { nodeOf, readEpoch, readStatus, runsPacemaker, showOnClient, showOnNode } from "./cluster";
import { smtpPort } from "../../harness/cluster/prober";
import { runOnTerminal } from "./program";
import { prompt, say } from "./screen";
import { pulumiArgv, type Stack } from "./stack";

/** Postfix runs on both nodes, so the address alone says which one is active. */
export const addressId = "smtp_ip";

/** Runs the CLI on the stack, shown as a person can type it. Returns the milliseconds that it took. */
export async function pulumi(stack: Stack, argv: readonly string[], signal: AbortSignal): Promise<number> {
  prompt("$", `npm run demo -- pulumi ${argv.join(" ")}`);
  const started = Date.now();
  const code = await runOnTerminal(pulumiArgv(stack, argv), {
    cwd: stack.project,
    env: stack.env,
    timeoutMs: 10 * 60_000,
    signal,
  });
  if (code !== 0) throw new Error(`"pulumi ${argv.join(" ")}" ended with code ${code}`);
  return Date.now() - started;
}

/** The node that has the address. */
export async function activeNode(lab: Lab, signal: AbortSignal): Promise<string> {
  const node = nodeOf(await readStatus(lab, signal), addressId);
  if (node === undefined) throw new Error(`${addressId} does not run on exactly one node`);
  return node;
}

/** An earlier run that was interrupted may have left one. There is no cluster to ask after a destroy. */
export async function endStandby(lab: Lab, signal: AbortSignal): Promise<void> {
  if (!(await runsPacemaker(lab, signal))) return;
  const { nodes } = await readStatus(lab, signal);
  for (const { name } of nodes.filter(({ standby }) => standby))
    await showOnNode(lab, name, `pcs node unstandby ${name}`, signal);
}

/** What there is to see on the node that runs the stack, and from a client. */
export async function look(lab: Lab, signal: AbortSignal): Promise<void> {
  const node = await activeNode(lab, signal);
  const address = `${lab.floatingAddress}/${lab.cidrNetmask}`;
  for (const command of [
    "pcs status resources",
    `ip -4 address show | grep -F '${address}'`,
    `ss -lntp | grep ':${smtpPort} '`,
  ])
    await showOnNode(lab, node, command, signal);
  await banner(lab, signal);
}

async function banner(lab: Lab, signal: AbortSignal): Promise<void> {
  const command = `timeout 10 head -n 1 </dev/tcp/${lab.floatingAddress}/${smtpPort}`;
  await showOnClient(lab, command, signal);
}

/** The same program once more. Fails when Pulumi plans anything or the cluster's configuration moves on. */
export async function again(stack: Stack, signal: AbortSignal): Promise<void> {
  const before = await readEpoch(stack.lab, signal);
  await pulumi(stack, ["up", "--yes", "--skip-preview", "--expect-no-changes"], signal);
  const after = await readEpoch(stack.lab, signal);
  if (after !== before)
    throw new Error(`nothing was to change, but the cluster's configuration went from epoch ${before} to ${after}`);
  say(
    `The epoch of the cluster's configuration was ${before}, and still is: nothing was written.\n` +
      `(activeNode is what the last change found; "pulumi up --refresh" looks again.)`,
  );
}

export function seconds2(milliseconds: number): string {
  return `${(milliseconds / 1000).toFixed(2)} s`;
}
