/** The lint rule that finds a member of a group that starts after a Postfix that uses it. */
import { managedIpAddress } from "../../pacemaker/model/addresses";
import { listUnitManagers } from "../../pacemaker/model/managers";
import { shortUnitName } from "../../pacemaker/model/unit";
import { postfixInstanceOfUnit } from "../model/instance";
import type { ServerRole } from "../model/serverUnits";
import type { LintProblem, LintRule } from "../../inspect/lint/evidence";
import type { Listener } from "./listeners";
import { findServingMembers, type GroupMember } from "./owners";
import type { ServerUse } from "./uses";

export const afterPostfixRule = "after-postfix";

export const afterPostfixRules = {
  [afterPostfixRule]: ({ cib, status, nodes }) => {
    const unitsById = new Map(listUnitManagers(cib, "").map(({ id, units }) => [id, units[0]]));
    return [...cib.groups.values()].flatMap((group) => {
      const members = group.members.map((id) => ({
        id,
        unit: unitsById.get(id),
        ip: managedIpAddress(cib.primitives.get(id)!),
      }));
      return findFollowedPostfixes(members).flatMap(({ id, instance }) => {
        // Prefer the active node, because the members listen only there.
        const names = [...(status.resources.get(id)?.nodes ?? []), ...[...nodes.keys()].sort()];
        const [snapshot] = names.flatMap((name) => nodes.get(name)?.postfix.get(instance) ?? []);
        return snapshot ? findLateServers(members, id, snapshot.uses ?? [], snapshot.listeners) : [];
      });
    });
  },
} satisfies Record<string, LintRule>;

/** Returns the members that run Postfix, and after which another service starts. */
export function findFollowedPostfixes(members: readonly GroupMember[]): { id: string; instance: string }[] {
  const services = members.filter(({ unit }) => unit !== undefined);
  return services.slice(0, -1).flatMap(({ id, unit = "" }) => {
    const instance = postfixInstanceOfUnit(unit);
    return instance === undefined ? [] : [{ id, instance }];
  });
}

const consequences: Readonly<Record<ServerRole, string>> = {
  milter: "mail is refused, or passes unsigned and unchecked",
  "content filter": "mail is refused or delayed",
  "SASL server": "clients cannot log in",
  "policy server": "mail is refused, or passes unchecked",
};

/**
 * Reports each member that starts after Postfix although the configuration uses it. The text has no values of
 * parameters, because a program may declare them as secrets.
 *
 * @param service the id of the member that runs Postfix
 */
export function findLateServers(
  members: readonly GroupMember[],
  service: string,
  uses: readonly ServerUse[],
  listeners: readonly Listener[] = [],
): LintProblem[] {
  const owners = [...findServingMembers(uses, members, listeners)];
  return members.slice(members.findIndex(({ id }) => id === service) + 1).flatMap((member) => {
    const [use] = owners.find(([, owner]) => owner === member) ?? [];
    if (!use) return [];
    const entry = `{ unit: ${JSON.stringify(shortUnitName(member.unit ?? ""))}, resourceId: "${member.id}" }`;
    return {
      object: member.id,
      why:
        `It starts after ${service} and stops before it, but Postfix uses it as a ${use.role} (${use.setting}): ` +
        `during each start and move, ${consequences[use.role]}.`,
      otherwise:
        `Declare it with requires: [${entry}] on the SmtpStack, instead of as a resource in "members". ` +
        `In any other group, list it before ${service}.`,
    };
  });
}
