/** The files with which OpenDKIM signs for a MailRelay, and the DNS records of its keys. */
import { createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import { normalizePem } from "../../configuration/model/declaredText";
import { relayingNetworks } from "./addresses";
import { linesOf, type DkimDomains, type FileContents, type ServiceFiles } from "./inputs";

export const dkimUnit = "opendkim";
/** RFC 8301 has verifiers ignore a shorter key. */
export const shortestKeyBits = 1024;

const port = 8891;
export const dkimMilter = `inet:127.0.0.1:${port}`;

const settingsPath = "/etc/opendkim.conf";
const folder = "/etc/opendkim-relay";

/** A reload keeps the old settings if the new ones are wrong. The test must open the new copies of the tables. */
const testSettings = `sed "s|${folder}|$2|" "$1" | /usr/sbin/opendkim -n -x /dev/stdin`;

/** Debian starts OpenDKIM when it installs it, and a reload opens no other socket. */
const activate =
  `if ss -Hlnt sport = :${port} | grep -q .; then systemctl try-reload-or-restart ${dkimUnit}; ` +
  `else systemctl try-restart ${dkimUnit}; fi`;

export const dkimService = (): ServiceFiles => ({
  folders: [folder],
  check: ["/bin/sh", "-c", testSettings, "opendkim -n", `{${settingsPath}}`, `{${folder}}`],
  activate: ["/bin/sh", "-c", activate],
});

/** Returns undefined unless the text is a key that OpenDKIM can sign with. */
export function readDkimKey(pem: string): KeyObject | undefined {
  try {
    const key = createPrivateKey(normalizePem(pem));
    return key.asymmetricKeyType === "rsa" && key.asymmetricKeyDetails!.modulusLength! >= shortestKeyBits
      ? key
      : undefined;
  } catch {
    return undefined;
  }
}

interface DkimKey {
  readonly domain: string;
  readonly selector: string;
  /** The name of its DNS record. */
  readonly name: string;
  readonly key: KeyObject;
  readonly signs: boolean;
}

const keysOf = (domains: DkimDomains): DkimKey[] =>
  Object.entries(domains).flatMap(([domain, { keys, signWith }]) =>
    Object.entries(keys).map(([selector, pem]) => ({
      domain: domain.toLowerCase(),
      selector,
      name: `${selector}._domainkey.${domain}`.toLowerCase(),
      key: readDkimKey(pem)!,
      signs: selector === (signWith ?? selector),
    })),
  );

/** OpenDKIM signs for the hosts in InternalHosts and for every client that has logged in, and passes all other mail. */
const settings = `Mode s
KeyTable file:${folder}/keys
SigningTable file:${folder}/domains
InternalHosts file:${folder}/clients
Canonicalization relaxed/relaxed
OversignHeaders From
Socket inet:${port}@127.0.0.1
UserID opendkim
PidFile /run/opendkim/opendkim.pid
Syslog yes
`;

export function dkimFiles(domains: DkimDomains, relayFrom?: readonly string[]): FileContents {
  const keys = keysOf(domains);
  const signing = keys.filter(({ signs }) => signs);
  const pathOf = ({ name }: DkimKey): string => `${folder}/${name}.pem`;
  const table = (lines: string[]): FileContents[string] => ({ content: linesOf(lines), mode: "0644" });
  // A session that began before a rotation opens the former key for each message, so that key stays while it is declared.
  const keyFiles = keys.map((one): [string, FileContents[string]] => [
    pathOf(one),
    {
      content: one.key.export({ type: "pkcs8", format: "pem" }).toString(),
      owner: "opendkim",
      group: "opendkim",
      mode: "0600",
    },
  ]);
  return {
    [settingsPath]: { content: settings, mode: "0644" },
    [`${folder}/keys`]: table(signing.map((one) => `${one.name} ${one.domain}:${one.selector}:${pathOf(one)}`)),
    [`${folder}/domains`]: table(signing.map(({ domain, name }) => `${domain} ${name}`)),
    [`${folder}/clients`]: table(relayingNetworks(relayFrom).map(({ ip, prefix }) => `${ip}/${prefix}`)),
    ...Object.fromEntries(keyFiles),
  };
}

export const dkimRecords = (domains: DkimDomains): { name: string; type: string; value: string }[] =>
  keysOf(domains).map(({ name, key }) => ({
    name,
    type: "TXT",
    value: `v=DKIM1; k=rsa; p=${createPublicKey(key).export({ type: "spki", format: "der" }).toString("base64")}`,
  }));
