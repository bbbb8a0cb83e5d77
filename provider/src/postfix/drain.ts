/** The shell scripts of a drain, which delivers the mail queue of a stopped Postfix, and the parser of their output. */
import { quoteArgv } from "../ssh/quote";
import {
  instanceShellFunctions,
  emptyMynetworksOption,
  postfixServiceNames,
  shortInstanceName,
  defaultPostfixInstance,
} from "./instance";

/** How long Postfix may take to finish its current deliveries after systemd stops the drain. */
const stopSeconds = 20;

/**
 * Returns the name of the transient systemd unit that runs the drain. An operator can recognize the drain by this name.
 */
export function drainUnit(instance: string): string {
  return `pulumi-pacemaker-drain${instance === defaultPostfixInstance ? "" : `-${shortInstanceName(instance)}`}`;
}

/** Returns the temporary Postfix configuration directory of the drain. */
const drainConfigFolder = (instance: string): string => `/run/${drainUnit(instance)}`;

const prelude = `set -eu
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
${instanceShellFunctions}
`;

/**
 * Returns shell code that sets `$queue` to the queue directory, enters it, and prints "id QUEUE_ID" for each message.
 */
const listQueueIdsScript = (instance: string): string => `
queue=$(queueOf ${instance})
cd "$queue"
find incoming maildrop active deferred hold -type f -printf 'id %f\\n' 2>/dev/null || :
`;

/**
 * Returns shell code that stops the drain unit and removes its temporary directory, also if an earlier drain left them.
 */
function cleanupScript(instance: string): string {
  const unit = `${drainUnit(instance)}.service`;
  return `
systemctl stop ${unit} 2>/dev/null || :
systemctl reset-failed ${unit} 2>/dev/null || :
rm -rf ${drainConfigFolder(instance)}
`;
}

/**
 * Returns the script that starts a drain. The drain runs Postfix on its usual queue, with a copy of its configuration
 * in which no service listens on the network (master_service_disable).
 *
 * The drain is a transient systemd unit, so it stops at its time limit even if this process dies. The unit conflicts
 * with Postfix's own units: if Pacemaker starts one of them, systemd stops the drain first. Two master processes
 * therefore never share a queue, which Postfix also locks.
 *
 * The script prints "started" on success. It starts nothing and prints "runs" if Postfix is running, or "busy" if
 * another drain is running.
 *
 * @param seconds The time after which systemd stops the drain.
 */
export function startDrainScript(instance: string, seconds: number): string {
  const unit = drainUnit(instance);
  const folder = drainConfigFolder(instance);
  // Skip oneshot wrappers, such as Debian 12's postfix.service: they count as active without running anything.
  const collectConflictingUnits = `for one in ${postfixServiceNames(instance).join(" ")}; do
  [ "$(systemctl show --property=LoadState --value $one)" = loaded ] || continue
  [ "$(systemctl show --property=Type --value $one)" = oneshot ] || rivals="$rivals $one"
done`;
  const systemdRun = quoteArgv([
    ...["systemd-run", "--quiet", `--unit=${unit}`],
    "--description=Delivers the mail that lies here while Postfix does not run (pulumi-pacemaker)",
    ...["--property=Type=forking", "--property=GuessMainPID=no"],
    ...[`--property=RuntimeMaxSec=${seconds}`],
    ...[`--property=TimeoutStopSec=${stopSeconds}`],
    ...[`--property=ExecStop=/usr/sbin/postfix -c ${folder} stop`],
    ...[`--property=ExecStopPost=/bin/rm -rf ${folder}`],
  ]);
  return `${prelude}
case "$(systemctl is-active ${unit}.service || :)" in active|activating|deactivating) echo busy; exit 0;; esac
${cleanupScript(instance)}
rivals=
${collectConflictingUnits}
config=$(configOf ${instance})
${listQueueIdsScript(instance)}
mkdir -m 755 ${folder}
# With SELinux, Postfix can only read files of its configuration's type. New files inherit the type of the directory.
chcon --reference="$config" ${folder} 2>/dev/null || :
for file in "$config"/*; do ln -s "$file" ${folder}/; done
rm ${folder}/main.cf
cp -p "$config/main.cf" ${folder}/main.cf
# Disable the network services: Postfix would not start if they are bound to the floating IP address of another node.
# Mail that must be sent from that address stays queued. From another address it might be rejected permanently.
postconf -c ${folder} -e master_service_disable=inet smtp_bind_address_enforce=yes lmtp_bind_address_enforce=yes
# Give filters the real directory. sendmail refuses the temporary one, which the default main.cf does not list.
postconf -c ${folder} -e "export_environment=$(postconf -c "$config" ${emptyMynetworksOption} -h export_environment) MAIL_CONFIG=$config"
# Postfix before 3.7 lacks smtp_bind_address_enforce and sends from another address. soft_bounce keeps rejected mail.
[ -n "$(postconf -d smtp_bind_address_enforce 2>/dev/null)" ] || postconf -c ${folder} -e soft_bounce=yes
# If inet_interfaces has exactly one address of a family, Postfix sends from it. Keep that source address.
four= six=
for one in $(postconf -c "$config" ${emptyMynetworksOption} -hx inet_interfaces 2>/dev/null | tr ',[]' '   '); do
  case "$one" in *:*) six="$six $one";; *[!0-9.]*) four="$four name" six="$six name";; *) four="$four $one";; esac
done
sendFrom() {
  case "$#:\${2-}" in
    2:name|2:127.*|2:::1) ;;
    2:*) [ -n "$(postconf -c "$config" ${emptyMynetworksOption} -h $1 2>/dev/null)" ] || postconf -c ${folder} -e "$1=$2";;
  esac
}
sendFrom smtp_bind_address $four
sendFrom smtp_bind_address6 $six
postconf -c ${folder} -e inet_interfaces=loopback-only
chroot=/usr/lib/postfix/configure-instance.sh
if [ -x $chroot ]; then $chroot ${instance} >/dev/null 2>&1 || :; fi
stop() { echo runs; rm -rf ${folder}; exit 0; }
if masterIn "$queue" >/dev/null; then stop; fi
for one in $rivals; do
  case "$(systemctl is-active $one || :)" in inactive|failed) ;; *) stop;; esac
done
if ! ${systemdRun} --property="Conflicts=$rivals" --property="Before=$rivals" /usr/sbin/postfix -c ${folder} start; then
  ${cleanupScript(instance).trim().split("\n").join("; ")}
  exit 4
fi
postqueue -c ${folder} -f
echo started
`;
}

/**
 * Returns the script that stops a drain, removes its temporary files, and lists the remaining and the bounced messages.
 * The script prints "ended" if the drain had already stopped, as it does when Postfix's own unit starts.
 *
 * @param since The time from which the systemd journal is searched for bounces, in seconds since the epoch.
 */
export function endDrainScript(instance: string, since: number): string {
  const unit = drainUnit(instance);
  return `${prelude}
systemctl is-active --quiet ${unit}.service || echo ended
${cleanupScript(instance)}
${listQueueIdsScript(instance)}
journalctl --quiet --unit=${unit}.service --since=@${since} --output=cat 2>/dev/null |
  sed -nE 's/^([0-9A-Za-z]+): .* status=(bounced|(force-)?expired)[ ,].*/bounced \\1/p' || :
echo end
`;
}

/** The parsed output of the script that starts or ends a drain. */
export interface DrainOutput {
  /** The queue ids of the messages in the queue. */
  readonly ids: ReadonlySet<string>;
  /** The queue ids of the messages that bounced or expired. */
  readonly bounced: ReadonlySet<string>;
  /** The output lines that consist of one word, such as "started", "runs", "busy" or "ended". */
  readonly words: ReadonlySet<string>;
}

export function parseDrainOutput(text: string): DrainOutput {
  const lines = text.split("\n").map((line) => line.split(" "));
  const idsWithPrefix = (prefix: string): Set<string> =>
    new Set(lines.flatMap(([first, id]) => (first === prefix && id ? [id] : [])));
  return {
    ids: idsWithPrefix("id"),
    bounced: idsWithPrefix("bounced"),
    words: new Set(lines.flatMap((line) => (line.length === 1 ? line : []))),
  };
}

/** The outcome of a drain, as counts of messages. */
export interface DrainCount {
  /** Messages that left the queue and did not bounce. */
  readonly delivered: number;
  /** Messages that left the queue as undeliverable. Their senders were notified. */
  readonly bounced: number;
  readonly remaining: number;
}

/** Counts the delivered, bounced and remaining messages by comparing the queue before and after a drain. */
export function countDrained(before: DrainOutput, after: DrainOutput): DrainCount {
  const removedIds = [...before.ids].filter((id) => !after.ids.has(id));
  const bounced = removedIds.filter((id) => after.bounced.has(id)).length;
  return { delivered: removedIds.length - bounced, bounced, remaining: after.ids.size };
}
