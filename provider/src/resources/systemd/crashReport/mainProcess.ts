/** Determines whether systemd knows the main process of a service. Without it, systemd does not notice a crash. */
import { fullUnitName } from "../../../pacemaker/model/unit";
import { instanceShellFunctions, postfixInstanceOfUnit } from "../../../mail/model/instance";
import { systemctl } from "../../../pacemaker/systemd/inspect";

/**
 * Whether systemd tracks the main process of a unit.
 *
 * - `known`: systemd knows the process, or will at the next start.
 * - `after-reload`: Postfix was started without the drop-in, so systemd needs a reload to find its master process.
 * - `unknown`: the unit stops only when its last process has exited.
 * - `never`: the unit's state does not follow its processes at all.
 */
export type MainProcess = "known" | "after-reload" | "unknown" | "never";

/** Returns the `systemctl show` command whose output `parseMainProcess` reads. */
export const showMainProcessCommand = (unit: string): string[] => [
  systemctl,
  "show",
  "--property=Type,RemainAfterExit,GuessMainPID,PIDFile,MainPID,ActiveState",
  "--",
  fullUnitName(unit),
];

/** Classifies a unit from the output of `showMainProcessCommand`. */
export function parseMainProcess(unit: string, showOutput: string): MainProcess {
  const lines = new Set(showOutput.split("\n"));
  if (lines.has("Type=oneshot")) return "never";
  if (!lines.has("Type=forking")) return "known";
  const isActiveWithoutMainPid = lines.has("ActiveState=active") && lines.has("MainPID=0");
  if (postfixInstanceOfUnit(unit) !== undefined) return isActiveWithoutMainPid ? "after-reload" : "known";
  const cannotFindMainPid = lines.has("GuessMainPID=no") && !/^PIDFile=./m.test(showOutput);
  if (cannotFindMainPid && lines.has("RemainAfterExit=yes")) return "never";
  return cannotFindMainPid || isActiveWithoutMainPid ? "unknown" : "known";
}

/**
 * Returns the command that reloads a running Postfix so that systemd finds its master process. The command does nothing
 * if Postfix is stopped, or if systemd already knows the process.
 *
 * GuessMainPID works at a start, but not at a reload: "postfix reload" leaves postsuper running in the background, and
 * systemd does not choose between two processes. The command therefore gives the unit a PIDFile for this one reload.
 */
export function trackPostfixMasterCommand(unit: string, instance: string): string[] {
  const script = `${instanceShellFunctions}
unit=$1
isKnown() { [ "$(systemctl show --property=MainPID --value -- "$unit")" != 0 ]; }
if isKnown || ! systemctl is-active --quiet -- "$unit"; then exit 0; fi
queue=$(queueOf "$2") || exit
folder=/run/systemd/system/$unit.d
file=$folder/pulumi-pacemaker-master.conf
trap 'rm -f "$file"; rmdir --ignore-fail-on-non-empty "$folder"; systemctl daemon-reload' EXIT
mkdir -p "$folder" &&
  printf '[Service]\\nPIDFile=%s/pid/master.pid\\n' "$queue" | sed 's/%/%%/g' >"$file" &&
  systemctl daemon-reload &&
  systemctl reload -- "$unit" || exit
isKnown || { echo "systemd has not found the master that $queue/pid/master.pid names."; exit 1; }`;
  return ["/bin/sh", "-c", script, "the reload of Postfix", fullUnitName(unit), instance];
}
