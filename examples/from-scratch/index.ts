import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";
import { fastTakeover } from "./fastTakeover";
import { declareDevices, type Fencing } from "./fencing";

const config = new pulumi.Config();
const withoutFencing = config.getBoolean("withoutFencing") ?? false;
const device = withoutFencing ? undefined : config.getObject<Fencing>("fencing");
const givenWatchdog = config.getObject<boolean | pacemaker.WatchdogArgs>("watchdog");
const watchdog = givenWatchdog === true ? {} : givenWatchdog || undefined;
if (!withoutFencing && !device && !watchdog)
  throw new pulumi.RunError('Set "watchdog" to true, describe a device in "fencing", or both. See README.md.');

const fast = config.getBoolean("fastTakeover") ? fastTakeover : undefined;
const packages = config.getObject<string[]>("packages") ?? [];
const main = config.getObject<Record<string, string>>("postfix");
const tls = config.getSecretObject<{ key: string; cert: string }>("tls");
const monitoringHost = config.get("monitoringHost");

// The hosts come from `pacemaker:connection`. A program that creates the machines passes their addresses instead.
const cluster = new pacemaker.Cluster("mail", {
  packages: ["postfix", ...[device?.package ?? [], device?.tool ?? []].flat(), ...packages],
  // The monitoring host reads the HA cluster exporter.
  allowFrom: monitoringHost ? [{ address: monitoringHost, ports: [9664] }] : undefined,
  watchdog,
  ...fast?.cluster,
});
const { connection } = cluster;

const fencing = device ? declareDevices(cluster, device, Boolean(watchdog)) : [];
if (withoutFencing)
  fencing.push(new pacemaker.ClusterProperties("no-fencing", { connection, properties: { "stonith-enabled": false } }));

const smtp = new pacemaker.SmtpStack(
  "smtp",
  {
    connection,
    ip: config.require("ip"),
    cidrNetmask: config.requireNumber("cidrNetmask"),
    standby: config.get<"cold" | "hot">("standby"),
    gracePeriod: "10s",
    waitForFencing: withoutFencing || (config.getBoolean("waitForFencing") ?? false),
    postfix: main || tls ? { main, tls } : undefined,
    ...fast?.stack,
  },
  { dependsOn: fencing },
);
if (fast) new pacemaker.ClusterProperties("fast-takeover", { connection, properties: fast.properties });

export const nodes = cluster.nodes;
export const activeNode = smtp.activeNode;
export const endpoint = smtp.endpoint;
