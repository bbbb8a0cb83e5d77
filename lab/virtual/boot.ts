/** Tells from outside whether a virtual machine has booted. */

import { readFileSync } from "node:fs";

import { capture } from "../command";
import { inNamespace } from "../network";
import { namespaceOf, type NodePlan } from "../plan";
import { waitUntil } from "../wait";
import { virtualPaths } from "./paths";
import { isPoweredOn } from "./power";

/** Describes why the machine is not reachable, or returns undefined if its sshd answers. */
export async function findSilentMachine(lab: string, node: NodePlan): Promise<string | undefined> {
  if (!isPoweredOn(lab, node.name)) return `${node.name} is down`;
  const scan = ["ssh-keyscan", "-T", "30", "-t", "ed25519", node.address];
  const { stdout } = await capture(inNamespace(namespaceOf(lab), scan), { timeoutMs: 60_000 });
  return stdout.includes("ssh-ed25519") ? undefined : `sshd does not answer on ${node.name}`;
}

/** @throws at once if the kernel has ended, with its last messages. */
export function waitMachineBooted(lab: string, node: NodePlan, signal?: AbortSignal): Promise<void> {
  const check = (): Promise<string | undefined> => {
    if (isPoweredOn(lab, node.name)) return findSilentMachine(lab, node);
    const { console } = virtualPaths(lab, node.name);
    const lastLines = readFileSync(console, "utf8").trim().split("\n").slice(-5);
    throw new Error(`The kernel of ${node.name} does not run. Its console ends with:\n${lastLines.join("\n")}`);
  };
  return waitUntil(`${node.name} to boot`, check, { timeoutMs: 300_000, intervalMs: 1_000, signal });
}
