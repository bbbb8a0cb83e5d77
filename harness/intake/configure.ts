/** Puts a composed configuration on the nodes, directly and not by `pulumi up`, which would take too long. */
import type { Lab } from "../../lab";
import { resolvConf } from "../../lab/node-texts";
import { quoteArgv } from "../../provider/src/common/quote";
import { hotUnits, onEveryNode } from "../cluster";
import { sh } from "../postfix/stack";
import { mailLogFile, tableFolder, type Configuration } from "./compose";
import { queue, writeFile } from "./nodes";
import { allServers, serverFolder, startServers, stopServers, unitOf } from "./servers";

const baseFolder = `${serverFolder}/base`;

/** Returns a shell command that makes the nodes, and Postfix in its chroot, ask this name server, or none. */
export function useNameServer(address?: string): string {
  const lines = [resolvConf.trim(), ...(address ? [`nameserver ${address}`] : [])];
  return `${writeFile("/etc/resolv.conf", ...lines)}; ${writeFile(`${queue}/etc/resolv.conf`, ...lines)}`;
}

/** Keeps the nodes' present files as the base of each configuration, without the TLS files of outgoing mail. */
export async function keepBase(lab: Lab): Promise<void> {
  await onEveryNode(
    lab,
    `postconf -X smtp_tls_security_level smtp_tls_CAfile smtp_tls_CApath smtp_tls_session_cache_database
    mkdir -p ${baseFolder}; cp /etc/postfix/main.cf /etc/postfix/master.cf ${baseFolder}`,
  );
}

/** Returns a shell command that reloads Postfix if it runs. The command `postfix` refuses some broken configurations. */
export const reload = (lab: Lab): string =>
  `! systemctl is-active --quiet ${hotUnits[lab.suite]} || postfix reload || pkill -HUP -x master || :`;

/**
 * Replaces the configuration, runs only the servers that it needs, and deletes all mail. The cluster must be in
 * maintenance mode.
 *
 * @param restarted the nodes whose Postfix is restarted, because a reload does not end the master's throttling
 */
export async function configure(lab: Lab, configuration: Configuration, restarted: readonly string[]): Promise<void> {
  const { main, services, files, built, servers, isChrooted, nameServer } = configuration;
  const needed = servers.map(unitOf);
  const own = allServers.filter(({ place }) => place !== "required");
  await Promise.all([
    startServers(
      lab,
      own.filter((server) => needed.includes(unitOf(server))),
    ),
    stopServers(
      lab,
      own.filter((server) => !needed.includes(unitOf(server))),
    ),
  ]);
  const script = [
    `cp -p ${baseFolder}/*.cf /etc/postfix; rm -rf ${tableFolder} ${mailLogFile} /var/mail/*`,
    `(cd ${queue}; find incoming active deferred hold maildrop -type f -delete) || :`,
    ...Object.entries(files).map(([path, lines]) => writeFile(path, ...lines)),
    ...built.map((table) => `postmap ${table}`),
    ...services.map((line) => quoteArgv(["postconf", "-M", `${line.split(" ", 2).join("/")}=${line}`])),
    ...(isChrooted ? [] : ["postconf -F '*/*/chroot=n'"]),
    quoteArgv(["postconf", "-e", ...Object.entries(main).map((entry) => entry.join("="))]),
    // Postfix waits until a configuration file is more than a second old.
    `touch -c -d '5 seconds ago' /etc/postfix/main.cf ${tableFolder}/*.cf`,
    useNameServer(nameServer),
  ].join("\n");
  const restart = `systemctl try-restart ${hotUnits[lab.suite]}`;
  await Promise.all(
    lab.nodes.map(({ name }) => sh(lab, name, `${script}\n${restarted.includes(name) ? restart : reload(lab)}`)),
  );
}
