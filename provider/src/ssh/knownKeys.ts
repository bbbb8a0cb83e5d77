/** Looks up the trusted host keys of a connection, without contacting the hosts. */
import type { Connection } from "../common/connection";
import { endpointOf } from "./endpoint";
import { algorithmsFor, keyLine } from "./hostKey";
import { knownTypes, loadTrust } from "./trust";

/**
 * Returns the trusted keys of each host, in the format of `hostKeys`: the host's pinned keys, or else its known_hosts
 * key of the type that a login prefers. Hosts without a known key are omitted.
 */
export function knownKeys(
  connection: Connection,
): Record<string, string | readonly string[]> {
  return Object.fromEntries(
    connection.hosts.flatMap((host) => {
      const pinned = connection.hostKeys?.[host];
      if (pinned !== undefined) return [[host, pinned]];
      const trust = loadTrust(connection, endpointOf(connection, host));
      const [preferredAlgorithm] = algorithmsFor(knownTypes(trust));
      const entry = trust.known.find(
        ({ marker, key }) =>
          marker === "none" &&
          // Compare algorithms, not key types: a key of the type "ssh-rsa" has algorithms such as "rsa-sha2-512".
          algorithmsFor([key.type])[0] === preferredAlgorithm,
      );
      return entry ? [[host, keyLine(entry.key)]] : [];
    }),
  );
}
