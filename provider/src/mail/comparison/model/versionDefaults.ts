/**
 * Decides whether mail notices that two builds of Postfix have different defaults for a parameter. Postfix itself says
 * which defaults differ. Every such difference counts, unless this file gives a reason why it does not.
 */
import { compareVersions } from "../../configuration/model/expansion";

/** These describe the machine, the installation, the log or a cache, or their default grows with each new parameter. */
const internalParameters = [
  /^(myhostname|mydomain|mynetworks|mail_(version|release_date|owner)|setgid_group|process_(id|name)|service_name)$/,
  /^(command|config|daemon|data|html|manpage|meta|queue|readme|sample|shlib)_directory$/,
  /^(mailq|newaliases|openssl|sendmail)_path$/,
  /^(maillog_|syslog_|tlsproxy_)|^(respectful_logging|address_verify_map|postscreen_cache_map)$/,
  /^(proxy_(read|write)_maps|import_environment)$/,
];

export const isInternalParameter = (name: string): boolean => internalParameters.some((pattern) => pattern.test(name));

/** Whether the parameter chooses among the protocols and ciphers of TLS, where a new default drops the broken ones. */
export const isCipherParameter = (name: string): boolean =>
  /_tls_((mandatory_)?(protocols|ciphers)|eecdh_grade)$|^tls_(\w+_cipherlist|eecdh_\w+|disable_workarounds)$/.test(
    name,
  );

const smuggling = "SMTP smuggling";

/** The parameters whose default a later Postfix has changed for security, with what the new default defends against. */
export const securityDefaults: ReadonlyMap<string, string> = new Map([
  ["cleanup_replace_stray_cr_lf", smuggling],
  ["smtp_tls_dane_insecure_mx_policy", "a downgrade of TLS"],
  ["smtpd_forbid_bare_newline", smuggling],
  ["smtpd_forbid_unauth_pipelining", smuggling],
  ["smtpd_forbidden_commands", "clients of other protocols"],
  ["smtpd_sasl_mechanism_filter", "logins by the mechanism EXTERNAL"],
]);

const tlsSwitches = (program: string): string[] =>
  ["tls_security_level", "use_tls", "enforce_tls", "tls_wrappermode", "tls_policy_maps"].map(
    (name) => `${program}_${name}`,
  );

/** The parameters of each optional feature, and those of which one must be set to turn it on. The first match counts. */
const features: readonly (readonly [RegExp, readonly string[]])[] = [
  [/^milter_/, ["smtpd_milters", "non_smtpd_milters", "smtpd_milter_maps"]],
  [/^smtpd_sasl_(?!auth_enable$)/, ["smtpd_sasl_auth_enable"]],
  [/^smtp_tls_dane_/, ["smtp_dns_support_level"]],
  [/^smtp_tlsrpt_(?!enable$)/, ["smtp_tlsrpt_enable"]],
  [/^lmtp_tlsrpt_(?!enable$)/, ["lmtp_tlsrpt_enable"]],
  [/^smtpd_client_ipv6_prefix_length$/, ["smtpd_client_connection_rate_limit", "smtpd_client_message_rate_limit"]],
  [/^smtpd_tls_(?!security_level$)/, tlsSwitches("smtpd")],
  [/^smtp_tls_(?!security_level$)|^tls_required_enable$/, tlsSwitches("smtp")],
  [/^lmtp_tls_(?!security_level$)/, tlsSwitches("lmtp")],
  [/^tls_/, ["smtpd", "smtp", "lmtp"].flatMap(tlsSwitches)],
];

/** @param valuesOf returns the expanded values of a parameter: that of main.cf, and those of the services */
export function affectsMail(name: string, valuesOf: (name: string) => readonly string[]): boolean {
  const switches = features.find(([pattern]) => pattern.test(name))?.[1];
  const isOn = (value: string): boolean => !/^(|0|no|none|disabled)$/i.test(value.trim());
  return !isInternalParameter(name) && (switches?.flatMap(valuesOf).some(isOn) ?? true);
}

/**
 * Returns how a Postfix behaves that lacks one of these parameters, as a value of the parameter. postconf cannot say
 * that. The others that were added from 2.11 to 3.10 have a default that keeps the earlier behaviour, or set a limit
 * that ordinary mail does not reach.
 */
export function behaviourWithoutParameters(version: string): ReadonlyMap<string, string> {
  return new Map([
    ["cleanup_replace_stray_cr_lf", "no"],
    ["header_from_format", "obsolete"],
    ["smtp_balance_inet_protocols", "no"],
    ["smtpd_client_ipv6_prefix_length", "128"],
    ["smtpd_forbid_bare_newline", "no"],
    ["smtpd_forbid_unauth_pipelining", "no"],
    ["smtpd_relay_before_recipient_restrictions", compareVersions(version, "3.3") < 0 ? "yes" : "no"],
    ["smtpd_sasl_mechanism_filter", ""],
    ["smtputf8_enable", "no"],
    ["tls_required_enable", "no"],
  ]);
}

/** Whether two values differ at most in their separators. */
export function haveSameWords(one: string, other: string): boolean {
  const wordsOf = (value: string): string => (value.match(/[^\s,]+/g) ?? []).join(" ");
  return wordsOf(one) === wordsOf(other);
}
