import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";

const config = new pulumi.Config();

// Two Postfixes in one queue destroy it. Only fencing proves that a lost node no longer writes to it.
const power = new pacemaker.StonithDevice("power", {
  agent: config.require("fenceAgent"),
  options: config.requireSecretObject<Record<string, string | number | boolean>>("fenceOptions"),
  hosts: config.requireObject<Record<string, string | number>>("plugs"),
});
const fencing = new pacemaker.ClusterProperties(
  "fencing",
  { properties: { "stonith-enabled": true }, adopt: "update" },
  { dependsOn: power },
);

const mail = new pacemaker.SmtpStack(
  "mail",
  {
    ip: config.require("ip"),
    cidrNetmask: config.requireNumber("cidrNetmask"),
    gracePeriod: "10s",
    spool: {
      device: config.require("device"),
      fstype: config.require("fstype"),
      options: config.require("mountOptions"),
    },
    // The ids in the cluster are optional. They let a stack take over a group that runs already.
    ids: { service: "mail_postfix", group: "mail" },
    // A destroy leaves queued mail in the export, and is not refused because of it.
    strandedMail: "leave",
  },
  // The spool is refused without fencing. A destroy stops the stack while the cluster can still fence.
  { dependsOn: fencing },
);

export const activeNode = mail.activeNode;
export const endpoint = mail.endpoint;
