/** Finds the target of a drill in the CIB: the address, its service and health check, and the node that runs them. */
import type { Observation, ClusterReader } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import type { HangDetectionSettings } from "./report";
import type { Primitive } from "../../pacemaker/model/cib";
import { parseDuration } from "../../pacemaker/model/values";
import { healthCheckDefaults, healthCheckOf } from "../../pacemaker/model/healthCheck";
import { isFalse } from "../../pacemaker/model/placement";
import { findHotStandby } from "../../pacemaker/model/hotStandby";
import { findOperation } from "../../pacemaker/plan/operations";
import { postfixInstanceOfUnit } from "../../mail/model/instance";
import { findMonitor } from "../../pacemaker/plan/monitors";
import { observeAnySide } from "../../inspect/diagnosis/observeAnySide";
import { findSystemdUnitName } from "../../pacemaker/model/unit";

export interface DrillTarget {
  /** The id of the group, or of the address resource if it is in no group. */
  readonly id: string;
  /** The ids of the group's members, or only the address resource if it is in no group. */
  readonly members: readonly string[];
  readonly addressId: string;
  readonly ip: string;
  /** The id of the systemd resource that serves the address, if there is one. */
  readonly service?: string;
  readonly unit?: string;
  /** The Postfix instance, if the service is Postfix. */
  readonly instance?: string;
  readonly monitorIntervalMs?: number;
  readonly stopTimeoutMs?: number | undefined;
  readonly healthCheck?: HealthCheck | undefined;
  /** Set if the cluster has a gate, so that the other nodes may serve without quorum. */
  readonly hasGate?: true;
  /** The node that runs the target before the drill. */
  readonly node: string;
}

interface HealthCheck {
  readonly id: string;
  /** Whether the health check is started on the active node and has an enabled monitor. */
  readonly isRunning: boolean;
  readonly settings: HangDetectionSettings;
}

const isAddressResource = (primitive: Primitive | undefined): boolean =>
  primitive?.agent === "ocf:heartbeat:IPaddr2" && primitive.options.ip !== undefined;

/**
 * Finds the group or address resource with the given id. Without an id, it selects the cluster's only candidate: a
 * group with an address, or an address outside any group.
 *
 * @throws PacemakerError (conflict) if there is no such target, or its members are not all started on one node.
 */
export async function findDrillTarget(
  session: ClusterReader,
  id: string | undefined,
  hasGate = false,
): Promise<{ target: DrillTarget; observation: Observation }> {
  const observation = await observeAnySide(session, hasGate);
  const { cib, status } = observation;
  const groups = [...cib.groups.values()].filter(({ members }) =>
    members.some((member) => isAddressResource(cib.primitives.get(member))),
  );
  const candidates = [
    ...groups.map((group) => group.id),
    ...[...cib.primitives.values()]
      .filter((primitive) => primitive.group === undefined && isAddressResource(primitive))
      .map((primitive) => primitive.id),
  ];
  const targetId = id ?? (candidates.length === 1 ? candidates[0] : undefined);
  const members = cib.groups.get(targetId ?? "")?.members ?? [targetId ?? ""];
  const addressId = members.find((memberId) => isAddressResource(cib.primitives.get(memberId)));
  if (targetId === undefined || addressId === undefined)
    throw new PacemakerError(
      "conflict",
      `${id ?? "the drill"}: use --group to select an IP address resource, or a group that contains one. The cluster has these: ` +
        `${candidates.join(", ") || "none"}. Nothing was done.`,
    );
  const nodes = new Set(
    members.map((memberId) => {
      const resource = status.resources.get(memberId);
      return resource?.role === "Started" ? resource.nodes.join(" and ") : "nowhere";
    }),
  );
  const [node = ""] = nodes;
  if (nodes.size !== 1 || !status.nodes.some(({ name }) => name === node))
    throw new PacemakerError(
      "conflict",
      `${targetId}: ${members.join(", ")} must run on the same node, but their locations are ${[...nodes].join(", ")}. Fix that first ("pcs ` +
        `status" shows what is wrong). Nothing was done.`,
    );
  const services = members.filter((memberId) => findSystemdUnitName(cib, memberId) !== undefined);
  const service =
    // Prefer Postfix to the group's last service, which may be a milter.
    services.find((serviceId) => postfixInstanceOfUnit(findSystemdUnitName(cib, serviceId)!) !== undefined) ??
    services.at(-1) ??
    findHotStandbyService(observation, members, node);
  return {
    observation,
    target: {
      id: targetId,
      members,
      addressId,
      node,
      ip: cib.primitives.get(addressId)!.options.ip!,
      ...(hasGate && { hasGate }),
      ...(service === undefined ? {} : readServiceDetails(observation, service, node)),
    },
  };
}

/**
 * Returns the Postfix resource that serves an address with no other group members. In hot standby, Postfix runs in a
 * clone instead of in the address's group.
 */
function findHotStandbyService(
  { cib, status }: Observation,
  members: readonly string[],
  node: string,
): string | undefined {
  const [address = "", ...others] = members;
  if (others.length > 0) return undefined;
  const postfixIds = [...cib.primitives.keys()].filter(
    (id) =>
      postfixInstanceOfUnit(findSystemdUnitName(cib, id) ?? "") !== undefined &&
      (status.resources.get(id)?.nodes ?? []).includes(node),
  );
  // The node may also run another instance for another address, so prefer the one that this address follows.
  const followedId = postfixIds.find((id) => findHotStandby(cib, id)?.addresses.includes(address));
  return followedId ?? (postfixIds.length === 1 ? postfixIds[0] : undefined);
}

/** Returns the fields of a drill's target that describe its systemd service. */
function readServiceDetails(observation: Observation, service: string, node: string): Partial<DrillTarget> {
  const { cib } = observation;
  const unit = findSystemdUnitName(cib, service)!;
  const instance = postfixInstanceOfUnit(unit);
  const primitive = cib.primitives.get(service)!;
  const monitorIntervalMs = monitorIntervalOf(primitive);
  const stopTimeout = findOperation(primitive, "stop")?.attributes.timeout;
  const healthCheck = readHealthCheck(observation, service, node);
  return {
    service,
    unit,
    healthCheck,
    stopTimeoutMs: parseDuration(stopTimeout ?? ""),
    ...(instance === undefined ? {} : { instance }),
    ...(monitorIntervalMs === undefined ? {} : { monitorIntervalMs }),
  };
}

/** Returns the monitor interval in milliseconds, or undefined if the primitive has no enabled monitor. */
function monitorIntervalOf(primitive: Primitive): number | undefined {
  const monitor = findMonitor(primitive);
  return monitor && !isFalse(monitor.attributes.enabled) ? parseDuration(monitor.interval) : undefined;
}

/**
 * Returns the settings of a service's health check and whether it runs on `node`, or undefined if the service has none.
 */
function readHealthCheck({ cib, status }: Observation, service: string, node: string): HealthCheck | undefined {
  const check = healthCheckOf(cib, service);
  if (!check) return undefined;
  const intervalMs = monitorIntervalOf(check);
  const { timeout, failures } = { ...healthCheckDefaults, ...check.options };
  const nodes = status.resources.get(check.id)?.nodes ?? [];
  return {
    id: check.id,
    isRunning: intervalMs !== undefined && nodes.includes(node),
    settings: {
      intervalMs: intervalMs ?? 0,
      timeoutMs: parseDuration(timeout) ?? 0,
      failures: Number(failures),
      isHot: findHotStandby(cib, service) !== undefined,
    },
  };
}

/**
 * Parses corosync's token and consensus timeouts from the output of `corosync-cmapctl`. Together they limit how long a
 * silent node still counts as part of the cluster.
 */
export function parseCorosyncTimeouts(text: string): { tokenMs?: number; consensusMs?: number } {
  const readTimeout = (name: string): number | undefined => {
    const digits = new RegExp(`^runtime\\.config\\.totem\\.${name} \\(u32\\) = (\\d+)`, "m").exec(text)?.[1];
    return digits === undefined ? undefined : Number(digits);
  };
  const [tokenMs, consensusMs] = [readTimeout("token"), readTimeout("consensus")];
  return { ...(tokenMs === undefined ? {} : { tokenMs }), ...(consensusMs === undefined ? {} : { consensusMs }) };
}
