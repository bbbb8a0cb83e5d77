/** The values for a takeover within seconds. docs/internals/measurements.md says which stalls they tolerate. */
export const fastTakeover = {
  cluster: {
    totem: { token: 500, token_coefficient: 0 },
    // By default a link counts as down after half the token timeout, and the token is lost before it is up again.
    // With a second link, leave this out, so that corosync changes the link in time.
    transport: { links: [{ ping_interval: 125, ping_timeout: 2000 }] },
  },
  stack: {
    standby: "hot" as const,
    healthCheck: { interval: "1s", timeout: "1s", failures: 2 },
  },
  // The DC pauses for a second if it starts a transition while its own updates of the CIB are pending.
  properties: { "transition-delay": "20ms" },
};
