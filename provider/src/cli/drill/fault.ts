/** The shell scripts that inject and revert the faults of a drill on a node. */
import { debian, printOwnValue } from "../../common/distributions";
import { instanceShellFunctions, emptyMynetworksOption, defaultPostfixInstance } from "../../mail/model/instance";
import { quoteArgv } from "../../common/quote";
import { withRootLock } from "../../node/rootLock";
import { isServiceFault, type DrillKind } from "./report";
import { scaleLimit, timeoutAdvice, type TimeoutScale } from "../../common/timeoutFactor";
import type { DrillTarget } from "./target";

/** The faults that a node injects into itself. */
export type FaultKind = Exclude<DrillKind, "fence">;

const prelude = `set -eu
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
`;

/** The base name of the systemd units that a drill creates on a node. */
export const drillName = "pulumi-pacemaker-drill";
/** The nftables table that drops corosync's traffic in a `cut` drill. */
const nftTableName = "pulumi_pacemaker_drill";

/**
 * The lock file of the scripts that inject and revert faults. It also lists the ids of the drills that have ended on
 * the node. A reboot clears it.
 */
const lockFile = '"$locks/drill.lock"';

/**
 * Wraps a script so that it runs under the drill's lock, because an earlier script whose connection was lost may still
 * be running. The shell reads the whole subshell before it starts, and releases the lock before it waits for the end of
 * its input.
 */
const withDrillLock = (scale: TimeoutScale, script: string): string =>
  withRootLock(`${prelude}
(
take_lock drill ${scaleLimit(scale, 30)} || { echo "another drill script did not finish within ${scaleLimit(scale, 30)} s. ${timeoutAdvice}" >&2; exit 6; }
${script}
)
`);

/** The node and the service that a fault is injected into. */
interface FaultTarget extends TimeoutScale, Pick<DrillTarget, "node" | "unit" | "instance" | "service"> {
  /** Whether the service resource is a member of a group. */
  readonly isMember?: boolean;
  readonly healthCheck?: { readonly id: string } | undefined;
}

/** Returns the shell command that reverts a fault on the affected node. It is harmless if the fault is not present. */
export function revertFaultCommand(kind: FaultKind, target: FaultTarget): string {
  const { node, unit, healthCheck } = target;
  switch (kind) {
    case "standby":
      return quoteArgv(["crm_attribute", "--node", node, "--name", "standby", "--lifetime", "reboot", "--delete"]);
    case "stop-node":
      // corosync-qdevice stops with corosync but does not start with it, so start it explicitly, as "pcs cluster start"
      // does.
      return [
        "systemctl start corosync.service",
        "(! corosync-cmapctl | grep -q ^quorum.device.model || systemctl start corosync-qdevice.service)",
        "systemctl start pacemaker.service",
      ].join(" && ");
    case "cut":
      // Avoid a semicolon: systemd 252 loses it when it reloads the transient unit that holds this command.
      return `nft delete table inet ${nftTableName} 2>/dev/null || true`;
    case "kill":
      return cleanupFailureCommand(target);
    case "hang":
      return [
        // The cluster may have stopped the unit by now.
        `(${signalUnitCommand("CONT", unit)} 2>/dev/null || true)`,
        ...(healthCheck ? [liftBanCommand(healthCheck.id, node)] : []),
        cleanupFailureCommand(target),
      ].join(" && ");
  }
}

/** The script that starts the cluster on a node that has booted, unless systemd does that. */
export const rejoinScript = (target: FaultTarget): string =>
  `${prelude}systemctl is-enabled --quiet pacemaker.service || { ${revertFaultCommand("stop-node", target)}; }\n`;

/**
 * Waits up to 20 s until the cluster has no actions left. In hot standby the address moves before the failed service has
 * stopped. A cleanup would cancel that stop, and Pacemaker would then wait for the timeout of the following probe.
 */
const awaitIdleCommand = (scale: TimeoutScale): string =>
  `(crm_resource --wait --timeout ${scaleLimit(scale, 20)}s 2>/dev/null || true)`;

/** The script that waits until a failure can be cleaned up. It runs on any node. */
export const awaitIdleScript = (scale: TimeoutScale): string => `${prelude}${awaitIdleCommand(scale)}\n`;

/**
 * Returns the command that cleans up the service's failure on the node. The failure could otherwise keep the service
 * stopped or off that node. If the unit still starts or stops after the wait, the command leaves the failure, and the
 * drill cleans it up after the recovery.
 */
function cleanupFailureCommand({ node, unit, service = "", isMember, timeoutFactor }: FaultTarget): string {
  const cleanup = [
    "crm_resource",
    "--cleanup",
    "--resource",
    service,
    "--node",
    node,
    ...(isMember ? ["--force"] : []),
  ];
  const state = quoteArgv(["systemctl", "show", "--property=ActiveState", "--", `${unit}.service`]);
  return `${awaitIdleCommand({ timeoutFactor })} && (${state} | grep -q activating || ${quoteArgv(cleanup)})`;
}

/** Returns the command that deletes the node attribute with which a health check bans a node. */
function liftBanCommand(checkId: string, node: string): string {
  return quoteArgv(["attrd_updater", "--name", checkId, "--delete", "--node", node]);
}

/** Returns the command that sends a signal to all processes of a systemd unit. */
function signalUnitCommand(signal: string, unit: string | undefined): string {
  return quoteArgv(["systemctl", "kill", `--signal=${signal}`, `${unit}.service`]);
}

/**
 * Returns the script that injects a fault and prints the time of the injection. The script first starts a systemd timer
 * that reverts the fault even if this process dies. After a lost connection, the script may get the lock only after the
 * drill has ended; it then injects nothing.
 *
 * @param drillId The unique id of this drill.
 * @param revertAfterSeconds The delay of the timer.
 */
export function injectFaultScript(
  kind: FaultKind,
  target: FaultTarget,
  drillId: string,
  revertAfterSeconds: number,
): string {
  const revertCommand = revertFaultCommand(kind, target);
  const startRevertTimer = quoteArgv([
    "systemd-run",
    "--quiet",
    "--collect",
    `--unit=${drillName}`,
    `--description=Takes the drill "${kind}" back (pulumi-pacemaker)`,
    `--on-active=${revertAfterSeconds}`,
    "--timer-property=AccuracySec=1s",
    "/bin/sh",
    "-c",
    revertCommand,
  ]);
  return withDrillLock(
    target,
    `if grep -qx ${drillId} ${lockFile}; then echo "the drill has already ended" >&2; exit 6; fi
${cancelRevertTimer}
${isServiceFault(kind) ? "" : revertCommand}
${prerequisiteCheck(kind)}
${startRevertTimer}
date +%s.%N
${faultCommand(kind, target)}`,
  );
}

/** Returns shell code that exits before any fault is injected if the node lacks a required tool. */
function prerequisiteCheck(kind: FaultKind): string {
  const advice = printOwnValue(
    ({ installCommand, packages }) => `run ${installCommand} ${packages.nft}`,
    `install the package ${debian.packages.nft}`,
  );
  return kind === "cut"
    ? `command -v nft >/dev/null || { echo "nft is not installed: $(${advice})" >&2; exit 5; }`
    : "";
}

/** Returns the shell code that causes the fault itself. */
function faultCommand(kind: FaultKind, { node, unit, instance }: FaultTarget): string {
  switch (kind) {
    case "standby":
      return quoteArgv([
        "crm_attribute",
        "--node",
        node,
        "--name",
        "standby",
        "--lifetime",
        "reboot",
        "--update",
        "on",
      ]);
    case "stop-node":
      // Like "pcs cluster stop": stop Pacemaker first, which moves the resources away, then corosync. This is slow, so
      // do not wait for it.
      return `systemd-run --quiet --collect --no-block --unit=${drillName}-stop /bin/sh -c 'systemctl stop pacemaker.service && systemctl stop corosync.service'`;
    case "cut":
      // Each corosync link has its own port, by default the next one after 5405. Drop the default ports and any
      // configured ones.
      return `configured=$(sed -n 's/^[[:space:]]*mcastport:[[:space:]]*\\([0-9]\\{1,\\}\\).*/udp dport \\1 drop;/p' /etc/corosync/corosync.conf)
drop="udp dport 5405-5412 drop; $(echo $configured)"
nft -f - <<END
table inet ${nftTableName} {
  chain in { type filter hook input priority -300; $drop }
  chain out { type filter hook output priority -300; $drop }
}
END`;
    case "kill":
      return instance === undefined
        ? signalUnitCommand("KILL", unit)
        : `${instanceShellFunctions}\nkill -KILL $(masterIn "$(queueOf ${instance})")`;
    case "hang":
      return signalUnitCommand("STOP", unit);
  }
}

const cancelRevertTimer = `systemctl stop ${drillName}.timer 2>/dev/null || :
systemctl reset-failed ${drillName}.service 2>/dev/null || :`;

/**
 * Returns the script that marks the drill as ended and reverts the fault. It cancels the node's timer only if the
 * revert succeeds.
 */
export function endFaultScript(kind: FaultKind, target: FaultTarget, drillId: string): string {
  return withDrillLock(
    target,
    `echo ${drillId} >&9
${kind === "stop-node" ? `systemctl stop ${drillName}-stop.service 2>/dev/null || :` : ""}
${revertFaultCommand(kind, target)} || exit
${cancelRevertTimer}`,
  );
}

/**
 * Returns the script that prints the node's log entries about Pacemaker operations and Postfix starts.
 *
 * @param since The time of the earliest entry, in seconds since the epoch.
 */
export function readFailoverLogScript(since: number, instance = defaultPostfixInstance): string {
  return `${prelude}
${instanceShellFunctions}
name=$(postconf -c "$(configOf ${instance})" ${emptyMynetworksOption} -hx syslog_name 2>/dev/null || echo postfix)
journalctl --quiet --output=short-unix --since=@${Math.floor(since)} --identifier=pacemaker-controld --identifier="$name/master" |
  grep -E 'Requesting local execution|Result of|daemon started' || :
`;
}
