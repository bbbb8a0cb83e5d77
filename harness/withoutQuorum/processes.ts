/** Finds and signals the daemons of a container from the host, by its cgroups. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../../lab";
import { allProcesses, unifiedCgroup } from "../../lab/cgroups";

export const services = ["corosync", "pacemaker", "postfix"] as const;
export type Service = (typeof services)[number];

export interface Daemon {
  /** The id on the host. */
  readonly pid: number;
  /** The kernel's name of the process, which has at most 15 characters. */
  readonly name: string;
}

const payloadOf = (lab: Lab, node: string): string => join(unifiedCgroup(lab.name, node), "payload");

function readProcess(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8").trim();
  } catch {
    return ""; // The process has already exited.
  }
}

/** Returns the daemons in the unit of a service. The agents that Pacemaker has started are not among them. */
export function daemonsOf(lab: Lab, node: string, service: Service): Daemon[] {
  const unit = new RegExp(`/${service}(@-)?\\.service$`, "m");
  return allProcesses(payloadOf(lab, node))
    .filter((pid) => unit.test(readProcess(pid, "cgroup")))
    .map((pid) => ({ pid, name: readProcess(pid, "comm") }))
    .filter(({ name }) => name !== "" && (service === "postfix" || name.startsWith(service)));
}

/** Signals those of the daemons that still run. */
export function signalDaemons(daemons: readonly Daemon[], signal: NodeJS.Signals): void {
  for (const { pid, name } of daemons) {
    if (readProcess(pid, "comm") !== name) continue;
    try {
      process.kill(pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
  }
}

/** Stops or continues every process of a container. Its kernel still answers ARP and accepts connections. */
export function setFrozen(lab: Lab, node: string, isFrozen: boolean): void {
  writeFileSync(join(payloadOf(lab, node), "cgroup.freeze"), isFrozen ? "1" : "0");
}
