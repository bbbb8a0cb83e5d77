import { isDisabled } from "../model/staging";
import { isFencing, type Cib } from "../model/cib";
import { indexByResource } from "../model/lookup";
import { isTrue, parsePlacement } from "../model/placement";
import { findProperty } from "../model/propertyNames";
import type {
  ClusterStatus,
  FailureStatus,
  ResourceStatus,
} from "../model/status";
import {
  declaredAs,
  isInPassingStandby,
  pcsFor,
  unstandby,
  type Configured,
  type Evidence,
} from "./causes/evidence";
import { reasonsNotStarted } from "./causes/notStarted";
import { unmanagedBy } from "./causes/settings";

/** Why resources are not started, as far as configuration and status tell: sentences, each with the next step. */
export interface Findings {
  /** How each of them is. */
  readonly states: readonly string[];
  /** Who has the cluster leave them alone. */
  readonly held: readonly string[];
  /** What keeps the cluster from running anything. */
  readonly cluster: readonly string[];
  /** Nodes that run nothing: offline or in standby. */
  readonly absent: readonly string[];
  /** What of the configuration, or of what was before, forbids it. */
  readonly reasons: readonly string[];
  readonly failures: readonly string[];
}

/** @param evidence what Pacemaker computed; where it could not be read, only what the status itself tells is said */
export function findingsOf(
  status: ClusterStatus,
  cib: Cib,
  resources: readonly string[],
  evidence?: Evidence,
): Findings {
  return {
    states: resources.map((id) => describe(status, id)),
    held: held(status, cib, resources, evidence),
    cluster: clusterWide(status, cib),
    absent: absentNodes(status, evidence),
    reasons: evidence
      ? reasonsNotStarted(evidence, resources)
      : [
          ...bans(cib, resources),
          ...resources.flatMap((id) => disabled(cib, id)),
        ],
    failures: resources.flatMap((id) => failuresOf(status, cib, id)),
  };
}

/** The same, one sentence a line. */
export function explainNotStarted(
  ...asked: Parameters<typeof findingsOf>
): string {
  const found = findingsOf(...asked);
  return [
    ...[found.states, found.held, found.cluster],
    ...[found.absent, found.reasons, found.failures],
  ]
    .flat()
    .map((line) => `- ${line}`)
    .join("\n");
}

/** How an operator keeps Pacemaker from starting and stopping resources, where one does. */
export interface Held {
  readonly why: string;
  /** The command that ends it. */
  readonly wayOut: string;
}

/** The maintenance of the cluster, or of nodes on which these resources run. */
export function inMaintenance(
  status: ClusterStatus,
  resources: readonly string[],
): Held | undefined {
  if (status.maintenance)
    return {
      why: "the cluster is in maintenance mode",
      wayOut: "pcs property set maintenance-mode=false",
    };
  const unmanaged = unmanagedAmong(status, resources);
  const nodes = status.nodes
    .filter(
      ({ name, maintenance }) =>
        maintenance && unmanaged.some((found) => found.nodes.includes(name)),
    )
    .map(({ name }) => name);
  return nodes.length > 0 ? nodesInMaintenance(nodes) : undefined;
}

/** A resource that is blocked after a failure is unmanaged too, but not by an operator's decision. */
export function unmanagedAmong(
  status: ClusterStatus,
  resources: readonly string[],
): ResourceStatus[] {
  return resources.flatMap((id) => {
    const found = status.resources.get(id);
    return found && !found.managed && !found.blocked ? [found] : [];
  });
}

/** Of maintenance of the cluster, of a node, and of single resources, each implies the next. */
export function heldByOperator(
  status: ClusterStatus,
  cib: Cib,
  resources: readonly string[],
  known?: Configured,
): Held | undefined {
  const maintenance = inMaintenance(status, resources);
  if (maintenance) return maintenance;
  const unmanaged = unmanagedAmong(status, resources);
  if (unmanaged.length === 0) return undefined;
  const evidence = known ?? {
    placement: parsePlacement(cib.text),
    now: Date.now(),
  };
  // Of a bundle's containers, pcs knows the bundle alone.
  const ids = [
    ...new Set(unmanaged.map(({ id }) => declaredAs(evidence.placement, id))),
  ];
  // What is said elsewhere than in the resource or what holds it, "pcs resource manage" does not end.
  const [elsewhere] = ids.flatMap((id) => unmanagedBy(evidence, id) ?? []);
  return elsewhere
    ? {
        why: `${ids.join(", ")} is unmanaged by ${elsewhere.holder}`,
        wayOut: elsewhere.wayOut,
      }
    : {
        why: `${ids.join(", ")} is unmanaged`,
        wayOut: managing(evidence, ids),
      };
}

export function nodesInMaintenance(nodes: readonly string[]): Held {
  return {
    why: `${nodes.join(", ")} is in maintenance`,
    wayOut: `pcs node unmaintenance ${nodes.join(" ")}`,
  };
}

/** Where one of them is a fencing device, "pcs resource manage" does nothing for all of them. */
function managing({ placement }: Configured, ids: readonly string[]): string {
  const isDevice = (id: string): boolean =>
    pcsFor(placement, id) === "pcs stonith";
  const others = ids.filter((id) => !isDevice(id));
  return [
    ...(others.length > 0 ? [`pcs resource manage ${others.join(" ")}`] : []),
    ...ids.filter(isDevice).map((id) => `pcs stonith meta ${id} is-managed=`),
  ].join(" && ");
}

/** The command that enables what an operator has disabled. */
export function enabling(cib: Cib, id: string): string {
  const isDevice = isFencing(cib.primitives.get(id));
  return `pcs ${isDevice ? "stonith" : "resource"} enable ${id}`;
}

function held(
  status: ClusterStatus,
  cib: Cib,
  resources: readonly string[],
  known?: Configured,
): string[] {
  const found = heldByOperator(status, cib, resources, known);
  if (!found) return [];
  const line = `${found.why}: "${found.wayOut}" ends it`;
  if (status.maintenance) return [line];
  // The maintenance of a node says nothing of what is unmanaged on another one.
  const kept = status.nodes.flatMap(({ name, maintenance }) =>
    maintenance ? [name] : [],
  );
  const others = resources.filter(
    (id) =>
      !status.resources.get(id)?.nodes.some((node) => kept.includes(node)),
  );
  return others.length === resources.length
    ? [line]
    : [...new Set([line, ...held(status, cib, others, known)])];
}

/** Why resources are not stopped. */
export function explainNotStopped(
  status: ClusterStatus,
  cib: Cib,
  resources: readonly string[],
): string {
  return resources
    .flatMap((id) => [describe(status, id), ...failuresOf(status, cib, id)])
    .concat(held(status, cib, resources))
    .map((line) => `- ${line}`)
    .join("\n");
}

function describe(status: ClusterStatus, id: string): string {
  const found = status.resources.get(id);
  if (!found) return `${id} is unknown to the cluster's status`;
  const where =
    found.nodes.length > 0 ? ` on ${found.nodes.join(" and ")}` : "";
  const marks = [
    ...(found.failed ? ["failed"] : []),
    ...(found.blocked ? ["blocked"] : []),
    ...(found.managed ? [] : ["unmanaged"]),
    ...(found.orphaned ? ["no longer in the configuration"] : []),
  ];
  return `${id} is ${found.role}${where}${marks.length > 0 ? ` (${marks.join(", ")})` : ""}`;
}

/** What a partition without quorum does, by its policy, where that is not to stop all. */
const withoutQuorum: Readonly<Record<string, string>> = {
  freeze: "starts nothing that ran on the others",
  demote: "runs nothing but instances that are not promoted",
};

/** Of two nodes, one that is alone lacks quorum only until it has seen the other one since its start (wait_for_all). */
function awaitedNode({ quorate, nodes }: ClusterStatus): string | undefined {
  const members = nodes.filter(({ isRemote }) => !isRemote);
  const away = members.filter(({ online }) => !online);
  return !quorate && members.length === 2 && away.length === 1
    ? away[0]!.name
    : undefined;
}

function fencingSetup(cib: Cib): {
  properties: Readonly<Record<string, string>>;
  fences: boolean;
} {
  return {
    properties: parsePlacement(cib.text).properties,
    fences: [...cib.primitives.values()].some(isFencing),
  };
}

function clusterWide(status: ClusterStatus, cib: Cib): string[] {
  const { properties, fences } = cib.memo(fencingSetup, cib);
  const { "have-watchdog": watchdog } = properties;
  const awaited = awaitedNode(status);
  return [
    ...(status.quorate || status.quorumPolicy === "ignore"
      ? []
      : [
          `the nodes that are left have no quorum, and without it the cluster ` +
            `${withoutQuorum[status.quorumPolicy ?? ""] ?? "runs nothing"} (no-quorum-policy is ` +
            `${status.quorumPolicy ?? "stop"})` +
            (awaited === undefined
              ? ""
              : `. Two nodes that start wait for each other: start ${awaited}; or, where it is surely off, ` +
                `"pcs quorum unblock" on the other one goes on without it`),
        ]),
    ...(status.fencing && !fences && !isTrue(watchdog)
      ? [
          `${findProperty(properties, "stonith-enabled").name} is true and there is no fencing device, so Pacemaker starts nothing: define a fencing device ` +
            `("pcs stonith create")`,
        ]
      : []),
    ...(status.stopAll
      ? [`stop-all-resources is set: "pcs property unset stop-all-resources"`]
      : []),
  ];
}

function absentNodes(
  status: ClusterStatus,
  evidence: Evidence | undefined,
): string[] {
  const offline = status.nodes.filter((node) => !node.online);
  const idle = status.nodes.filter(
    // One that has not joined is in standby to Pacemaker alone.
    (node) => node.online && node.standby && !node.pending,
  );
  const standby = idle
    .filter((node) => !node.isStandbyOnFail)
    .map(({ name }) => name);
  const passing = standby.filter(
    (name) => evidence !== undefined && isInPassingStandby(evidence, name),
  );
  const lasting = standby.filter((name) => !passing.includes(name));
  const failed = idle
    .filter((node) => node.isStandbyOnFail)
    .map(({ name }) => name);
  return [
    ...(offline.length > 0
      ? [`offline: ${offline.map((node) => node.name).join(", ")}`]
      : []),
    ...(lasting.length > 0
      ? [
          `in standby: ${lasting.join(", ")} ("pcs node unstandby ${lasting.join(" ")}")`,
        ]
      : []),
    ...passing.map(
      (name) =>
        `in standby until its next start: ${name} ("${unstandby(evidence!, name)}")`,
    ),
    // Where there is evidence, the reasons name these nodes.
    ...(failed.length > 0 && evidence === undefined
      ? [
          `in standby after a failure (on-fail=standby): ${failed.join(", ")} ("pcs resource cleanup")`,
        ]
      : []),
  ];
}

/** The location constraints that keep a resource, or its group, away from a node for good. */
function bans(cib: Cib, resources: readonly string[]): string[] {
  const concerned = new Set(
    resources.flatMap((id) => [id, cib.primitives.get(id)?.group ?? id]),
  );
  return cib.references.flatMap(({ id, resources: named, bannedFrom }) =>
    bannedFrom === undefined
      ? []
      : named
          .filter((one) => concerned.has(one))
          .map(
            (one) =>
              `${one} is banned from ${bannedFrom} by the constraint ${id}; left so. "pcs constraint delete ${id}" ends it`,
          ),
  );
}

function disabled(cib: Cib, id: string): string[] {
  const primitive = cib.primitives.get(id);
  const group = primitive?.group ? cib.groups.get(primitive.group) : undefined;
  return [primitive, group].flatMap((found) =>
    found && isDisabled(found)
      ? [
          `${found.id} is disabled by an operator (target-role=${found.meta["target-role"]}); left so. ` +
            `"${enabling(cib, found.id)}" ends it`,
        ]
      : [],
  );
}

export function failuresOf(
  status: ClusterStatus,
  cib: Cib,
  id: string,
): string[] {
  const failures = cib.memo(indexByResource<FailureStatus>, status.failures);
  return failures([id]).map((failure) => describeFailure(failure, cib));
}

/** `smtp_service failed to start on node-02: not running (its own words), exit code 7; see ...`. */
export function describeFailure(failure: FailureStatus, cib: Cib): string {
  const { resource, task, node } = failure;
  const reason = failure.exitReason === "" ? "" : ` ("${failure.exitReason}")`;
  const status =
    // What went well but for its result: "complete" in Pacemaker 2.1, "Done" in 3.0.
    /^(|complete|done)$/i.test(failure.status) ? "" : `, ${failure.status}`;
  const agent = cib.primitives.get(resource)?.agent ?? "";
  const log = agent.startsWith("systemd:")
    ? `"journalctl -u ${agent.slice("systemd:".length)}" on ${node}`
    : `the cluster's log on ${node}`;
  return (
    `${resource} failed to ${task} on ${node}: ${failure.exitStatus}${reason}, exit code ${failure.exitCode}${status}; ` +
    `see ${log}`
  );
}
