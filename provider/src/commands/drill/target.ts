/** What a drill is about. */
import { PacemakerError } from "../../common/errors";
import type { CheckSettings } from "./report";
import type { Primitive } from "../../model/cib";
import { parseDuration } from "../../model/duration";
import { healthCheckDefaults, healthCheckOf } from "../../model/healthCheck";
import { isFalse } from "../../model/placement";
import { standbyOf } from "../../model/hotStandby";
import { monitorOf, operationOf } from "../../plan/operations";
import { instanceOf } from "../../postfix/instance";
import type { Cluster } from "../../cluster/nodes/nodeSet";
import { unitIn } from "../../postfix/remote/strandedMail";
import { observe, type Observation } from "../../cluster/cibReader";

export interface Target {
  /** The group, or the address that stands alone. */
  readonly id: string;
  readonly members: readonly string[];
  readonly addressId: string;
  readonly ip: string;
  readonly service?: string;
  readonly unit?: string;
  /** Of Postfix. */
  readonly instance?: string;
  readonly monitorIntervalMs?: number;
  readonly stopTimeoutMs?: number | undefined;
  readonly healthCheck?: HealthCheck | undefined;
  readonly node: string;
}

interface HealthCheck {
  readonly id: string;
  /** Whether it is started on the active node, with a monitor that is enabled. */
  readonly isRunning: boolean;
  readonly settings: CheckSettings;
}

const isAddress = (found: Primitive | undefined): boolean =>
  found?.agent === "ocf:heartbeat:IPaddr2" && found.options.ip !== undefined;

/**
 * Finds what the drill is about: the group, or the address, with that id; without one, the only group with an address.
 *
 * @throws PacemakerError (conflict) where there is none, or it does not run on one node.
 */
export async function findTarget(
  cluster: Cluster,
  id: string | undefined,
): Promise<{ target: Target; observation: Observation }> {
  const observation = await observe(cluster);
  const { cib, status } = observation;
  const groups = [...cib.groups.values()].filter(({ members }) =>
    members.some((member) => isAddress(cib.primitives.get(member))),
  );
  const candidates = [
    ...groups.map((group) => group.id),
    ...[...cib.primitives.values()]
      .filter((one) => one.group === undefined && isAddress(one))
      .map((one) => one.id),
  ];
  const chosen = id ?? (candidates.length === 1 ? candidates[0] : undefined);
  const members =
    chosen === undefined
      ? undefined
      : (cib.groups.get(chosen)?.members ??
        (isAddress(cib.primitives.get(chosen)) ? [chosen] : undefined));
  const addressId = members?.find((one) => isAddress(cib.primitives.get(one)));
  if (chosen === undefined || !members || addressId === undefined)
    throw new PacemakerError(
      "conflict",
      `${id ?? "the drill"}: name a group with an address, or an address, by --group. The cluster has these: ` +
        `${candidates.join(", ") || "none"}. Nothing was done.`,
    );
  const nodes = new Set(
    members.map((one) => {
      const found = status.resources.get(one);
      return found?.role === "Started" ? found.nodes.join(" and ") : "nowhere";
    }),
  );
  const [node = ""] = nodes;
  if (nodes.size !== 1 || !status.nodes.some(({ name }) => name === node))
    throw new PacemakerError(
      "conflict",
      `${chosen}: ${members.join(", ")} must run on one node, and are on ${[...nodes].join(", ")}. Fix that first ("pcs ` +
        `status" says what is wrong). Nothing was done.`,
    );
  const services = members.filter((one) => unitIn(cib, one) !== undefined);
  const service =
    // A milter may start after Postfix.
    services.find((one) => instanceOf(unitIn(cib, one)!) !== undefined) ??
    services.at(-1) ??
    besideAlone(observation, members, node);
  return {
    observation,
    target: {
      ...{ id: chosen, members, addressId, node },
      ip: cib.primitives.get(addressId)!.options.ip!,
      ...(service === undefined ? {} : serviceIn(observation, service, node)),
    },
  };
}

/** Beside an address that stands alone, Postfix may stand by hot, in a clone. */
function besideAlone(
  { cib, status }: Observation,
  members: readonly string[],
  node: string,
): string | undefined {
  const [address = "", ...others] = members;
  if (others.length > 0) return undefined;
  const found = [...cib.primitives.keys()].filter(
    (one) =>
      instanceOf(unitIn(cib, one) ?? "") !== undefined &&
      (status.resources.get(one)?.nodes ?? []).includes(node),
  );
  // Another instance may run there as well, for another address.
  const bound = found.find((one) =>
    standbyOf(cib, one)?.addresses.includes(address),
  );
  return bound ?? (found.length === 1 ? found[0] : undefined);
}

function serviceIn(
  observation: Observation,
  service: string,
  node: string,
): Partial<Target> {
  const { cib } = observation;
  const unit = unitIn(cib, service)!;
  const instance = instanceOf(unit);
  const primitive = cib.primitives.get(service)!;
  const monitorIntervalMs = monitorIntervalOf(primitive);
  const stopTimeout = operationOf(primitive, "stop")?.attributes.timeout;
  const healthCheck = checkOf(observation, service, node);
  return {
    ...{ service, unit, healthCheck },
    stopTimeoutMs: parseDuration(stopTimeout ?? ""),
    ...(instance === undefined ? {} : { instance }),
    ...(monitorIntervalMs === undefined ? {} : { monitorIntervalMs }),
  };
}

/** In milliseconds; undefined if no monitor is enabled. */
function monitorIntervalOf(primitive: Primitive): number | undefined {
  const monitor = monitorOf(primitive);
  return monitor && !isFalse(monitor.attributes.enabled)
    ? parseDuration(monitor.interval)
    : undefined;
}

function checkOf(
  { cib, status }: Observation,
  service: string,
  node: string,
): HealthCheck | undefined {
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
      isHot: standbyOf(cib, service) !== undefined,
    },
  };
}

/** The one attribute of corosync's that bounds how long a silent node counts as there. */
export function parseToken(text: string): {
  tokenMs?: number;
  consensusMs?: number;
} {
  const value = (name: string): number | undefined => {
    const found = new RegExp(
      `^runtime\\.config\\.totem\\.${name} \\(u32\\) = (\\d+)`,
      "m",
    ).exec(text)?.[1];
    return found === undefined ? undefined : Number(found);
  };
  const [tokenMs, consensusMs] = [value("token"), value("consensus")];
  return {
    ...(tokenMs === undefined ? {} : { tokenMs }),
    ...(consensusMs === undefined ? {} : { consensusMs }),
  };
}
