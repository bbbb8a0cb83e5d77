/** What a node has after Debian 12 or 13 has installed Postfix. */
import { posix } from "node:path";
import { debian } from "../../../common/distributions";

/** The parameters that the package sets, with any answer to its questions. */
export const installedParameters: readonly string[] = (
  "alias_database alias_maps append_dot_mydomain biff compatibility_level cyrus_sasl_config_path default_transport " +
  "inet_interfaces inet_protocols mailbox_command mailbox_size_limit mydestination mydomain myhostname mynetworks " +
  "mynetworks_style myorigin readme_directory recipient_delimiter relay_transport relayhost smtp_tls_CAfile " +
  "smtp_tls_CApath smtp_tls_security_level smtp_tls_session_cache_database smtpd_banner smtpd_relay_restrictions " +
  "smtpd_tls_cert_file smtpd_tls_key_file smtpd_tls_security_level"
).split(" ");

export const installedServices: readonly string[] = [
  "smtp/inet",
  "postlog/unix-dgram",
  ...(
    "anvil bounce bsmtp cleanup defer discard error flush ifmail lmtp local maildrop mailman pickup proxymap " +
    "proxywrite qmgr relay retry rewrite scache scalemail-backend showq smtp tlsmgr trace uucp verify virtual"
  )
    .split(" ")
    .map((name) => `${name}/unix`),
];

/** The parameters that say where another system has installed Postfix. */
export const layoutParameters: readonly string[] = (
  "command_directory daemon_directory html_directory mailq_path manpage_directory meta_directory newaliases_path " +
  "readme_directory sample_directory sendmail_path shlib_directory"
).split(" ");

const placeholderFiles = [debian.placeholder.certificate, debian.placeholder.key];
const placeholderFolders = placeholderFiles.map((path) => posix.dirname(path));

/** The folders into which a rollout can write. It creates none. */
export const existingFolders: readonly string[] = [
  "/etc",
  "/etc/postfix",
  "/etc/postfix/sasl",
  ...placeholderFolders,
  ...placeholderFolders.map((folder) => posix.dirname(folder)),
];

export const existingAccounts: readonly string[] =
  "adm daemon list mail nobody nogroup postdrop postfix root sasl staff users uucp www-data".split(" ");

/** Whether the file is the self-signed certificate that the package ssl-cert makes on each machine, or its key. */
export const isSnakeoil = (path: string): boolean => placeholderFiles.includes(path);
