// The Pulumi program of the demo. The library's entry is provider/src/index.ts.
import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";

const config = new pulumi.Config();

// The connection comes from the stack's `pacemaker:connection`.
const smtp = new pacemaker.SmtpStack("smtp", {
  ip: config.require("ip"),
  cidrNetmask: config.requireNumber("cidrNetmask"),
  healthCheck: { acceptsMail: true, network: true },
  gracePeriod: "10s",
  autoDrain: true,
  meta: { "resource-stickiness": 100 },
  nic: config.get("nic"),
  unit: config.get("unit"),
  monitorInterval: config.get("monitorInterval"),
  adopt: config.get<"update">("adopt"),
  rollback: config.getBoolean("rollback"),
});

export const activeNode = smtp.activeNode;
export const address = smtp.address;
export const endpoint = smtp.endpoint;
