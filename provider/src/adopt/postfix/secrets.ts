/** Decides which values and files are secret. In doubt they are, because a program is usually committed. */
import { posix } from "node:path";
import { isSecretName } from "../../common/secretNames";
import { parseServiceOverrides } from "../../postfix/masterCf";
import type { Reference } from "./references";
import { allScopes, namesIn, wordsOf } from "./scopes";
import type { Configuration, ReadFile } from "./server";

const secretPatterns: readonly RegExp[] = [
  /PRIVATE KEY-----/,
  // An assignment or an option, but not a parameter such as smtp_sasl_password_maps.
  /(pass(word|wd|phrase)?|pwd?|secret|token|api[_-]?key)(?<!bypass)["']?[ \t]*[=:][ \t]*\S/i,
  /\s--?[\w-]*(pass(word|wd)?|secret|token|key)\s+\S/i,
  // A URL with a password.
  /:\/\/[^\s/@:]*:[^\s@]+@/,
  // The zones of DNS lists whose first label is the key of an account.
  /\w\.\w+\.(dq\.spamhaus\.net|mail\.abusix\.zone)/i,
];

const looksSecret = (text: string): boolean => secretPatterns.some((pattern) => pattern.test(text));

const isPasswordMaps = (name: string): boolean => name.endsWith("_password_maps");

/** Whether a list of tables names only files and other parameters, and so has no entries of its own. */
const namesOnlyFiles = (value: string): boolean =>
  wordsOf(value.replace(/\$\{(\w+)\}/g, "$$$1")).every((word) =>
    /^(?!.*\b(static|inline|randmap):)(\$\w+$|(proxy:)?[$\w]+:[/$])/.test(word),
  );

const isSecretSetting = (name: string, value: string): boolean =>
  value !== "" &&
  (looksSecret(` ${value}`) ||
    /(^|_)(pass(word|wd)?|pw|secret|token)$/.test(name) ||
    (isPasswordMaps(name) && !namesOnlyFiles(value)));

/** Returns the parameters that have a password in any scope, and those from which such a value is put together. */
function findSecretNames(configuration: Configuration): Set<string> {
  const secret = new Set<string>();
  for (const { values, settings } of allScopes(configuration)) {
    const names = new Set([...settings].filter(([name, value]) => isSecretSetting(name, value)).map(([name]) => name));
    for (const name of names) {
      secret.add(name);
      for (const part of namesIn(values.get(name) ?? "")) if (!configuration.defaults.has(part)) names.add(part);
    }
  }
  return secret;
}

/** Returns the names of the secret parameters of main.cf, and the keys of the secret services of master.cf. */
export function findSecretSettings(configuration: Configuration): ReadonlySet<string> {
  const names = findSecretNames(configuration);
  const hasSecret = ([name, value]: [string, string]): boolean =>
    names.has(name) && value !== "" && !(isPasswordMaps(name) && namesOnlyFiles(value));
  return new Set([
    ...[...configuration.main].filter(hasSecret).map(([name]) => name),
    ...[...configuration.master]
      .filter(([, fields]) => looksSecret(fields) || [...parseServiceOverrides(fields)].some(hasSecret))
      .map(([key]) => key),
  ]);
}

/** Whether a file has credentials, or the server keeps it from its users. A certificate is public wherever it is. */
export function isSecretFile(references: readonly Reference[], file: ReadFile, text: string): boolean {
  if (text.replace(/-----BEGIN CERTIFICATE-----[\w\s+/=]*-----END CERTIFICATE-----/g, "").trim() === "") return false;
  return (
    file.isHidden ||
    (file.mode & 0o004) === 0 ||
    looksSecret(text) ||
    references.some(({ parameter, path }) => isPasswordMaps(parameter) || isSecretName(posix.basename(path)))
  );
}
