/** Derives the inputs of an SmtpStack's address, service and group from those of the stack. */
import * as pulumi from "@pulumi/pulumi";
import { stickiness } from "../../pacemaker/model/markNames";
import { hotStandbyMeta } from "../model/listening";
import type { FloatingIp, FloatingIpArgs } from "../../resources/floatingIp/floatingIp";
import { deriveFromReferences } from "../../engine/sdk/reference";
import type { ResourceGroupArgs } from "../../resources/group/resourceGroup";
import type { SystemdResource, SystemdResourceArgs } from "../../resources/systemd/systemdResource";
import { withoutWait } from "./earlyTakeover";
import { addressTimeouts, longerTimeouts } from "./longerTimeouts";
import { networkMemberIds, orderMembers } from "./members";
import type { DeclaredSpool } from "./spool";
import { withFallback, type StackContext } from "./stackContext";
import type { SmtpStackArgs } from "./stackArgs";

/** Returns the inputs that the address and all services have in common. */
function memberInputs(
  stack: StackContext,
): Pick<
  SystemdResourceArgs,
  "connection" | "group" | "monitorInterval" | "adopt" | "rollback" | "verify" | "maxDisruption"
> {
  const { args, connection, ids } = stack;
  const { monitorInterval, adopt, rollback, verify, maxDisruption } = args;
  return { connection, group: ids.group, monitorInterval, adopt, rollback, verify, maxDisruption };
}

/** The program has not asked for the reports themselves, so a unit that cannot make them is no error. */
const crashReports = ({
  healthCheck,
}: StackContext): Pick<SystemdResourceArgs, "reportCrashes" | "crashReportIsOptional"> =>
  healthCheck ? { reportCrashes: true, crashReportIsOptional: true } : {};

/** Returns the input `meta` without an empty stickiness, which only turns the default off. */
function declaredMeta(meta: NonNullable<SmtpStackArgs["meta"]>): SmtpStackArgs["meta"] {
  // Plain attributes stay plain, so that the program's other resources can see them without waiting for an Output.
  const own = meta instanceof Promise ? meta : (meta as Record<string, unknown>)[stickiness];
  if (own === undefined || typeof own === "number") return meta;
  return pulumi.output(meta).apply((given) => {
    const { [stickiness]: value, ...others } = given ?? {};
    if (value !== "") return given;
    return Object.keys(others).length > 0 ? others : undefined;
  });
}

export function addressInputs(stack: StackContext): FloatingIpArgs {
  const { args, ids } = stack;
  return {
    ...memberInputs(stack),
    monitorInterval: withFallback(args.ipMonitorInterval, args.monitorInterval),
    resourceId: ids.ip,
    ip: args.ip,
    cidrNetmask: args.cidrNetmask,
    nic: args.nic,
    ...(args.waitForFencing === false && { waitForFencing: false }),
    // Hot standby has no group in the CIB, so the FloatingIp needs its own copy of `meta`, such as resource-stickiness.
    // `standby: "cold"` also copies `meta` to the FloatingIp. A change from hot to cold updates the FloatingIp before
    // the group exists, and without resource-stickiness Pacemaker could move the address in between.
    ...(args.meta !== undefined && args.standby !== undefined && { meta: declaredMeta(args.meta) }),
    sticky:
      args.meta === undefined ||
      pulumi.output(args.meta).apply((meta) => (meta?.[stickiness] === undefined ? true : undefined)),
    ...(args.spool && { timeouts: longerTimeouts(args.timeouts, addressTimeouts) }),
  };
}

export function serviceInputs(stack: StackContext): SystemdResourceArgs {
  const { args, ids } = stack;
  const hot = hotStandbyInputs(args);
  const meta = withoutWait(args, hot.meta);
  return {
    ...memberInputs(stack),
    resourceId: ids.service,
    unit: args.unit ?? "postfix",
    followWrapper: args.unit === undefined,
    timeouts: args.timeouts,
    standby: args.standby,
    ...hot,
    ...(meta && { meta }),
    strandedMail: args.strandedMail,
    verifySync: args.verifySync,
    ...crashReports(stack),
  };
}

/** Returns the inputs of every required service, unless its entry sets them. */
export function requiredServiceDefaults(stack: StackContext): Omit<SystemdResourceArgs, "unit"> {
  const { args, ids } = stack;
  return {
    ...memberInputs(stack),
    ...crashReports(stack),
    // `verify` is left out, because a required service changes before the configuration that the dialogue checks.
    verify: undefined,
    standby: args.standby,
    requiredBy: ids.service,
  };
}

/** The services of the input `requires`, in start order. */
export interface RequiredServices {
  readonly services: SystemdResource[];
  readonly ids: pulumi.Output<string>[];
  /** The ids of the entries with `everyNode`. */
  readonly everyNode: pulumi.Output<string>[];
}

/** The members that the stack itself declares. */
interface OwnMembers {
  readonly spool: DeclaredSpool | undefined;
  readonly address: FloatingIp;
  readonly required: RequiredServices;
  readonly service: SystemdResource;
}

export function groupInputs(
  { name, args, connection, ids, listeningPorts }: StackContext,
  { spool, address, required, service }: OwnMembers,
): ResourceGroupArgs {
  return {
    connection,
    resourceId: ids.group,
    members: orderMembers(
      name,
      [...(spool ? [spool.mount.resourceId] : []), address.resourceId],
      [...required.ids, service.resourceId],
      args.members,
      args.standby,
    ),
    ...(required.ids.length > 0 && { requires: required.ids }),
    ...(required.everyNode.length > 0 && { everyNode: required.everyNode }),
    ...networkInputs(args),
    ...(args.meta !== undefined && { meta: declaredMeta(args.meta) }),
    standby: args.standby,
    listeningPorts,
    adopt: args.adopt,
    rollback: args.rollback,
    verify: args.verify,
    maxDisruption: args.maxDisruption,
    survives: args.survives,
    strandedMail: args.strandedMail,
  };
}

function networkInputs({ members, standby }: SmtpStackArgs): Pick<ResourceGroupArgs, "networkMembers"> {
  if (members === undefined || standby === undefined || standby === "cold") return {};
  return {
    networkMembers: deriveFromReferences({ members, standby }, (given) => {
      const ids = networkMemberIds(given.members);
      return given.standby === "hot" && ids.length > 0 ? ids : undefined;
    }),
  };
}

/** Returns the extra inputs of the Postfix service for hot standby. They are absent or undefined for cold standby. */
export function hotStandbyInputs({ standby, ip }: SmtpStackArgs): {
  meta?: SystemdResourceArgs["meta"];
  addresses?: SystemdResourceArgs["addresses"];
} {
  if (standby === undefined || standby === "cold") return {};
  const whenHot = <Value>(value: pulumi.Input<Value>) =>
    pulumi.all([standby, value]).apply(([standbyKind, resolved]) => (standbyKind === "hot" ? resolved : undefined));
  return {
    meta: whenHot(hotStandbyMeta) as SystemdResourceArgs["meta"],
    addresses: whenHot(pulumi.output(ip).apply((address) => [address])) as SystemdResourceArgs["addresses"],
  };
}
