/** Expresses UserKnownHostsFile, GlobalKnownHostsFile and HostKeyAlias as the `knownHosts` of a connection. */
import { keyLine } from "../../ssh/hostKey";
import {
  entryMatches,
  knownHostsName,
  parseKnownHosts,
} from "../../ssh/knownHosts";
import { readKnownHosts, usualFiles } from "../../ssh/trust";
import { WrongUsage } from "../usage";
import type { ResolvedHost } from "./resolve";

/**
 * Lists the known keys of each host under its resolved address.
 *
 * @param given the text of `--known-hosts`, which replaces the configured files
 * @returns undefined if a connection finds the same keys by default; its errors can then name the file and the line
 */
export function knownHostsOf(
  hosts: readonly ResolvedHost[],
  given?: string,
): string | undefined {
  const hasAlias = hosts.some(({ hostKeyAlias }) => hostKeyAlias !== undefined);
  if (!hasAlias && (given !== undefined || hosts.every(usesDefaultFiles)))
    return given;
  return hosts
    .flatMap((host) => {
      const name = knownHostsName(host.host, host.port);
      return parseKnownHosts(given ?? readFiles(host))
        .filter((entry) => entryMatches(entry.hosts, host.hostKeyAlias ?? name))
        .map(
          ({ marker, key }) =>
            `${marker === "none" ? "" : `@${marker} `}${name} ${keyLine(key)}\n`,
        );
    })
    .join("");
}

const usesDefaultFiles = ({ knownHostsFiles }: ResolvedHost): boolean =>
  knownHostsFiles.join("\n") === usualFiles().join("\n");

function readFiles({ alias, knownHostsFiles }: ResolvedHost): string {
  return knownHostsFiles
    .map((file) => {
      const found = readKnownHosts(file);
      if ("text" in found) return found.text;
      throw new WrongUsage(
        `--ssh-config: the host keys of ${alias} are in ${file}, which cannot be read (${found.code})`,
      );
    })
    .join("\n");
}
