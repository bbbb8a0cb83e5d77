/** Warns if Postfix is configured differently on the nodes of the cluster. */
import { PacemakerError } from "../common/errors";
import type { ClusterStatus } from "../model/status";
import { describeSetupDifferences, postfixSetupScript, type PostfixSetup } from "../postfix/sync";
import { pythonCommand } from "../common/python";
import { indent } from "../common/reporter";
import { asPacemakerError, findNodeByName, parseToolOutput, type NodeClient } from "../cluster/nodes/nodeSet";
import { quoteOutput } from "../common/toolOutput";

/** The timeout of the script that reads the Postfix configuration of one node. */
const readTimeoutSeconds = 30;

/**
 * Compares the effective Postfix configuration of the online nodes, with one command per node, and warns about
 * differences. Never throws: a node that cannot be read causes a warning too.
 */
export async function warnOfPostfixDifferences(
  session: NodeClient,
  { nodes }: ClusterStatus,
  resource: string,
  instance: string,
): Promise<void> {
  const online = nodes.filter((node) => node.online && !node.pending);
  const setups = new Map<string, PostfixSetup>();
  const readErrors: string[] = [];
  await Promise.all(
    online.map(async ({ name }) => {
      try {
        setups.set(name, await readPostfixSetup(session, name, instance));
      } catch (error) {
        readErrors.push(`${name}: ${asPacemakerError(error).message}`);
      }
    }),
  );
  if (readErrors.length > 0)
    session.reporter.warn(
      resource,
      `the Postfix configuration could not be compared on all nodes:\n${indent(readErrors.sort().join("\n"))}`,
    );
  const differences = describeSetupDifferences(setups);
  if (differences.length > 0)
    session.reporter.warn(
      resource,
      `the Postfix configuration differs between the nodes, so a failover would change its behavior:\n${quoteOutput(session, differences.join("\n"))}\n` +
        `Make it identical by hand, or declare it with the "postfix" input.`,
    );
}

async function readPostfixSetup(session: NodeClient, node: string, instance: string): Promise<PostfixSetup> {
  const clusterNode = await findNodeByName(session, node);
  if (!clusterNode) throw new PacemakerError("connect", `it cannot be reached by ssh`);
  const { code, stdout, stderr } = await clusterNode.host.exec(pythonCommand("-"), {
    reads: true,
    stdin: postfixSetupScript(instance),
    timeoutSeconds: readTimeoutSeconds,
  });
  if (code === 0) return parseToolOutput(clusterNode, "postconf", stdout, (text) => JSON.parse(text) as PostfixSetup);
  throw new PacemakerError(
    "cluster",
    `postconf failed with exit code ${code}:\n${quoteOutput(clusterNode.host, stderr)}`,
    clusterNode.host.address,
  );
}
