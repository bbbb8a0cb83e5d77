/** The shell scripts of a drain, which delivers the mail queue of a stopped Postfix, and the parser of their output. */
import { quoteArgv } from "../common/quote";
import {
  beginDrainScript,
  drainConfigFolder,
  drainPostfixUnit,
  startPartsScript,
  stopDrainScript,
  unitShellFunctions,
} from "./drainUnits";
import { instanceShellFunctions, emptyMynetworksOption, postfixServiceNames } from "./instance";
import type { TimeoutScale } from "../common/timeoutFactor";

/** How many different reasons for deferred mail are reported. */
const maxReasons = 5;

const prelude = `set -eu
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
umask 022
${instanceShellFunctions}
${unitShellFunctions}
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
 * Returns shell code that sets `$postfixUnits` and `$services` to the names that the cluster's units have on the node.
 * The services are the given ones, or else the arguments of the script.
 */
const findUnitsScript = (instance: string, services?: readonly string[]): string => `postfixUnits= services=
for one in ${postfixServiceNames(instance).join(" ")}; do
  [ "$(propertyOf $one LoadState)" = loaded ] || continue
  # Skip oneshot wrappers, such as Debian 12's postfix.service: they count as active without running anything.
  [ "$(propertyOf $one Type)" = oneshot ] || postfixUnits="$postfixUnits $one"
done
${services ? quoteArgv(["set", "--", ...services]) : ""}
for one; do services="$services $(propertyOf "$one" Id)"; done`;

/**
 * Returns the script that starts a drain. The drain runs Postfix on its usual queue, with a copy of its configuration.
 * It stops at its time limit even if this process dies.
 *
 * The script prints "started" on success. Otherwise it leaves nothing running, and prints "busy" if another drain is
 * running, or one of the refusals of `startPartsScript`.
 *
 * @param seconds The time after which systemd stops the drain.
 * @param services The units that Postfix needs, in start order.
 * @param releasesHold Whether the messages on hold are delivered too.
 */
export function startDrainScript(
  instance: string,
  seconds: number,
  services: readonly string[] = [],
  releasesHold = false,
  scale: TimeoutScale = {},
): string {
  return `${prelude}
${findUnitsScript(instance, services)}
config=$(configOf ${instance})
${beginDrainScript(instance, seconds)}
${listQueueIdsScript(instance)}
${findLogFileScript(instance)}
echo since "$(date +%s.%6N)"
echo offset "$(stat -Lc %s "$logFile" 2>/dev/null || echo 0)"
${configureDrainScript(instance)}
${startPartsScript(instance, scale)}
${releasesHold ? `postsuper -c ${drainConfigFolder(instance)} -H ALL` : ""}
postqueue -c ${drainConfigFolder(instance)} -f || fail ${drainPostfixUnit(instance)}
trap - EXIT
echo started
`;
}

/** After this time, an automatic drain ends even if it is still delivering. The next one goes on. */
const automaticDrainSeconds = 3600;

/**
 * Like `startDrainScript`, for the drain that the cluster starts. The script's arguments are the units that Postfix
 * needs. The queue is not flushed, so Postfix tries only the messages that are due.
 *
 * @param supervisor the unit that runs the script, and with which the drain ends
 */
export function startAutomaticDrainScript(instance: string, supervisor: string): string {
  return `${prelude}
${findUnitsScript(instance)}
config=$(configOf ${instance})
queue=$(queueOf ${instance})
${beginDrainScript(instance, automaticDrainSeconds, supervisor)}
${configureDrainScript(instance)}
${startPartsScript(instance, {})}
trap - EXIT
echo started
`;
}

/** Returns shell code that fills the drain's folder from the configuration directory `$config`. */
function configureDrainScript(instance: string): string {
  const folder = drainConfigFolder(instance);
  return `
# With SELinux, Postfix can only read files of its configuration's type. New files inherit the type of the directory.
chcon --reference="$config" ${folder} 2>/dev/null || :
for file in "$config"/*; do ln -s "$file" ${folder}/; done
for file in main.cf master.cf; do
  rm ${folder}/$file
  cp -p "$config/$file" ${folder}/$file
  # Mail stays queued if its milter does not answer, instead of leaving unsigned or bouncing.
  sed -i -E 's/\\b((milter_)?default_action *= *)(accept|reject|quarantine)\\b/\\1tempfail/gI' ${folder}/$file
done
postconf -c ${folder} -e milter_default_action=tempfail
interfaces=$(postconf -c "$config" ${emptyMynetworksOption} -hx inet_interfaces 2>/dev/null | tr ',[]' '   ')
# Mail that must be sent from that address stays queued. From another address it might be rejected permanently.
postconf -c ${folder} -e smtp_bind_address_enforce=yes lmtp_bind_address_enforce=yes
# Give filters the real directory. sendmail refuses the temporary one, which the default main.cf does not list.
postconf -c ${folder} -e "export_environment=$(postconf -c "$config" ${emptyMynetworksOption} -h export_environment) MAIL_CONFIG=$config"
# Postfix before 3.7 lacks smtp_bind_address_enforce and sends from another address. soft_bounce keeps rejected mail.
[ -n "$(postconf -d smtp_bind_address_enforce 2>/dev/null)" ] || postconf -c ${folder} -e soft_bounce=yes
# If inet_interfaces has exactly one address of a family, Postfix sends from it. Keep that source address.
four= six=
for one in $interfaces; do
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
# Keep only the loopback ports, at which filters hand mail back. The floating IP address is on another node.
postconf -c "$config" ${emptyMynetworksOption} -M 2>/dev/null | while read -r name type rest; do
  [ "$type" = inet ] || continue
  case "$name" in
    127.*:*|'[127.'*|'[::1]:'*|::1:*|localhost:*|'[localhost]:'*) continue;;
    *:*|smtp|25|submission|587|submissions|smtps|465) ;;
    *) case " $interfaces " in *" all "*|*" loopback-only "*|*" localhost "*|*" 127.0.0.1 "*|*" ::1 "*) continue;; esac;;
  esac
  postconf -c ${folder} -MX "$name/inet"
done`;
}

/** Returns shell code that sets `$logFile`, which is empty if Postfix logs to syslog. */
const findLogFileScript = (instance: string): string =>
  `logFile=$(postconf -c "$(configOf ${instance})" ${emptyMynetworksOption} -hx maillog_file 2>/dev/null || :)`;

/** Where the drain's part of Postfix's log begins. */
export interface LogPosition {
  /** The node's time, in seconds since the epoch. */
  readonly since: number;
  /** The size of `maillog_file`, in bytes. */
  readonly offset: number;
}

/** Returns shell code that prints the log of the drain's Postfix, without time stamps. It can start a pipeline. */
const readLogScript = (instance: string, { since, offset }: LogPosition): string => `${findLogFileScript(instance)}
if [ -f "$logFile" ]; then tail -c +${offset + 1} "$logFile" | sed 's/^[^]]*]: //'
else journalctl --quiet --unit=${drainPostfixUnit(instance)} --since=@${since.toFixed(6)} --output=cat 2>/dev/null; fi`;

/** Returns the script that prints "ended" if the drain has stopped, and the number of `postponed` messages. */
export function drainProgressScript(instance: string, position: LogPosition): string {
  return `${prelude}
systemctl is-active --quiet ${drainPostfixUnit(instance)} || echo ended
${readLogScript(instance, position)} |
  awk '$2 ~ /^uid=/ { picked[$1] = 1 } $2 == "milter-reject:" && picked[$1] && /: 4\\./ { n++; picked[$1] = 0 } END { print "postponed", n + 0 }'
`;
}

/**
 * Returns the script that stops a drain, removes its temporary files, and lists the remaining and the bounced messages.
 * The script prints "ended" if the drain had already stopped, and "runs" if the cluster's units have taken its place.
 *
 * @param copies The units of which the drain has started a copy.
 */
export function endDrainScript(instance: string, position: LogPosition, copies: readonly string[] = []): string {
  return `${prelude}
systemctl is-active --quiet ${drainPostfixUnit(instance)} || echo ended
${stopDrainScript(instance)}
${listQueueIdsScript(instance)}
${findUnitsScript(instance, copies)}
for one in $postfixUnits $services; do isStopped "$one" || echo runs; done
journalctl --sync >/dev/null 2>&1 || :
${readLogScript(instance, position)} | sed -nE '
  s/^[0-9A-Za-z]+: .* status=deferred \\((delivery temporarily suspended: )?(.*)\\)$/reason \\2/p
  s/^warning: (connect to Milter service .*)/milter \\1/p
  s/^[0-9A-Za-z]+: (milter-reject: [^;]*: 4\\.[^;]*);.*/reason \\1/p
  s/^([0-9A-Za-z]+): .* status=(bounced|(force-)?expired)[ ,].*/bounced \\1/p
  s/^[0-9A-Za-z]+: (sender|postmaster) [a-z -]*notification: ([0-9A-Za-z]+)$/notice \\2/p' |
  awk '!seen[$0]++ && ($1 != "reason" || ++reasons <= ${maxReasons})'
echo end
`;
}

/** The parsed output of a script of a drain. */
export interface DrainOutput {
  /** The queue ids of the messages in the queue. */
  readonly ids: ReadonlySet<string>;
  /** The queue ids of the messages that bounced or expired. */
  readonly bounced: ReadonlySet<string>;
  /** The queue ids of the notifications that Postfix has created. */
  readonly notices: ReadonlySet<string>;
  /** The output lines that consist of one word, such as "started", "runs", "busy" or "ended". */
  readonly words: ReadonlySet<string>;
  readonly position: LogPosition;
  /** The units of which the drain runs a copy. */
  readonly copies: readonly string[];
  /** The unit that kept the drain from starting. `startPartsScript` describes the kinds. */
  readonly obstacle: { readonly kind: "bus" | "needs" | "failed"; readonly unit: string } | undefined;
  /** How often a milter has postponed a message from sendmail. Such a message stays in the maildrop queue. */
  readonly postponed: number;
  /** Why messages were deferred, from Postfix's log. */
  readonly reasons: readonly string[];
  /** The failed connections to milters, from Postfix's log. */
  readonly milterErrors: readonly string[];
}

export function parseDrainOutput(text: string): DrainOutput {
  const lines = text.split("\n");
  const valuesOf = (name: string): string[] =>
    lines.flatMap((line) => (line.startsWith(`${name} `) ? line.slice(name.length + 1) : []));
  const numberOf = (name: string): number => Number(valuesOf(name)[0] ?? 0);
  return {
    ids: new Set(valuesOf("id")),
    bounced: new Set(valuesOf("bounced")),
    notices: new Set(valuesOf("notice")),
    words: new Set(lines.filter((line) => !line.includes(" "))),
    position: { since: numberOf("since"), offset: numberOf("offset") },
    copies: valuesOf("copy"),
    obstacle: (["bus", "needs", "failed"] as const).flatMap((kind) =>
      valuesOf(kind).map((unit) => ({ kind, unit })),
    )[0],
    postponed: numberOf("postponed"),
    reasons: valuesOf("reason"),
    milterErrors: valuesOf("milter"),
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

/**
 * Counts the delivered, bounced and remaining messages by comparing the queue before and after a drain.
 *
 * A message gets a new queue id when Postfix picks it up, and when a filter hands it back, and the log does not always
 * link the two. Each new id that is no notification therefore counts as an old message that has not left.
 */
export function countDrained(before: DrainOutput, after: DrainOutput): DrainCount {
  const kept = [...after.ids].filter((id) => !after.notices.has(id)).length;
  const left = Math.max(0, before.ids.size - kept);
  const bouncedIds = [...after.bounced].filter((id) => !after.ids.has(id) && !after.notices.has(id));
  const bounced = Math.min(left, bouncedIds.length);
  return { delivered: left - bounced, bounced, remaining: after.ids.size };
}
