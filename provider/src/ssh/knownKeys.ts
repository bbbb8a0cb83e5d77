import type { Connection } from "../common/connection";
import { endpointOf } from "./endpoint";
import { algorithmsFor, keyLine } from "./hostKey";
import { knownTypes, loadTrust } from "./trust";

/**
 * The keys by which the hosts of a connection are known, by host: those that are pinned, or else of those in known_hosts the one
 * that a login asks for first.
 */
export function knownKeys(
  connection: Connection,
): Record<string, string | readonly string[]> {
  return Object.fromEntries(
    connection.hosts.flatMap((host) => {
      const pinned = connection.hostKeys?.[host];
      if (pinned !== undefined) return [[host, pinned]];
      const trust = loadTrust(connection, endpointOf(connection, host));
      const [type] = algorithmsFor(knownTypes(trust));
      const found = trust.known.find(
        ({ marker, key }) =>
          marker === "none" &&
          // The key of an algorithm such as "rsa-sha2-512" is of the type "ssh-rsa".
          algorithmsFor([key.type])[0] === type,
      );
      return found ? [[host, keyLine(found.key)]] : [];
    }),
  );
}
