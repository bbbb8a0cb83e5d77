/** Validates the inputs of a Cluster. */
import { isIP } from "node:net";
import { z } from "zod";
import { pendingMembership } from "../../common/connection";
import { hostSchema } from "../../ssh/connectionSchema";
import { inputsOf } from "../../engine/lifecycle/define";
import {
  adopt,
  connection,
  flag,
  holdsUnknown,
  strandedMail,
  text,
  wrong,
  rejectInput,
} from "../../engine/lifecycle/schema";
import {
  maxLinks,
  optionGroups,
  spellValue,
  type OptionGroupName,
  type OptionRule,
  type OptionValues,
} from "../../pacemaker/model/corosync/options";
import { isPcsDuration, parseDuration } from "../../pacemaker/model/values";
import { isLoopback, nodeNamePattern } from "../formation/plan/checks";
import type { ClusterArgs } from "./cluster";

const name = text(`a name of letters, digits, "_", "." and "-", such as "mail-01"`, (value) =>
  nodeNamePattern.test(value),
);

const packageName = text(`the name of a package, such as "postfix"`, (value) =>
  /^[A-Za-z0-9][A-Za-z0-9+_.-]*(?<!-)$/.test(value),
);

const address = hostSchema.refine((value) => !isIP(value) || !isLoopback(value), {
  error: "is a loopback address, which no other node can reach",
});

const network = text(`an IP address or a network, such as "192.0.2.15" or "2001:db8::/64"`, (value) => {
  const [, first = "", prefix = "0"] = /^([\da-f.:]+)(?:\/(0|[1-9]\d*))?$/i.exec(value) ?? [];
  return isIP(first) !== 0 && Number(prefix) <= (isIP(first) === 4 ? 32 : 128);
});

const port = z.custom<number>(
  (value) => typeof value === "number" && Number.isInteger(value) && value >= 1 && value <= 65_535,
  { error: (issue) => wrong(issue.input, "a port from 1 to 65535") },
);

const machineId = z.string().min(1, "must not be empty").optional();

const watchdogDevice = text(`the path of a watchdog device, such as "/dev/watchdog1"`, (value) =>
  /^\/dev(\/\w[\w.-]*)+$/.test(value),
);

const watchdogTimeout = text(`whole seconds from 5 to 600, such as "15s"`, (value) => {
  const seconds = isPcsDuration(value) ? parseDuration(value)! / 1000 : NaN;
  return Number.isInteger(seconds) && seconds >= 5 && seconds <= 600;
});

/** The device's heartbeat is 0.8 times a timeout, and corosync-qnetd accepts one from 1 s to 2 minutes. */
const deviceTimeout = z.custom<number>(
  (value) => typeof value === "number" && Number.isInteger(value) && value >= 1250 && value <= 150_000,
  { error: (issue) => wrong(issue.input, "whole milliseconds from 1250 to 150000") },
);

function findOptionProblem(group: OptionGroupName, option: string, value: OptionValues[string]): string | undefined {
  const rules: Readonly<Record<string, OptionRule>> = optionGroups[group].rules;
  if (!Object.hasOwn(rules, option))
    return `is not an option that pcs knows here: it has ${Object.keys(rules).join(", ")}`;
  const rule = rules[option]!;
  const spelled = spellValue(rule, value);
  if (rule.values === "number") return /^(0|[1-9]\d{0,9})$/.test(spelled) ? undefined : wrong(value, "a whole number");
  return rule.values.includes(spelled) ? undefined : wrong(value, `one of ${rule.values.join(", ")}`);
}

const options = (group: OptionGroupName) =>
  z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])).superRefine((values, context) => {
    for (const [option, value] of Object.entries(values)) {
      const message = findOptionProblem(group, option, value);
      if (message !== undefined) rejectInput(context, [option], message);
    }
  });

const shape = inputsOf<ClusterArgs & { resourceId?: string }>()({
  connection,
  // It always equals `clusterName`.
  resourceId: z.string(),
  clusterName: name.optional(),
  nodes: z
    .array(
      z.strictObject({
        host: z.string(),
        name: name.optional(),
        addresses: z
          .array(address)
          .min(1, "must contain at least one address")
          .max(maxLinks, `must contain at most ${maxLinks} addresses`)
          .optional(),
        machineId,
      }),
    )
    .optional(),
  packages: z.array(packageName).optional(),
  totem: options("totem").optional(),
  quorum: options("quorum").optional(),
  transport: z
    .strictObject({
      options: options("options").optional(),
      crypto: options("crypto").optional(),
      compression: options("compression").optional(),
      links: z.array(options("links")).max(maxLinks, `must contain at most ${maxLinks} links`).optional(),
    })
    .optional(),
  quorumDevice: z
    .strictObject({
      connection,
      address: address.optional(),
      algorithm: z.enum(["ffsplit", "lms"], { error: `must be "ffsplit" or "lms"` }).default("ffsplit"),
      timeout: deviceTimeout.optional(),
      sync_timeout: deviceTimeout.optional(),
      preferActiveReplica: flag.optional(),
      machineId,
    })
    .optional(),
  watchdog: z
    .strictObject({ device: watchdogDevice.optional(), timeout: watchdogTimeout.optional(), softdog: flag.optional() })
    .optional(),
  startOnBoot: flag.default(true),
  trustOnFirstUse: flag.default(false),
  // It has no default, which would be a change for a state that lacks this input.
  openFirewall: flag.optional(),
  allowFrom: z
    .array(
      z.strictObject({ address: network, ports: z.array(port).min(1, "must contain at least one port").optional() }),
    )
    .optional(),
  adopt: adopt.optional(),
  strandedMail: strandedMail.optional(),
});

export const clusterSchema = shape.superRefine((inputs, context) => {
  const { connection, nodes = [], quorumDevice: device, quorum = {} } = inputs;
  const { hosts } = connection;
  if (holdsUnknown([hosts, nodes, device]) || !Array.isArray(hosts)) return;
  const report = (issue: { path: PropertyKey[]; message: string }): void =>
    context.addIssue({ code: "custom", ...issue });
  if (connection.membershipId !== pendingMembership)
    report({
      path: ["connection", "membershipId"],
      message: "is set by a Cluster in its output, and cannot be its input",
    });
  for (const [index, { host }] of nodes.entries()) {
    const path = ["nodes", index, "host"];
    if (!hosts.includes(host)) report({ path, message: `is "${host}", which is not in connection.hosts` });
    else if (nodes.findIndex((node) => node.host === host) < index)
      report({ path, message: `is "${host}", which has an earlier entry` });
  }
  if (!device) return;
  const deviceHosts = device.connection.hosts as string[] | undefined;
  if (deviceHosts?.length !== 1 || hosts.includes(deviceHosts[0]!))
    report({
      path: ["quorumDevice", "connection", "hosts"],
      message: "must be exactly one host, which is not a node of the cluster",
    });
  if (hosts.length < 2) report({ path: ["quorumDevice"], message: "needs at least two nodes" });
  if (device.preferActiveReplica === true && (hosts.length > 3 || device.algorithm === "lms"))
    report({
      path: ["quorumDevice", "preferActiveReplica"],
      message: `cannot be combined with more than three nodes, or with the algorithm "lms"`,
    });
  for (const option of Object.keys(quorum))
    if (option !== "wait_for_all")
      report({ path: ["quorum", option], message: "cannot be combined with a quorum device" });
});
