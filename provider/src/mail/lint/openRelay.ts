/** The lint rule that finds a Postfix which relays mail for anybody. */
import type { LintRule } from "../../inspect/lint/evidence";

export const openRelayRules = {
  "open-relay": ({ relaying = [] }) =>
    relaying.flatMap(({ service, byNode }) => {
      const nodes = [...byNode.keys()].filter((node) => byNode.get(node)?.faults.length).sort();
      if (nodes.length === 0) return [];
      return {
        object: service,
        why:
          `It relays for outsiders on ${nodes.join(", ")}, so anybody who reaches it can send spam through it. ` +
          `${byNode.get(nodes[0]!)!.faults[0]}.`,
        otherwise:
          "List only your own networks in mynetworks, or in relayFrom of a MailRelay, and let smtpd_relay_restrictions " +
          "permit only those and logins before reject_unauth_destination.",
      };
    }),
} satisfies Record<string, LintRule>;
