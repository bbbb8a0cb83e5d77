/** Puts the members of an SmtpStack's group in order. */
import * as pulumi from "@pulumi/pulumi";
import { deriveFromReferences } from "../../engine/sdk/reference";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import type { SmtpStackArgs, SmtpStackMember } from "./stackArgs";

type Members = readonly pulumi.Unwrap<SmtpStackMember>[] | undefined;

const places: readonly string[] = ["beforeAddress", "afterAddress", "before", "after"];

const withPlaces = (members: Members): { id: string; place: string }[] =>
  (members ?? []).map((one) =>
    typeof one === "string" ? { id: one, place: "after" } : { id: one.id, place: one.place ?? "after" },
  );

const idsAt = (members: Members, ...wanted: string[]): string[] =>
  wanted.flatMap((place) => withPlaces(members).flatMap((one) => (one.place === place ? [one.id] : [])));

/** Returns the ids of the members that start next to the address, in start order. */
export const networkMemberIds = (members: Members): string[] => idsAt(members, "beforeAddress", "afterAddress");

/** Returns the id of the address, followed by those of the further members in alphabetical order. */
export function addressAndMembers(
  { resourceId }: { readonly resourceId: pulumi.Output<string> },
  members: SmtpStackArgs["members"],
): pulumi.Output<string[]> {
  return deriveFromReferences({ address: resourceId, others: members }, ({ address, others = [] }) => [
    address,
    ...others.map((one) => (typeof one === "string" ? one : one.id)).sort(),
  ]);
}

/**
 * Returns the ids of the group's members in start order. The Output fails if a `place` is invalid, or if a member
 * follows a hot-standby Postfix.
 *
 * @param leading the spool, if there is one, and the address
 * @param services the required services and Postfix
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
    const members = withPlaces(declaredMembers);
    const misplaced = members.find(({ place }) => !places.includes(place));
    if (misplaced)
      throw inputError(
        `${name}: members: the place of ${misplaced.id} is ${JSON.stringify(misplaced.place)}, but must be "beforeAddress", "afterAddress", "before" or "after", or left out.`,
      );
    const memberAfterPostfix = members.find(({ place }) => place === "after");
    if (standbyKind === "hot" && memberAfterPostfix)
      throw inputError(
        `${name}: members: ${memberAfterPostfix.id} would start after Postfix, but with standby "hot" Postfix runs on every node and ` +
          `${memberAfterPostfix.id} does not. Additional addresses can be members with place "before", an agent for the network with "beforeAddress" or "afterAddress", ` +
          `and a service that Postfix needs belongs in "requires"; for any other resource, set standby to "cold".`,
      );
    return [
      ...leadingIds.slice(0, -1),
      ...idsAt(declaredMembers, "beforeAddress"),
      ...leadingIds.slice(-1),
      ...idsAt(declaredMembers, "afterAddress", "before"),
      ...serviceIds,
      ...idsAt(declaredMembers, "after"),
    ];
  });
}
