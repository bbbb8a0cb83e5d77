/** Finds out where mail is taken, and which nodes would not take it. */
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import { formatDiagnostic, type Diagnostic } from "../../inspect/diagnosis/diagnostic";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { diagnoseNextHops } from "../../mail/diagnosis/nextHops";
import { diagnoseOutdatedNodes, readFileRevisions } from "../../mail/diagnosis/outdatedNodes";
import { findRefusedUnits } from "../../mail/diagnosis/refusedUnits";
import { describeSymptom, readHealthVerdicts } from "../../mail/diagnosis/smtp";
import { isInNetworkNamespace } from "../../pacemaker/model/addresses";
import type { Cib } from "../../pacemaker/model/cib";
import { findPostfixStacks, findStackMembers, type PostfixStack } from "../../mail/model/stacks";
import { findSmtpTargetsWithPorts, probeSmtp, smtpTargetOf, type SmtpProbe } from "../../mail/intake/intake";
import { tryNextHops } from "../../mail/intake/nextHops";
import { isSwitchedOff } from "./node";

/** An address, and the node that takes mail at it. */
export interface ServedAddress {
  readonly address: string;
  readonly node: string;
}

/** Why a node would not serve a stack's clients, although Pacemaker may choose it. */
export interface Unfitness {
  readonly node: string;
  readonly text: string;
  /** Set if only `pulumi up` repairs it, so that waiting does not help. */
  readonly needsUpdate?: boolean;
}

/** Returns the stacks that should take mail, which are those that nobody has disabled. */
export function findEnabledStacks(cib: Cib): PostfixStack[] {
  return findPostfixStacks(cib).filter(({ service, addresses }) =>
    [service, addresses[0]!].every(({ id }) => !isSwitchedOff(cib, id)),
  );
}

/** Returns the primitives without which the stack takes no mail. Its addresses come first. */
export function listStackIds(cib: Cib, { service, addresses }: PostfixStack): string[] {
  const ids = [...addresses.map(({ id }) => id), service.id, ...findStackMembers(cib, [service.id])];
  return [...new Set(ids)].filter((id) => !isSwitchedOff(cib, id));
}

function describeProbe(probe: SmtpProbe): string | undefined {
  const { node, address } = probe;
  if (probe.outcome === "unknown") return `Postfix cannot be tested on ${node}: ${probe.error}`;
  const symptom = probe.outcome === "not configured" ? "it does not listen there" : describeSymptom(probe);
  return symptom && `Postfix on ${node} takes no mail at ${address}: ${symptom}`;
}

/** Tests each address that runs together with its Postfix. */
export async function testActiveNodes(
  session: ClusterReader,
  inspection: ClusterInspection,
): Promise<{ served: ServedAddress[]; faults: string[] }> {
  const probes = await probeSmtp(session, inspection, findSmtpTargetsWithPorts(inspection));
  return {
    served: probes.filter((probe) => !describeProbe(probe)).map(({ address, node }) => ({ address, node })),
    faults: probes.flatMap((probe) => describeProbe(probe) ?? []),
  };
}

const toUnfitness = (nodes: readonly string[], diagnostics: readonly Diagnostic[]): Unfitness[] =>
  diagnostics.flatMap((diagnostic) =>
    nodes
      .filter((node) => diagnostic.nodes?.includes(node))
      .map((node) => ({ node, text: formatDiagnostic(diagnostic), needsUpdate: diagnostic.code === "outdated-files" })),
  );

/** Finds what would keep the stack from starting on the nodes, or from taking mail there. They may be in standby. */
export async function findBrokenNodes(
  session: ClusterReader,
  inspection: ClusterInspection,
  stack: PostfixStack,
  nodes: readonly string[],
): Promise<Unfitness[]> {
  const { cib, status } = inspection;
  const address = stack.addresses.find((one) => !isInNetworkNamespace(one));
  const targets = address ? nodes.map((node) => smtpTargetOf(cib, stack, address, node)) : [];
  const [probes, refusedUnits] = await Promise.all([
    probeSmtp(session, { cib, status }, targets),
    findRefusedUnits(session, inspection, new Set(listStackIds(cib, stack))),
  ]);
  return [
    ...toUnfitness(nodes, refusedUnits),
    ...probes.flatMap((probe) => {
      const text = describeProbe(probe);
      return text === undefined ? [] : { node: probe.node, text };
    }),
  ];
}

/** Like `findBrokenNodes` for available nodes, and also finds those that would treat a message worse than another node. */
export async function findUnfitNodes(
  session: ClusterReader,
  inspection: ClusterInspection,
  stack: PostfixStack,
  nodes: readonly string[],
): Promise<Unfitness[]> {
  const { cib } = inspection;
  const [broken, revisions, hops] = await Promise.all([
    findBrokenNodes(session, inspection, stack, nodes),
    readFileRevisions(session, inspection),
    tryNextHops(session, inspection, ({ service }) => service.id === stack.service.id),
  ]);
  return [
    ...toUnfitness(nodes, [
      ...diagnoseOutdatedNodes(cib, new Set(listStackIds(cib, stack)), revisions),
      ...hops.flatMap(diagnoseNextHops).filter(({ code }) => code === "node-refused"),
    ]),
    ...broken,
    ...readHealthVerdicts(inspection)
      .filter(({ service, node }) => service === stack.service.id && nodes.includes(node))
      .filter(({ result }) => ["failed", "banned"].includes(result))
      .map(({ node, check, reason }) => ({
        node,
        text: `the health check ${check} has failed on ${node}${reason ? ` (${reason})` : ""}`,
      })),
  ];
}
