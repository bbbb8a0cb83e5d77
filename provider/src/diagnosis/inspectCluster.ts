import { PacemakerError, type ErrorKind } from "../common/errors";
import { parseCib, type Cib } from "../model/cib";
import { parseHistory, type PastOperation } from "../model/history";
import { parsePlacement } from "../model/placement";
import { parseSimulated } from "../model/simulatedStatus";
import type { ClusterStatus } from "../model/status";
import {
  onMember,
  parse,
  reachEach,
  read,
  readStatus,
  readView,
  type Cluster,
  type Member,
} from "../cluster/nodes/nodeSet";
import type { Evidence } from "./causes/evidence";

/** How a cluster is at one moment, with all that tells why. */
export interface Situation {
  /** The node that told it. */
  readonly from: string;
  readonly cib: Cib;
  readonly status: ClusterStatus;
  readonly evidence: Evidence;
  /** What the nodes remember, in the order in which it happened. */
  readonly history: readonly PastOperation[];
}

/** What the error is called where no host has quorum, and another one lets nobody in. */
const withoutQuorum: readonly ErrorKind[] = [
  ...(["quorum", "trust", "auth", "rights"] as const),
];

/**
 * Looks at a cluster by three commands on one node, also where no node that answers has quorum.
 *
 * @throws PacemakerError where no Pacemaker answers.
 */
export async function lookAround(cluster: Cluster): Promise<Situation> {
  try {
    return await onMember(cluster, async (member, seen) =>
      situationOn(member, seen ?? (await readStatus(member))),
    );
  } catch (error) {
    const isSeen = error instanceof PacemakerError && cluster.isReached;
    if (!isSeen || !withoutQuorum.includes(error.kind)) throw error;
    const [largest] = await partitions(cluster);
    if (!largest) throw error;
    return situationOn(largest.member, largest.status);
  }
}

/** What `crm_simulate` says would come of a whole CIB, with the score of each node for each resource. */
export function simulateScores(member: Member, cib: string): Promise<string> {
  return read(
    member,
    [
      ...["/usr/sbin/crm_simulate", "--xml-pipe", "--run"],
      ...["--show-scores", "--output-as=xml"],
    ],
    { stdin: cib },
  );
}

async function situationOn(
  member: Member,
  status: ClusterStatus,
): Promise<Situation> {
  const text = await read(member, ["/usr/sbin/cibadmin", "--query"]);
  const simulation = await simulateScores(member, text);
  return parse(member, "cibadmin or crm_simulate", text, () =>
    situationFrom(member.node, status, text, simulation),
  );
}

/**
 * @param text the whole CIB, its status included
 * @param simulation what `crm_simulate --run --show-scores --output-as=xml` prints of it
 * @throws Error where one of them is not that.
 */
export function situationFrom(
  from: string,
  status: ClusterStatus,
  text: string,
  simulation: string,
  now = Date.now(),
): Situation {
  return {
    ...{ from, status, cib: parseCib(text), history: parseHistory(text) },
    evidence: {
      placement: parsePlacement(text),
      simulated: parseSimulated(simulation),
      now,
    },
  };
}

interface Partition {
  readonly member: Member;
  readonly status: ClusterStatus;
}

/** What the nodes see that answer, the one that sees most of the others leading. */
async function partitions(cluster: Cluster): Promise<Partition[]> {
  const seen = await Promise.all(
    reachEach(cluster).map(async (reaching) => {
      const reach = await reaching;
      if (!("member" in reach)) return [];
      const { member } = reach;
      return readView(member).then(
        (status) => [{ member, status }],
        () => [],
      );
    }),
  );
  const size = ({ status }: Partition): number =>
    status.nodes.filter(({ online }) => online).length;
  return seen.flat().sort((one, other) => size(other) - size(one));
}
