/** Asks the package's own `status` command about the machines. */
import { join } from "node:path";
import { inNamespace, type Lab } from "../../lab";
import { run } from "../../lab/command";
import type { StatusReport } from "../../provider/src/commands/status/status";
import { labConnection } from "../../tests/cluster/harness/project";
import { timeoutFactor } from "./program";

export type SpoolStatus = Pick<StatusReport, "queues" | "spool" | "replicas"> & {
  readonly remarks: readonly { readonly why: string }[];
};

const command = join(__dirname, "../../bin/pulumi-pacemaker.js");

/** @param nodes the nodes that are switched on */
export async function readStatus(lab: Lab, nodes: readonly string[]): Promise<SpoolStatus> {
  const hosts = lab.nodes.filter(({ name }) => nodes.includes(name)).map(({ address }) => address);
  const hostKeys = Object.fromEntries(hosts.map((host) => [host, lab.hostKeys[host]]));
  const stdin = JSON.stringify({ ...labConnection(lab), hosts, hostKeys, timeoutFactor });
  const argv = [process.execPath, command, "status", "--json", "--connection", "-"];
  return JSON.parse(await run(inNamespace(lab.namespace, argv), { stdin, timeoutMs: 600_000 })) as SpoolStatus;
}
