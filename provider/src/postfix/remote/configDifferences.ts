import { PacemakerError } from "../../common/errors";
import type { ClusterStatus } from "../../model/status";
import {
  describeSetupDifferences,
  postfixSetupScript,
  type PostfixSetup,
} from "../sync";
import { pythonCommand } from "../../common/python";
import { indent } from "../../common/reporter";
import { asPacemakerError, memberOn, parse } from "../../cluster/nodes/nodeSet";
import type { ClusterSession } from "../../session/clusterSession";

/** How long a node may take to say what its Postfix works with, in seconds. */
const lookSeconds = 30;

/**
 * Compares what Postfix works with on the nodes that are online, by one command on each, and tells what differs. It throws
 * nothing.
 */
export async function warnOfDifferences(
  session: ClusterSession,
  { nodes }: ClusterStatus,
  resource: string,
  instance: string,
): Promise<void> {
  const online = nodes.filter((node) => node.online && !node.pending);
  const setups = new Map<string, PostfixSetup>();
  const unseen: string[] = [];
  await Promise.all(
    online.map(async ({ name }) => {
      try {
        setups.set(name, await setupOn(session, name, instance));
      } catch (error) {
        unseen.push(`${name}: ${asPacemakerError(error).message}`);
      }
    }),
  );
  if (unseen.length > 0)
    session.reporter.warn(
      resource,
      `whether Postfix is set up alike everywhere could not be checked on every node:\n${indent(unseen.sort().join("\n"))}`,
    );
  const found = describeSetupDifferences(setups);
  if (found.length > 0)
    session.reporter.warn(
      resource,
      `Postfix is not set up alike on the nodes, so that a failover changes it:\n${indent(found.join("\n"))}\n` +
        `Make it the same by hand, or declare it ("postfix").`,
    );
}

async function setupOn(
  session: ClusterSession,
  node: string,
  instance: string,
): Promise<PostfixSetup> {
  const member = await memberOn(session, node);
  if (!member)
    throw new PacemakerError("connect", `it cannot be reached by ssh`);
  const { code, stdout, stderr } = await member.host.exec(pythonCommand("-"), {
    reads: true,
    stdin: postfixSetupScript(instance),
    timeoutSeconds: lookSeconds,
  });
  if (code === 0)
    return parse(
      member,
      "postconf",
      stdout,
      (text) => JSON.parse(text) as PostfixSetup,
    );
  throw new PacemakerError(
    "cluster",
    `postconf fails there with exit code ${code}:\n${indent(stderr)}`,
    member.host.address,
  );
}
