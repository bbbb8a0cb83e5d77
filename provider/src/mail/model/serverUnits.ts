/** The kinds of server that Postfix asks, and their usual systemd units. */

export type ServerRole = "milter" | "content filter" | "SASL server" | "policy server";

/** The names of the units that commonly have each role. saslauthd is recognized by its socket instead. */
export const unitsByRole: Readonly<Record<ServerRole, RegExp>> = {
  milter: /milter|^(opendkim|opendmarc|openarc|rspamd|mimedefang)/,
  "content filter": /^(amavisd?(-new)?|spampd|clamsmtp|dkimproxy)$/,
  "SASL server": /^dovecot/,
  "policy server": /policyd|^(postgrey|postfwd|sqlgrey)/,
};
