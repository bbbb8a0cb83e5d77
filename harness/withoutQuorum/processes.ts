/** Finds and signals the daemons of a container from the host, by its cgroups. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../../lab";
import { allProcesses, unifiedCgroup } from "../../lab/cgroups";

/** "agents" stands for the daemon of this package's agents. */
export const services = ["corosync", "pacemaker", "postfix", "agents", "systemd-journal"] as const;
export type Service = (typeof services)[number];

export interface Daemon {
  /** The id on the host. */
  readonly pid: number;
  /** The kernel's name of the process, which has at most 15 characters. */
  readonly command: string;
  /** The same, or "agents" for their daemon. */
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

/** Returns the daemons of a service. That of the agents is the only process of its unit whose parent is systemd. */
export function daemonsOf(lab: Lab, node: string, service: Service): Daemon[] {
  const unit = new RegExp(`/${service === "agents" ? "pulumi-pacemaker-\\w+_agents" : service}(@-|d)?\\.service$`, "m");
  const parentOf = (pid: number): number => Number(/^PPid:\s*(\d+)/m.exec(readProcess(pid, "status"))?.[1]);
  return allProcesses(payloadOf(lab, node))
    .filter((pid) => unit.test(readProcess(pid, "cgroup")))
    .filter((pid) => service !== "agents" || readProcess(parentOf(pid), "comm") === "systemd")
    .map((pid) => {
      const command = readProcess(pid, "comm");
      return { pid, command, name: service === "agents" ? service : command };
    })
    .filter(({ name }) => name !== "" && (service === "postfix" || name.startsWith(service)));
}

/** Signals those of the daemons that still run. */
export function signalDaemons(daemons: readonly Daemon[], signal: NodeJS.Signals): void {
  for (const { pid, command } of daemons) {
    if (readProcess(pid, "comm") !== command) continue;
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
