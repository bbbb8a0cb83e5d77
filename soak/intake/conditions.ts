/** What a round of the mail soak can do to a node. The scripts run there as root. */
import { quoteArgv } from "../../provider/src/common/quote";
import { ports, queue, readScript } from "./nodes";

export interface Condition {
  readonly name: string;
  /**
   * - `queue`, `postfix`: only another node helps.
   * - `server`: a restart of `unit` helps too.
   * - `upgrade`: the script runs on every node, and `rollout` has no script. Mail must be accepted again afterwards.
   */
  readonly kind: "harmless" | "queue" | "postfix" | "server" | "upgrade" | "rollout";
  readonly apply: string;
  readonly undo: string;
  /** What `explain --check` must say while the fault keeps mail out. */
  readonly cause?: RegExp;
  readonly unit?: string;
  /** Whether it is always on the passive node. */
  readonly isPassive?: true;
}

/** A script that is not stopped ends by itself after this time. */
const longestSeconds = "600";

/** The script forks once it has taken effect, and prints the pid of its child. */
const runInBackground = (script: string, ...args: string[]): string =>
  `setsid --wait ${quoteArgv(["python3", "-c", readScript(script), ...args, longestSeconds])} </dev/null >/run/soak.pid 2>&1 ||
  { cat /run/soak.pid >&2; exit 1; }`;
const stopBackground = `kill "$(cat /run/soak.pid)"`;

const signal = (name: string, unit: string): string => `systemctl kill --signal=${name} '${unit}'`;

export const hungServer = (unit: string): Condition => ({
  name: `hung ${unit}`,
  kind: "server",
  unit,
  apply: signal("STOP", unit),
  undo: `${signal("CONT", unit)} || :`,
  cause: new RegExp(`${unit}\\.service \\(\\S+\\) does not respond`),
});

const deadServer = (unit: string, port: number): Condition => ({
  name: `dead ${unit}`,
  kind: "server",
  unit,
  // systemctl fails if the unit's other processes have ended with its main one.
  apply: `systemctl is-active --quiet ${unit}; ${signal("KILL", unit)} || :`,
  undo: ":",
  cause: new RegExp(`:${port} cannot be reached`),
});

export const fullQueue: Condition = {
  name: "full queue",
  kind: "queue",
  apply: `mountpoint -q ${queue}; head -c 64M /dev/zero >${queue}/filler || :`,
  undo: `rm ${queue}/filler`,
  cause: /the queue \S+ is full/,
};

/** The whole file system cannot be remounted while Postfix has its lock files open. */
export const readOnlyQueue: Condition = {
  name: "read-only queue",
  kind: "queue",
  apply: `mount --bind -o ro ${queue}/incoming ${queue}/incoming`,
  undo: `umount --lazy ${queue}/incoming`,
  cause: /the queue \S+ is read-only/,
};

export const hungPostfix: Condition = {
  name: "hung Postfix",
  kind: "postfix",
  apply: `pkill -STOP -g "$(pgrep -x master)"`,
  undo: `pkill -CONT -g "$(pgrep -x master)" || :`,
  cause: /Postfix does not answer/,
};

function reconfigured(name: string, script: string, undo = ":"): Condition {
  return {
    name,
    kind: "harmless",
    apply: `cp -p /etc/postfix/main.cf /etc/postfix/master.cf /run; ${script}; postfix reload`,
    undo: `${undo}; cp -p /run/main.cf /run/master.cf /etc/postfix; postfix reload`,
  };
}

export const conditions: readonly Condition[] = [
  fullQueue,
  readOnlyQueue,
  {
    name: "frozen queue",
    kind: "queue",
    apply: runInBackground("freeze.py", `${queue}/incoming`),
    undo: stopBackground,
    cause: /the queue \S+ does not respond/,
  },
  hungPostfix,
  ...Object.entries(ports).flatMap(([unit, port]) => [hungServer(unit), deadServer(unit, port)]),
  {
    name: "needrestart",
    kind: "upgrade",
    // The reported failure simulates a monitor that runs during the restart, which would otherwise depend on timing.
    apply: `systemctl try-restart ${Object.keys(ports).join(" ")} || :
    ! systemctl is-active --quiet postgrey || crm_resource --fail --resource smtp_postgrey --node "$(crm_node --name)"`,
    undo: ":",
  },
  { name: "bad file", kind: "rollout", apply: ":", undo: ":" },
  reconfigured(
    "greylisting",
    `postconf -e 'smtpd_client_restrictions=check_policy_service inet:127.0.0.1:${ports.postgrey}'`,
  ),
  reconfigured(
    "postscreen",
    `postconf -e postscreen_access_list= postscreen_greet_wait=4s postscreen_cache_map=
    postconf -M 'smtp/inet=smtp inet n - y - 1 postscreen' 'smtpd/pass=smtpd pass - - y - - smtpd'`,
  ),
  reconfigured(
    "refused sender",
    "postconf -e smtpd_delay_reject=no 'smtpd_sender_restrictions=check_sender_access inline:{postmaster@=REJECT}'",
  ),
  reconfigured(
    "refused recipient",
    "postconf -e 'smtpd_sender_restrictions=check_recipient_access inline:{postmaster@=DEFER}'",
  ),
  reconfigured("busy server", `postconf -F smtp/inet/process_limit=2; ${runInBackground("crowd.py")}`, stopBackground),
  {
    name: "unit started by hand",
    kind: "harmless",
    isPassive: true,
    apply: "systemctl is-active --quiet dovecot || { touch /run/stray; systemctl start dovecot; }",
    undo: "if rm /run/stray; then systemctl stop dovecot; fi",
  },
];
