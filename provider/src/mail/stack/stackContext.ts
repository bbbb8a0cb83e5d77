/** What all parts of an SmtpStack share: its inputs, and the ids and ports with their defaults. */
import * as pulumi from "@pulumi/pulumi";
import { connectionInput, type ConnectionArgs } from "../../engine/sdk/connection";
import type { HealthCheckArgs, SmtpStackArgs } from "./stackArgs";

export const smtpPort = 25;

/** The features that are on by default, as far as the stack has them. Its parts ask these, and not the inputs. */
export interface Features {
  readonly healthCheck: HealthCheckArgs | undefined;
  readonly hasDrain: boolean;
}

export interface StackContext extends Features {
  /** The Pulumi name of the stack. */
  readonly name: string;
  readonly args: SmtpStackArgs;
  /** The component itself. */
  readonly parent: pulumi.Resource;
  readonly connection: pulumi.Input<ConnectionArgs>;
  /** The ids in the cluster. */
  readonly ids: Readonly<Record<"ip" | "service" | "group" | "check" | "spool", pulumi.Input<string>>>;
  /** Returns the default id of a part. */
  readonly prefixedId: (suffix: string) => pulumi.Input<string>;
  readonly listeningPorts: pulumi.Input<number[]>;
}

export function stackContext(
  name: string,
  args: SmtpStackArgs,
  features: Features,
  parent: pulumi.Resource,
): StackContext {
  const connection = connectionInput(args.connection, name);
  const prefix = withFallback(args.idPrefix, name);
  const prefixedId = (suffix: string): pulumi.Input<string> =>
    typeof prefix === "string" ? `${prefix}${suffix}` : pulumi.interpolate`${prefix}${suffix}`;
  const ids = {
    ip: withFallback(args.ids?.ip, prefixedId("_ip")),
    service: withFallback(args.ids?.service, prefixedId("_service")),
    group: withFallback(args.ids?.group, prefixedId("-stack")),
    check: withFallback(args.ids?.check, prefixedId("_check")),
    spool: withFallback(args.ids?.spool, prefixedId("_spool")),
  };
  return {
    ...features,
    name,
    args,
    parent,
    connection,
    ids,
    prefixedId,
    listeningPorts: portsOrDefault(args.listeningPorts),
  };
}

/**
 * Returns `value`, or `fallback` if it is or resolves to undefined. A plain string stays a plain string, so that the
 * program's other resources can see it without waiting for an Output.
 */
export function withFallback<Fallback extends string | undefined>(
  value: pulumi.Input<string | undefined>,
  fallback: pulumi.Input<Fallback>,
): pulumi.Input<string | Fallback> {
  if (value === undefined) return fallback;
  if (typeof value === "string") return value;
  return pulumi
    .all([value, fallback])
    .apply(([resolved, resolvedFallback]) => resolved ?? resolvedFallback) as pulumi.Output<string | Fallback>;
}

/** Returns `listeningPorts`, or port 25 if it is not set. */
function portsOrDefault(listeningPorts: SmtpStackArgs["listeningPorts"]): pulumi.Input<number[]> {
  if (listeningPorts === undefined) return [smtpPort];
  return pulumi.output(listeningPorts).apply((ports) => ports ?? [smtpPort]);
}
