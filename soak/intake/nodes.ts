/** Gives the nodes of a lab the servers that Postfix asks, and a queue on a small file system. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../../lab";
import { quoteArgv } from "../../provider/src/common/quote";
import { onEveryNode } from "../../tests/cluster/harness";
import { installPackage } from "../../tests/cluster/harness/packages";

export const queue = "/var/spool/postfix";

export const ports = { rspamd: 11332, postgrey: 10023, dovecot: 12345, table: 10030 };

export const readScript = (name: string): string => readFileSync(join(__dirname, name), "utf8");

const write = (path: string, ...lines: string[]): string =>
  `mkdir -p "$(dirname ${path})"; ${quoteArgv(["printf", "%s\\n", ...lines])} >${path}`;

/** A unit of Type=simple counts as started before it listens. */
const awaitPort = (unit: keyof typeof ports): string =>
  write(
    `/etc/systemd/system/${unit}.service.d/listening.conf`,
    "[Service]",
    `ExecStartPost=+/usr/bin/timeout 60 /bin/sh -c 'until nc -z 127.0.0.1 ${ports[unit]}; do test -e /proc/$$MAINPID/cwd || exit; sleep 0.2; done'`,
  );

async function install(lab: Lab, name: "rspamd" | "postgrey", configure: string): Promise<void> {
  const then = `systemctl disable --now ${name}; ${configure}; systemctl daemon-reload`;
  await Promise.all(lab.nodes.map((node) => installPackage(lab, node.name, name, then)));
}

/** /etc/default/postgrey. No recipient is exempt, so the health check can be greylisted too. */
export const postgreyDefaults = (...options: string[]): string =>
  `POSTGREY_OPTS="--inet=127.0.0.1:${ports.postgrey} --delay=2 --auto-whitelist-clients=0 --whitelist-recipients=/dev/null ${options.join(" ")}"\n`;

export function installPostgrey(lab: Lab): Promise<void> {
  return install(lab, "postgrey", write("/etc/default/postgrey", postgreyDefaults()));
}

/** The lab has no DNS and few processors, so one worker scans with the built-in rules alone, and refuses nothing. */
export async function installRspamd(lab: Lab): Promise<void> {
  const local = "/etc/rspamd/local.d";
  const settings = [
    write(
      `${local}/options.inc`,
      `filters = ""; disable_hyperscan = true; dns { nameserver = ["127.0.0.1"]; timeout = 0.1; }`,
      `url_tld = "${local}/tlds";`,
    ),
    // The first start would spend a minute on compiling the real list of top-level domains.
    write(`${local}/tlds`, "example"),
    write(`${local}/worker-proxy.inc`, `upstream "local" { self_scan = yes; }`),
    write(`${local}/worker-normal.inc`, "enabled = false;"),
    write(`${local}/actions.conf`, "reject = 1000; greylist = null;"),
    awaitPort("rspamd"),
  ];
  await onEveryNode(lab, settings.join("\n"));
  const disableModules = `for file in /etc/rspamd/modules.d/*.conf; do echo 'enabled = false;' >${local}/\${file##*/}; done`;
  await install(lab, "rspamd", disableModules);
}

/** Debian's Dovecot checks the passwords of the system's users. */
export const login = { user: "operator", password: "only-in-the-lab", port: 25 };

export async function configureDovecot(lab: Lab): Promise<void> {
  const listener = ["service auth {", "inet_listener postfix {", `port = ${ports.dovecot}`, "}", "}"];
  await onEveryNode(lab, write("/etc/dovecot/conf.d/99-postfix.conf", ...listener));
  await onEveryNode(lab, `echo ${login.user}:${login.password} | chpasswd`);
}

/** Installs the unit "table". */
export async function installTable(lab: Lab): Promise<void> {
  const unit = ["[Service]", `ExecStart=/usr/bin/python3 -I /run/table.py ${ports.table}`];
  const files = [write("/run/table.py", readScript("table.py")), write("/run/systemd/system/table.service", ...unit)];
  await onEveryNode(lab, [...files, awaitPort("table"), "systemctl daemon-reload"].join("\n"));
}

/** Stops Postfix, and moves its queue to a file system that can be filled. */
export async function mountSmallQueue(lab: Lab): Promise<void> {
  await onEveryNode(
    lab,
    `systemctl stop postfix 'postfix@*'
    mountpoint -q ${queue} && exit
    cd ${queue}; mount -t tmpfs -o size=64m,mode=755 queue ${queue}; cp -a . ${queue}`,
  );
}

export async function unmountSmallQueue(lab: Lab): Promise<void> {
  await onEveryNode(lab, `systemctl stop postfix 'postfix@*'; umount --lazy ${queue}`);
}
