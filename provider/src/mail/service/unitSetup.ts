/** What the drop-in of `reportCrashes` has in addition for Postfix. */
import { quoteArgv } from "../../common/quote";
import { shellLibrary } from "../../node/program";
import { fullUnitName } from "../../pacemaker/model/unit";
import type { UnitSetup } from "../../resources/hooks";
import { instanceShellFunctions, postfixInstanceOfUnit } from "../model/instance";

export function postfixUnitSetup(unit: string): UnitSetup | undefined {
  const instance = postfixInstanceOfUnit(unit);
  if (instance === undefined) return undefined;
  return { beforeStart: renewalScript(instance), trackMainProcess: trackPostfixMasterCommand(unit, instance) };
}

/** Returns the script that keeps Postfix from returning the mail that has waited on a node for its start. */
const renewalScript = (instance: string): string => `export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
${instanceShellFunctions}
${shellLibrary("idleMail.sh")}
config=$(configOf ${quoteArgv([instance])}) && renewIdleMail "$config"
`;

/**
 * Returns the command that reloads a running Postfix so that systemd finds its master process. The command does nothing
 * if Postfix is stopped, or if systemd already knows the process.
 *
 * GuessMainPID works at a start, but not at a reload: "postfix reload" leaves postsuper running in the background, and
 * systemd does not choose between two processes. The command therefore gives the unit a PIDFile for this one reload.
 */
function trackPostfixMasterCommand(unit: string, instance: string): string[] {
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
