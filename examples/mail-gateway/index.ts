import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";
import { amavisFiles, filterPort, filterProcesses, returnPort, submittedPort } from "./amavis";
import { authSocket, dovecotFiles } from "./dovecot";
import { dnsRecord, milterPort, opendkimFiles } from "./opendkim";

const config = new pulumi.Config();
const ip = config.require("ip");
const domain = config.require("domain");
const hostname = `mail.${domain}`;
const recipients = config.requireObject<string[]>("recipients");
const dkimKey = config.requireSecret("dkimKey");
const milter = `inet:127.0.0.1:${milterPort}`;

// The three services have the same files on every node. The node with the address gets a change last.
const files = Object.entries({
  amavis_files: amavisFiles(domain, hostname),
  dovecot_files: dovecotFiles(config.requireNumber("debian"), config.requireSecret("users")),
  opendkim_files: opendkimFiles(domain, dkimKey),
}).map(([name, args]) => new pacemaker.SynchronizedFiles(name, { ...args, service: "smtp_ip" }));

const postfix: pacemaker.PostfixArgs = {
  tls: { cert: config.require("certificate"), key: config.requireSecret("key") },
  maps: { recipients: { content: recipients.map((address) => `${address} OK\n`).join("") } },
  main: {
    myhostname: hostname,
    myorigin: domain,
    mydestination: ["$myhostname", "localhost"],
    proxy_interfaces: ip,
    smtpd_tls_security_level: "may",
    smtpd_relay_restrictions: ["permit_mynetworks", "reject_unauth_destination"],
    relay_domains: domain,
    relay_recipient_maps: "$default_database_type:/etc/postfix/recipients",
    relay_transport: `relay:${config.require("backend")}`,
    content_filter: `amavis:[127.0.0.1]:${filterPort}`,
    non_smtpd_milters: milter,
    milter_default_action: config.require("milterDefaultAction"),
  },
  master: {
    // Users log in here, and their mail is signed.
    "submission/inet": `n - y - - smtpd
      -o syslog_name=postfix/submission
      -o smtpd_tls_security_level=encrypt
      -o smtpd_sasl_auth_enable=yes
      -o smtpd_sasl_type=dovecot
      -o smtpd_sasl_path=${authSocket}
      -o smtpd_relay_restrictions=permit_sasl_authenticated,reject
      -o content_filter=amavis:[127.0.0.1]:${submittedPort}
      -o smtpd_milters=${milter}`,
    // All mail goes to amavis through this transport.
    "amavis/unix": `- - y - ${filterProcesses} smtp
      -o smtp_send_xforward_command=yes
      -o smtp_tls_security_level=none`,
    // amavis hands mail back here. It is not filtered, signed or rewritten a second time.
    [`127.0.0.1:${returnPort}/inet`]: `n - y - - smtpd
      -o syslog_name=postfix/filtered
      -o content_filter=
      -o smtpd_tls_security_level=none
      -o receive_override_options=no_milters,no_address_mappings,no_unknown_recipient_checks`,
  },
};

const smtp = new pacemaker.SmtpStack(
  "smtp",
  {
    ip,
    cidrNetmask: config.requireNumber("cidrNetmask"),
    standby: config.require<"cold" | "hot">("standby"),
    // These start in this order before Postfix, and stop after it. They run on every node, so that a failover does
    // not wait for them.
    requires: [
      { unit: "amavis", everyNode: true },
      { unit: "dovecot", everyNode: true },
      { unit: "opendkim", everyNode: true },
    ],
    postfix,
    listeningPorts: [25, 587],
    gracePeriod: "10s",
  },
  { dependsOn: files },
);

export const activeNode = smtp.activeNode;
export const dkimRecord = pulumi.unsecret(dkimKey.apply((key) => dnsRecord(domain, key)));
