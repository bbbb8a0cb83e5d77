import { fastTakeover } from "./fastTakeover";

/** The values for a relay without quorum and fencing. A false suspicion moves nothing, so the timeouts can be short. */
export const withoutQuorum = {
  cluster: fastTakeover.cluster,
  stack: {
    waitForQuorum: false,
    standby: "hot" as const,
    healthCheck: { acceptsMail: true, network: true, interval: "3s", timeout: "1s", failures: 2 },
  },
  properties: {
    ...fastTakeover.properties,
    // A node that boots alone waits this long for the others, by default 20 s.
    "dc-deadtime": "2s",
  },
};
