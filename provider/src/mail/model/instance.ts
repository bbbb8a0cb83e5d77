/**
 * Names and locates the Postfix instances of a node: the default instance, and any others created with postmulti(1).
 */
import { shellLibrary } from "../../node/program";

/** Debian's name for the default instance, whose configuration is in /etc/postfix. */
export const defaultPostfixInstance = "-";

/**
 * Returns the Postfix instance that a systemd unit starts, as the unit name spells it, or undefined if it is not a
 * Postfix unit.
 */
export function postfixInstanceOfUnit(unit: string): string | undefined {
  const [match, instance] = /^postfix(?:@([A-Za-z0-9_.-]+?))?(?:\.service)?$/.exec(unit) ?? [];
  return match === undefined ? undefined : (instance ?? defaultPostfixInstance);
}

/** Whether the string is a valid name for a Postfix instance. */
export function isValidInstanceName(name: string): boolean {
  return /^[A-Za-z0-9_.-]+$/.test(name);
}

/**
 * Returns an instance's configuration directory by Debian's convention, which postmulti also follows. For example, both
 * `postfix@mx` (Debian 13) and `postfix@postfix-mx` (Debian 12) use /etc/postfix-mx.
 */
export function postfixConfigFolder(instance: string): string {
  return instance === defaultPostfixInstance ? "/etc/postfix" : `/etc/postfix-${shortInstanceName(instance)}`;
}

/** The reverse of `postfixConfigFolder`. The name is spelled as postmulti does. */
export const instanceOfConfigFolder = (folder: string): string =>
  /^\/etc\/(postfix-.+)$/.exec(folder)?.[1] ?? defaultPostfixInstance;

/**
 * Removes the prefix "postfix-" from an instance name. postmulti requires the prefix, but Debian 13 omits it in unit
 * names.
 */
export const shortInstanceName = (instance: string): string => instance.replace(/^postfix-(?=.)/, "");

/**
 * Returns the `--instance` option that selects the instance in our CLI, with a leading space. Empty for the default
 * instance.
 */
export function instanceOption(instance: string): string {
  return instance === defaultPostfixInstance ? "" : ` --instance ${instance}`;
}

/**
 * Formats a Postfix command for an operator to type. Adds `-c FOLDER` unless the instance is the default one, as in
 * "postqueue -c /etc/postfix-mx -f".
 */
export function formatPostfixCommand(instance: string, folder: string, command: string): string {
  if (instance === defaultPostfixInstance) return command;
  const [program, ...args] = command.split(" ");
  return [program, "-c", folder, ...args].join(" ");
}

/** Returns all names that the instance's systemd service may have. Only some of them exist on a given node. */
export function postfixServiceNames(instance: string): string[] {
  if (instance === defaultPostfixInstance) return ["postfix@-.service", "postfix.service"];
  const short = shortInstanceName(instance);
  return [...new Set([instance, short, `postfix-${short}`])].map((name) => `postfix@${name}.service`);
}

/** Returns the name of the transient systemd unit by which an operator can recognize and stop a drain. */
export function drainUnit(instance: string): string {
  return `pulumi-pacemaker-drain${instance === defaultPostfixInstance ? "" : `-${shortInstanceName(instance)}`}`;
}

/**
 * The option that sets mynetworks to empty for a postconf(1) call that only reads. If main.cf does not set mynetworks,
 * postconf computes it first, and fails if inet_interfaces names an address that is currently on another node. `-d`,
 * `-m` and `-e` neither need nor accept the option.
 */
export const emptyMynetworksOption = "-omynetworks=";

/** The shell functions `configOf`, `queueOf` and `masterIn`. */
export const instanceShellFunctions = shellLibrary("instance.sh");

/**
 * Returns the command that prints the systemd service that an instance is running in. The command prints nothing if the
 * instance is stopped, or was started by hand or by an OCF resource agent.
 */
export function findPostfixServiceCommand(instance: string): string[] {
  const script = `exec 2>/dev/null
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
${instanceShellFunctions}
master=$(masterIn "$(queueOf "$1")") || exit 0
sed -n 's|.*/\\(postfix\\(@[^/]*\\)*\\.service\\)$|\\1|p' "/proc/$master/cgroup" | head -n 1`;
  return ["/bin/sh", "-c", script, "the service of Postfix", instance];
}

/**
 * Returns the command that starts an instance through its systemd service, unless the instance is running. An active
 * service is restarted: on Debian 12 it stays active until the last child of the old master exits, so a start would do
 * nothing.
 */
export function ensurePostfixRunningCommand(instance: string, service: string): string[] {
  const script = `/usr/sbin/postfix -c "$1" status >/dev/null 2>&1 && exit
systemctl reset-failed "$2" 2>/dev/null
if systemctl is-active --quiet "$2"; then systemctl restart "$2"; else systemctl start "$2"; fi`;
  return ["/bin/sh", "-c", script, "the start of Postfix", postfixConfigFolder(instance), service];
}

/** Returns the command that prints an instance's configuration directory. */
export function findConfigFolderCommand(instance: string): string[] {
  const script = `export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
${instanceShellFunctions}
configOf "$1"`;
  return ["/bin/sh", "-c", script, "the folder of Postfix", instance];
}
