/** What in a configuration may be a secret: it stands in no program, and in no comment of one. */
import { isSecretName } from "../common/secretNames";

/** What a secret is called within a value, such as MYSQL_PWD. */
const word =
  "(pass|pwd|secret|token|community|(api|access|account|private)[-_]?key)";

/** Values that hold one among others. */
const patterns = [
  // "username=mail,password=...", "-e MYSQL_PWD=...", '{ "api-key": "..." }'
  new RegExp(`${word}\\w*["']?\\s*[=:]`, "i"),
  // "--db-password ..."
  new RegExp(`(^|\\s)-[\\w-]*${word}[\\w-]*\\s+\\S`, "i"),
  // "-e ENCRYPTION_KEY=...", "?sig=...", but no path of a key's file
  /([-_]key|[?&](key|sig|auth))["']?\s*[=:]\s*["']?[^\s/"']/i,
  // "https://name:...@host"
  /:\/\/[^/\s]*:[^/\s]*@/,
  // Servers that are named otherwise: "name:...@tcp(host)/db", "sip:name:...@host", "jdbc:oracle:thin:name/...@host"
  /:[^\s/@]*@(tcp|unix)\(|\bsips?:[^\s:@]+:[^\s@]*@|:thin:[^\s/]+\/[^\s@]*@/i,
  // Samba's "-U name%..." and "username=name%..."
  /(-U|--user|\buser(name)?)[\s=]*[^\s,%]+%[^\s,]/,
  // Whoever knows the address may write there.
  /\/\/hooks\.|\/webhooks?\b/i,
  // "Authorization: Basic ..."
  /\b(authorization["']?\s*[:=]|bearer\s)\s*\S/i,
  /\bPRIVATE KEY-----/,
  // nsupdate's and dig's "-y hmac-sha256:name:..."
  /(^|\s)-y\s*["']?([\w-]+:)?[^\s:]+:[^\s:]/,
  // "DB_PW=..."
  /(^|[\s_-])pw\s*[=:]\s*\S/i,
  // "--auth name:...", and no user with a group, both as numbers
  /(^|\s)(-u|--user|--auth)[\s=]+[^\s:]+:[^\s/\d]/,
  // "-p ...", where it is no port, path or variable: agents are given the options of a program without its name
  /(^|\s)-p\s+(?!["']?([[/.$]|[\d.:-]+(\/(tcp|udp|sctp))?(["'\s]|$)))\S/,
  // Programs that are given one by a single letter.
  /\b((mysql|mariadb|sshpass)\w*\s(.*\s)?-p|curl\s(.*\s)?(-u|--user)|ldap\w+\s(.*\s)?-w|redis-cli\s(.*\s)?-a)/,
  /\b((ipmitool|sqlcmd|isql|tsql)\s(.*\s)?-P|snmp\w+\s(.*\s)?-[cAX]|sqlplus\s(.*\s)?[^\s/]+\/[^\s/])/,
];

/**
 * Whether an option or an attribute of that name holds one. The classes mark fewer names: another one of theirs would change what
 * stands in old states. Here are the keys of clouds too, that of IPMI 2.0, and what Erlang's nodes know each other by.
 */
export function isSecretOption(name: string): boolean {
  return (
    isSecretName(name) ||
    /(api|access|account|auth|encryption|shared|signing)[-_]?key|pwd|credential|psk$|_kg$|_cookie$/i.test(
      name,
    )
  );
}

export function holdsSecret(value: unknown): boolean {
  return patterns.some((pattern) => pattern.test(String(value)));
}

/**
 * Whether an input is one, by its name or by what it holds: options of mounts and addresses of servers have passwords in them.
 *
 * @param within the input that it is a part of
 */
export function isSecret(
  name: string,
  value: unknown,
  within: string | undefined,
): boolean {
  return within === "options" || within === "attributes"
    ? isSecretOption(name) || holdsSecret(value)
    : // Names of agents and of programs are none, whatever words are in them.
      !["agent", "path"].includes(name) && holdsSecret(value);
}

/** Names and values for a comment. */
export function pairsInWords(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map(([name, value]) =>
      isSecretOption(name) || holdsSecret(value)
        ? `${name}=(a secret)`
        : `${name}=${value}`,
    )
    .join(" ");
}
