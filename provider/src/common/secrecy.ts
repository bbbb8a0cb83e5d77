/** Decides what is a secret, for `adopt`, the comparison of nodes, `lint`, the preview and errors. */
import { isSecretName } from "./secretNames";

/**
 * A "likely" secret is neither printed nor written into a generated program. A "possible" one has a form in which a
 * password cannot be recognized, such as the value of any option of a program. A message omits it, but a program keeps it.
 */
export type Secrecy = "likely" | "possible" | "none";

export type Subject =
  /** An option or attribute in the CIB, a parameter of Postfix, or a file with its name and its content. */
  | { readonly kind: "option" | "parameter" | "file"; readonly name: string; readonly value: string }
  /** The fields of a service in master.cf, or any other value. The overrides of a service are parameters. */
  | { readonly kind: "service" | "text"; readonly value: string };

export function secrecyOf(subject: Subject): Secrecy {
  if (isLikelySecret(subject)) return "likely";
  const isFreeName = subject.kind === "parameter" && possibleParameter.test(subject.name);
  return isFreeName || possibleValue.test(subject.value) ? "possible" : "none";
}

function isLikelySecret(subject: Subject): boolean {
  const { value } = subject;
  const matches = (patterns: readonly RegExp[], text = value): boolean => patterns.some((one) => one.test(text));
  if (matches(inAnyText) || hasPositionalSecret(subject)) return true;
  switch (subject.kind) {
    case "text":
      return matches(inOneValue);
    case "option":
      return (
        isSecretName(subject.name) ||
        secretOption.test(subject.name) ||
        endsInSecretWord(subject.name, value) ||
        matches(inOneValue)
      );
    case "parameter":
      return (
        (value !== "" && endsInSecretWord(subject.name, value)) ||
        (isPasswordMaps(subject.name) && !namesOnlyFiles(value)) ||
        matches(inOneValue)
      );
    case "service":
      return commandsIn(value, /\sargv=(.*)/g).some((command) => matches(inOneValue, command));
    case "file":
      return (
        isSecretName(subject.name) ||
        commandsIn(value, /(?:^|[\s,:"])\|(.*)/g).some((command) => matches(inOneValue, command))
      );
  }
}

/** Whether a command line has an argument that may be a password, although no name says so. */
function hasPositionalSecret(subject: Subject): boolean {
  const { kind, value } = subject;
  if (kind === "service" || kind === "file") {
    const start = kind === "service" ? /\sargv=(.*)/g : /(?:"\||\|"|(?:^|[\s,:])\|(?=\/\w))([^"\n]*)/g;
    return commandsIn(value, start).some((command) => hasUnexplainedArgument(command, true));
  }
  const name = "name" in subject ? subject.name : "";
  if (kind === "option" && argumentsOption.test(name)) return hasUnexplainedArgument(value, false);
  const isCommand = commandName.test(name) || /^\/(\S*\/)?(s?bin|libexec)\/\S+\s/.test(value);
  return isCommand && hasUnexplainedArgument(value, true);
}

/** The options and parameters whose value is a command, and the options that have only the arguments of one. */
const commandName = /(^|[_-])(cmd|command|hook|script)$/i;
const argumentsOption = /(^|[_-])(args|arguments|cmdline|opts?|params|parameters)$|(?<!mount)[_-]options$/i;

/** Returns the commands in a text with continuation lines, without the folder of each program. */
const commandsIn = (text: string, command: RegExp): string[] =>
  [...text.replace(/\n[ \t]+/g, " ").matchAll(command)].map(([, line]) => line!.replace(/^\/[\w./-]*\//, ""));

/** The cloud API keys, the Kg key of IPMI 2.0 and the Erlang cookie among the options of agents. */
const secretOption = /(api|access|account|auth|encryption|shared|signing)[-_]?key|pwd|credential|psk$|_kg$|_cookie$/i;

/** The start of a value that only says where a secret is, or whether one is used. A key in base64 may start with "/". */
const setting = String.raw`(?:\.{0,2}/[a-z]+/|(?:yes|no|true|false|on|off|none)(?![^\s"',;]))`;

/** Only the end counts, because Postfix has parameters such as header_address_token_limit. */
const endsInSecretWord = (name: string, value: string): boolean =>
  /((?<!by)pass(word|wd|phrase)?|(^|[_-])pw|pwd|secret|token|psk|credentials?|apikey)$/i.test(name) ||
  (/(?<!lookup)[_-]key$/i.test(name) && value !== "" && !new RegExp(`^${setting}`).test(value));

export const isPasswordMaps = (parameter: string): boolean => parameter.endsWith("_password_maps");

/** Whether a list of tables names only files and other parameters, and so has no entries of its own. */
const namesOnlyFiles = (value: string): boolean =>
  value
    .replace(/\$\{(\w+)\}/g, "$$$1")
    .split(/[\s,{}]+/)
    .every((word) => word === "" || /^(?!.*\b(static|inline|randmap):)(\$\w+$|(proxy:)?[$\w]+:[/$])/.test(word));

const possibleParameter = /_command$|pass(word|wd)?$/;

/** A table that is written out in a value, a URL with a login, and the arguments of a program. */
const possibleValue = /\b(static|inline|randmap):|\b(cidr|pcre|regexp):\s*\{|:\/\/[^\s/]*@|\sargv=\S+\s/;

/** The zones of DNS lists whose first label is the key of an account. */
const keyedZone = String.raw`\.\w+\.(?:dq\.spamhaus\.net|mail\.abusix\.zone)`;

/** The words that indicate a secret wherever they stand in a name, such as "PWD" in MYSQL_PWD. */
const secretWord = "(?:pass|pwd|secret|token|community|(?:api|access|account|private)[-_]?key)";

/** The words that indicate a secret at the end of the name of an argument or of a variable. */
const lastWord =
  "(?:pass(?:word|wd|phrase)?|pwd?|secret|token|key|(?<!no)auth|credentials?|psk|cookie|bearer|signature)";

/** "--key VALUE", "-key=VALUE" and "--api-key:VALUE", also with quotes. The group is the value. */
const namedArgument = String.raw`(?:^|[\s"'{])-[\w.-]*${lastWord}["']?(?:[=:]|[ \t]+(?!-))["']?(?!${setting})([^\s"']+)`;

/** "KEY=VALUE" in an environment, in a list of options or in the query of a URL. The group is the value. */
const assignment = String.raw`${lastWord}=["']?(?!${setting})([^\s,;&"']+)`;

/** These are narrow enough for a whole table, whose addresses and patterns may have any word. */
const inAnyText: readonly RegExp[] = [
  /PRIVATE KEY-----/,
  // An assignment or an option, but not a parameter such as smtp_sasl_password_maps.
  /(pass(word|wd|phrase)?|pwd?|secret|token|api[_-]?key)(?<!bypass)["']?[ \t]*[=:][ \t]*\S/i,
  /(^|\s)--?[\w-]*(pass(word|wd)?|secret|token|key)\s+\S/i,
  new RegExp(namedArgument, "i"),
  // A URL with a password, or with a token in the place of the user.
  /:\/\/[^\s/@:]*:[^\s@]+@|\bhttps?:\/\/[^\s/@]+@/,
  new RegExp(String.raw`[\w})]${keyedZone}`, "i"),
];

/** These apply to one value or command line. In a table, they would match an alias such as "secretary: ann". */
const inOneValue: readonly RegExp[] = [
  // "username=mail,password=...", "-e MYSQL_PWD=...", '{ "api-key": "..." }'
  new RegExp(`${secretWord}\\w*["']?\\s*[=:]`, "i"),
  // "--db-password ..." and "--secret-value=..."
  new RegExp(`(^|\\s)-[\\w-]*${secretWord}[\\w-]*(\\s+|=)\\S`, "i"),
  new RegExp(assignment, "i"),
  // "X-License-Key: ...", '{ "key": "..." }' or "?sig=...", unless the value is the path of a key file
  /([-_"']key|[?&](key|sig|auth))["']?\s*[=:]\s*["']?[^\s/"']/i,
  // "https://name:...@host"
  /:\/\/[^/\s]*:[^/\s]*@/,
  // Connection strings that are not URLs: "name:...@tcp(host)/db", "sip:name:...@host",
  // "jdbc:oracle:thin:name/...@host"
  /:[^\s/@]*@(tcp|unix)\(|\bsips?:[^\s:@]+:[^\s@]*@|:thin:[^\s/]+\/[^\s@]*@/i,
  // Samba's "-U name%..." and "username=name%..."
  /(-U|--user|\buser(name)?)[\s=]*[^\s,%]+%[^\s,]/,
  // Webhook URLs: anyone who knows the URL can post to it.
  /\/\/hooks\.|\/webhooks?\b/i,
  // "X-Auth: ..." and "Cookie: ..."
  /(-auth|\bcookie):\s*\S/i,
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

/** Returns the passwords inside a secret value, which a tool may print alone. */
export function secretPartsOf(value: string): string[] {
  const patterns = [
    String.raw`${secretWord}\w*["']?\s*[=:]\s*["']?([^\s,;&"']+)|:([^\s/:]+)@`,
    namedArgument,
    assignment,
  ];
  const matches = patterns.flatMap((pattern) => [...value.matchAll(new RegExp(pattern, "gi"))]);
  return [...new Set(matches.map(([, first, second]) => (first ?? second)!))];
}

/**
 * Masks the secrets that Postfix's log quotes, and that need not be known to be found: the password in a URL and the key
 * of a DNS list. The agents do the same in base/findings.py, because they also write to the node's log.
 */
export function maskEvidentSecrets(text: string): string {
  return text
    .replace(/(:\/\/[^\s:/@]*:)\S+@/g, "$1[secret]@")
    .replace(new RegExp(String.raw`(?<![\w-])[\w-]+(?=${keyedZone})`, "gi"), "[secret]");
}

/** The forms that show a word to be something else. Other rules judge URLs and assignments. */
const harmlessForms: readonly RegExp[] = [
  // Nothing, an operator of the shell, or a redirection
  /^([\\|&;]*$|\d?[<>])/,
  // A variable of Postfix, the shell or a format
  /^(\$[{(]?\w|%[a-z]$)/i,
  // A path. A key in base64 may start with "/".
  /^(~|\.{1,2})\/|^\/([a-z][a-z\d._-]*(\/|$)|$)/,
  // A port or a size, and an IP address with or without a port
  /^\d{1,5}[a-z]?$|^(\d{1,3}(\.\d{1,3}){3}|\[?[\da-f]*::[\da-f:]*\]?|localhost|\d{1,5})(:\d{1,5}){0,2}(\/\w{1,3})?$/,
  // A host name or a mail address
  /^([a-z\d._+-]+@)?([a-z\d-]+\.)+[a-z]{2,}(:\d{1,5})?$/,
  /^[a-z]+:\/\/|^[\w.-]+=/i,
];

const isHarmless = (word: string): boolean => harmlessForms.some((form) => form.test(word));

/** Whether the next word is the name of a program. */
const precedesProgram = (word: string): boolean => /^([|&;]+|(\S*\/)?(env|exec|nice|nohup|sudo))$/.test(word);

/** A long option says what its value is, and other rules judge that. An option such as "-x" says nothing. */
const namesItsValue = (word: string): boolean => /^(--[\w-]+|-[a-z-]{4,})$/i.test(word);

/** @param hasProgram whether the line starts with the name of the program, and not with its first argument */
function hasUnexplainedArgument(line: string, hasProgram: boolean): boolean {
  const words = line.match(/\S+/g)?.map((word) => word.replace(/^["'({]+|["')},]+$/g, "")) ?? [];
  let expectsProgram = hasProgram;
  return words.some((word, index) => {
    const isAssignment = /^\w+=/.test(word) && (expectsProgram || index === 0);
    const isProgram = expectsProgram && !word.startsWith("-");
    expectsProgram = isAssignment || precedesProgram(word);
    if (isProgram || expectsProgram || isHarmless(word)) return false;
    // Letters after "-" are flags. Anything else is a value that is attached to the first of them.
    if (word.startsWith("-")) return !/^(--.*|-[a-z-]*|-\d)$/i.test(word) && !isHarmless(word.slice(2));
    return !namesItsValue(words[index - 1] ?? "");
  });
}
