import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "pulumi-pacemaker";
import { fastTakeover } from "./fastTakeover";
import { declareDevices, type Fencing } from "./fencing";
import { withoutQuorum } from "./withoutQuorum";

const config = new pulumi.Config();
const waitsForQuorum = config.getBoolean("waitForQuorum") ?? true;
const isFenced = waitsForQuorum && !config.getBoolean("withoutFencing");
const device = isFenced ? config.getObject<Fencing>("fencing") : undefined;
const watchdog = config.getObject<boolean | pacemaker.WatchdogArgs>("watchdog");
if (isFenced && !device && !watchdog)
  throw new pulumi.RunError(
    'Set "waitForQuorum" to false. Or set "watchdog" to true, describe a device in "fencing", or both. See README.md.',
  );
if (!waitsForQuorum && (watchdog || config.get("fencing") !== undefined))
  throw new pulumi.RunError('A relay with "waitForQuorum" false has no fencing, so remove "watchdog" and "fencing".');
const fast = !waitsForQuorum ? withoutQuorum : config.getBoolean("fastTakeover") ? fastTakeover : undefined;
const packages = config.getObject<string[]>("packages") ?? [];
const main = config.getObject<Record<string, string>>("postfix");
const tls = config.getSecretObject<{ key: string; cert: string }>("tls");

// The hosts come from `pacemaker:connection`. A program that creates the machines passes their addresses instead.
const cluster = new pacemaker.Cluster("mail", {
  trustOnFirstUse: true,
  packages: ["postfix", "nftables", ...[device?.package ?? [], device?.tool ?? []].flat(), ...packages],
  watchdog: watchdog === true ? {} : watchdog || undefined,
  ...fast?.cluster,
});
const { connection } = cluster;

const fencing = device ? declareDevices(cluster, device, Boolean(watchdog)) : [];
if (!isFenced && waitsForQuorum)
  fencing.push(new pacemaker.ClusterProperties("no-fencing", { connection, properties: { "stonith-enabled": false } }));

const smtp = new pacemaker.SmtpStack(
  "smtp",
  {
    connection,
    ip: config.require("ip"),
    cidrNetmask: config.requireNumber("cidrNetmask"),
    standby: config.get<"cold" | "hot">("standby"),
    healthCheck: { acceptsMail: true, network: true },
    gracePeriod: "10s",
    autoDrain: true,
    ...(waitsForQuorum && { waitForFencing: !isFenced || (config.getBoolean("waitForFencing") ?? false) }),
    meta: { "resource-stickiness": 100 },
    postfix: main || tls ? { main, tls } : undefined,
    ...fast?.stack,
  },
  { dependsOn: fencing },
);
if (fast) new pacemaker.ClusterProperties("fast-takeover", { connection, properties: fast.properties });

export const nodes = cluster.nodes;
export const activeNode = smtp.activeNode;
export const endpoint = smtp.endpoint;
