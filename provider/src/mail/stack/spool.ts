/**
 * Validates the `spool` input of an SmtpStack, and declares the resources that implement it: the mount and, with
 * `replicate`, the disk, DRBD's promotable clone, and their constraints.
 */
import * as pulumi from "@pulumi/pulumi";
import { postfixInstanceOfUnit } from "../model/instance";
import { defaultQueueDirectory } from "../spool/model/locate";
import { spoolNodeFiles } from "../spool/model/nodeFiles";
import { Primitive } from "../../resources/primitive/primitive";
import { SynchronizedFiles } from "../../resources/files/synchronizedFiles";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import { deriveFromId, type StackContext } from "./stackContext";
import type { RequiredServiceArgs, SpoolArgs } from "./stackArgs";
import { assertKnownFields } from "./inputChecks";
import { isOutputOrPromise } from "../../engine/sdk/secrets";
import { isProperties } from "../../engine/manifest/inputs";
import { defaultReplicationPort, drbdAgent, replicatedDevice } from "../../pacemaker/model/drbd/names";
import { Clone } from "../../resources/clone/clone";
import { ColocationConstraint, LocationConstraint, OrderConstraint } from "../../resources/constraints/constraints";
import { ReplicatedDisk } from "../../machines/replicatedDisk/replicatedDisk";
import { parseDuration } from "../../pacemaker/model/values";
import type { Timeouts, TimeoutsArgs } from "../../engine/sdk/args";
import { filesystemAgent, withoutTrailingSlash } from "../../pacemaker/model/mounts";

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

/**
 * Validates the `spool` input. Values that are Outputs or Promises are skipped; they are validated once they resolve.
 *
 * @throws RunError that names the invalid field.
 */
export function validateSpool(name: string, given: unknown, standby: unknown): void {
  if (!isProperties(given) || isOutputOrPromise(given))
    throw refusal(
      name,
      ` must be a plain object with "device" and "fstype" or with "replicate", or be left out. Its fields may be Outputs`,
    );
  assertKnownFields(name, "spool", given, spoolFields);
  const values = given as Record<string, unknown>;
  const isGiven = (field: string): boolean => values[field] !== undefined && !isOutputOrPromise(values[field]);
  const misplaced = (values.replicate === undefined ? ["nodes", "port"] : []).find(isGiven);
  if (misplaced !== undefined) throw refusal(name, `.${misplaced} is only for a spool with "replicate"`);
  const excess = (isGiven("replicate") ? ["device", "fstype"] : []).find(isGiven);
  if (excess !== undefined)
    throw refusal(name, `.${excess} cannot be set with "replicate", which makes its own device and file system`);
  const required = values.replicate === undefined ? ["device", "fstype"] : [];
  // The ReplicatedDisk validates the other fields.
  for (const field of ["device", "fstype", "replicate", "options", "directory"]) {
    const value = values[field];
    if (isOutputOrPromise(value) || (value === undefined && !required.includes(field))) continue;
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
  stack: StackContext,
  spool: SpoolArgs,
  required: readonly RequiredServiceArgs[],
): DeclaredSpool {
  const { name, args, parent, connection, ids } = stack;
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
  const replication = isReplicated ? declareReplication(stack, spool, mount) : undefined;
  const checked = [mount, ...(replication ? [replication.disk] : [])];
  const requiredUnits = required.map((entry) => entry.unit);
  const nodeFiles = pulumi
    .all([ids.spool, place])
    .apply(([id, { instance, directory }]) => spoolNodeFiles(id, instance, directory, requiredUnits));
  const files = new SynchronizedFiles(
    `${name}_spool_units`,
    {
      connection,
      resourceId: deriveFromId(ids.spool, (id) => `${id}_units`),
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

/**
 * Returns what the spool mounts. DRBD holds back writes while a lost node is fenced, and with "noatime" Postfix still
 * greets during that time.
 */
function replicatedMount({
  port = defaultReplicationPort,
  options = "noatime",
}: pulumi.Unwrap<SpoolArgs>): Record<"device" | "fstype" | "options", string> {
  return { device: replicatedDevice(port), fstype: "ext4", options };
}

/**
 * The constraints name the mount and not its group. They can therefore exist before the group starts, and outlast a
 * destroy that the group refuses.
 */
function declareReplication(
  { name, args: { adopt }, connection, ids, parent }: StackContext,
  { replicate, nodes, port }: SpoolArgs,
  mount: Primitive,
): { disk: ReplicatedDisk; constraints: pulumi.Resource[] } {
  const idWith = (suffix: string): pulumi.Input<string> => deriveFromId(ids.spool, (spool) => `${spool}${suffix}`);
  const named = (suffix: string) =>
    [`${name}_spool${suffix}`, { connection, adopt, resourceId: idWith(suffix) }] as const;
  // The disk depends on the Filesystem resource, whose checks can refuse the spool before any disk is formatted.
  const disk = new ReplicatedDisk(
    `${name}_spool_disk`,
    { connection, resourceId: idWith("_disk"), disk: replicate!, nodes, port },
    { parent, dependsOn: mount },
  );
  const [drbdName, drbdArgs] = named("_drbd");
  const drbd = new Primitive<string>(
    drbdName,
    {
      ...drbdArgs,
      agent: drbdAgent,
      options: {
        drbd_resource: idWith("_disk"),
        // By default, a node whose own disk is behind may be promoted while it can read from the other node.
        adjust_master_score: "0 0 1000 10000",
        unfence_if_all_uptodate: true,
      },
      operations: {
        monitor: [
          { role: "Promoted", interval: "15s", timeout: "60s" },
          { role: "Unpromoted", interval: "16s", timeout: "60s" },
        ],
      },
    },
    { parent, dependsOn: disk },
  );
  const [cloneName, cloneArgs] = named("_drbd-clone");
  const clone = new Clone(
    cloneName,
    { ...cloneArgs, resource: drbd, promotable: true, meta: { "clone-max": 2, notify: true } },
    { parent },
  );
  const [withName, withArgs] = named("-with-drbd");
  const [afterName, afterArgs] = named("-after-drbd");
  const constraints: pulumi.Resource[] = [
    new ColocationConstraint(
      withName,
      { ...withArgs, resource: mount, withResource: clone, withResourceRole: "Promoted" },
      { parent },
    ),
    new OrderConstraint(
      afterName,
      { ...afterArgs, first: clone, firstAction: "promote", then: mount, thenAction: "start" },
      { parent },
    ),
  ];
  if (nodes === undefined) return { disk, constraints };
  const [nodesName, nodesArgs] = named("_drbd-nodes");
  const rule = pulumi.output(nodes).apply((names) =>
    [names]
      .flat()
      .map((node) => `#uname ne ${node}`)
      .join(" and "),
  );
  const onlyOnNodes = new LocationConstraint(
    nodesName,
    { ...nodesArgs, resource: clone, rule, score: "-INFINITY", resourceDiscovery: "never" },
    { parent },
  );
  return { disk, constraints: [...constraints, onlyOnNodes] };
}

/** The timeouts that the agents Filesystem and IPaddr2 advise. */
const mountTimeouts = { start: "60s", stop: "60s", monitor: "40s" } as const;
export const addressTimeouts = { start: "20s", stop: "20s", monitor: "20s" } as const;

/**
 * Returns those of the given timeouts that exceed the usual ones, or undefined if none does. A short timeout is meant to
 * speed up Postfix, and would get a node fenced whose unmount takes a little longer.
 */
export function longerTimeouts(
  given: pulumi.Input<TimeoutsArgs | undefined>,
  usual: Required<Timeouts>,
): pulumi.Output<Timeouts | undefined> {
  return pulumi.output(given).apply((timeouts): Timeouts | undefined => {
    const longer = (["start", "stop", "monitor"] as const)
      .map((name) => [name, String(timeouts?.[name])] as const)
      .filter(([name, value]) => (parseDuration(value) ?? 0) > parseDuration(usual[name])!);
    return longer.length > 0 ? Object.fromEntries(longer) : undefined;
  });
}
