/** Finds the nodes whose Postfix differs from that of the active node of a stack. */
import type { NodeClient } from "../cluster/nodes/nodeSet";
import { printable } from "../common/toolOutput";
import { acceptsDifferences } from "../marks/acceptedDifferences";
import { postfixConfigFolder } from "../postfix/instance";
import { findSetupDifferences } from "../postfix/setupDifferences";
import { findPostfixStacks } from "../postfix/stacks";
import type { DeclaredDifferences } from "../postfix/sync";
import { comparedNodes, readPostfixSetups } from "../remotePostfix/configDifferences";
import { stableNodesOf } from "../remotePostfix/intake";
import { joinWithAnd } from "./causes/evidence";
import { inlineRemedy, type Diagnostic } from "./diagnostic";
import type { ClusterInspection } from "./inspectCluster";

const maxSubjectsShown = 5;

const remedy = inlineRemedy(
  ["pulumi-pacemaker lint"],
  (lint) => `: ${lint} shows how. Declare it in "postfix", or accept it with "verifySync: false"`,
);

/**
 * Returns one remark for each such node. It has no values, because without the stack's state it is not known which of
 * them are secret.
 *
 * @param known what the stack's state accepts, if that has been read
 * @param readDeclared reads it otherwise. That is slow, so it is called only if the nodes differ.
 */
export async function findDifferingNodes(
  session: NodeClient,
  { cib, status }: ClusterInspection,
  requested: ReadonlySet<string>,
  known: DeclaredDifferences | undefined,
  readDeclared: () => Promise<DeclaredDifferences>,
): Promise<Diagnostic[]> {
  const nodes = comparedNodes(status);
  const lists = findPostfixStacks(cib).map(async ({ service: { id }, addresses, instance }): Promise<Diagnostic[]> => {
    const [reference] = stableNodesOf(status, addresses[0]!.id);
    if (!requested.has(id) || reference === undefined || nodes.length < 2 || acceptsDifferences(cib, id)) return [];
    const { setups, unread } = await readPostfixSetups(session, nodes, instance);
    const declared = known ?? (findSetupDifferences(setups).length > 0 ? await readDeclared() : undefined);
    if (declared?.acceptingServices.includes(id)) return [];
    const perNode = declared?.perNode.get(postfixConfigFolder(instance));
    const differences = findSetupDifferences(setups, { reference, perNode });
    return nodes.flatMap((node): Diagnostic[] => {
      const reason = unread.get(node);
      if (reason !== undefined)
        return [{ code: "postfix-uncompared", subject: id, nodes: [node], text: describeUnread(node, reason) }];
      const subjects = differences.filter((one) => one.nodes.includes(node)).map(({ subject }) => subject);
      if (subjects.length === 0) return [];
      const text = printable(
        session,
        `Postfix on ${node} differs from the active ${reference} in ${listSome(subjects)}`,
      );
      return [{ code: "postfix-differs", subject: id, nodes: [node, reference], text, remedy }];
    });
  });
  return (await Promise.all(lists)).flat();
}

const describeUnread = (node: string, reason: string): string =>
  `Postfix on ${node} could not be compared with the other nodes: ${reason}`;

function listSome(subjects: readonly string[]): string {
  const rest = subjects.length - maxSubjectsShown;
  return joinWithAnd([...subjects.slice(0, maxSubjectsShown), ...(rest > 0 ? [`${rest} more`] : [])]);
}

/** A node that lacks the current files differs for that reason, which has a remark and a remedy of its own. */
export function withoutOutdatedNodes(differing: readonly Diagnostic[], outdated: readonly Diagnostic[]): Diagnostic[] {
  return differing.filter(({ nodes = [] }) => !outdated.some(({ subject }) => nodes.includes(subject)));
}
