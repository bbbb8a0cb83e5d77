/** What each input of a MailRelay adds to Postfix's configuration. */
import { formatNextHop, parseNetwork, parseNextHop, postfixNetwork, relayingNetworks } from "./addresses";
import { dkimMilter, dkimUnit } from "./dkim";
import { linesOf, type RelayInputs, type Smarthost } from "./inputs";
import { loginSocket, loginUnit } from "./logins";

type Parameters = Readonly<Record<string, string>>;

export interface Part {
  /** The input that asks for all this. */
  readonly input: string;
  /** Parameters for which the input `postfix` may have no other value. */
  readonly fixed?: Parameters;
  /** Parameters that `postfix` overrides. */
  readonly defaults?: Parameters;
  /** Items of lists, which come before those in `postfix`, or after them. */
  readonly first?: Parameters;
  readonly last?: Parameters;
  readonly master?: Parameters;
  /** Other keys of master.cf for the same ports. */
  readonly samePorts?: readonly string[];
  /** The text of each table, or its file on the admin host. */
  readonly maps?: Readonly<Record<string, string | { readonly path: string }>>;
  readonly files?: readonly string[];
  readonly unit?: string;
}

export const authorityFile = "smarthost-ca.pem";
export const submissionPorts = [587, 465];
const implicitTlsPort = 465;

const table = (name: string): string => `$default_database_type:/etc/postfix/${name}`;
const mynetworksOf = ({ relayFrom }: RelayInputs): string => relayingNetworks(relayFrom).map(postfixNetwork).join(", ");

/** Postfix before 3.6 does not know the spelling ">=TLSv1.2". */
const currentProtocols = "!SSLv2, !SSLv3, !TLSv1, !TLSv1.1";

const basePart = ({ address }: RelayInputs): Part => ({
  input: "address",
  // A node without the address must know that mail for it would loop.
  first: { proxy_interfaces: parseNetwork(address)!.ip },
  defaults: {
    inet_interfaces: "all",
    smtpd_relay_restrictions: "permit_mynetworks, permit_sasl_authenticated, reject_unauth_destination",
    smtpd_forbid_bare_newline: "normalize",
    smtpd_forbid_unauth_pipelining: "yes",
    disable_vrfy_command: "yes",
    smtpd_tls_auth_only: "yes",
    smtpd_tls_mandatory_protocols: currentProtocols,
    smtp_tls_mandatory_protocols: currentProtocols,
    // A milter that is down must delay mail, and Debian 12 and 13 must agree on how.
    milter_default_action: "tempfail",
  },
});

export const smarthostHop = ({ host, user, port = user === undefined ? 25 : 587 }: Smarthost): string =>
  formatNextHop({ host, port, isDirect: true });

function smarthostParts(smarthost: Smarthost): Part[] {
  const { host, user, password, ca, port } = smarthost;
  const hop = smarthostHop(smarthost);
  const isVerified = (user ?? ca) !== undefined;
  const parts: (Omit<Part, "input"> | false)[] = [
    { fixed: { relayhost: hop } },
    port === implicitTlsPort && {
      fixed: { default_transport: "smarthost" },
      master: { "smarthost/unix": "- - n - - smtp -o smtp_tls_wrappermode=yes -o smtp_tls_security_level=encrypt" },
    },
    isVerified && {
      first: { smtp_tls_policy_maps: table("smarthost-tls") },
      maps: { "smarthost-tls": linesOf([`${hop} secure match=${host}`]) },
    },
    ca !== undefined && {
      // A `tafile` in the TLS policy would be opened inside the chroot jail, where the file is missing.
      // smtp_tls_CAfile is read before Postfix enters the jail.
      fixed: { smtp_tls_CAfile: `/etc/postfix/${authorityFile}`, smtp_tls_CApath: "" },
      files: [authorityFile],
    },
    user !== undefined && {
      fixed: {
        // From Postfix 3.10, the header "TLS-Required: no" would get the password sent to a server that is not verified.
        tls_required_enable: "no",
        // An older Postfix accepts that parameter only because this value refers to it.
        smtp_sasl_auth_enable: "${tls_required_enable?{yes}}",
      },
      defaults: { smtp_sasl_tls_security_options: "noanonymous" },
      first: { smtp_sasl_password_maps: table("smarthost-login") },
      maps: { "smarthost-login": linesOf([`${hop} ${user}:${password}`]) },
    },
  ];
  return parts.flatMap((part) => (part ? { input: "smarthost", ...part } : []));
}

function submissionPart(): Part {
  const service = (name: string, ...options: string[]): string =>
    [
      "n - n - - smtpd",
      `syslog_name=postfix/${name}`,
      "smtpd_tls_security_level=encrypt",
      ...options,
      "smtpd_sasl_auth_enable=yes",
      "smtpd_sasl_type=dovecot",
      `smtpd_sasl_path=${loginSocket}`,
      // Rules against the addresses and the names of dial-up clients are meant for port 25.
      "smtpd_client_restrictions=",
      "smtpd_helo_restrictions=",
      "smtpd_relay_restrictions=permit_sasl_authenticated,reject",
    ].join(" -o ");
  return {
    input: "submission",
    unit: loginUnit,
    // The distributions do not agree on a name for port 465.
    master: {
      "submission/inet": service("submission"),
      "465/inet": service("submissions", "smtpd_tls_wrappermode=yes"),
    },
    samePorts: ["587/inet", "submissions/inet", "smtps/inet"],
  };
}

const dkimPart = (inputs: RelayInputs): Part => ({
  input: "dkim",
  unit: dkimUnit,
  // The mail of a further network would leave unsigned.
  fixed: { mynetworks: mynetworksOf(inputs) },
  // A later milter could break the signature.
  last: { smtpd_milters: dkimMilter, non_smtpd_milters: dkimMilter },
});

/** Postfix's default without relay_domains, with which it would take mail for every subdomain too. */
const withSubdomains =
  "debug_peer_list, fast_flush_domains, mynetworks, permit_mx_backup_networks, qmqpd_authorized_clients, smtpd_access_maps";

function inboundPart(inbound: NonNullable<RelayInputs["inbound"]>): Part {
  const domains = Object.entries(inbound).map(([name, entry]) => ({ name: name.toLowerCase(), ...entry }));
  // The MX records of the backend's name may lead back to this relay.
  const routes = domains.map(
    ({ name, to }) => `${name} relay:${formatNextHop({ ...parseNextHop(to)!, isDirect: true })}`,
  );
  const recipients = domains.flatMap(({ name, recipients: list }) =>
    "path" in list ? [] : list.map((one) => `${(one.includes("@") ? one : `${one}@${name}`).toLowerCase()} OK`),
  );
  const recipientTables = {
    ...(recipients.length > 0 && { "inbound-recipients": linesOf([...new Set(recipients)]) }),
    ...Object.fromEntries(
      domains.flatMap(({ name, recipients: list }) => ("path" in list ? [[`inbound-recipients-${name}`, list]] : [])),
    ),
  };
  return {
    input: "inbound",
    defaults: { parent_domain_matches_subdomains: withSubdomains },
    first: {
      relay_domains: domains.map(({ name }) => name).join(", "),
      relay_recipient_maps: Object.keys(recipientTables).map(table).join(", "),
      transport_maps: table("inbound-routes"),
    },
    maps: { ...recipientTables, "inbound-routes": linesOf(routes) },
  };
}

const transportsPart = (transports: Readonly<Record<string, string>>): Part => ({
  input: "transports",
  first: { transport_maps: table("outbound-routes") },
  maps: {
    "outbound-routes": linesOf(
      Object.entries(transports).map(([name, hop]) => `${name} smtp:${formatNextHop(parseNextHop(hop)!)}`),
    ),
  },
});

export function partsOf(inputs: RelayInputs): Part[] {
  const { hostname, relayFrom, smarthost, submission, dkim, inbound = {}, transports = {} } = inputs;
  const mynetworks = mynetworksOf(inputs);
  return [
    basePart(inputs),
    hostname === undefined ? [] : { input: "hostname", fixed: { myhostname: hostname } },
    { input: "relayFrom", ...(relayFrom ? { fixed: { mynetworks } } : { defaults: { mynetworks } }) },
    smarthost ? smarthostParts(smarthost) : [],
    submission ? submissionPart() : [],
    dkim ? dkimPart(inputs) : [],
    Object.keys(inbound).length > 0 ? inboundPart(inbound) : [],
    Object.keys(transports).length > 0 ? transportsPart(transports) : [],
  ].flat();
}
