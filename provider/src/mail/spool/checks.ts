/** The checks for a Primitive with `spoolOf`, which mounts the queue of a Postfix. */
import type { Observation } from "../../pacemaker/cib/observation";
import { PacemakerError, refusedChange } from "../../common/errors";
import { asStrings } from "../../engine/lifecycle/schema";
import type { KnownProgram } from "../../engine/manifest/knownProgram";
import { isDrbdDevice } from "../../pacemaker/model/drbd/names";
import { isFalse, parsePlacement } from "../../pacemaker/model/placement";
import { findProperty } from "../../pacemaker/model/propertyNames";
import { postfixInstanceOfUnit, shortInstanceName } from "../model/instance";
import { readQueues } from "../queues/queues";
import { assertNodesCanShareSpool, assertSpoolIsEmpty } from "./inspect";
import type { StrandedMail } from "../queues/strandedMail";
import { findSpool } from "./model/locate";
import { instanceRunBy } from "../model/stacks";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { mountDirectoryOf } from "../../pacemaker/model/agent";

type Attributes = Parameters<typeof asStrings>[0];

export interface SpoolInputs {
  readonly resourceId: string;
  readonly agent: string;
  readonly options?: Attributes;
  readonly spoolOf?: string | undefined;
  readonly strandedMail?: StrandedMail | undefined;
}

/** Returns the Postfix instance and the directory of a spool, or undefined if the inputs declare no valid one. */
export function declaredSpool({
  agent,
  options,
  spoolOf = "",
}: SpoolInputs): { instance: string; directory: string } | undefined {
  const instance = postfixInstanceOfUnit(spoolOf);
  const directory = mountDirectoryOf({ agent, options: asStrings(options) });
  return instance === undefined || directory === undefined ? undefined : { instance, directory };
}

const fencingReason =
  "a node that stops answering may still write to the queue while the next one mounts it, which destroys the queue";

/** Returns the value that a checked resource of the program gives to `stonith-enabled`. */
function declaredFencing(program: KnownProgram): string | undefined {
  return program
    .checkedResources()
    .filter(({ type }) => type.name === "clusterProperties")
    .map(({ inputs }) => findProperty(asStrings(inputs.properties as Attributes), "stonith-enabled").value)
    .find((value) => value !== undefined);
}

/** Refuses a program that has a spool and switches fencing off. The error appears on whichever Pulumi checks last. */
export function findUnfencedSpool(program: KnownProgram): PacemakerError | undefined {
  const spool = program.checkedResources().find(({ inputs }) => inputs.spoolOf !== undefined);
  if (!spool || !isFalse(declaredFencing(program))) return undefined;
  return new PacemakerError(
    "validation",
    `${spool.inputs.resourceId}: a spool needs fencing, but the program sets stonith-enabled to false: ${fencingReason}. ` +
      `Set it to true, or remove the spool in a run of its own first.`,
  );
}

/**
 * Checks a new or changed spool against the cluster. Does nothing for other primitives.
 *
 * @param isPlanned whether the change is only planned, so that fencing counts as enabled if the program enables it
 * @throws PacemakerError (conflict) if the spool would be unsafe, or would hide or strand mail.
 */
export async function checkSpool(
  session: ClusterSession,
  observation: Observation,
  inputs: SpoolInputs,
  previous: SpoolInputs | undefined,
  isPlanned: boolean,
): Promise<void> {
  const wanted = declaredSpool(inputs);
  if (!wanted) return;
  const { cib } = observation;
  const { resourceId } = inputs;
  const fencing = findProperty(parsePlacement(cib.text).properties, "stonith-enabled");
  if (isFalse((isPlanned ? declaredFencing(session.program) : undefined) ?? fencing.value))
    throw refusedChange(
      `${resourceId}: a spool needs fencing, but the cluster has ${fencing.name}=false: ${fencingReason}. Declare a StonithDevice or the "watchdog" of the Cluster, and ` +
        `ClusterProperties with "stonith-enabled": true, and name those properties in "dependsOn" of the stack.`,
    );
  const cloned = [...cib.primitives.values()].find(
    (one) => one.parent && shortInstanceName(instanceRunBy(one) ?? "") === shortInstanceName(wanted.instance),
  );
  if (cloned)
    throw refusedChange(
      `${resourceId}: ${cloned.id} runs Postfix on every node, but only one node can have the spool. Set standby to "cold" in a run ` +
        `of its own, and add the spool afterwards.`,
    );
  const former = (previous && declaredSpool(previous)) ?? wanted;
  const current = findSpool(cib, former.directory);
  const keepsStorage =
    !current || (mountDirectoryOf(current) === wanted.directory && current.options.device === inputs.options?.device);
  const devices = [current?.options.device, inputs.options?.device];
  // DRBD is set up and taken down by other resources, which would do that while the mount restarts.
  if (current && devices[0] !== devices[1] && devices.some(isDrbdDevice))
    throw refusedChange(
      `${resourceId}: the spool cannot change from ${String(devices[0])} to ${String(devices[1])} in one run. Remove the spool in a run ` +
        `of its own, and add the new one afterwards.`,
    );
  if (!keepsStorage)
    assertSpoolIsEmpty(session, cib, resourceId, await readQueues(session, former.instance), inputs.strandedMail);
  await assertNodesCanShareSpool(session, observation, resourceId, wanted.instance, wanted.directory);
}
