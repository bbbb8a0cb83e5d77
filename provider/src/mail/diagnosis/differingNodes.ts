/** Finds the nodes whose Postfix differs from that of the active node of a stack. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { groupEntries } from "../../common/groups";
import { printable } from "../../common/toolOutput";
import { acceptsDifferences } from "../../pacemaker/marks/acceptedDifferences";
import { postfixConfigFolder } from "../model/instance";
import { adviseOnDifferences } from "../configuration/model/maintainedTables";
import { findSetupDifferences, type SetupDifference } from "../comparison/model/setupDifferences";
import { findPostfixStacks } from "../model/stacks";
import type { DeclaredDifferences } from "../comparison/model/sync";
import { comparedNodes, readPostfixSetups, type NodeSetups } from "../comparison/configDifferences";
import { stableNodesOf } from "../intake/intake";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { inlineRemedy, type Diagnostic, type Remedy } from "../../inspect/diagnosis/diagnostic";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";

/** The result of the comparison for one stack. */
export interface StackDifferences {
  readonly service: string;
  readonly active: string;
  readonly differences: readonly SetupDifference[];
  readonly unread: NodeSetups["unread"];
}

/**
 * Compares the nodes for each requested stack that runs, and that does not accept differences.
 *
 * @param readDeclared reads what the stack's state accepts. That is slow, so it is called only if the nodes differ.
 */
export async function compareWithActiveNodes(
  session: NodeClient,
  { cib, status }: ClusterInspection,
  requested: ReadonlySet<string>,
  readDeclared: () => Promise<DeclaredDifferences>,
): Promise<StackDifferences[]> {
  const nodes = comparedNodes(status);
  const results = findPostfixStacks(cib).map(async ({ service: { id }, addresses, instance }) => {
    const [active] = stableNodesOf(status, addresses[0]!.id);
    if (!requested.has(id) || active === undefined || nodes.length < 2 || acceptsDifferences(cib, id)) return [];
    const { setups, unread } = await readPostfixSetups(session, nodes, instance);
    const declared = findSetupDifferences(setups).length + unread.size > 0 ? await readDeclared() : undefined;
    if (declared?.acceptingServices.includes(id)) return [];
    const perNode = declared?.perNode.get(postfixConfigFolder(instance));
    return [{ service: id, active, unread, differences: findSetupDifferences(setups, { reference: active, perNode }) }];
  });
  return (await Promise.all(results)).flat();
}

const maxSubjectsShown = 5;

const remedyFor = (differences: readonly SetupDifference[]): Remedy =>
  inlineRemedy(
    ["pulumi-pacemaker lint"],
    (lint) =>
      `: ${lint} shows how. ${adviseOnDifferences(differences, `Declare it in "postfix", or accept it with "verifySync: false"`)}`,
  );

const outsideRemedy = inlineRemedy(
  ["pulumi-pacemaker lint"],
  (lint) => `: ${lint} shows what to add on each node. To accept it, set "verifySync: false"`,
);

/**
 * Returns one remark for the nodes that differ alike. It has no values, because without the stack's state it is not
 * known which of them are secret.
 *
 * @param outdated the nodes that lack current files. That explains their differences, and has a remark of its own.
 */
export function diagnoseDifferingNodes(
  session: NodeClient,
  { service, active, differences, unread }: StackDifferences,
  outdated: readonly string[],
): Diagnostic[] {
  const differing = outdated.includes(active) ? [] : [...new Set(differences.flatMap(({ nodes }) => nodes))].sort();
  const subjectsOf = (node: string): string =>
    listSome(differences.filter(({ nodes }) => nodes.includes(node)).map(({ subject }) => subject));
  const nodesBySubjects = groupEntries(
    differing.filter((node) => !outdated.includes(node)).map((node) => [subjectsOf(node), node]),
  );
  return [
    ...[...nodesBySubjects].map(([subjects, nodes]): Diagnostic => {
      const text = `Postfix on ${joinWithAnd(nodes)} differs from the active ${active} in ${subjects}`;
      const isOutside = differences.every((one) => one.isOutside ?? !one.nodes.includes(nodes[0]!));
      const advice = isOutside ? outsideRemedy : remedyFor(differences.filter((one) => one.nodes.includes(nodes[0]!)));
      return { code: "postfix-differs", subject: service, nodes, text: printable(session, text), remedy: advice };
    }),
    ...[...unread].map(([node, reason]): Diagnostic => {
      const text = `Postfix on ${node} could not be compared with the other nodes: ${reason}`;
      return { code: "postfix-uncompared", subject: service, nodes: [node], text };
    }),
  ];
}

function listSome(subjects: readonly string[]): string {
  const rest = subjects.length - maxSubjectsShown;
  return joinWithAnd([...subjects.slice(0, maxSubjectsShown), ...(rest > 0 ? [`${rest} more`] : [])]);
}
