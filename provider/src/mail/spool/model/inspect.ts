/** Reads from a node what decides whether a spool can be mounted there, and finds the reasons against it. */
import { emptyMynetworksOption, instanceShellFunctions } from "../../model/instance";
import { withoutTrailingSlash } from "../../../pacemaker/model/agent";

export interface SpoolFacts {
  readonly queueDirectory: string;
  /** The owners of the queue's files, with their numbers: "user postfix 103, group postfix 112, group postdrop 113". */
  readonly owners: string;
  /** The mount points at and below the queue directory. */
  readonly mounts: readonly string[];
}

/** Returns the command that prints the facts of a node. Any user can run it. */
export function inspectSpoolCommand(instance: string): string[] {
  const script = `set -e
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
${instanceShellFunctions}
config=$(configOf "$1")
setting() { postconf -c "$config" ${emptyMynetworksOption} -hx "$1"; }
queue=$(setting queue_directory)
user=$(setting mail_owner)
group=$(setting setgid_group)
uid=$(id -u "$user")
entry=$(getent group "$group")
printf '%s\\n' "$queue" "user $user $uid, group $(id -gn "$user") $(id -g "$user"), group $group $(echo "$entry" | cut -d: -f3)"
awk -v queue="$(readlink -f "$queue")/" 'index($5 "/", queue) == 1 { print $5 }' /proc/self/mountinfo`;
  return ["/bin/sh", "-c", script, "the check of the spool", instance];
}

/** @throws Error if the output is incomplete. */
export function parseSpoolFacts(text: string): SpoolFacts {
  const [queueDirectory, owners, ...mounts] = text.trim().split("\n");
  if (!queueDirectory || !owners) throw new Error(`the output is incomplete: ${JSON.stringify(text)}`);
  return { queueDirectory: withoutTrailingSlash(queueDirectory), owners, mounts };
}

/**
 * Returns why the nodes cannot share a spool at the directory, with the remedy, or undefined if they can.
 *
 * @param isNew whether the cluster mounts nothing there yet
 */
export function findSpoolObstacle(
  factsByNode: ReadonlyMap<string, SpoolFacts>,
  directory: string,
  isNew: boolean,
): string | undefined {
  const nodes = [...factsByNode];
  const list = (selected: typeof nodes, describe: (facts: SpoolFacts) => string): string =>
    selected.map(([node, facts]) => `${node} has ${describe(facts)}`).join("; ");
  const elsewhere = nodes.filter(([, { queueDirectory }]) => queueDirectory !== directory);
  if (elsewhere.length > 0)
    return (
      `the spool would be mounted at ${directory}, but Postfix has another queue_directory: ${list(elsewhere, (facts) => facts.queueDirectory)}. ` +
      `Set the spool's "directory" to it. To change queue_directory, do that on every node before you add the spool.`
    );
  if (new Set(nodes.map(([, { owners }]) => owners)).size > 1)
    return (
      `Postfix's user and groups have different ids on the nodes, so one node could not read the mail that another has queued: ` +
      `${list(nodes, ({ owners }) => owners)}. On the nodes that differ, stop Postfix, change the ids with usermod and groupmod, and run "postfix set-permissions".`
    );
  const occupied = isNew ? nodes.filter(([, { mounts }]) => mounts.length > 0) : [];
  if (occupied.length > 0)
    return (
      `something is already mounted at or below ${directory}, so the cluster could not mount the spool there: ` +
      `${list(occupied, ({ mounts }) => mounts.join(", "))}. Unmount it, and remove it from /etc/fstab.`
    );
  return undefined;
}
