import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";

const config = new pulumi.Config();
const s2026 = config.requireSecret("dkim2026");
const s2027 = config.requireSecret("dkim2027");

const relay = new pacemaker.MailRelay("mail", {
  nodes: ["192.0.2.11", "192.0.2.12"],
  address: "192.0.2.25/24",
  hostname: "mail.example.org",
  relayFrom: ["10.10.0.0/24", "10.20.0.0/24"],
  smarthost: { host: "smtp.example.net", port: 587, user: "corp", password: config.requireSecret("smarthostPassword") },
  tls: config.requireSecretObject<{ key: string; cert: string }>("tls"),
  submission: { users: config.requireSecretObject<Record<string, string>>("users") },
  dkim: { "example.org": { keys: { s2026, s2027 }, signWith: "s2026" } },
  inbound: { "example.org": { to: "backend.example.org", recipients: ["alice", "bob", "postmaster"] } },
  transports: { "partner.example": "[mx.partner.example]:25" },
  toleratedPause: "3s",
  postfix: { main: { message_size_limit: 52428800 } },
});

export const { activeNode, dnsRecords } = relay;
