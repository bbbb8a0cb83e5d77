/** What the Postfix packages of Debian 12 and 13 install differently. A value that somebody has changed is not covered. */
import { debian } from "../../../common/distributions";
import type { PostfixSetup } from "./sync";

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
