/** Gives the nodes of a lab files, postgrey, and a queue on a small file system. */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Lab } from "../../lab";
import { quoteArgv } from "../../provider/src/common/quote";
import { onEveryNode } from "../cluster";
import { installPackage } from "../cluster/packages";

export const queue = "/var/spool/postfix";

export const postgreyPort = 10023;

export const readScript = (name: string): string => readFileSync(join(__dirname, name), "utf8");

/** Returns a shell command that writes the lines into a file. */
export const writeFile = (path: string, ...lines: readonly string[]): string =>
  `mkdir -p ${dirname(path)}; ${quoteArgv(["printf", "%s\\n", ...lines])} >${path}`;

/** No recipient is exempt, so the health check can be greylisted too. */
export async function installPostgrey(lab: Lab): Promise<void> {
  const options = `--inet=127.0.0.1:${postgreyPort} --delay=2 --auto-whitelist-clients=0 --whitelist-recipients=/dev/null`;
  const then = `systemctl disable --now postgrey; ${writeFile("/etc/default/postgrey", `POSTGREY_OPTS="${options}"`)}`;
  await Promise.all(lab.nodes.map(({ name }) => installPackage(lab, name, "postgrey", then)));
}

/** Stops Postfix, and moves its queue to a file system that can be filled. */
export async function mountSmallQueue(lab: Lab): Promise<void> {
  await onEveryNode(
    lab,
    `systemctl stop postfix 'postfix@*'
    mountpoint -q ${queue} && exit
    cd ${queue}; mount -t tmpfs -o size=64m,mode=755 queue ${queue}; cp -a . ${queue}`,
  );
}

export async function unmountSmallQueue(lab: Lab): Promise<void> {
  await onEveryNode(lab, `systemctl stop postfix 'postfix@*'; umount --lazy ${queue}`);
}
