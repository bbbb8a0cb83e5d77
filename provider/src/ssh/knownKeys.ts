/** Looks up the trusted host keys of a connection, without contacting the hosts. */
import type { Connection } from "../common/connection";
import { endpointOf } from "./endpoint";
import { hostKeyAlgorithms, formatPublicKeyLine } from "./hostKey";
import { trustedKeyTypes, loadHostTrust } from "./trust";

const pinText = (pin: string): string => pin.trim();

/**
 * Returns the trusted keys of each host, in the format of `hostKeys`: the host's pinned keys, or else its known_hosts
 * key of the type that a login prefers. Hosts without a known key are omitted.
 */
export function trustedHostKeys(connection: Connection): Record<string, string | readonly string[]> {
  return Object.fromEntries(
    connection.hosts.flatMap((host) => {
      const pinned = connection.hostKeys?.[host];
      if (pinned !== undefined) return [[host, typeof pinned === "string" ? pinText(pinned) : pinned.map(pinText)]];
      const trust = loadHostTrust(connection, endpointOf(connection, host));
      const [preferredAlgorithm] = hostKeyAlgorithms(trustedKeyTypes(trust));
      const entry = trust.knownHostsEntries.find(
        ({ marker, key }) =>
          marker === "none" &&
          // Compare algorithms, not key types: a key of the type "ssh-rsa" has algorithms such as "rsa-sha2-512".
          hostKeyAlgorithms([key.type])[0] === preferredAlgorithm,
      );
      return entry ? [[host, formatPublicKeyLine(entry.key)]] : [];
    }),
  );
}
