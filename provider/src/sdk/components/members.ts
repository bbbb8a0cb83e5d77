/** Puts the members of an SmtpStack's group in order. */
import * as pulumi from "@pulumi/pulumi";
import { deriveFromReferences } from "../reference";
import { withoutStackTrace } from "./errorWithoutStack";
import type { SmtpStackArgs } from "./stackArgs";

/**
 * Returns the ids of the group's members in start order: the spool and the address (`leading`), the members with
 * `place: "before"`, the required services, Postfix, and the remaining members. The Output fails if a `place` is
 * invalid, or if a member follows a hot-standby Postfix.
 */
export function orderMembers(
  name: string,
  leading: pulumi.Output<string>[],
  services: pulumi.Output<string>[],
  extraMembers: SmtpStackArgs["members"],
  standby: SmtpStackArgs["standby"],
): pulumi.Input<pulumi.Input<string>[]> {
  if (extraMembers === undefined) return [...leading, ...services];
  const inputs = { leadingIds: leading, serviceIds: services, declaredMembers: extraMembers, standbyKind: standby };
  return deriveFromReferences(inputs, ({ leadingIds, serviceIds, declaredMembers, standbyKind }) => {
    const members = (declaredMembers ?? []).map((member) =>
      typeof member === "string" ? { id: member, place: undefined } : member,
    );
    const misplaced = members.find(({ place }) => ![undefined, "before", "after"].includes(place));
    if (misplaced)
      throw withoutStackTrace(
        new pulumi.RunError(
          `${name}: members: the place of ${misplaced.id} is ${JSON.stringify(misplaced.place)}, but must be "before" or "after", or left out.`,
        ),
      );
    const memberAfterPostfix = members.find(({ place }) => place !== "before");
    if (standbyKind === "hot" && memberAfterPostfix)
      throw withoutStackTrace(
        new pulumi.RunError(
          `${name}: members: ${memberAfterPostfix.id} would start after Postfix, but with standby "hot" Postfix runs on every node and ` +
            `${memberAfterPostfix.id} does not. Additional addresses can be members with place "before", and a service that Postfix needs belongs in "requires"; for any other resource, set standby to "cold".`,
        ),
      );
    const idsPlaced = (isBefore: boolean): string[] =>
      members.filter(({ place }) => (place === "before") === isBefore).map(({ id }) => id);
    return [...leadingIds, ...idsPlaced(true), ...serviceIds, ...idsPlaced(false)];
  });
}
