/** The faults of a relay on containers with the service network. They may overlap, and end in any order. */
import { setTimeout as sleep } from "node:timers/promises";
import { startNode, stopNode, type Lab } from "../../lab";
import { onNode } from "../cluster";
import { setProxyArp } from "../network/faults";
import { setDiskFrozen } from "./disks";
import { dropHeartbeats, forgetTables, networks, setPorts, type Network, type PortState } from "./links";
import { daemonsOf, setFrozen, signalDaemons, type Daemon, type Service } from "./processes";

export type Fault =
  /** Corosync's packets between the sides are lost, and nothing else. A node that is on no side hears all. */
  | { readonly kind: "heartbeats"; readonly sides: readonly (readonly string[])[] }
  /** Every node loses both networks. */
  | { readonly kind: "switch"; readonly keepsCarrier: boolean }
  | { readonly kind: "link"; readonly node: string; readonly network: Network; readonly keepsCarrier: boolean }
  /** The node's port on the service network is down and up in turns. */
  | { readonly kind: "flap"; readonly node: string }
  /** The router answers for each address of the service network. */
  | { readonly kind: "proxy" }
  /** The file system /run has no free space. */
  | { readonly kind: "full"; readonly node: string }
  /** The file system of `addDisk` is frozen. */
  | { readonly kind: "disk"; readonly node: string }
  /** Its end switches the node on, and does not wait for the boot. */
  | { readonly kind: "power"; readonly node: string }
  /** No process runs. With `isSilent` the kernel does not answer either, as in a paused virtual machine. */
  | { readonly kind: "freeze"; readonly node: string; readonly isSilent: boolean }
  /**
   * SIGSTOP or SIGKILL for one daemon of a service, or for all. systemd and Pacemaker may restart what was killed. The
   * end of a kill starts the units of corosync and Pacemaker, and leaves the others to Pacemaker.
   */
  | { readonly kind: "stall" | "kill"; readonly node: string; readonly service: Service; readonly daemon?: string }
  /** All daemons of Pacemaker are killed, and systemd does not restart them. Corosync and the resources run on. */
  | { readonly kind: "deadPacemaker"; readonly node: string };

const dropIns = "/run/systemd/system/pacemaker.service.d";
const withoutRestart = `mkdir -p ${dropIns}; printf '[Service]\\nRestart=no\\n' >${dropIns}/lab.conf; systemctl daemon-reload`;
const withRestart = `rm ${dropIns}/lab.conf; systemctl daemon-reload`;
const fillRun = `mount -o remount,size=$(($(df -k --output=used /run | tail -1) + 1024))k /run
  cat /dev/zero >/run/filler 2>/dev/null || :`;
const emptyRun = "rm /run/filler; mount -o remount,size=20% /run";
const flapMs = 2000;
const startUnits = "systemctl start --no-block corosync pacemaker";

export const nodeOf = (fault: Fault): string | undefined => ("node" in fault ? fault.node : undefined);

/** Returns the state of a node's port under these faults. */
export function portState(faults: readonly Fault[], node: string, network: Network): PortState {
  const states = faults.map((fault): PortState => {
    if ((nodeOf(fault) ?? node) !== node) return "up";
    if (fault.kind === "switch" || (fault.kind === "link" && fault.network === network))
      return fault.keepsCarrier ? "dead" : "down";
    if (fault.kind === "freeze" && fault.isSilent) return "dead";
    return fault.kind === "power" || (fault.kind === "flap" && network === "service") ? "down" : "up";
  });
  return (["down", "dead"] as const).find((state) => states.includes(state)) ?? "up";
}

/** Returns whether a fault of the kind "heartbeats" is between two nodes. */
export function areSplit(faults: readonly Fault[], one: string, other: string): boolean {
  return faults.some((fault) => {
    if (fault.kind !== "heartbeats") return false;
    const sides = [one, other].map((node) => fault.sides.findIndex((side) => side.includes(node)));
    return !sides.includes(-1) && sides[0] !== sides[1];
  });
}

export class Faults {
  /** Each fault that lasts, with the daemons that it has signalled. */
  private readonly lasting = new Map<Fault, readonly Daemon[]>();

  /** The flapping ports that are up at the moment. */
  private readonly flappedUp = new Set<Fault>();
  private readonly flapping = new Map<Fault, Promise<void>>();

  constructor(private readonly lab: Lab) {}

  get active(): Fault[] {
    return [...this.lasting.keys()];
  }

  /** Begins the faults together. */
  async cause(...faults: Fault[]): Promise<void> {
    for (const fault of faults) this.lasting.set(fault, []);
    // The links go first, because the host's kernel would close the connections of a killed node in order.
    await this.updateNetworks(faults);
    await Promise.all(faults.map((fault) => this.begin(fault)));
  }

  /** Ends the faults together, and repairs nothing else. They are the objects that `cause` was given. */
  async undo(...faults: Fault[]): Promise<void> {
    const ended = [...this.lasting].filter(([fault]) => faults.includes(fault));
    for (const fault of faults) this.lasting.delete(fault);
    await Promise.all(faults.flatMap((fault) => this.flapping.get(fault) ?? []));
    await this.updateNetworks(faults);
    await Promise.all(ended.map(([fault, daemons]) => this.end(fault, daemons)));
  }

  undoAll(): Promise<void> {
    return this.undo(...this.active);
  }

  /** Runs the work while the faults last. */
  async during<Result>(faults: readonly Fault[], work: () => Promise<Result>): Promise<Result> {
    await this.cause(...faults);
    try {
      return await work();
    } finally {
      await this.undo(...faults);
    }
  }

  private async updateNetworks(changed: readonly Fault[]): Promise<void> {
    const { lab } = this;
    const active = this.active.filter((fault) => !this.flappedUp.has(fault));
    const work: Promise<void>[] = [];
    if (changed.some(({ kind }) => kind === "heartbeats"))
      for (const node of lab.nodes) {
        const unheard = lab.nodes.filter(({ name }) => areSplit(active, node.name, name));
        work.push(dropHeartbeats(lab, node, unheard));
      }
    for (const network of networks) {
      const ports = lab.nodes.map(({ name }) => name).filter((name) => portState(changed, name, network) !== "up");
      if (ports.length > 0)
        work.push(setPorts(lab, network, new Map(ports.map((name) => [name, portState(active, name, network)]))));
    }
    await Promise.all(work);
  }

  private async flap(fault: Fault): Promise<void> {
    while (await sleep(flapMs).then(() => this.lasting.has(fault))) {
      if (!this.flappedUp.delete(fault)) this.flappedUp.add(fault);
      await this.updateNetworks([fault]);
    }
  }

  private async begin(fault: Fault): Promise<void> {
    const { lab } = this;
    if (fault.kind === "power") {
      // What was wrong with the node's processes ends with them.
      for (const other of this.active)
        if (nodeOf(other) === fault.node && !["link", "flap", "power"].includes(other.kind)) this.lasting.delete(other);
      await stopNode(lab, fault.node);
      await forgetTables(
        lab,
        lab.nodes.find(({ name }) => name === fault.node)!,
      );
    } else if (fault.kind === "freeze") setFrozen(lab, fault.node, true);
    else if (fault.kind === "flap") this.flapping.set(fault, this.flap(fault));
    else if (fault.kind === "proxy") await setProxyArp(lab, true);
    else if (fault.kind === "disk") await setDiskFrozen(lab, fault.node, true);
    else if (fault.kind === "full") await onNode(lab, fault.node, "sh", "-ec", fillRun);
    else if (fault.kind === "stall" || fault.kind === "kill") {
      const daemons = daemonsOf(lab, fault.node, fault.service).filter(({ name }) => name === (fault.daemon ?? name));
      this.lasting.set(fault, daemons);
      signalDaemons(daemons, fault.kind === "stall" ? "SIGSTOP" : "SIGKILL");
    } else if (fault.kind === "deadPacemaker") {
      await onNode(lab, fault.node, "sh", "-ec", withoutRestart);
      signalDaemons(daemonsOf(lab, fault.node, "pacemaker"), "SIGKILL");
    }
  }

  private async end(fault: Fault, daemons: readonly Daemon[]): Promise<void> {
    const { lab } = this;
    if (fault.kind === "power") await startNode(lab, fault.node);
    else if (fault.kind === "freeze") setFrozen(lab, fault.node, false);
    else if (fault.kind === "proxy") await setProxyArp(lab, false);
    else if (fault.kind === "disk") await setDiskFrozen(lab, fault.node, false);
    else if (fault.kind === "full") await onNode(lab, fault.node, "sh", "-ec", emptyRun);
    else if (fault.kind === "stall") signalDaemons(daemons, "SIGCONT");
    else if (fault.kind === "deadPacemaker")
      await onNode(lab, fault.node, "sh", "-ec", `${withRestart}; ${startUnits}`);
    else if (fault.kind === "kill" && ["corosync", "pacemaker"].includes(fault.service))
      await onNode(lab, fault.node, "sh", "-ec", startUnits);
  }
}
