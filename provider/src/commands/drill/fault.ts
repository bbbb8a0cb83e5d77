/** The faults of a drill as texts for a node's shell, each with what takes it back. */
import {
  instanceFunctions,
  noNetworks,
  usualInstance,
} from "../../postfix/instance";
import { quoteArgv } from "../../ssh/quote";
import { isServiceFault, type Kind } from "./report";

const prelude = `set -eu
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
`;

/** The name of what a drill makes on a node: a timer of systemd's, a table of nftables'. */
export const drillName = "pulumi-pacemaker-drill";
const tableName = "pulumi_pacemaker_drill";

/** Names the drills that were ended on the node, and is the lock of the scripts that make and end faults. The next boot clears it. */
const lockFile = `/run/${drillName}.lock`;

/**
 * A script that waits for its turn: one whose connection was lost may still be at work. The shell reads all that stands in parentheses
 * before it begins, and has given the lock back when it waits for the end of its input.
 */
const inTurn = (script: string): string => `${prelude}
(
flock -w 30 9 || { echo "another script of a drill has not ended within 30 s" >&2; exit 6; }
${script}
) 9>>${lockFile}
`;

interface Place {
  readonly node: string;
  /** The unit of the service, and its instance where it is Postfix. */
  readonly unit?: string | undefined;
  readonly instance?: string | undefined;
  /** The resource that is the service, and whether it is a member of a group. */
  readonly service?: string | undefined;
  readonly isMember?: boolean;
  readonly healthCheck?: { readonly id: string } | undefined;
}

/** What takes a fault back, on the node itself; it does no harm where there is none. */
export function takeBack(kind: Kind, place: Place): string {
  const { node, unit, healthCheck } = place;
  switch (kind) {
    case "standby":
      return quoteArgv([
        ...["crm_attribute", "--node", node, "--name", "standby"],
        ...["--lifetime", "reboot", "--delete"],
      ]);
    case "stop-node":
      // A quorum device stops with corosync, and does not start with it: as "pcs cluster start" does.
      return [
        "systemctl start corosync.service",
        "(! corosync-cmapctl | grep -q ^quorum.device.model || systemctl start corosync-qdevice.service)",
        "systemctl start pacemaker.service",
      ].join(" && ");
    case "cut":
      // Without a semicolon: systemd, where it reads a transient unit again, loses it (252).
      return `nft delete table inet ${tableName} 2>/dev/null || true`;
    case "kill":
      return forgetFailure(place);
    case "hang":
      return [
        // The cluster may have stopped the unit by now.
        `(${signalUnit("CONT", unit)} 2>/dev/null || true)`,
        ...(healthCheck ? [liftBan(healthCheck.id, node)] : []),
        forgetFailure(place),
      ].join(" && ");
  }
}

/** The command that cleans up the service's failure on the node, which could otherwise keep it away or stopped. */
function forgetFailure({ node, service = "", isMember }: Place): string {
  return quoteArgv([
    ...["crm_resource", "--cleanup", "--resource", service],
    ...["--node", node],
    ...(isMember ? ["--force"] : []),
  ]);
}

function liftBan(check: string, node: string): string {
  return quoteArgv([
    ...["attrd_updater", "--name", check, "--delete"],
    ...["--node", node],
  ]);
}

/** Sends a signal to all processes of a unit. */
function signalUnit(signal: string, unit: string | undefined): string {
  return quoteArgv([
    ...["systemctl", "kill", `--signal=${signal}`],
    `${unit}.service`,
  ]);
}

/**
 * Makes the fault. Before it, the node is told to take it back by itself, whatever becomes of us. Where our connection is lost, it
 * may get its turn only after the drill was ended: then it makes none.
 *
 * @param run the name of the drill
 */
export function makeFault(
  kind: Kind,
  place: Place,
  run: string,
  seconds: number,
): string {
  const back = takeBack(kind, place);
  const watch = quoteArgv([
    ...["systemd-run", "--quiet", "--collect", `--unit=${drillName}`],
    `--description=Takes the drill "${kind}" back (pulumi-pacemaker)`,
    ...[`--on-active=${seconds}`, "--timer-property=AccuracySec=1s"],
    ...["/bin/sh", "-c", back],
  ]);
  return inTurn(`if grep -qx ${run} ${lockFile}; then echo "the drill was ended before" >&2; exit 6; fi
${clearWatch}
${isServiceFault(kind) ? "" : back}
${check(kind)}
${watch}
date +%s.%N
${fault(kind, place)}`);
}

/** Nothing is begun that could not be done. */
function check(kind: Kind): string {
  return kind === "cut"
    ? `command -v nft >/dev/null || { echo "there is no nft: apt-get install nftables" >&2; exit 5; }`
    : "";
}

function fault(kind: Kind, { node, unit, instance }: Place): string {
  switch (kind) {
    case "standby":
      return quoteArgv([
        ...["crm_attribute", "--node", node, "--name", "standby"],
        ...["--lifetime", "reboot", "--update", "on"],
      ]);
    case "stop-node":
      // As "pcs cluster stop" does: first Pacemaker, which moves away what it runs, then corosync. It takes a while.
      return `systemd-run --quiet --collect --no-block --unit=${drillName}-stop /bin/sh -c 'systemctl stop pacemaker.service && systemctl stop corosync.service'`;
    case "cut":
      // Each further link has a port of its own: by itself the next one.
      return `configured=$(sed -n 's/^[[:space:]]*mcastport:[[:space:]]*\\([0-9]\\{1,\\}\\).*/udp dport \\1 drop;/p' /etc/corosync/corosync.conf)
drop="udp dport 5405-5412 drop; $(echo $configured)"
nft -f - <<END
table inet ${tableName} {
  chain in { type filter hook input priority -300; $drop }
  chain out { type filter hook output priority -300; $drop }
}
END`;
    case "kill":
      return instance === undefined
        ? signalUnit("KILL", unit)
        : `${instanceFunctions}\nkill -KILL $(masterIn "$(queueOf ${instance})")`;
    case "hang":
      return signalUnit("STOP", unit);
  }
}

const clearWatch = `systemctl stop ${drillName}.timer 2>/dev/null || :
systemctl reset-failed ${drillName}.service 2>/dev/null || :`;

/** Takes the fault back now; the node's own watch goes only once that is done. */
export function endFault(kind: Kind, place: Place, run: string): string {
  return inTurn(`echo ${run} >&9
${kind === "stop-node" ? `systemctl stop ${drillName}-stop.service 2>/dev/null || :` : ""}
${takeBack(kind, place)} || exit
${clearWatch}`);
}

/** What the node's Pacemaker and Postfix have logged since a moment, in seconds since the epoch. */
export function readLog(since: number, instance = usualInstance): string {
  return `${prelude}
${instanceFunctions}
name=$(postconf -c "$(configOf ${instance})" ${noNetworks} -hx syslog_name 2>/dev/null || echo postfix)
journalctl --quiet --output=short-unix --since=@${Math.floor(since)} --identifier=pacemaker-controld --identifier="$name/master" |
  grep -E 'Requesting local execution|Result of|daemon started' || :
`;
}
