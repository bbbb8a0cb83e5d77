/** The commands that make a running Postfix use new files. */
import { debian } from "../../../common/distributions";
import type { TimeoutScale } from "../../../common/timeoutFactor";
import { ownWords } from "../../../pacemaker/model/files";
import { postfixConfigFolder } from "../../model/instance";
import { endRemovedServicesCommand } from "./removedServices";

export const exitedMessage =
  'Postfix exited afterwards: run "journalctl -t postfix/master" on that node to see the cause, such as an unknown service in master.cf.';

/** A script fragment that fails if Postfix is no longer running one second later. */
const assertRunningScript = `sleep 1
/usr/sbin/postfix -c "$1" status >/dev/null 2>&1 && exit
echo '${ownWords}${exitedMessage}'
exit 1`;

/**
 * Reloads Postfix if it is running; a stopped Postfix reads everything at its next start. The script first refreshes
 * Debian's chroot copies below the queue directory. Debian's script for that takes the instance as its argument, and
 * from 3.9.1-4 on, only "postfix check" may run it. The arguments after the third are a command that follows the reload.
 */
const reloadScript = `/usr/sbin/postfix -c "$1" status >/dev/null 2>&1 || exit 0
fresh=${debian.jailScript}
if [ -x "$fresh" ]; then
  if grep -q "internal script" "$fresh"; then /usr/sbin/postfix -c "$1" check || exit; else "$fresh" "$2" || exit; fi
fi
# A drain may end at any moment.
/usr/sbin/postfix -c "$1" reload || { [ "$3" != serves ] && ! /usr/sbin/postfix -c "$1" status >/dev/null 2>&1; } || exit
(shift 3; "$@") &
trap wait EXIT
[ "$3" = serves ] || exit 0
${assertRunningScript}`;

/** Restarts the unit, because Postfix binds its addresses only when it starts. */
const restartScript = `systemctl reset-failed "$2" 2>/dev/null
systemctl restart "$2" || exit
${assertRunningScript}`;

export const restartCommand = (instance: string, unit: string): string[] => [
  "/bin/sh",
  "-c",
  restartScript,
  "the restart of Postfix",
  postfixConfigFolder(instance),
  unit,
];

/**
 * Returns the command that reloads an instance.
 * @param mustKeepRunning whether to verify that Postfix still runs afterwards. It exits if it cannot bind a service in
 *   master.cf, and reports that only in its log.
 */
export const reloadCommand = (instance: string, mustKeepRunning: boolean, scale: TimeoutScale): string[] => [
  "/bin/sh",
  "-c",
  reloadScript,
  "postfix reload",
  postfixConfigFolder(instance),
  instance,
  mustKeepRunning ? "serves" : "idle",
  ...endRemovedServicesCommand(postfixConfigFolder(instance), scale),
];
