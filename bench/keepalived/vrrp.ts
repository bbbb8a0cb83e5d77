/** Debian's keepalived, with Postfix running on each node. */
import { eventually, hotUnits, onEveryNode, onNode } from "../../harness/cluster";
import { installPackage } from "../../harness/cluster/packages";
import { relayingParameters } from "../../harness/delivery/stack";
import { sh } from "../../harness/postfix/stack";
import type { Lab } from "../../lab";
import { serviceInterface } from "../../lab/serviceNetwork";
import type { ContenderName } from "../keepalivedFigures";
import type { Contender } from "./contender";

export interface Timing {
  readonly advertSeconds: number;
  /** The interval and the timeout of the check. */
  readonly checkSeconds: number;
}

export const defaultTiming: Timing = { advertSeconds: 1, checkSeconds: 2 };
export const fastTiming: Timing = { advertSeconds: 0.1, checkSeconds: 1 };

const checkScript = "/usr/local/sbin/smtp-greets";
/** The check and keepalived create these files, so that the bench can wait for them. */
const checkedFile = "/run/smtp-checked";
const backupFile = "/run/keepalived-is-backup";

const check = `#!/bin/bash
exec 3<>/dev/tcp/127.0.0.1/25 && read -r greeting <&3 && [[ $greeting == 220* ]] || exit 1
printf 'QUIT\\r\\n' >&3
: >${checkedFile}`;

const configuration = (lab: Lab, priority: number, { advertSeconds, checkSeconds }: Timing): string => `global_defs {
  vrrp_version 3
  enable_script_security
  script_user root
}
vrrp_script smtp {
  script "${checkScript}"
  interval ${checkSeconds}
  timeout ${checkSeconds}
  fall 2
}
vrrp_instance smtp {
  state BACKUP
  nopreempt
  interface ${serviceInterface}
  virtual_router_id 25
  priority ${priority}
  advert_int ${advertSeconds}
  virtual_ipaddress {
    ${lab.floatingAddress}/${lab.cidrNetmask}
  }
  track_script {
    smtp
  }
  notify_backup "/usr/bin/touch ${backupFile}"
}`;

/** Ends so many seconds after the next VRRP packet, which has the IP protocol 112. */
const afterAdvert = `import socket, sys, time
socket.socket(socket.AF_INET6 if ":" in sys.argv[2] else socket.AF_INET, socket.SOCK_RAW, 112).recv(100)
time.sleep(float(sys.argv[1]))`;

const writeFile = (path: string, text: string): string => `cat >${path} <<'END'\n${text}\nEND\n`;
const awaitFile = (path: string): string => `until [ -e ${path} ]; do sleep 0.02; done`;

/** Replaces the default cluster of each machine by keepalived, and lets Postfix relay as the stack's does. */
export async function installKeepalived(lab: Lab): Promise<void> {
  const parameters = Object.entries(relayingParameters).map(([name, value]) => `'${name}=${value}'`);
  const setUp = `${writeFile(checkScript, check)}chmod +x ${checkScript}
    systemctl disable --quiet keepalived
    systemctl disable --quiet --now pacemaker corosync pcsd
    postconf -e ${parameters.join(" ")}
    systemctl restart ${hotUnits[lab.suite]}`;
  await Promise.all(lab.nodes.map(({ name }) => installPackage(lab, name, "keepalived", setUp)));
}

/** Configures the nodes with the priorities 200, 150 and 100. Each fault hits the first node. */
export async function keepalivedContender(lab: Lab, name: ContenderName, timing: Timing): Promise<Contender> {
  const { advertSeconds, checkSeconds } = timing;
  const [first = "", ...others] = lab.nodes.map((node) => node.name);
  await onEveryNode(lab, "systemctl stop keepalived");
  for (const [index, node] of lab.nodes.entries()) {
    const text = configuration(lab, 200 - 50 * index, timing);
    await sh(lab, node.name, writeFile("/etc/keepalived/keepalived.conf", text));
  }
  const start = (node: string): Promise<string> =>
    sh(lab, node, `rm -f ${backupFile}; systemctl restart keepalived; ${awaitFile(backupFile)}`);
  const restore = async (): Promise<string> => {
    await sh(lab, first, `pgrep -x master || systemctl restart ${hotUnits[lab.suite]}`);
    await start(first);
    for (const node of [...others].reverse()) await sh(lab, node, "systemctl stop keepalived");
    await sh(lab, first, `until [ -n "$(ip -o address show to ${lab.floatingAddress})" ]; do sleep 0.1; done`);
    await Promise.all(others.map(start));
    return first;
  };
  return {
    name,
    restore,
    powerCuts: [{ measure: "power cut", run: async (cut) => cut(await restore()) }],
    handOver: () => "systemctl stop keepalived",
    awaitCheck: (phase) => `rm -f ${checkedFile}; ${awaitFile(checkedFile)}; sleep ${phase * checkSeconds}`,
    awaitHeartbeat: (phase) =>
      onNode(lab, others[0]!, "python3", "-c", afterAdvert, String(phase * advertSeconds), lab.floatingAddress),
    // The takeover is the only reaction, and the client sees it.
    awaitTakeover: () => Promise.resolve(),
    // The next restore starts keepalived anew.
    awaitNetwork: () => Promise.resolve(),
    awaitBoot: (node) =>
      eventually(`Postfix on ${node}`, () => sh(lab, node, `systemctl is-active ${hotUnits[lab.suite]}`)),
  };
}
