/** Computes the votes that corosync expects and needs when it runs with a corosync.conf. */
import type { CorosyncConf } from "../../../pacemaker/model/corosync/conf";

export const expectedVotesOf = ({ nodeVotes, deviceVotes, expectedVotes = 0 }: CorosyncConf): number =>
  Math.max(expectedVotes, nodeVotes + deviceVotes);

export function quorumOf(conf: CorosyncConf): number {
  const expected = expectedVotesOf(conf);
  return conf.isTwoNode ? 1 : Math.floor(expected / 2) + 1;
}
