/** The files with which Dovecot checks the passwords of a MailRelay's users. It serves no mailbox. */
import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { linesOf, type FileContents, type ServiceFiles } from "./inputs";

export const loginUnit = "dovecot";
/** Relative to Postfix's queue directory. */
export const loginSocket = "private/auth";

const usersPath = "/etc/dovecot/relay-users";
const dropIns = `/etc/systemd/system/${loginUnit}.service.d`;
const settingsPath = (version: string): string => `/etc/dovecot/relay-${version}.conf`;
const installedVersion = "$(/usr/sbin/dovecot --version | cut -c1-3)";

/** Dovecot 2.3 and 2.4 refuse each other's settings. A node has both, so that it can be upgraded. */
const settingsByVersion = {
  "2.3": `passdb {\n  driver = passwd-file\n  args = ${usersPath}\n}`,
  "2.4": `dovecot_config_version = 2.4.0\ndovecot_storage_version = 2.4.0\npassdb passwd-file {\n  passwd_file_path = ${usersPath}\n}`,
};

const commonSettings = `protocols =
ssl = no
auth_mechanisms = plain login
service auth {
  unix_listener /var/spool/postfix/${loginSocket} {
    user = postfix
    mode = 0600
  }
}`;

/** The package's own commands for a reload and a stop would read dovecot.conf. systemd turns "$$" into "$". */
const dropIn = `[Service]
ExecStart=
ExecStart=/bin/sh -c 'exec /usr/sbin/dovecot -F -c ${settingsPath(`$${installedVersion}`)}'
ExecReload=
ExecReload=/bin/sh -c 'kill -HUP $MAINPID'
ExecStop=
`;

/**
 * Debian starts Dovecot with other settings when it installs it. Afterwards, Dovecot notices a new list of users by itself,
 * and a reload would end the logins that are under way.
 */
const activate =
  `systemctl daemon-reload && if ! grep -qs /etc/dovecot/relay- "/proc/$(systemctl show --value -p MainPID ${loginUnit})/cmdline"; ` +
  `then systemctl try-restart ${loginUnit}; fi`;

export const loginService = (): ServiceFiles => ({
  folders: [dropIns],
  check: ["/bin/sh", "-c", `/usr/bin/doveconf -n -c "$1/relay-${installedVersion}.conf"`, "doveconf", "{/etc/dovecot}"],
  activate: ["/bin/sh", "-c", activate],
});

/** Every run of the program hashes every password. */
const iterations = 8192;

/** Returns the keys of RFC 5802 as Dovecot stores them. A random salt would change the file in every update. */
function hashOf(password: string, saltSource: string): string {
  const salt = createHash("sha256").update(saltSource).digest().subarray(0, 16);
  const salted = pbkdf2Sync(password, salt, iterations, 32, "sha256");
  const keyFor = (side: string): Buffer => createHmac("sha256", salted).update(`${side} Key`).digest();
  const parts = [salt, createHash("sha256").update(keyFor("Client")).digest(), keyFor("Server")];
  return `{SCRAM-SHA-256}${iterations},${parts.map((part) => part.toString("base64")).join(",")}`;
}

/** @param site a text that differs between relays, for the salts */
export function loginFiles(users: Readonly<Record<string, string>>, site: string): FileContents {
  const entries = Object.entries(users)
    .map(([name, password]) => [name.toLowerCase(), password] as const)
    .map(([name, password]) => `${name}:${hashOf(password, `${name} ${site}`)}`);
  const settings = Object.entries(settingsByVersion).map(([version, own]): [string, FileContents[string]] => [
    settingsPath(version),
    { content: linesOf([own, commonSettings]), mode: "0644" },
  ]);
  return {
    ...Object.fromEntries(settings),
    [`${dropIns}/relay.conf`]: { content: dropIn, mode: "0644" },
    [usersPath]: { content: linesOf(entries.sort()), group: "dovecot", mode: "0640" },
  };
}
