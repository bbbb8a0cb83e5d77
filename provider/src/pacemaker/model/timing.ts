/** Derives the times of corosync, Pacemaker and the health check of a relay without quorum from one value. */

export interface TimingInputs {
  /** The longest pause of a node that moves nothing, such as that of a live migration. */
  readonly toleratedPauseMs: number;
  readonly nodes: number;
  /** The number of corosync's links. */
  readonly links: number;
}

export const defaultToleratedPauseMs = 1000;
/** Below this, corosync's token would be lost in the scheduling of a busy machine. */
export const shortestToleratedPauseMs = 600;
export const longestToleratedPauseMs = 60_000;

/** After the loss of a node, Pacemaker and the gate take at least this long, and a holder that answers meanwhile stays. */
const gateMs = 400;
/** corosync.conf(5) allows two nodes a consensus between `join`, which is 50 ms, and the token. */
const twoNodeConsensusMs = 100;
/** For more nodes the consensus is corosync's default, this multiple of the token. */
const consensusFactor = 1.2;
/** corosync refuses a token that it would hold for less than 30 ms. */
const shortestTokenMs = 170;
/** A single link is no alternative to itself, so it counts as down only long after the token. */
const pingTimeoutMs = 2000;

/** Returns the inputs of a Cluster, of an SmtpStack and of ClusterProperties. */
export function timingOf({ toleratedPauseMs, nodes, links }: TimingInputs) {
  if (!(toleratedPauseMs >= shortestToleratedPauseMs && toleratedPauseMs <= longestToleratedPauseMs))
    throw new RangeError(
      `The tolerated pause must be between ${shortestToleratedPauseMs} ms and ${longestToleratedPauseMs / 1000} s.`,
    );
  const membershipMs = toleratedPauseMs - gateMs;
  const exactMs = nodes <= 2 ? membershipMs - twoNodeConsensusMs : membershipMs / (1 + consensusFactor);
  const token = Math.max(shortestTokenMs, Math.ceil(exactMs));
  // A Postfix may be silent for `failures` times the timeout, which is in whole seconds.
  const failures = toleratedPauseMs < 1000 ? 1 : 2;
  const timeout = Math.ceil(toleratedPauseMs / 1000 / failures);
  return {
    cluster: {
      totem: {
        token,
        ...(nodes <= 2 && { consensus: twoNodeConsensusMs }),
        token_coefficient: 0,
        // With fewer retransmits, corosync passes an idle token on less often.
        token_retransmits_before_loss_const: 3,
      },
      // With more links, corosync's defaults change the link before the token is lost.
      ...(links === 1 && {
        transport: { links: [{ ping_interval: 250, ping_timeout: Math.max(pingTimeoutMs, 2 * token) }] },
      }),
    },
    healthCheck: { interval: `${Math.max(4, 2 * timeout)}s`, timeout: `${timeout}s`, failures },
    properties: {
      // The DC pauses for a second if it starts a transition while its own updates of the CIB are pending.
      "transition-delay": "20ms",
      // A node that boots alone waits this long for the others.
      "dc-deadtime": `${Math.ceil((2 * toleratedPauseMs) / 1000)}s`,
    },
  };
}
