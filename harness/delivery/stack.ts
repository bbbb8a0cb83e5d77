/** The stack that the delivery rounds, their test and their bench deploy: the cold program, with a relay. */
import { relayHost } from "../mail/relay";

/**
 * The inputs of the cold program, which docs/postfix/stack.md shows. It sets no standby. The defaults are
 * spelled out for `withOnly`, and the stickiness also outweighs the preferences of tests.
 */
export const coldInputs = {
  healthCheck: { acceptsMail: true, network: true },
  gracePeriod: "10s",
  autoDrain: true,
  meta: { "resource-stickiness": 100 },
};

export const recipient = "someone@dest.test";

/** Postfix's own retry times are shortened, so that deferred mail arrives within a round. */
export const relayingParameters = {
  relay_domains: "dest.test",
  relayhost: relayHost,
  mynetworks: "127.0.0.0/8 [::1]/128",
  // A parameter that leaves the program keeps its value, and one event changes this one.
  inet_protocols: "all",
  queue_run_delay: "5s",
  minimal_backoff_time: "5s",
  maximal_backoff_time: "10s",
};

export interface DeliveryInputs {
  readonly [input: string]: unknown;
  readonly postfix: { readonly main: object };
}

export const deliveryInputs = (standby: "cold" | "hot", main: object = {}): DeliveryInputs => ({
  standby,
  ...coldInputs,
  postfix: { main: { ...relayingParameters, ...main } },
});
