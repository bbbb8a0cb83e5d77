/** Asks a host for what it can tell without the cluster: its name, its addresses, and those that corosync expects. */
import { withTimeoutFallback } from "../../common/deferred";
import { scaleLimit } from "../../common/timeoutFactor";
import { CorosyncConf, type CorosyncNode } from "../model/corosync/conf";
import type { HostReport } from "../model/hostReport";
import { parseAddresses, showAddressesCommand } from "../model/network";
import type { Host } from "../../ssh/exec";
import type { NodeClient } from "./nodeSet";

type MachineReport = Pick<HostReport, "hostName" | "addresses" | "corosyncNodes" | "unnamedAddresses">;

/** A file that is missing or that the login user may not read adds no line. A key in corosync.conf stays on the node. */
const machineScript = `PATH=$PATH:/usr/sbin:/sbin; uname -n && ${showAddressesCommand.join(" ")} || exit
echo
sed '/^[[:space:]]*key[[:space:]]*:/d; s/^/conf /' /etc/corosync/corosync.conf 2>/dev/null
echo
sed 's/^/unnamed /' /var/lib/pulumi-pacemaker/cluster/unnamed 2>/dev/null
exit 0`;

export async function askMachine(host: Host): Promise<MachineReport> {
  const { code, stdout } = await host.exec(["/bin/sh", "-c", machineScript], { rights: "login", reads: true });
  if (code !== 0) return {};
  const [hostName, ...lines] = stdout.split("\n");
  const valuesOf = (name: string): string[] =>
    lines.filter((line) => line.startsWith(`${name} `)).map((line) => line.slice(name.length + 1));
  return {
    hostName,
    addresses: parseAddresses(lines.filter((line) => !/^(conf|unnamed) /.test(line)).join("\n")),
    corosyncNodes: parseNodes(valuesOf("conf").join("\n")),
    unnamedAddresses: valuesOf("unnamed"),
  };
}

function parseNodes(conf: string): CorosyncNode[] | undefined {
  try {
    return new CorosyncConf(conf).nodes;
  } catch {
    return undefined;
  }
}

/** How long an optional question waits for a host that may be down. */
const optionalMs = 5000;

/** Asks all hosts in parallel. One that fails or is slow has only its address in its report. */
export function askAllMachines({ connection, nodes }: NodeClient): Promise<HostReport[]> {
  const ask = async (address: string): Promise<HostReport> => {
    const asking = nodes
      .open(connection, address)
      .then(askMachine)
      .catch(() => ({}));
    return { address, ...(await withTimeoutFallback(scaleLimit(connection, optionalMs), asking, () => ({}))) };
  };
  return Promise.all(connection.hosts.map(ask));
}
