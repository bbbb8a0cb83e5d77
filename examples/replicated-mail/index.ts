import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";

const config = new pulumi.Config();
const packages = config.getObject<string[]>("packages") ?? [];
const main = config.getObject<Record<string, string>>("postfix");
const nodes = config.getObject<pacemaker.ClusterHostArgs[]>("nodes");
const tls = config.getSecretObject<{ key: string; cert: string }>("tls");
const monitoringHost = config.get("monitoringHost");

// The two nodes come from `pacemaker:connection`. The third machine has the same login.
const login = new pulumi.Config("pacemaker").requireSecretObject<pacemaker.Connection>("connection");

const cluster = new pacemaker.Cluster("mail", {
  nodes,
  packages: ["postfix", "drbd-utils", ...packages],
  // The monitoring host reads the HA cluster exporter.
  allowFrom: monitoringHost ? [{ address: monitoringHost, ports: [9664] }] : undefined,
  quorumDevice: {
    connection: { hosts: [config.require("quorumDevice")], privateKey: login.privateKey },
    // The watchdog's timeout follows these, and is 8 s instead of 35 s.
    timeout: 3000,
    sync_timeout: 6000,
    preferActiveReplica: true,
    machineId: config.get("quorumDeviceId"),
  },
  watchdog: { softdog: config.getBoolean("softdog") },
});

const smtp = new pacemaker.SmtpStack("smtp", {
  connection: cluster.connection,
  ip: config.require("ip"),
  cidrNetmask: config.requireNumber("cidrNetmask"),
  gracePeriod: config.get("gracePeriod") ?? "10s",
  postfix: main || tls ? { main, tls } : undefined,
  spool: { replicate: config.require("disk") },
});

export const activeNode = smtp.activeNode;
export const endpoint = smtp.endpoint;
