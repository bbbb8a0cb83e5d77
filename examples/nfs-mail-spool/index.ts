import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";

const config = new pulumi.Config();

// Two Postfixes in one queue destroy it. That a node which is not heard of does not write to it any more is known once it is fenced.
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

// When a failed node returns, the group stays where it is.
const stay: pulumi.ResourceTransformation = ({ name, props, opts }) =>
  name === "mail-stack" ? { props: { ...props, meta: { "resource-stickiness": 100 } }, opts } : undefined;

const mail = new pacemaker.SmtpStack(
  "mail",
  {
    ip: config.require("ip"),
    cidrNetmask: config.requireNumber("cidrNetmask"),
    healthCheck: { network: true },
    gracePeriod: "10s",
    autoDrain: true,
    spool: {
      device: config.require("device"),
      fstype: config.require("fstype"),
      options: config.require("mountOptions"),
    },
    // With these ids, the stack takes over the group of an earlier version of this example while it runs.
    ids: { service: "mail_postfix", group: "mail" },
    // A destroy leaves queued mail in the export, and is not refused because of it.
    strandedMail: "leave",
  },
  // The spool is refused without fencing. A destroy stops the stack while the cluster can still fence.
  { dependsOn: fencing, transformations: [stay] },
);

export const activeNode = mail.activeNode;
export const endpoint = mail.endpoint;
