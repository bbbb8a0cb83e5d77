/** Compares what Pacemaker and systemd say about the resources of one node. */
import { hasOperationInProgress, type ClusterStatus, type FailureStatus, type ResourceStatus } from "./status";
import { unitOfAgent } from "./managers";

export interface UnitRun {
  /** systemd's `ActiveState`, such as "active", "reloading" or "failed". */
  readonly state: string;
  /** Changes with every start of the unit. */
  readonly invocation: string;
  /** How often `Restart=` has started the unit again. A requested start or restart sets it to 0. */
  readonly restarts: number;
}

/** The resources of a node at one moment. The status was read before the units. */
export interface ServiceSample {
  readonly node: string;
  readonly status: ClusterStatus;
  /** By the full name of the unit. */
  readonly units: ReadonlyMap<string, UnitRun>;
  /** The node's own clock, in seconds since the epoch. */
  readonly time: string;
}

/** A resource that has stopped working on a node. */
export interface BrokenService {
  readonly id: string;
  readonly unit: string | undefined;
  /** Completes a sentence that begins with the id. */
  readonly problem: string;
}

export function showUnitRunsCommand(units: readonly string[]): string[] {
  return ["systemctl", "show", "--property=ActiveState,InvocationID,NRestarts", "--", ...units];
}

/** Parses the output of `showUnitRunsCommand`, which has one paragraph for each unit, in the order of the arguments. */
export function parseUnitRuns(units: readonly string[], output: string): Map<string, UnitRun> {
  const paragraphs = output.trim().split("\n\n");
  return new Map(
    units.map((unit, index) => {
      const value = (name: string): string =>
        new RegExp(`^${name}=(.*)$`, "m").exec(paragraphs[index] ?? "")?.[1] ?? "";
      return [
        unit,
        { state: value("ActiveState"), invocation: value("InvocationID"), restarts: Number(value("NRestarts")) },
      ];
    }),
  );
}

/** Returns the resource's instance on the node, if Pacemaker counts it as running and is not acting on it. */
export function runningInstance(status: ClusterStatus, id: string, node: string): ResourceStatus | undefined {
  const resource = status.resources.get(id);
  return (resource?.instances ?? (resource ? [resource] : [])).find(
    (instance) => instance.nodes.includes(node) && !instance.failed && !hasOperationInProgress(instance),
  );
}

/** Returns the full name of the unit that a resource runs, if it runs one. */
export function unitOfResource({ status }: ServiceSample, id: string): string | undefined {
  return unitOfAgent(status.resources.get(id)?.agent ?? "");
}

const unitRunOf = (sample: ServiceSample, id: string): UnitRun | undefined =>
  sample.units.get(unitOfResource(sample, id) ?? "");

/** Returns the state of a resource's unit, if Pacemaker expects that unit to run on the node. */
export function expectedUnitRun(sample: ServiceSample, id: string): UnitRun | undefined {
  return runningInstance(sample.status, id, sample.node) && unitRunOf(sample, id);
}

/** Whether the resource's unit has ended although Pacemaker counts it as running. */
export function hasEndedUnnoticed(sample: ServiceSample, id: string): boolean {
  return ["failed", "inactive"].includes(expectedUnitRun(sample, id)?.state ?? "");
}

/** Returns the resources that run on the node according to both Pacemaker and systemd, except fencing devices. */
export function findRunningServices(sample: ServiceSample): string[] {
  return [...sample.status.resources.values()]
    .filter(({ id, agent }) => !agent.startsWith("stonith:") && runningInstance(sample.status, id, sample.node))
    .map(({ id }) => id)
    .filter((id) => !hasEndedUnnoticed(sample, id));
}

/** Returns the failures that Pacemaker has recorded on the node between two samples. */
export function findNewFailures(before: ServiceSample, now: ServiceSample): FailureStatus[] {
  const keyOf = ({ operationKey, node, lastChange }: FailureStatus): string => `${operationKey} ${node} ${lastChange}`;
  const known = new Set(before.status.failures.map(keyOf));
  return now.status.failures.filter((failure) => failure.node === now.node && !known.has(keyOf(failure)));
}

/**
 * Returns the resources that ran in `before` and have failed since. A resource that Pacemaker stops or moves without a
 * failure is not broken: another part of the same update may have asked for that.
 *
 * @param previous the sample before `now`. An ended unit counts only if both have it, because Pacemaker may begin a
 *   stop between the two queries of one sample.
 */
export function findBrokenServices(
  before: ServiceSample,
  previous: ServiceSample,
  now: ServiceSample,
): BrokenService[] {
  const failures = findNewFailures(before, now);
  return findRunningServices(before).flatMap((id): BrokenService | [] => {
    const unit = unitOfResource(before, id);
    const failure = failures.find(({ resource }) => resource === id);
    if (failure) return { id, unit, problem: `has failed (${failure.task}: ${failure.exitStatus})` };
    if (hasEndedUnnoticed(previous, id) && hasEndedUnnoticed(now, id)) return { id, unit, problem: "has ended" };
    const restarts = expectedUnitRun(now, id)?.restarts ?? 0;
    const wasRestarted = restarts > 0 && restarts !== unitRunOf(previous, id)?.restarts;
    return wasRestarted ? { id, unit, problem: "has ended, and systemd has started it again" } : [];
  });
}
