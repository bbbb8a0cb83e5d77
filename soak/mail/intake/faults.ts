/** Draws a fault for one of a node's parts, puts it in, and undoes it. Nothing here says what follows from a fault. */
import type { Lab } from "../../../lab";
import { onEveryNode } from "../../../harness/cluster";
import { sh } from "../../../harness/postfix/stack";
import { Random } from "../../../harness/random";
import { tableFolder } from "../../../harness/intake/compose";
import { fullQueue, readOnlyQueue } from "../../../harness/intake/conditions";
import { reload } from "../../../harness/intake/configure";
import { queue } from "../../../harness/intake/nodes";
import type { Round } from "./plan";
import { addressOf, isShared, nodesOf, portOf, serverFolder, type Server } from "../../../harness/intake/servers";
import { tables } from "../../../harness/intake/site";
import type { Target } from "./targets";

export interface Fault {
  readonly target: Target;
  /** To spoil a daemon is to give its services a setting in master.cf with which it cannot start. */
  readonly action: "remove" | "spoil" | "stop" | "freeze" | "fill" | "make read-only";
}

function actionsFor(target: Target): Fault["action"][] {
  if (target.kind === "daemon" && target.services.length > 0) return ["stop", "freeze", "freeze", "spoil"];
  if (target.kind === "file") return ["remove", "spoil"];
  return target.kind === "queue" ? ["fill", "make read-only"] : ["stop", "freeze"];
}

/** The composed files and the cluster's own resources would be rare among Debian's files and the other processes. */
function weightOf(target: Target): number {
  if (target.kind === "server") return target.server.place === "required" ? 3 : 1;
  return target.name === "master" || target.name.startsWith(tableFolder) ? 3 : 1;
}

/**
 * Each target draws its own lot, so a repeated round finds the same one although other daemons happen to run. A node
 * that has no part of the round's kind gets the fault in a file.
 */
export function drawFault({ seed, number, kind }: Round, targets: readonly Target[]): Fault | undefined {
  if (kind === "none") return undefined;
  const wanted = targets.some((target) => target.kind === kind) ? kind : "file";
  const lots = targets
    .filter((target) => target.kind === wanted)
    .map((target) => {
      const random = new Random(seed, "fault", number, target.name);
      return { lot: random.next() ** (1 / weightOf(target)), target, action: random.pick(actionsFor(target)) };
    });
  const { target, action } = lots.reduce((best, one) => (one.lot > best.lot ? one : best));
  return { target, action };
}

/** Whether a node that takes over has the same fault, if all nodes have it now. A restart ends the other faults. */
export function outlastsMove({ target, action }: Fault): boolean {
  if (target.kind === "server") return target.server.place !== "required";
  return action === "remove" || action === "spoil";
}

export const needsReload = (fault?: Fault): boolean => fault?.action === "remove" || fault?.action === "spoil";

const savedFolder = `${serverFolder}/saved`;

const save = (path: string): string =>
  `mkdir -p ${savedFolder}; [ ! -e ${path} ] || cp -a --parents ${path} ${savedFolder}`;

/** The master starts most daemons on demand, so one that has ended is called first. */
function signalDaemon(name: string, services: readonly string[], signal: string): string {
  const [service, type] = services[0]?.split("/") ?? [];
  const call = type === "inet" ? `nc -z 127.0.0.1 ${service}` : `nc -zU ${queue}/p*/${service}`;
  return `pgrep -x master || exit 0
    pgrep -x ${name} || { ${call} || :; timeout 3 sh -c 'until pgrep -x ${name}; do sleep 0.1; done' || :; }
    pkill -${signal} -x ${name} || :`;
}

/** One node alone loses a shared server by the network: its packets are refused, or their answers are dropped. */
function cutOff(server: Server, isRefused: boolean): string {
  const [address, ports] = [addressOf(server), `${portOf(server)}-${portOf(server) + Object.keys(tables).length}`];
  const refusal = server.kind === "dns" ? "meta l4proto udp reject" : "meta l4proto tcp reject with tcp reset";
  const [hook, rule] = isRefused
    ? ["output", `ip daddr ${address} th dport ${ports} ${refusal}`]
    : ["input", `ip saddr ${address} th sport ${ports} drop`];
  return `nft 'add table inet soak; add chain inet soak cut { type filter hook ${hook} priority 0; }; add rule inet soak cut ${rule}'`;
}

/** Returns the script that puts the fault in on one node. */
function scriptOf({ target, action }: Fault, isOnAll: boolean): string {
  const { name } = target;
  switch (target.kind) {
    case "queue":
      return (action === "fill" ? fullQueue : readOnlyQueue).apply;
    case "file":
      return `${save(name)}; ${action === "remove" ? `rm -f ${name}` : `[ ! -e ${name} ] || yes '{spoiled' | head -c 8192 >${name}`}`;
    case "daemon":
      if (action !== "spoil") return signalDaemon(name, target.services, action === "stop" ? "KILL" : "STOP");
      return `${save("/etc/postfix/master.cf")}; postconf -P ${target.services.map((one) => `${one}/ipc_timeout=oops`).join(" ")}`;
    case "server": {
      if (isOnAll || !isShared(target.server))
        return `! systemctl is-active --quiet ${name} || systemctl ${action === "stop" ? "stop" : "kill --signal=STOP"} ${name}`;
      return cutOff(target.server, action === "stop");
    }
  }
}

export async function applyFault(lab: Lab, fault: Fault, nodes: readonly string[]): Promise<void> {
  const isOnAll = nodes.length === lab.nodes.length;
  const script = `${scriptOf(fault, isOnAll)}\n${needsReload(fault) ? reload(lab) : ""}`;
  const hosts = isOnAll && fault.target.kind === "server" ? nodesOf(lab, fault.target.server) : nodes;
  await Promise.all(hosts.map((node) => sh(lab, node, script)));
}

/** Undoes any fault, also that of an interrupted run. The next configuration starts the servers that it needs. */
export async function undoFaults(lab: Lab): Promise<void> {
  await onEveryNode(
    lab,
    `ps -eo pid=,stat= | awk '$2 ~ /^T/ { print $1 }' | xargs -r kill -CONT || :
    nft delete table inet soak || :
    rm -f ${queue}/filler; ! mountpoint -q ${queue}/incoming || ${readOnlyQueue.undo}
    [ -d ${savedFolder} ] || exit 0
    cd ${savedFolder}; find . -type f | while read -r file; do cp -a "$file" "/$file"; done; rm -r ${savedFolder}`,
  );
}
