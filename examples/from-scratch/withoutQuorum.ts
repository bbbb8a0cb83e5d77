import { fastTakeover } from "./fastTakeover";

/** The values for a relay without quorum and fencing. A false suspicion moves nothing, so the timeouts can be short. */
export const withoutQuorum = {
  cluster: {
    // With fewer retransmits, corosync passes an idle token on less often.
    totem: { token: 600, token_coefficient: 0, token_retransmits_before_loss_const: 3 },
    // With a second link, leave this out. fastTakeover.ts has the reason.
    transport: { links: [{ ping_interval: 250, ping_timeout: 2000 }] },
  },
  stack: {
    waitForQuorum: false,
    healthCheck: { interval: "4s", timeout: "1s", failures: 2 },
  },
  properties: {
    ...fastTakeover.properties,
    // A node that boots alone waits this long for the others, by default 20 s.
    "dc-deadtime": "2s",
  },
};
