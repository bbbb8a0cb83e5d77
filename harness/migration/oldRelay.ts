/** A relay as its administrator has made it by hand, before there was a cluster. */
import type { Lab } from "../../lab";
import { relayHost } from "../mail/relay";
import { sh, tls } from "../postfix/stack";
import { nextHopLogin } from "./nextHop";

/** Postfix's own retry times are shortened, so that deferred mail arrives within a test. */
export const relayParameters = {
  relayhost: relayHost,
  mynetworks: "127.0.0.0/8 192.0.2.0/24",
  queue_run_delay: "5s",
  minimal_backoff_time: "5s",
  maximal_backoff_time: "10s",
};

export const saslParameters = {
  smtp_sasl_auth_enable: "yes",
  smtp_sasl_password_maps: "hash:/etc/postfix/sasl_passwd",
  smtp_sasl_security_options: "noanonymous",
};

export const saslPasswords = `${relayHost} ${nextHopLogin.user}:${nextHopLogin.password}\n`;

const setParameters = (parameters: Readonly<Record<string, string>>): string =>
  Object.entries(parameters)
    .map(([name, value]) => `postconf -e '${name} = ${value}'`)
    .join("\n");

const write = (path: string, text: string): string => `cat >${path} <<'END'\n${text.trimEnd()}\nEND`;

/** Makes the node's Postfix send to the next hop, with a password. */
export async function configureRelay(lab: Lab, node: string): Promise<void> {
  await sh(
    lab,
    node,
    `cd /etc/postfix; ${setParameters({ ...relayParameters, ...saslParameters })}
    (umask 077; ${write("sasl_passwd", saslPasswords)}
    postmap sasl_passwd)
    systemctl restart postfix`,
  );
}

/** An alias of this relay for the recipient of the load. Without its table, the next hop would defer it. */
export const aliasRecipient = "alias@later.test";

/** Adds TLS, a submission service and tables to `configureRelay`. */
export async function configureFullRelay(lab: Lab, node: string): Promise<void> {
  const parameters = {
    myhostname: "mail.example.org",
    smtpd_tls_security_level: "may",
    smtpd_tls_cert_file: "/etc/postfix/mail.crt",
    smtpd_tls_key_file: "/etc/postfix/mail.key",
    virtual_alias_maps: "hash:/etc/postfix/virtual",
    header_checks: "regexp:/etc/postfix/header_checks",
  };
  await sh(
    lab,
    node,
    `cd /etc/postfix; ${setParameters(parameters)}
    postconf -M 'submission/inet=submission inet n - y - - smtpd -o smtpd_tls_security_level=encrypt'
    ${write("mail.crt", tls.cert)}
    (umask 077; ${write("mail.key", tls.key)}
    )
    ${write("virtual", `${aliasRecipient} someone@dest.test`)}
    postmap virtual
    ${write("header_checks", "/^X-Internal:/ IGNORE")}`,
  );
  await configureRelay(lab, node);
}
