/**
 * Detects values in a CIB that may be secrets, so that they appear neither in a generated program nor in its comments.
 */
import { isSecretName } from "../common/secretNames";
import { parseXml } from "./xml";

/** Matches the words that indicate a secret inside a value, such as "PWD" in MYSQL_PWD. */
const secretWordPattern = "(pass|pwd|secret|token|community|(api|access|account|private)[-_]?key)";

/** Patterns of values that have a secret embedded in other text. */
const embeddedSecretPatterns = [
  // "username=mail,password=...", "-e MYSQL_PWD=...", '{ "api-key": "..." }'
  new RegExp(`${secretWordPattern}\\w*["']?\\s*[=:]`, "i"),
  // "--db-password ..."
  new RegExp(`(^|\\s)-[\\w-]*${secretWordPattern}[\\w-]*\\s+\\S`, "i"),
  // "-e ENCRYPTION_KEY=..." or "?sig=...", unless the value is the path of a key file
  /([-_]key|[?&](key|sig|auth))["']?\s*[=:]\s*["']?[^\s/"']/i,
  // "https://name:...@host"
  /:\/\/[^/\s]*:[^/\s]*@/,
  // Connection strings that are not URLs: "name:...@tcp(host)/db", "sip:name:...@host",
  // "jdbc:oracle:thin:name/...@host"
  /:[^\s/@]*@(tcp|unix)\(|\bsips?:[^\s:@]+:[^\s@]*@|:thin:[^\s/]+\/[^\s@]*@/i,
  // Samba's "-U name%..." and "username=name%..."
  /(-U|--user|\buser(name)?)[\s=]*[^\s,%]+%[^\s,]/,
  // Webhook URLs: anyone who knows the URL can post to it.
  /\/\/hooks\.|\/webhooks?\b/i,
  // "Authorization: Basic ..."
  /\b(authorization["']?\s*[:=]|bearer\s)\s*\S/i,
  /\bPRIVATE KEY-----/,
  // nsupdate's and dig's "-y hmac-sha256:name:..."
  /(^|\s)-y\s*["']?([\w-]+:)?[^\s:]+:[^\s:]/,
  // "DB_PW=..."
  /(^|[\s_-])pw\s*[=:]\s*\S/i,
  // "--auth name:...", but not a numeric user and group such as "--user 1000:1000"
  /(^|\s)(-u|--user|--auth)[\s=]+[^\s:]+:[^\s/\d]/,
  // "-p ...", unless the value is a port, path or variable. Agents take a program's arguments without the program's
  // name, so this pattern cannot depend on that name.
  /(^|\s)-p\s+(?!["']?([[/.$]|[\d.:-]+(\/(tcp|udp|sctp))?(["'\s]|$)))\S/,
  // Programs that take a password through a single-letter option.
  /\b((mysql|mariadb|sshpass)\w*\s(.*\s)?-p|curl\s(.*\s)?(-u|--user)|ldap\w+\s(.*\s)?-w|redis-cli\s(.*\s)?-a)/,
  /\b((ipmitool|sqlcmd|isql|tsql)\s(.*\s)?-P|snmp\w+\s(.*\s)?-[cAX]|sqlplus\s(.*\s)?[^\s/]+\/[^\s/])/,
];

/**
 * Whether an option or attribute with this name holds a secret. Beyond `isSecretName`, this matches cloud API keys, the
 * IPMI 2.0 Kg key and Erlang cookies. The resource classes keep the shorter list of `isSecretName`, because marking
 * more names as secret would change existing Pulumi states.
 */
export function isSecretOption(name: string): boolean {
  return (
    isSecretName(name) ||
    /(api|access|account|auth|encryption|shared|signing)[-_]?key|pwd|credential|psk$|_kg$|_cookie$/i.test(name)
  );
}

/** Whether the value appears to have a password, token or key embedded in it. */
export function containsSecret(value: unknown): boolean {
  return embeddedSecretPatterns.some((pattern) => pattern.test(String(value)));
}

/**
 * Whether an input is a secret, judging by its name or its value. The value matters because mount options and server
 * URLs can contain passwords.
 *
 * @param parentInput the name of the input that contains this one, such as "options"
 */
export function isSecretInput(name: string, value: unknown, parentInput: string | undefined): boolean {
  return parentInput === "options" || parentInput === "attributes"
    ? isSecretOption(name) || containsSecret(value)
    : // Agent names and program paths are never secrets, even if they contain a word such as "token".
      !["agent", "path"].includes(name) && containsSecret(value);
}

/** Formats values as "name=value" pairs for a comment in a generated program, with secrets masked. */
export function formatRedactedPairs(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map(([name, value]) => (isSecretOption(name) || containsSecret(value) ? `${name}=(a secret)` : `${name}=${value}`))
    .join(" ");
}

/** Returns the value if it looks like a secret, together with the passwords in it, which a tool may print alone. */
export function likelySecrets(name: string, value: string): string[] {
  // Such a value only says where a secret is, or whether one is used.
  const isSetting = /^(true|false|yes|no|on|off|(\w+:)?(\/[\w.-]+){2,})$/i.test(value);
  if (/^pass(word|wd)$/i.test(name) || (isSecretOption(name) && !isSetting)) return [value];
  if (!containsSecret(value)) return [];
  const embedded = new RegExp(`${secretWordPattern}\\w*["']?\\s*[=:]\\s*["']?([^\\s,;&"']+)|:([^\\s/:]+)@`, "gi");
  return [value, ...[...value.matchAll(embedded)].map((match) => match.at(-1) ?? match.at(-2)!)];
}

/** Returns the values in a CIB that look like secrets, whoever has written them. The CIB may be malformed. */
export function secretsInCib(xml: string): string[] {
  return (xml.match(/<(nvpair|recipient)(\s+[\w-]+="[^"]*")+/g) ?? []).flatMap((start) => {
    try {
      const { name = "", value = "" } = parseXml(`${start}/>`).attributes;
      return likelySecrets(name, value);
    } catch {
      return [];
    }
  });
}
