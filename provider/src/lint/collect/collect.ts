import { PacemakerError } from "../../common/errors";
import {
  createLintEvidence,
  votingNodeNames,
  type LintEvidence,
  type NodeSnapshot,
} from "../evidence";
import type { ClusterStatus } from "../../model/status";
import { parseQuorumFlags } from "../../model/votes";
import { pythonCommand } from "../../common/python";
import {
  asPacemakerError,
  memberOn,
  parse,
  readStatus,
  type Member,
} from "../../cluster/nodes/nodeSet";
import { indent } from "../../common/reporter";
import { observe } from "../../cluster/cibReader";
import {
  parseNodeSnapshot,
  buildInspectionScript,
  findInspectionTargets,
  type JobResults,
  type InspectionTargets,
} from "./probe";
import type { ClusterSession } from "../../session/clusterSession";

/** A node that could not be checked, and why. */
export interface Unseen {
  readonly node: string;
  readonly error: PacemakerError;
}

/** How long a node may take to say all that it is asked, in seconds. */
const lookSeconds = 45;

/**
 * Looks at the cluster, by a few commands on one node, and then at each node that is online, by one command on each.
 *
 * @throws PacemakerError where no node of the cluster's partition can be asked.
 */
export async function lookAtCluster(
  session: ClusterSession,
): Promise<{ evidence: LintEvidence; unseen: readonly Unseen[] }> {
  const { member, status, whole } = await observe(session);
  const quorumFlags = await flagsOf(member);
  const first = parse(member, "cibadmin", whole, (text) =>
    createLintEvidence(text, status, quorumFlags ? { quorumFlags } : {}),
  );
  const subjects = findInspectionTargets(first);
  const nodes = new Map<string, NodeSnapshot>();
  const unseen: Unseen[] = [];
  await Promise.all(
    votingNodeNames(first).map(async (node) => {
      try {
        const known = status.nodes.find(({ name }) => name === node);
        if (!known?.online)
          throw new PacemakerError("connect", `${node} is offline.`);
        nodes.set(node, await lookAt(session, node, subjects));
      } catch (error) {
        unseen.push({ node, error: asPacemakerError(error) });
      }
    }),
  );
  const later = await readStatus(member);
  return {
    evidence: { ...first, nodes, status: atRest(status, later) },
    unseen,
  };
}

/** What has moved while the nodes were asked is left out: what they said of it is of no one moment. */
function atRest(before: ClusterStatus, after: ClusterStatus): ClusterStatus {
  const resources = [...before.resources].filter(([id, { nodes, role }]) => {
    const found = after.resources.get(id);
    return found?.role === role && found.nodes.join() === nodes.join();
  });
  return { ...before, resources: new Map(resources) };
}

/** How corosync counts; undefined where the user may not ask it. */
async function flagsOf({ host }: Member): Promise<string[] | undefined> {
  const { stdout } = await host.exec(["/usr/sbin/corosync-quorumtool", "-s"], {
    rights: "cluster",
    reads: true,
  });
  return parseQuorumFlags(stdout);
}

async function lookAt(
  session: ClusterSession,
  node: string,
  subjects: InspectionTargets,
) {
  const member = await memberOn(session, node);
  if (!member)
    throw new PacemakerError(
      "connect",
      `${node} is reached by none of connection.hosts. Add its address, or see whether ssh answers there.`,
    );
  const { code, stdout, stderr } = await member.host.exec(pythonCommand("-"), {
    reads: true,
    stdin: buildInspectionScript(subjects),
    timeoutSeconds: lookSeconds,
  });
  if (code !== 0)
    throw new PacemakerError(
      "cluster",
      `${node} could not be asked about its units, addresses and files, exit code ${code}:\n${indent(stderr)}`,
      member.host.address,
    );
  return parse(member, "the look at the node", stdout, (text) =>
    parseNodeSnapshot(subjects, JSON.parse(text) as JobResults),
  );
}
