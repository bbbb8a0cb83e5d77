/** Reads which systemd services listen on which sockets of a node. */

export interface Listener {
  /** The path of a socket, or a TCP address as ss(8) prints it, such as "127.0.0.1:8891" or "*:25". */
  readonly address: string;
  /** The name of the service, with its suffix. */
  readonly unit: string;
}

/**
 * Prints the listening sockets, and then the control groups of their processes. Only root sees the processes of other
 * users. Newer versions of ss print the control group of a TCP socket for any user.
 */
const script = String.raw`sockets=$(ss -Hlntxpe) || exit
printf '%s\n' "$sockets"
for pid in $(printf '%s\n' "$sockets" | grep -o ',pid=[0-9]*' | cut -d= -f2 | sort -u); do
  grep -Hs '\.service' "/proc/$pid/cgroup"
done
exit 0`;

export const showListenersCommand: readonly string[] = ["/bin/sh", "-c", script];

/** Parses the output of `showListenersCommand`. A socket whose service is not visible is left out. */
export function parseListeners(text: string): Listener[] {
  const groupsByPid = new Map([...text.matchAll(/^\/proc\/(\d+)\/cgroup:(.*)$/gm)].map(([, pid, path]) => [pid, path]));
  return [...text.matchAll(/^(?:tcp|u_str) +LISTEN +\d+ +\d+ +(\S+)(.*)$/gm)].flatMap(([, address = "", rest = ""]) => {
    const groups = [
      ...[...rest.matchAll(/,pid=(\d+)/g)].map(([, pid]) => groupsByPid.get(pid)),
      /\bcgroup:(\S+)/.exec(rest)?.[1],
    ];
    const units = groups.flatMap((path = "") => path.split("/").findLast((name) => name.endsWith(".service")) ?? []);
    return [...new Set(units)].map((unit) => ({ address, unit }));
  });
}
