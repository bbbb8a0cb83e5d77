/** Validates the `spool` input of an SmtpStack, and declares the resources that implement it. */
import * as pulumi from "@pulumi/pulumi";
import { postfixInstanceOfUnit } from "../../postfix/instance";
import { defaultQueueDirectory, filesystemAgent, withoutTrailingSlash } from "../../postfix/spool/locate";
import { spoolNodeFiles } from "../../postfix/spool/nodeFiles";
import type { ConnectionArgs } from "../connection";
import { Primitive } from "../primitive";
import { SynchronizedFiles } from "../synchronizedFiles";
import { withoutStackTrace } from "./errorWithoutStack";
import type { SmtpStackArgs } from "./smtpStack";

/** Storage that every node can mount, for Postfix's queue. */
export interface SpoolArgs {
  /**
   * What is mounted: an NFS export such as "198.51.100.5:/export/spool", or a shared block device that has a file
   * system. It is never formatted or erased.
   */
  device: pulumi.Input<string>;
  /** The type of the file system, such as "nfs4" or "ext4". */
  fstype: pulumi.Input<string>;
  /** The options of the mount, such as "hard,noatime". Default: none. */
  options?: pulumi.Input<string | undefined>;
  /**
   * Postfix's `queue_directory`, which the preview compares with that of each node. Default: /var/spool/postfix, and
   * /var/spool/postfix-NAME for a further instance.
   */
  directory?: pulumi.Input<string | undefined>;
}

export const spoolFields: readonly string[] = [
  "device",
  "fstype",
  "options",
  "directory",
] satisfies (keyof SpoolArgs)[];

const refusal = (name: string, problem: string): Error =>
  withoutStackTrace(new pulumi.RunError(`${name}: spool${problem}.`));

const isPending = (value: unknown): boolean => pulumi.Output.isInstance(value) || value instanceof Promise;

/**
 * Validates the `spool` input. Values that are Outputs or Promises are skipped; they are validated once they resolve.
 *
 * @throws RunError that names the invalid field.
 */
export function validateSpool(name: string, given: unknown, standby: unknown): void {
  if (typeof given !== "object" || given === null || Array.isArray(given) || isPending(given))
    throw refusal(
      name,
      ` must be a plain object with "device" and "fstype", or be left out. Its fields may be Outputs`,
    );
  const unknown = Object.keys(given).find((field) => !spoolFields.includes(field));
  if (unknown !== undefined) throw refusal(name, ` has no field ${unknown}. Its fields are ${spoolFields.join(", ")}`);
  for (const field of spoolFields) {
    const value = (given as Record<string, unknown>)[field];
    if (isPending(value) || (value === undefined && !["device", "fstype"].includes(field))) continue;
    if (typeof value !== "string" || value === "") throw refusal(name, `.${field} must be a text that is not empty`);
    // The directory becomes a part of unit files, in which other characters have a meaning.
    if (field === "directory" && !/^(\/\w[\w.@+-]*)+\/?$/.test(value))
      throw refusal(
        name,
        `.directory is ${JSON.stringify(value)}, but must be an absolute path of letters, digits and "_.@+-", such as "/var/spool/postfix"`,
      );
  }
  if (standby === "hot")
    throw refusal(
      name,
      ` cannot be used with standby "hot": Postfix then runs on every node, and only one of them may use a queue. Set standby to "cold", or remove spool`,
    );
}

/** What the spool takes from its SmtpStack, besides the stack's inputs. */
export interface SpooledStack {
  readonly connection: pulumi.Input<ConnectionArgs>;
  readonly ids: Readonly<Record<"spool" | "service" | "group", pulumi.Input<string>>>;
  readonly requiredUnits: readonly string[];
}

export interface DeclaredSpool {
  /** The first member of the group. Its checks can refuse the spool, so every other part of the stack depends on it. */
  readonly mount: Primitive;
  /** The files that the nodes need before a service starts on the spool. */
  readonly files: SynchronizedFiles;
}

export function declareSpool(
  name: string,
  spool: SpoolArgs,
  args: SmtpStackArgs,
  { connection, ids, requiredUnits }: SpooledStack,
  parent: pulumi.Resource,
): DeclaredSpool {
  const { adopt, rollback, maxDisruption, strandedMail, unit = "postfix" } = args;
  const place = resolvePlace(name, unit, spool.directory);
  const options = pulumi
    .all([pulumi.output(spool), args.standby, place, pulumi.output(args.postfix?.main).apply(declaredQueueDirectory)])
    .apply(([resolved, standby, { directory }, declared]) => {
      validateSpool(name, resolved, standby);
      if (declared.some((one) => one !== directory))
        throw refusal(
          name,
          ` is mounted at ${directory}, but postfix.main sets another queue_directory. Give spool.directory and queue_directory the same value`,
        );
      const { device, fstype, options: mountOptions } = resolved;
      return { device, directory, fstype, ...(mountOptions !== undefined && { options: mountOptions }) };
    });
  const mount = new Primitive<string>(
    `${name}_spool`,
    {
      ...{ connection, adopt, rollback, maxDisruption, strandedMail },
      resourceId: ids.spool,
      group: ids.group,
      agent: filesystemAgent,
      options,
      operations: { start: { timeout: "60s" }, stop: { timeout: "60s" }, monitor: { interval: "20s", timeout: "40s" } },
      spoolOf: unit,
    },
    { parent },
  );
  const nodeFiles = pulumi
    .all([ids.spool, place])
    .apply(([id, { instance, directory }]) => spoolNodeFiles(id, instance, directory, requiredUnits));
  const files = new SynchronizedFiles(
    `${name}_spool_units`,
    {
      connection,
      resourceId: typeof ids.spool === "string" ? `${ids.spool}_units` : pulumi.interpolate`${ids.spool}_units`,
      files: nodeFiles.files,
      folders: nodeFiles.folders,
      activate: ["/usr/bin/systemctl", "daemon-reload"],
      service: ids.service,
      removeOnDelete: true,
    },
    { parent, dependsOn: mount },
  );
  return { mount, files };
}

/** Returns the stack's Postfix instance and the directory of its queue. The Output fails if the unit is not Postfix's. */
function resolvePlace(
  name: string,
  unit: pulumi.Input<string>,
  directory: SpoolArgs["directory"],
): pulumi.Output<{ instance: string; directory: string }> {
  return pulumi.all([unit, directory]).apply(([unitName, given]) => {
    const instance = postfixInstanceOfUnit(unitName);
    if (instance === undefined)
      throw refusal(
        name,
        ` needs a unit of Postfix, such as "postfix" or "postfix@mx", but unit is ${JSON.stringify(unitName)}. Correct unit, or remove spool`,
      );
    return { instance, directory: withoutTrailingSlash(String(given ?? defaultQueueDirectory(instance))) };
  });
}

/** Returns each value that the declared parameters of main.cf give to `queue_directory` on some node. */
function declaredQueueDirectory(main: Readonly<Record<string, unknown>> | undefined): string[] {
  const value = main?.queue_directory;
  if (value === undefined) return [];
  const { perNode } = (value ?? {}) as { perNode?: Record<string, unknown> };
  return (perNode ? Object.values(perNode) : [value]).map((one) =>
    withoutTrailingSlash(String(one ?? "/var/spool/postfix")),
  );
}
