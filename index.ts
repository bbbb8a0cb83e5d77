import * as pacemaker from "pulumi-pacemaker";

export const { activeNode, endpoint } = new pacemaker.MailRelay("mail", {
  nodes: ["192.0.2.11", "192.0.2.12"],
  address: "192.0.2.25/24",
  hostname: "mail.example.org",
  relayFrom: ["192.0.2.0/24"],
  smarthost: { host: "192.0.2.1", port: 2525 },
});
