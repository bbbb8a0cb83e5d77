/** Expresses UserKnownHostsFile, GlobalKnownHostsFile and HostKeyAlias as the `knownHosts` of a connection. */
import { formatPublicKeyLine } from "../../ssh/hostKey";
import { knownHostMatches, knownHostsName, parseKnownHosts } from "../../ssh/knownHosts";
import { readKnownHosts, defaultKnownHostsFiles } from "../../ssh/trust";
import { UsageError } from "../usage";
import type { ResolvedHost } from "./resolve";

/**
 * Builds a known_hosts text that lists the known keys of each host under its resolved address.
 *
 * @param override the text of `--known-hosts`, which replaces the configured files
 * @returns undefined if the connection would find the same keys in the default files. Its errors can then name the file
 *   and the line.
 */
export function buildKnownHosts(hosts: readonly ResolvedHost[], override?: string): string | undefined {
  const hasAlias = hosts.some(({ hostKeyAlias }) => hostKeyAlias !== undefined);
  if (!hasAlias && (override !== undefined || hosts.every(usesDefaultFiles))) return override;
  return hosts
    .flatMap((host) => {
      const name = knownHostsName(host.host, host.port);
      return parseKnownHosts(override ?? readKnownHostsFiles(host))
        .filter((entry) => knownHostMatches(entry.hosts, host.hostKeyAlias ?? name))
        .map(({ marker, key }) => `${marker === "none" ? "" : `@${marker} `}${name} ${formatPublicKeyLine(key)}\n`);
    })
    .join("");
}

const usesDefaultFiles = ({ knownHostsFiles }: ResolvedHost): boolean =>
  knownHostsFiles.join("\n") === defaultKnownHostsFiles().join("\n");

function readKnownHostsFiles({ alias, knownHostsFiles }: ResolvedHost): string {
  return knownHostsFiles
    .map((file) => {
      const result = readKnownHosts(file);
      if ("text" in result) return result.text;
      throw new UsageError(
        `--ssh-config: the host keys of ${alias} are in ${file}, which cannot be read (${result.code})`,
      );
    })
    .join("\n");
}
