/**
 * Decides whether a parameter, a service or a file means the same on two nodes, whatever its spelling, the node's own
 * name, or what the node's release of Debian has installed.
 */
import { X509Certificate } from "node:crypto";
import { effectiveValueOf } from "./versionDefaults";
import { parseServiceOverrides } from "../../configuration/model/syntax";
import type { PostfixSetup } from "./sync";
import { distributions, isAuthorityBundle, debian, type Distribution } from "../../../common/distributions";
import { isRefusalTable } from "../../configuration/model/refusals";

/** A text, and the node that has it. */
type NodeText = readonly [text: string, setup: PostfixSetup];

/** Matches a node's host name in any domain. postfix/setup.py has the same pattern, for the content of files. */
export function ownNamePattern({ names }: Pick<PostfixSetup, "names">): RegExp {
  const hosts = names
    .map((name) => name.split(".")[0]!)
    .filter((host) => host !== "" && host !== "localhost")
    .sort((a, b) => b.length - a.length)
    .map((host) => host.replace(/\W/g, "\\$&"));
  return new RegExp(`(?<![a-z0-9])(?:${hosts.join("|") || "\0"})(?![a-z0-9])(?:\\.[a-z0-9-]+)*`, "gi");
}

/** The types of tables that postmap builds differ only in how they are stored. */
function wordsOf(value: string): string[] {
  return (value.match(/[{}]|[^\s,{}]+/g) ?? []).map((word) =>
    /^(yes|no)$/i.test(word) ? word.toLowerCase() : word.replace(/\b(btree|cdb|hash|lmdb):(?=[/$])/, "hash:"),
  );
}

/** Each word is compared as it is first, because a node may be called "mail", which occurs in many values. */
function areSameWords([text, setup]: NodeText, [otherText, otherSetup]: NodeText): boolean {
  if (text === otherText) return true;
  const [words, others] = [wordsOf(text), wordsOf(otherText)];
  const [own, otherOwn] = [ownNamePattern(setup), ownNamePattern(otherSetup)];
  return (
    words.length === others.length &&
    words.every((word, at) => word === others[at] || word.replace(own, "\0") === others[at]!.replace(otherOwn, "\0"))
  );
}

/** Debian's installer lists the names of the machine itself in mydestination, and how many depends on its domain. */
function hasOnlyOwnDomainsBeyond([text, setup]: NodeText, [otherText]: NodeText): boolean {
  const others = wordsOf(otherText);
  return wordsOf(text).every(
    (word) => others.includes(word) || /^localhost(\.|$)/.test(word) || word.replace(ownNamePattern(setup), "") === "",
  );
}

/** Returns the value that main.cf gives a parameter, directly or through a file. */
export const setValueOf = ({ indirect, main }: PostfixSetup, name: string): string | undefined =>
  indirect[name] ?? main[name];

/**
 * A parameter that is written alike is the same even if it refers to one that differs, so that only the cause is
 * reported. One that is written differently is the same if it has the same effect, as a default that is spelled out.
 */
export function isSameParameter(name: string, a: PostfixSetup, b: PostfixSetup): boolean {
  const areSame = (one: NodeText, other: NodeText): boolean =>
    name === "mydestination"
      ? hasOnlyOwnDomainsBeyond(one, other) && hasOnlyOwnDomainsBeyond(other, one)
      : areSameWords(one, other);
  const areSameBy = (valueOf: (setup: PostfixSetup) => string | undefined): boolean => {
    const [one, other] = [valueOf(a), valueOf(b)];
    return one !== undefined && other !== undefined && areSame([one, a], [other, b]);
  };
  const isUnread = (setup: PostfixSetup): boolean =>
    name === "myorigin" && (setValueOf(setup, name) ?? "").startsWith("/");
  return (
    setValueOf(a, name) === setValueOf(b, name) ||
    ((isUnread(a) || isUnread(b)) && a.main[name] === b.main[name]) ||
    areSameBy((setup) => setValueOf(setup, name)) ||
    areSameBy((setup) => setup.indirect[name] ?? effectiveValueOf(setup, name))
  );
}

/** Spells out the defaults of the columns, and sorts the options. The name in the log does not affect mail. */
function normalizedService(line: string, { effective }: PostfixSetup): string {
  const [, , ...fields] = line.split(" ");
  const chroot = effective.compatibility_level === "0" ? "y" : "n";
  const defaults = ["y", "y", chroot, "0", effective.default_process_limit ?? "-"];
  const options = [...parseServiceOverrides(line)].filter(([name]) => name !== "syslog_name");
  return [
    ...defaults.map((value, at) => (fields[at] === "-" ? value : fields[at])),
    fields
      .slice(defaults.length)
      .join(" ")
      .replace(/\s-o\s*(?:\{.*?\}(?=\s+-|\s*$)|\S+)/g, ""),
    ...options.map(([name, value]) => `${name} = ${value}`).sort(),
  ].join(" ");
}

export function isSameService(key: string, a: PostfixSetup, b: PostfixSetup): boolean {
  const [one, other] = [a.master[key], b.master[key]];
  if (one === other) return true;
  if (one === undefined || other === undefined) return false;
  return areSameWords([normalizedService(one, a), a], [normalizedService(other, b), b]);
}

/** The built tables decide, if both could be listed. A file that could not be read is no proof of a difference. */
export function isSameFile(path: string, a: PostfixSetup, b: PostfixSetup): boolean {
  const [one, other] = [a.files[path], b.files[path]];
  if (!one || !other) return one === other;
  const [digests, others] = one.built && other.built ? [one.built, other.built] : [one.source, other.source];
  return !digests || !others || digests.some((digest) => others.includes(digest));
}

/**
 * Whether each machine has a content of its own in the file, so that only its absence is a difference. These files are
 * the system's authorities, generated Diffie-Hellman parameters, a placeholder certificate with its key, and the tables
 * that the package derives from other settings.
 */
export function isOwnFile(path: string, setup: PostfixSetup): boolean {
  const { effective, files } = setup;
  if (isAuthorityBundle(path) || isRefusalTable(path)) return true;
  if ([effective.smtpd_tls_dh512_param_file, effective.smtpd_tls_dh1024_param_file].includes(path)) return true;
  const family = distributions.find(({ placeholder }) => [placeholder.certificate, placeholder.key].includes(path));
  if (!family) return false;
  // The package's key may have been used for a real certificate in another file.
  const { certificate } = family.placeholder;
  const inUse = certificate in files ? certificate : (effective.smtpd_tls_cert_file ?? "");
  const file = files[inUse];
  return !file?.source || (inUse === certificate && isPlaceholder(file.certificates?.[0] ?? "", family, setup));
}

/** Whether a certificate at the path of the family's placeholder is one that the package may have made. */
function isPlaceholder(pem: string, { placeholder }: Distribution, setup: PostfixSetup): boolean {
  try {
    const { subject, issuer } = new X509Certificate(pem);
    const parts = subject.split("\n");
    const isOwnName = (part: string): boolean => /^CN=(localhost\b.*)?$/.test(part.replace(ownNamePattern(setup), ""));
    return (
      subject === issuer &&
      (placeholder.subject === null || parts.some((part) => part === placeholder.subject || isOwnName(part)))
    );
  } catch {
    return false;
  }
}

// The rest of this file has what the Postfix packages of Debian 12 and 13 install differently. A value that somebody has
// changed is not covered.

const [caFolder] = debian.authorityFolders;
const [caBundle] = debian.authorityBundles;
const { certificate: snakeoilCertificate, key: snakeoilKey } = debian.placeholder;

/** The values of Debian 12 and of Debian 13. Undefined means that main.cf does not set the parameter. */
const installedValues: Readonly<Record<string, readonly (string | undefined)[]>> = {
  compatibility_level: ["3.6", "3.9"],
  smtpd_banner: ["$myhostname ESMTP $mail_name (Debian/GNU)", "$myhostname ESMTP $mail_name (Debian)"],
  // Debian 12 has this path built in. The upgrade writes it into main.cf.
  cyrus_sasl_config_path: [undefined, "/etc/postfix/sasl"],
  // The upgrade removes these two.
  readme_directory: ["no", undefined],
  html_directory: ["no", undefined],
  // Debian 12 does not set it if the machine's name has no domain.
  myorigin: [undefined, "$myhostname"],
};

/** Debian 13 sets these only if the package ssl-cert is installed, on which Debian 12 depends. */
const installedTlsValues: Readonly<Record<string, string>> = {
  smtpd_tls_cert_file: snakeoilCertificate,
  smtpd_tls_key_file: snakeoilKey,
  smtpd_tls_security_level: "may",
  smtp_tls_CApath: caFolder,
  smtp_tls_security_level: "may",
  smtp_tls_session_cache_database: "btree:${data_directory}/smtp_scache",
};

/** The fields of the services that only Debian 12 installs, after their columns. */
const installedServices: Readonly<Record<string, string>> = {
  maildrop: "flags=DRXhu user=vmail argv=/usr/bin/maildrop -d ${recipient}",
  uucp: "flags=Fqhu user=uucp argv=uux -r -n -z -a$sender - $nexthop!rmail ($recipient)",
  ifmail: "flags=F user=ftn argv=/usr/lib/ifmail/ifmail -r $nexthop ($recipient)",
  bsmtp: "flags=Fq. user=bsmtp argv=/usr/lib/bsmtp/bsmtp -t$nexthop -f$sender $recipient",
  "scalemail-backend":
    "flags=R user=scalemail argv=/usr/lib/scalemail/bin/scalemail-store ${nexthop} ${user} ${extension}",
  mailman: "flags=FRX user=list argv=/usr/lib/mailman/bin/postfix-to-mailman.py ${nexthop} ${user}",
};

/** Debian 12 names the system's authorities by their folder, and Debian 13 by their bundle. */
function trustsSystemAuthorities({ main: { smtp_tls_CApath: folder, smtp_tls_CAfile: file } }: PostfixSetup): boolean {
  return (folder ?? file) !== undefined && (folder ?? caFolder) === caFolder && (file ?? caBundle) === caBundle;
}

/** Whether the first node has a TLS setting from Debian 12, and the second is a Debian 13 without ssl-cert. */
function isTlsOfDebian12(name: string, older: PostfixSetup, newer: PostfixSetup): boolean {
  const isOtherRelease =
    older.version.split(".", 2).join() !== newer.version.split(".", 2).join() ||
    older.main.compatibility_level !== newer.main.compatibility_level;
  // With a certificate of the user's, it matters whether a node offers STARTTLS.
  const isPlaceholder = !name.startsWith("smtpd_") || older.main.smtpd_tls_cert_file === snakeoilCertificate;
  return (
    isOtherRelease &&
    isPlaceholder &&
    older.hasSnakeoil &&
    !newer.hasSnakeoil &&
    name in installedTlsValues &&
    older.main[name] === installedTlsValues[name] &&
    newer.main[name] === undefined
  );
}

/**
 * Debian's package also sets these if it finds ssl-cert, and this package does not when it turns TLS on. They have no effect
 * on mail while no certificate is verified.
 */
function isUnusedTlsValue(name: string, { main, master }: PostfixSetup): boolean {
  const installed = { ...installedTlsValues, smtp_tls_CAfile: caBundle } as Record<string, string | undefined>;
  return (
    /^smtp_tls_(CApath|CAfile|session_cache_database)$/.test(name) &&
    [undefined, installed[name]].includes(main[name]) &&
    main.smtp_tls_security_level === "may" &&
    !main.smtp_tls_policy_maps &&
    !Object.values(master).some((line) => line.includes("smtp_tls_"))
  );
}

export function isParameterOfReleases(name: string, a: PostfixSetup, b: PostfixSetup): boolean {
  return (
    [a, b].every(({ main }) => installedValues[name]?.includes(main[name])) ||
    (["smtp_tls_CApath", "smtp_tls_CAfile"].includes(name) && [a, b].every(trustsSystemAuthorities)) ||
    [a, b].every((setup) => isUnusedTlsValue(name, setup)) ||
    isTlsOfDebian12(name, a, b) ||
    isTlsOfDebian12(name, b, a)
  );
}

/** Whether one node lacks a service that the other has as Debian 12 installs it, and that no parameter names. */
export function isServiceOfReleases(key: string, a: PostfixSetup, b: PostfixSetup): boolean {
  const [name = ""] = key.split("/");
  return (
    name in installedServices &&
    [a, b].every(
      ({ main, master }) =>
        (master[key]?.endsWith(` pipe ${installedServices[name]}`) ?? true) &&
        !Object.entries(main).some(
          ([parameter, value]) => /_transport$|_filter$/.test(parameter) && value.split(":")[0] === name,
        ),
    )
  );
}
