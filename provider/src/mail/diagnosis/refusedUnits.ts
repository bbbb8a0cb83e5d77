/** Finds the nodes on which systemd would refuse to start a unit. Pacemaker learns of that only in a failover. */
import { observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { parseToolOutput } from "../../pacemaker/nodes/nodeSet";
import { askPartitionOf } from "../../pacemaker/nodes/partition";
import { simulate } from "../../pacemaker/cib/simulate";
import { quoteArgv } from "../../common/quote";
import { withNodesInStandby } from "../../pacemaker/model/hypothetical";
import { parseSimulatedOutcome } from "../../pacemaker/model/simulation";
import { fullUnitName, systemdUnitOf } from "../../pacemaker/model/unit";
import { postfixInstanceOfUnit } from "../model/instance";
import type { NodeProgram } from "../../node/program";
import { callNodes } from "../../pacemaker/nodes/runProgram";
import type { Diagnostic } from "../../inspect/diagnosis/diagnostic";
import { inlineRemedy } from "../../common/finding";
import { listedFailuresOf, type ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { findNode } from "../queues/queues";
import { servesWithoutQuorum } from "./splitCluster";
import { observeSideOf } from "../../inspect/diagnosis/observeAnySide";

/** What base/units.py returns for a unit. */
interface Refusal {
  readonly unit: string;
  readonly reason: string;
}

const unitsProgram: NodeProgram<{ units: string[]; provided: { units: string[]; mounts: string[] } }, Refusal[]> = {
  name: "the test of the units",
  entry: "base.units",
  timeoutSeconds: 60,
  shownFields: ["reason"],
};

export async function findRefusedUnits(
  session: ClusterReader,
  inspection: ClusterInspection,
  requested: ReadonlySet<string>,
): Promise<Diagnostic[]> {
  const primitives = [...inspection.cib.primitives.values()];
  const managed = primitives.flatMap((primitive) => {
    const unit = systemdUnitOf(primitive);
    return unit === undefined ? [] : [{ id: primitive.id, unit: fullUnitName(unit) }];
  });
  const idOf = new Map(managed.filter(({ id }) => requested.has(id)).map(({ id, unit }) => [unit, id]));
  if (idOf.size === 0) return [];
  const mounts = primitives.flatMap(({ agent, options }) =>
    agent === "ocf:heartbeat:Filesystem" ? (options.directory ?? []) : [],
  );
  const request = { units: [...idOf.keys()], provided: { units: managed.map(({ unit }) => unit), mounts } };
  const online = inspection.status.nodes.filter((node) => node.online).map(({ name }) => name);
  const answers = await callNodes(session, online, unitsProgram, request);
  const findings = [...answers].map(async ([node, refusals = []]) => {
    if (refusals.length === 0) return [];
    const mayRun = await askScheduler(session, inspection, node, online);
    const hasFailed = (id: string): boolean => listedFailuresOf(inspection, [id]).some((one) => one.node === node);
    return refusals.flatMap((refusal) => {
      const id = idOf.get(refusal.unit)!;
      return mayRun(id) || hasFailed(id) ? diagnose(id, node, refusal) : [];
    });
  });
  return (await Promise.all(findings)).flat();
}

/** Returns whether Pacemaker would run a primitive on this node, if the other nodes ran nothing. */
async function askScheduler(
  session: ClusterReader,
  inspection: ClusterInspection,
  node: string,
  online: readonly string[],
): Promise<(id: string) => boolean> {
  const { clusterNode, fullXml } = await (servesWithoutQuorum(inspection)
    ? observeSideOf(await findNode(session, inspection.from))
    : observeShared(session));
  const others = online.filter((other) => other !== node);
  const cib = withNodesInStandby(fullXml, others);
  const text = await askPartitionOf(session, clusterNode, (one) => simulate(one, cib, { execute: true }));
  const outcome = parseToolOutput(clusterNode, "crm_simulate", text, parseSimulatedOutcome);
  return (id) => outcome.get(id)?.some(({ nodes }) => nodes.includes(node)) === true;
}

function diagnose(id: string, node: string, { unit, reason }: Refusal): Diagnostic {
  const isRenamedInDebian13 = unit.includes("@") && postfixInstanceOfUnit(unit) !== undefined;
  const hint = isRenamedInDebian13 ? ", and on Debian 13 docs/operating/debian-upgrade.md" : "";
  return {
    code: "refused-unit",
    subject: id,
    nodes: [node],
    text: `systemd on ${node} would refuse to start ${unit} (${reason})`,
    remedy: inlineRemedy([quoteArgv(["systemctl", "cat", unit])], (command) => `: see ${command} there${hint}`),
  };
}
