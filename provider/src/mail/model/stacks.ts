/** Finds the Postfix services in a CIB that run together with a floating IP address. */
import { managedIpAddress } from "../../pacemaker/model/addresses";
import type { Cib, Primitive } from "../../pacemaker/model/cib";
import { findHotStandby, findRequiredServices } from "../../pacemaker/model/hotStandby";
import { withNetworkMembers } from "../../pacemaker/model/networkMembers";
import { infinityScore, parseScore } from "../../pacemaker/model/values";
import { postfixInstanceOfUnit, defaultPostfixInstance } from "./instance";
import { systemdUnitOf } from "../../pacemaker/model/unit";

export interface PostfixStack {
  readonly service: Primitive;
  readonly instance: string;
  /** The address resources in the service's group or, in hot standby, those that follow its clone. Never empty. */
  readonly addresses: readonly Primitive[];
}

/** Returns each Postfix primitive that has at least one address resource, with its instance and its addresses. */
export function findPostfixStacks(cib: Cib): PostfixStack[] {
  return [...cib.primitives.values()].flatMap((service) => {
    const instance = instanceRunBy(service);
    if (instance === undefined) return [];
    const relatedIds = new Set([
      ...(cib.groups.get(service.group ?? "")?.members ?? []),
      ...(findHotStandby(cib, service.id)?.addresses ?? []),
    ]);
    const addresses = [...relatedIds]
      .flatMap((id) => cib.primitives.get(id) ?? [])
      .filter((primitive) => managedIpAddress(primitive) !== undefined);
    return addresses.length > 0 ? [{ service, instance, addresses }] : [];
  });
}

/** Returns the ids of all members of each stack whose service or address is among the given primitives. */
export function findStackMembers(cib: Cib, ids: readonly string[]): string[] {
  return findPostfixStacks(cib)
    .filter(({ service, addresses }) => [service, ...addresses].some(({ id }) => ids.includes(id)))
    .flatMap(({ service, addresses }) => [
      ...findRequiredServices(cib, service.id),
      ...(cib.groups.get(service.group ?? "")?.members ?? [service.id]),
      ...addresses.flatMap(({ id }) => withNetworkMembers(cib, id)),
    ]);
}

/**
 * Returns the Postfix instance that a primitive runs, or undefined if it runs none. The OCF agent is recognized for the
 * default instance only.
 */
export function instanceRunBy({ agent, options }: Primitive): string | undefined {
  if (agent === "ocf:heartbeat:postfix")
    return (options.config_dir ?? "/etc/postfix") === "/etc/postfix" ? defaultPostfixInstance : undefined;
  return postfixInstanceOfUnit(systemdUnitOf({ agent }) ?? "");
}

/** Whether a primitive runs the same Postfix instance as the unit. It is false for a value that is no Postfix unit. */
export function hasPostfixOfUnit(cib: Cib, unit: unknown): boolean {
  const instance = typeof unit === "string" ? postfixInstanceOfUnit(unit) : undefined;
  return (
    instance !== undefined &&
    [...cib.primitives.values()].some((primitive) => postfixInstanceOfUnit(systemdUnitOf(primitive) ?? "") === instance)
  );
}

/** Returns the primitives that a service needs: the members before it in its group, and the clones that it runs with. */
export function findPrerequisites(cib: Cib, service: string): Primitive[] {
  const { group = "", parent } = cib.primitives.get(service) ?? {};
  const { members = [service] } = cib.groups.get(group) ?? {};
  const cloned = cib.constraints
    .filter(({ kind, attributes }) => kind === "colocation" && parseScore(attributes.score) === infinityScore)
    .filter(({ attributes: { rsc } }) => rsc !== undefined && [...members, group, parent?.id].includes(rsc))
    .flatMap(({ attributes }) => cib.clones.get(attributes["with-rsc"] ?? "")?.content ?? []);
  const ids = new Set([...members.slice(0, members.indexOf(service)), ...cloned]);
  return [...ids].flatMap((id) => cib.primitives.get(id) ?? []);
}
