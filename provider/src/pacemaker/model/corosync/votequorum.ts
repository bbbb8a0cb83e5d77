/** The rules that votequorum applies when corosync starts. `corosync -t` exits before it loads votequorum. */
import type { CorosyncConf } from "./conf";

/** Why corosync would not start. Both parts are sentences without their full stop. */
export interface StartRefusal {
  readonly cause: string;
  readonly remedy: string;
}

const isOn = (conf: CorosyncConf, key: string): boolean => Number(conf.quorumSetting(key) ?? 0) !== 0;

/** Whether the cluster needs every vote to become quorate after a start. `two_node` makes that the default. */
export function waitsForAll(conf: CorosyncConf): boolean {
  return isOn(conf, conf.quorumSetting("wait_for_all") === undefined ? "two_node" : "wait_for_all");
}

/** Whether corosync stores the highest number of votes that it has seen, and expects it again after a start. */
export const tracksExpectedVotes = (conf: CorosyncConf): boolean =>
  isOn(conf, "expected_votes_tracking") || isOn(conf, "allow_downscale");

/** Returns why votequorum would end corosync at its start with this file. */
export function findStartRefusal(conf: CorosyncConf): StartRefusal | undefined {
  // Votequorum switches such a tie breaker off, unless last_man_standing is set too.
  const isTieBreakerUnsafe = conf.nodeVotes % 2 === 1 && !waitsForAll(conf);
  const hasTieBreaker = isOn(conf, "auto_tie_breaker");
  if (hasTieBreaker && isTieBreakerUnsafe && isOn(conf, "last_man_standing"))
    return {
      cause: `auto_tie_breaker and last_man_standing need wait_for_all when the nodes have an odd number of votes (${conf.nodeVotes})`,
      remedy: `In "quorum", set wait_for_all to true, or one of the other two to false`,
    };
  return conf.deviceSetting("model") ? findDeviceRefusal(conf, hasTieBreaker && !isTieBreakerUnsafe) : undefined;
}

function findDeviceRefusal(conf: CorosyncConf, hasTieBreaker: boolean): StartRefusal | undefined {
  const removal = (key: string, cause: string): StartRefusal => ({
    cause,
    remedy: `Remove ${key} from corosync.conf on every node, and restart corosync`,
  });
  const conflicting = [
    "two_node",
    "last_man_standing",
    "allow_downscale",
    ...(hasTieBreaker ? ["auto_tie_breaker"] : []),
  ];
  const conflict = conflicting.find((key) => isOn(conf, key));
  if (conflict) return removal(conflict, `${conflict} cannot be combined with a quorum device`);
  const { expectedVotes, nodes, nodeVotes } = conf;
  const votes = conf.deviceSetting("votes");
  if (expectedVotes !== undefined && votes === undefined)
    return removal("expected_votes", "expected_votes needs a quorum device with a fixed number of votes");
  if (expectedVotes !== undefined && Number(votes) > 0 && expectedVotes - Number(votes) < 2)
    return removal("expected_votes", `expected_votes (${expectedVotes}) leaves fewer than two votes for the nodes`);
  if (votes === undefined && nodeVotes !== nodes.length)
    return removal("quorum_votes", "a quorum device without a fixed number of votes needs one vote for each node");
  return undefined;
}
