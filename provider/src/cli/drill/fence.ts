/** The drill "fence": has Pacemaker fence a node, and shows by the boot ids which machines have restarted. */
import type { ClusterReader, Observation } from "../../pacemaker/cib/cibReader";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { deprioritizeNode } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { poll } from "../../common/poll";
import { quoteOutput } from "../../common/toolOutput";
import { fencingNodesOf } from "../../inspect/fencing/agents";
import type { Cib } from "../../pacemaker/model/cib";
import { parseDuration } from "../../pacemaker/model/values";
import { parsePlacement } from "../../pacemaker/model/placement";
import { findProperty } from "../../pacemaker/model/propertyNames";
import { findNode } from "../../mail/queues/queues";
import type { FencingReport } from "./report";

interface Machine extends ClusterNode {
  readonly bootId: string;
}

/** The default of `stonith-timeout`. */
const defaultTimeoutMs = 60_000;

/** Returns the command that fences the node within the cluster's own time limit. That of stonith_admin is 120 s. */
function fenceCommand(cib: Cib, node: string): string[] {
  const { value = "" } = findProperty(parsePlacement(cib.text).properties, "stonith-timeout");
  const seconds = Math.floor((parseDuration(value) ?? defaultTimeoutMs) / 1000);
  return ["/usr/sbin/stonith_admin", "--reboot", node, "--timeout", String(seconds)];
}

async function readBootId({ host }: ClusterNode): Promise<string> {
  const argv = ["/bin/cat", "/proc/sys/kernel/random/boot_id"];
  const { code, stdout } = await host.exec(argv, { reads: true, timeoutSeconds: 10 });
  if (code === 0) return stdout.trim();
  throw new PacemakerError("cluster", `the boot id of ${host.label} could not be read.`, host.address);
}

/** @throws PacemakerError if a node cannot be reached, because the drill could not show that it has kept running. */
export function readMachines(session: ClusterReader, { status }: Observation): Promise<Machine[]> {
  return Promise.all(
    fencingNodesOf(status).map(async (name) => {
      const clusterNode = await findNode(session, name);
      return { ...clusterNode, bootId: await readBootId(clusterNode) };
    }),
  );
}

/** Asks another node to fence this one, and waits until some machine has restarted and all of them answer. */
export async function fenceNode(
  session: ClusterReader,
  cib: Cib,
  machines: readonly Machine[],
  node: string,
  { seconds, signal }: { readonly seconds: number; readonly signal: AbortSignal },
): Promise<FencingReport> {
  if (session.nodes.clusterNode?.node === node) deprioritizeNode(session, session.nodes.clusterNode);
  const { host } = machines.find((one) => one.node !== node)!;
  const result = await host
    .exec(fenceCommand(cib, node), { rights: "root", timeoutSeconds: seconds })
    .catch((error: unknown) => {
      // The device may have switched the node that has asked.
      if (error instanceof PacemakerError && error.kind === "unknown-outcome") return undefined;
      throw error;
    });
  if (result && result.code !== 0)
    throw new PacemakerError(
      "cluster",
      `Pacemaker could not fence ${node} (exit code ${result.code}):\n${quoteOutput(host, result.stderr || result.stdout)}\n` +
        `See "pcs stonith history" and "journalctl -t pacemaker-fenced" on the other nodes, and check that ${node} is on.`,
    );
  let report: FencingReport = { node, restarted: [], unchanged: [], silent: [] };
  for await (const round of poll({ intervalMs: 2000, signal })) {
    const ids = await Promise.all(machines.map((one) => readBootId(one).catch(() => undefined)));
    const having = (fits: (now: string | undefined, before: string) => boolean): string[] =>
      machines.filter(({ bootId }, index) => fits(ids[index], bootId)).map((one) => one.node);
    report = {
      node,
      restarted: having((now, before) => now !== undefined && now !== before),
      unchanged: having((now, before) => now === before),
      silent: having((now) => now === undefined),
    };
    if ((report.restarted.length > 0 && report.silent.length === 0) || round.isPast(seconds) || signal.aborted) break;
  }
  return report;
}
