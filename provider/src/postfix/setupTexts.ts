/** Describes a node's parameter, service or file for a message, without anything that may be a password. */
import { X509Certificate } from "node:crypto";
import { setValueOf } from "./sameValue";
import type { PostfixSetup } from "./sync";

const hiddenValue = "a value that is not shown";

/** A table that is written out in a value, a URL with a login, and the arguments of a program may have a password. */
export const mayHavePassword = (text: string): boolean =>
  /\b(static|inline|randmap):|\b(cidr|pcre|regexp):\s*\{|:\/\/[^\s/]*@|\sargv=\S+\s/.test(text);

/** Returns the parameters whose values may have a password, and those that such a value refers to. */
export function findSecretParameters(setups: readonly PostfixSetup[]): ReadonlySet<string> {
  const referencesOf = (text = ""): string[] => [...text.matchAll(/\$[{(]?(\w+)/g)].map(([, name]) => name!);
  const names = new Set(
    setups.flatMap(({ main, master }) => [
      ...Object.keys(main).filter((name) => mayHavePassword(main[name]!) || /_command$|pass(word|wd)?$/.test(name)),
      ...Object.values(master).filter(mayHavePassword).flatMap(referencesOf),
    ]),
  );
  for (const name of names) for (const { main } of setups) referencesOf(main[name]).forEach((one) => names.add(one));
  return names;
}

export function describeParameter(name: string, setup: PostfixSetup, secret: ReadonlySet<string>): string {
  const value = setValueOf(setup, name);
  if (value === undefined) return "nothing";
  if (secret.has(name)) return hiddenValue;
  return name in setup.indirect ? `"${value}" from ${setup.main[name]}` : `"${value}"`;
}

export function describeService(key: string, { master }: PostfixSetup, secret: ReadonlySet<string>): string {
  const line = master[key];
  if (line === undefined) return "nothing";
  const setsSecret = [...line.matchAll(/(\w+) ?=/g)].some(([, name]) => secret.has(name!));
  return mayHavePassword(line) || setsSecret ? hiddenValue : `"${line}"`;
}

/** @param isFirst whether no other content of the file has been described before */
export function describeFile(path: string, { files }: PostfixSetup, isFirst: boolean): string {
  const file = files[path];
  if (!file) return "nothing";
  return describeCertificate(file.certificates?.[0]) ?? (isFirst ? "one content" : "another content");
}

function describeCertificate(pem: string | undefined): string | undefined {
  if (pem === undefined) return undefined;
  try {
    const { fingerprint256, validTo } = new X509Certificate(pem);
    return `the certificate ${fingerprint256.slice(0, 17)}... until ${validTo}`;
  } catch {
    return undefined;
  }
}
