/** The values for a relay without quorum and fencing. A false suspicion moves nothing, so the timeouts can be short. */
export const withoutQuorum = {
  cluster: {
    totem: { token: 500, token_coefficient: 0 },
    // By default a link counts as down after half the token timeout, and the token is lost before it is up again.
    // With a second link, leave this out, so that corosync changes the link in time.
    transport: { links: [{ ping_interval: 125, ping_timeout: 2000 }] },
  },
  stack: {
    waitForQuorum: false,
    standby: "hot" as const,
    healthCheck: { acceptsMail: true, network: true, interval: "3s", timeout: "1s", failures: 2 },
  },
  properties: {
    // The DC pauses for a second if it starts a transition while its own updates of the CIB are pending.
    "transition-delay": "20ms",
    // A node that boots alone waits this long for the others, by default 20 s.
    "dc-deadtime": "2s",
  },
};
