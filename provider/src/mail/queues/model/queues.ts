/**
 * Counts the messages in the queue of a running or stopped Postfix: the command, the parser of its output, and
 * formatting.
 */
import { drainUnit, instanceShellFunctions, emptyMynetworksOption, postfixServiceNames } from "../../model/instance";
import { scaleLimit, type TimeoutScale } from "../../../common/timeoutFactor";

/** The message counts of one node's mail queue. `incoming` includes Postfix's maildrop queue. */
export interface Queue {
  /** Messages that are being delivered, or were being delivered when Postfix stopped. */
  readonly active: number;
  /** Messages that wait for another delivery attempt. */
  readonly deferred: number;
  /**
   * Messages that an operator or a filter has put on hold. Delivery is not attempted until "postsuper -H" releases
   * them.
   */
  readonly hold: number;
  /** Messages that are arriving, or were submitted with sendmail and have not been picked up yet. */
  readonly incoming: number;
  /** The age of the oldest message, or 0 if the queue is empty. */
  readonly oldestSeconds: number;
}

/** The message counts of a queue, with the state of the Postfix instance that owns it. */
export interface QueueStatus extends Queue {
  /** Whether the instance is running. A drain counts as running. */
  readonly runs: boolean;
  /** Set while a drain is starting or running. */
  readonly isDraining?: true;
  /** The instance's own systemd service, if that is active. */
  readonly unit?: string;
  /** The instance's configuration directory. */
  readonly folder: string;
  /** The instance's queue directory. */
  readonly directory?: string;
  /** Where the file system that holds the queue is mounted. */
  readonly mountPoint?: string;
}

/** How many queue files are read to find the oldest message. */
const mostFilesRead = 500;

/**
 * Returns the command that counts the messages in an instance's queue. Each message is one file in the directory of its
 * state, such as "deferred", which has hashed subdirectories.
 *
 * A message's age comes from its file's birth time, because the modification time of a deferred message is that of its
 * next attempt (qmgr(8)). If `find` shows no birth time, root sorts the files by the one that `stat` shows, or else by
 * their change time. It reads the arrival time (the first T record with a time) from the first of them only, with the
 * rights of the queue's owner, who can replace its names. Other users get the file's change time, which may be that of
 * the last attempt.
 *
 * Only root and Postfix may read the queue. Other users run `find` through sudo, as one command that a sudoers rule can
 * name. A file without the owner's execute bit is no message yet, or the rest of a broken session. A second `find`
 * leaves these out, if sudo allows that one too.
 *
 * @param instance The instance name, as `postfixInstanceOfUnit` returns it.
 */
export function countQueueCommand(instance: string, maySudo = true, scale: TimeoutScale = {}): string[] {
  const awkProgram = [
    `/Permission denied/ { print "denied " $0; next }`,
    // sudo may print a warning and still run the command. Its last message counts as a denial only if the command
    // failed and listed no file.
    `/^ended [0-9]+$/ { if ($2 != 0 && !seen && said) print "denied " said; next }`,
    `$NF !~ /^-?[0-9]+(\\.[0-9]+)?$/ { if (!/^find: /) said = $0; next }`,
    `{ seen = 1; split($1, path, "/"); folder = path[1] }`,
    `folder !~ /^(incoming|maildrop|active|deferred|hold)$/ { next }`,
    `{ n[folder]++; time = $2 + 0 > 0 ? $2 : $3; if ($2 + 0 <= 0) lost = 1; if (!old || time < old) old = time }`,
    `END { for (one in n) print one, n[one]; if (old) print "oldest", old; if (lost) print "births lost" }`,
  ].join("\n");
  const script = `export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
${instanceShellFunctions}
config=$(configOf ${instance}) && queue=$(postconf -c "$config" ${emptyMynetworksOption} -hx queue_directory) && cd "$queue" || exit 3
echo folder "$config"
echo queue "$queue"
mount=$(findmnt -n -o TARGET -T . 2>/dev/null | tail -n 1)
[ "$mount" != "$(pwd -P)" ] || mount=\${queue%/}
echo mount "$mount"
echo now $(date +%s)
isActive() { systemctl is-active --quiet $1 && [ "$(systemctl show --property=Type --value $1)" != oneshot ]; }
active=
for one in ${postfixServiceNames(instance).join(" ")}; do isActive $one && active=1 && echo unit $one; done
isActive ${drainUnit(instance)}.service && active=1 && echo draining 1
if [ "$(id -u)" = 0 ]; then
  sudo=
  masterIn "$queue" >/dev/null && echo running 1
else
  sudo="${maySudo ? "sudo -n " : ""}"
  [ -z "$active" ] || echo running 1
fi
count() { { \${sudo}find "$queue" -type f "$@" -printf '%P %B@ %C@\\n'; echo "ended $?"; } 2>&1 | awk '${awkProgram}'; }
counts=$(count)
if echo "$counts" | grep -Eq '^(incoming|maildrop) '; then
  if [ -z "$sudo" ] || COLUMNS=10000 sudo -n -l 2>/dev/null | grep -Eq "NOPASSWD:(.*,)? (ALL(,|$)|/usr/bin/find $queue -type f -perm -100 )"
  then counts=$(count -perm -100); fi
fi
echo "$counts"
case "$sudo$counts" in "sudo"*) ;; *"births lost"*)
  asOwner=
  [ "$(id -u)" != 0 ] || asOwner="setpriv --reuid=$(stat -Lc %u active 2>/dev/null || echo 0) --regid=65534 --clear-groups"
  echo arrived $({ $asOwner find incoming maildrop active deferred hold -type f -perm -100 -exec stat -c '%W %Z %n' {} + |
    awk '$3 ~ /^[a-z]+[/][0-9A-Za-z/]+$/ { print ($1 + 0 > 0 ? $1 : $2), $3 }' | sort -n | head -n ${mostFilesRead} | cut -d ' ' -f 2 |
    $asOwner timeout ${scaleLimit(scale, 10)} xargs -r grep -aohm1 'T.[0-9]\\{10\\} [0-9]'; } 2>/dev/null | cut -c3-12 | sort -n | head -n 1);;
esac
echo end
`;
  return ["/bin/sh", "-c", script];
}

/**
 * Extracts the configuration directory ("folder"), the queue directory ("queue") or the mount point of its file system
 * ("mount") from the output of `countQueueCommand`.
 */
export function parseQueueDirectory(text: string, which: "folder" | "queue" | "mount"): string | undefined {
  return new RegExp(`^${which} (/.*)$`, "m").exec(text)?.[1];
}

/** Returns the node's error message if `countQueueCommand` was denied access to the queue, otherwise undefined. */
export function parseQueueDenial(text: string): string | undefined {
  return /^denied (.*)$/m.exec(text)?.[1];
}

/**
 * Parses the output of `countQueueCommand`.
 *
 * @throws Error if the output is malformed or incomplete.
 */
export function parseQueue(text: string): QueueStatus {
  const lines = text.trim().split("\n");
  const folder = parseQueueDirectory(text, "folder");
  const values = new Map(
    lines.map((line): [string, number] => {
      const [name = "", value = ""] = line.split(" ");
      return [name, Number(value)];
    }),
  );
  const now = values.get("now");
  if (now === undefined || !Number.isFinite(now) || folder === undefined || lines.at(-1) !== "end")
    throw new Error(`the output is not a complete queue count: ${JSON.stringify(text)}`);
  const count = (name: string): number => values.get(name) ?? 0;
  const oldest = values.get("arrived") || (values.get("oldest") ?? 0);
  const unit = /^unit (\S+)$/m.exec(text)?.[1];
  const directory = parseQueueDirectory(text, "queue");
  const mountPoint = parseQueueDirectory(text, "mount");
  return {
    active: count("active"),
    deferred: count("deferred"),
    hold: count("hold"),
    incoming: count("incoming") + count("maildrop"),
    oldestSeconds: oldest > 0 ? Math.max(0, Math.floor(now - oldest)) : 0,
    runs: count("running") === 1,
    ...(count("draining") === 1 && { isDraining: true }),
    ...(unit !== undefined && { unit }),
    folder,
    ...(directory !== undefined && mountPoint !== undefined && { directory, mountPoint }),
  };
}

/** Returns the total number of messages in a queue. */
export function countQueuedMessages(queue: Queue): number {
  return queue.active + queue.deferred + queue.hold + queue.incoming;
}

/** Returns only the message counts and the age, as they appear in a stack's outputs. */
export function toQueueCounts(status: QueueStatus): Queue {
  const { active, deferred, hold, incoming, oldestSeconds } = status;
  return { active, deferred, hold, incoming, oldestSeconds };
}

/** Formats a queue, for example as "4 messages (3 deferred, 1 on hold), the oldest 2 h old". */
export function describeQueue(queue: Queue): string {
  const size = countQueuedMessages(queue);
  const parts = [
    [queue.active, "active"],
    [queue.deferred, "deferred"],
    [queue.hold, "on hold"],
    [queue.incoming, "incoming"],
  ]
    .filter(([count]) => count !== 0)
    .map((pair) => pair.join(" "));
  const agePrefix = size > 1 ? "the oldest " : "";
  return `${size} message${size === 1 ? "" : "s"} (${parts.join(", ")}), ${agePrefix}${describeAge(queue.oldestSeconds)} old`;
}

/** Formats an age, for example as "45 s", "12 min", "5 h" or "3 days". */
export function describeAge(seconds: number): string {
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86_400)} days`;
}
