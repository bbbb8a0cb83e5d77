/** Validates the `spool` input of an SmtpStack, and declares the resources that implement it. */
import * as pulumi from "@pulumi/pulumi";
import { postfixInstanceOfUnit } from "../model/instance";
import { defaultQueueDirectory } from "../spool/model/locate";
import { spoolNodeFiles } from "../spool/model/nodeFiles";
import { Primitive } from "../../resources/primitive/primitive";
import { SynchronizedFiles } from "../../resources/files/synchronizedFiles";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import { longerTimeouts, mountTimeouts } from "./longerTimeouts";
import { declareReplication, replicatedMount } from "./replicatedSpool";
import type { StackContext } from "./stackContext";
import type { RequiredServiceArgs, SpoolArgs } from "./stackArgs";
import { filesystemAgent, withoutTrailingSlash } from "../../pacemaker/model/agent";

export const spoolFields: readonly string[] = [
  "device",
  "fstype",
  "replicate",
  "nodes",
  "port",
  "options",
  "directory",
] satisfies (keyof SpoolArgs)[];

const refusal = (name: string, problem: string): Error => inputError(`${name}: spool${problem}.`);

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
      ` must be a plain object with "device" and "fstype" or with "replicate", or be left out. Its fields may be Outputs`,
    );
  const unknown = Object.keys(given).find((field) => !spoolFields.includes(field));
  if (unknown !== undefined) throw refusal(name, ` has no field ${unknown}. Its fields are ${spoolFields.join(", ")}`);
  const values = given as Record<string, unknown>;
  const isGiven = (field: string): boolean => values[field] !== undefined && !isPending(values[field]);
  const misplaced = (values.replicate === undefined ? ["nodes", "port"] : []).find(isGiven);
  if (misplaced !== undefined) throw refusal(name, `.${misplaced} is only for a spool with "replicate"`);
  const excess = (isGiven("replicate") ? ["device", "fstype"] : []).find(isGiven);
  if (excess !== undefined)
    throw refusal(name, `.${excess} cannot be set with "replicate", which makes its own device and file system`);
  const required = values.replicate === undefined ? ["device", "fstype"] : [];
  // The ReplicatedDisk validates the other fields.
  for (const field of ["device", "fstype", "replicate", "options", "directory"]) {
    const value = values[field];
    if (isPending(value) || (value === undefined && !required.includes(field))) continue;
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

export interface DeclaredSpool {
  /** The first member of the group. */
  readonly mount: Primitive;
  /** The resources whose checks can refuse the spool. Every other part of the stack depends on them. */
  readonly checked: pulumi.Resource[];
  /** The constraints that tie the mount to a replicated disk. They must exist for as long as the group does. */
  readonly constraints: pulumi.Resource[];
  /** The files that the nodes need before a service starts on the spool. */
  readonly files: SynchronizedFiles;
}

export function declareSpool(
  { name, args, parent, connection, ids }: StackContext,
  spool: SpoolArgs,
  required: readonly RequiredServiceArgs[],
): DeclaredSpool {
  const { adopt, rollback, maxDisruption, strandedMail, unit = "postfix" } = args;
  const place = resolvePlace(name, unit, spool.directory);
  const isReplicated = spool.replicate !== undefined && spool.device === undefined;
  const options = pulumi
    .all([pulumi.output(spool), args.standby, place, pulumi.output(args.postfix?.main).apply(declaredQueueDirectory)])
    .apply(([resolved, standby, { directory }, declared]) => {
      validateSpool(name, resolved, standby);
      if (declared.some((one) => one !== directory))
        throw refusal(
          name,
          ` is mounted at ${directory}, but postfix.main sets another queue_directory. Give spool.directory and queue_directory the same value`,
        );
      const hasNodes = (one: { nodes?: unknown }): boolean => one.nodes !== undefined;
      if (
        isReplicated !== (resolved.replicate !== undefined) ||
        (isReplicated && hasNodes(spool) !== hasNodes(resolved))
      )
        throw refusal(
          name,
          `: whether "replicate" and "nodes" are set decides which resources the stack has, so it must not depend on an Output`,
        );
      const { device, fstype, options: mountOptions } = isReplicated ? replicatedMount(resolved) : resolved;
      return {
        device: device!,
        directory,
        fstype: fstype!,
        ...(mountOptions !== undefined && { options: mountOptions }),
      };
    });
  const mount = new Primitive<string>(
    `${name}_spool`,
    {
      connection,
      adopt,
      rollback,
      maxDisruption,
      strandedMail,
      resourceId: ids.spool,
      group: ids.group,
      agent: filesystemAgent,
      options,
      operations: longerTimeouts(args.timeouts, mountTimeouts).apply((longer) => {
        const { start, stop, monitor } = { ...mountTimeouts, ...longer };
        return { start: { timeout: start }, stop: { timeout: stop }, monitor: { interval: "20s", timeout: monitor } };
      }),
      spoolOf: unit,
    },
    { parent },
  );
  const replication = isReplicated
    ? declareReplication(name, spool, { connection, adopt, id: ids.spool, mount }, parent)
    : undefined;
  const checked = [mount, ...(replication ? [replication.disk] : [])];
  const requiredUnits = required.map((entry) => entry.unit);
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
    { parent, dependsOn: checked },
  );
  return { mount, checked, constraints: replication?.constraints ?? [], files };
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
