/** Whether systemd knows the main process of a service, without which it does not notice a crash. */
import { fullUnitName } from "../../model/unit";
import {
  instanceShellFunctions,
  postfixInstanceOfUnit,
} from "../../postfix/instance";
import { systemctl } from "../systemd/inspect";

/**
 * - `known`: systemd knows it, or will at the next start.
 * - `after-reload`: Postfix runs, and was started without the drop-in.
 * - `unknown`: the unit stops only when its last process has ended.
 * - `never`: the unit's state does not follow its processes at all.
 */
export type MainProcess = "known" | "after-reload" | "unknown" | "never";

/** The command whose output `mainProcessOf` reads. */
export const showMainProcess = (unit: string): string[] => [
  ...[systemctl, "show"],
  "--property=Type,RemainAfterExit,GuessMainPID,PIDFile,MainPID,ActiveState",
  ...["--", fullUnitName(unit)],
];

export function mainProcessOf(unit: string, shown: string): MainProcess {
  const lines = new Set(shown.split("\n"));
  if (lines.has("Type=oneshot")) return "never";
  if (!lines.has("Type=forking")) return "known";
  const runsWithout = lines.has("ActiveState=active") && lines.has("MainPID=0");
  if (postfixInstanceOfUnit(unit) !== undefined)
    return runsWithout ? "after-reload" : "known";
  const cannotFind = lines.has("GuessMainPID=no") && !/^PIDFile=./m.test(shown);
  if (cannotFind && lines.has("RemainAfterExit=yes")) return "never";
  return cannotFind || runsWithout ? "unknown" : "known";
}

/**
 * The command that makes systemd find the master of a running Postfix, by a reload. It does nothing if Postfix is stopped, or
 * its master is known.
 *
 * GuessMainPID works at a start, but not here: "postfix reload" leaves postsuper running in the background, and systemd does not
 * choose between two processes. So the unit has a PIDFile for this one reload.
 */
export function findMaster(unit: string, instance: string): string[] {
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
  return [
    ...["/bin/sh", "-c", script, "the reload of Postfix"],
    ...[fullUnitName(unit), instance],
  ];
}
