// The Pulumi program of the demo, which the README shows. The library's entry is provider/src/index.ts.
import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";

const config = new pulumi.Config();

// The hosts come from the stack's `pacemaker:connection`. examples/from-scratch has the reasons for the timeouts.
const { connection } = new pacemaker.Cluster("mail", {
  packages: ["postfix"],
  totem: { token: 600, token_coefficient: 0, token_retransmits_before_loss_const: 3 },
  transport: { links: [{ ping_interval: 250, ping_timeout: 2000 }] },
});
const smtp = new pacemaker.SmtpStack("smtp", {
  connection,
  ip: config.require("ip"),
  cidrNetmask: config.requireNumber("cidrNetmask"),
  waitForQuorum: false,
  healthCheck: { interval: "4s", timeout: "1s", failures: 2 },
  gracePeriod: "10s",
  nic: config.get("nic"),
  unit: config.get("unit"),
  monitorInterval: config.get("monitorInterval"),
  adopt: config.get<"update">("adopt"),
  rollback: config.getBoolean("rollback"),
});
new pacemaker.ClusterProperties("fast-takeover", {
  connection,
  properties: { "transition-delay": "20ms", "dc-deadtime": "2s" },
});

export const activeNode = smtp.activeNode;
export const address = smtp.address;
export const endpoint = smtp.endpoint;
