/**
 * The systemd units of a drain, as shell code.
 *
 * A drain never starts a unit of the cluster: a probe would find it active on two nodes, and Pacemaker would stop it on
 * both. Postfix and the services that it needs run in temporary units with other names instead, called parts. The unit
 * `drainUnit` only waits for the time limit. However it ends, it stops the parts and removes all files of the drain.
 *
 * The cluster's units get a drop-in that stops the drain as the first step of their start. `Conflicts=` cannot do that:
 * it would also let the drain stop them, and Pacemaker may count a start as failed while the unit waits as inactive.
 */
import { quoteArgv } from "../common/quote";
import { drainUnit } from "./instance";
import { scaleLimit, type TimeoutScale } from "../common/timeoutFactor";

const unitFolder = "/run/systemd/system";

/**
 * How long a part may take to stop before it is killed. A failover to the node waits for that, within Pacemaker's
 * start timeout, so `timeoutFactor` does not scale it.
 */
const stopSeconds = 10;

/** How long the copy of a service may take to start, and then to listen. */
export const serviceStartSeconds = 60;

/** Returns the temporary Postfix configuration directory of the drain. */
export const drainConfigFolder = (instance: string): string => `/run/${drainUnit(instance)}`;

/** No instance name has a colon, so a pattern with this prefix matches the parts of one drain only. */
const partPrefix = (instance: string): string => `${drainUnit(instance)}:`;

export const drainPostfixUnit = (instance: string): string => `${partPrefix(instance)}master.service`;

/** A part starts only while this file exists, so none can start after the drain has begun to stop. */
const permitFile = (instance: string): string => `${drainConfigFolder(instance)}/.may-start`;

const dropInName = (instance: string): string => `zz-${drainUnit(instance)}.conf`;

/** Returns the line that stops the parts and removes the files. It has no quotes. */
function removalScript(instance: string): string {
  const parts = `${partPrefix(instance)}*`;
  return [
    `rm -f ${permitFile(instance)}`,
    // The start of a later part would otherwise cancel this job, and systemctl would return while a part still runs.
    `systemctl stop --job-mode=replace-irreversibly ${parts}`,
    `rm -rf ${drainConfigFolder(instance)} ${unitFolder}/${parts} ${unitFolder}/*.d/${dropInName(instance)}`,
    "systemctl daemon-reload",
  ].join("; ");
}

/** Returns shell code that ends a drain. It also removes what remains if the drain's unit could not do that. */
export function stopDrainScript(instance: string): string {
  return `systemctl stop ${drainUnit(instance)}.service 2>/dev/null || :
systemctl reset-failed ${drainUnit(instance)}.service 2>/dev/null || :
if ls -d ${drainConfigFolder(instance)} ${unitFolder}/${partPrefix(instance)}* ${unitFolder}/*.d/${dropInName(instance)} 2>/dev/null | grep -q .
then { ${removalScript(instance)}; } || :; fi`;
}

/** Shell functions that query a unit: `propertyOf UNIT NAME` and `isStopped UNIT`. */
export const unitShellFunctions = `propertyOf() { systemctl show --property="$2" --value -- "$1"; }
isStopped() { case "$(systemctl is-active -- "$1" || :)" in inactive|failed|unknown) ;; *) return 1;; esac; }`;

/**
 * Returns shell code that starts the drain's unit and creates its folder, or prints "busy" and exits. From then on, an
 * exit of the script ends the drain, until the script resets its EXIT trap.
 *
 * @param supervisor a unit with which the drain ends at the latest
 */
export function beginDrainScript(instance: string, seconds: number, supervisor?: string): string {
  const unit = `${drainUnit(instance)}.service`;
  // This is a file, because systemd 252 garbles a transient unit's command with ";" at a daemon-reload.
  const stopFile = `${drainConfigFolder(instance)}/.stop`;
  const systemdRun = quoteArgv([
    "systemd-run",
    "--quiet",
    `--unit=${unit}`,
    "--description=Delivers the mail that lies here while Postfix does not run (pulumi-pacemaker)",
    `--property=ExecStopPost=-/bin/sh ${stopFile}`,
    ...(supervisor === undefined ? [] : [`--property=BindsTo=${supervisor}`, `--property=After=${supervisor}`]),
    "/bin/sleep",
    String(seconds),
  ]);
  return `systemctl reset-failed ${unit} 2>/dev/null || :
if ! ${systemdRun}; then
  if isStopped ${unit}; then exit 4; fi
  echo busy; exit 0
fi
stopDrain() {
${stopDrainScript(instance)}
}
trap stopDrain EXIT
if [ -e ${drainConfigFolder(instance)} ]; then { ${removalScript(instance)}; } || :; fi
mkdir -m 755 ${drainConfigFolder(instance)}
echo '${removalScript(instance)}' >${stopFile}
: >${permitFile(instance)}`;
}

/**
 * An awk program that reads the output of "systemctl cat", and prints the unit's conditions and service settings. It
 * leaves out the dependencies, which could start or stop a unit of the cluster, and the drop-ins of Pacemaker and ours.
 */
const copyProgram = String.raw`
/^# \/.*\/systemd\/.*\.(conf|service)$/ { isSkipped = /\/(50-pacemaker|(zz-)?pulumi-pacemaker-[^\/]*)\.conf$/ }
isSkipped || /^[ \t]*[#;]/ { next }
sub(/\\$/, " ") { start = start $0; next }
{ $0 = start $0; start = ""; sub(/^[ \t]+/, "") }
/^\[/ { section = $1; print; next }
section == "[Service]" && !/^Sockets/ || section == "[Unit]" && /^(Condition|Assert)/ {
  name["n"] = name["N"] = name["p"] = ENVIRON["unit"]
  sub(/\.service$/, "", name["N"]); sub(/(@.*)?\.service$/, "", name["p"])
  while (match($0, /%./)) {
    letter = substr($0, RSTART + 1, 1)
    printf "%s%s", substr($0, 1, RSTART - 1), (letter in name) ? name[letter] : "%" letter
    $0 = substr($0, RSTART + 2)
  }
  print
}`;

/**
 * Returns shell code that starts a copy of each stopped unit in `$services`, and then Postfix. It prints "copy UNIT" for
 * each copy. Instead, it prints one of these lines and exits:
 *
 * - "runs", if Postfix runs, or if the cluster is starting one of `$postfixUnits` or `$services`;
 * - "bus UNIT", if the service has a D-Bus name, which systemd allows for one unit only;
 * - "needs UNIT", if a service depends on that stopped unit;
 * - "failed UNIT", if that part did not start.
 */
export function startPartsScript(instance: string, scale: TimeoutScale): string {
  const startSeconds = scaleLimit(scale, serviceStartSeconds);
  const prefix = partPrefix(instance);
  const stopCommand = `+/bin/sh -c "systemctl stop ${drainUnit(instance)}.service 2>/dev/null || :"`;
  return String.raw`refuse() { printf '%s\n' "$*"; exit 0; }
copies= stopped=
# Each part stops before, and together with, the parts before it. No mail can therefore bypass a filter that has died.
partSettings() {
  printf '%s\n' '[Unit]' "BindsTo=$copies" "After=$copies" AssertPathExists=${permitFile(instance)} CollectMode=inactive-or-failed \
    '[Service]' Restart=no TimeoutStartSec=${startSeconds} TimeoutStopSec=${stopSeconds}
}
for one in $services; do
  if systemctl is-active --quiet -- "$one"; then continue; fi
  [ -z "$(propertyOf "$one" BusName)" ] || refuse bus "$one"
  for other in $(propertyOf "$one" Requires,Requisite,BindsTo,Wants); do
    case " $services $postfixUnits " in *" $other "*) continue;; esac
    case "$other" in *.service|*.mount) ;; *) continue;; esac
    [ "$(propertyOf "$other" LoadState)" = loaded ] && [ "$(propertyOf "$other" Type)" != oneshot ] || continue
    # PrivateTmp adds tmp.mount, which is optional.
    if [ "$other" != tmp.mount ] && isStopped "$other"; then refuse needs "$other"; fi
  done
  { systemctl cat -- "$one" | unit=$one awk '${copyProgram}'; partSettings; } >"${unitFolder}/${prefix}$one"
  copies="$copies ${prefix}$one" stopped="$stopped $one"
done
# Signals stop this unit. "postfix stop" would stop whichever master has the queue.
{ partSettings; cat <<'END'; } >${unitFolder}/${drainPostfixUnit(instance)}
Type=forking
GuessMainPID=no
ExecStartPre=-/bin/sh -c "/usr/lib/postfix/configure-instance.sh ${instance} >/dev/null 2>&1"
ExecStart=/usr/sbin/postfix -c ${drainConfigFolder(instance)} start
END
for one in $postfixUnits $stopped; do
  mkdir -p "${unitFolder}/$one.d"
  # ExecCondition runs before the unit's own ExecStartPre, but systemd before version 243 ignores it.
  printf '%s\n' '[Service]' 'ExecCondition=${stopCommand}' 'ExecStartPre=${stopCommand}' >"${unitFolder}/$one.d/${dropInName(instance)}"
done
systemctl daemon-reload
# This finds a start that began without the drop-in. Any later start stops the drain.
exitIfClusterStarts() { for unit in $postfixUnits $stopped; do isStopped "$unit" || refuse runs; done; }
exitIfClusterStarts
if masterIn "$queue" >/dev/null; then refuse runs; fi
fail() { exitIfClusterStarts; refuse failed "$1"; }
if [ "$(propertyOf ${drainUnit(instance)}.service ActiveState)" != active ]; then fail ${drainUnit(instance)}.service; fi
listens() {
  for pid in $(ss -lntxp | grep LISTEN | grep -o 'pid=[0-9]*' | cut -c5- | sort -u); do
    if grep -qsF "/$1" "/proc/$pid/cgroup"; then return 0; fi
  done
  return 1
}
for one in $stopped; do
  copy=${prefix}$one
  systemctl start "$copy" || fail "$copy"
  # Most types of service count as started before they listen. Some services never listen.
  case "$(propertyOf "$copy" Type)" in oneshot|notify*) ;; *)
    limit=$(($(date +%s) + ${startSeconds}))
    until listens "$copy" || isStopped "$copy" || [ "$(date +%s)" -ge $limit ]; do sleep 0.5; done;;
  esac
  if isStopped "$copy"; then fail "$copy"; fi
  printf 'copy %s\n' "$one"
done
systemctl start ${drainPostfixUnit(instance)} || fail ${drainPostfixUnit(instance)}`;
}
