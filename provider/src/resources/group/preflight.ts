/** Checks a new or changed ResourceGroup against the cluster, without changing anything. */
import { observeShared } from "../../pacemaker/cib/cibReader";
import { previousIfSameObject, withoutReplaced } from "../../engine/lifecycle/replacements";
import type { ChangeRequest } from "../../engine/lifecycle/resourceType";
import { groupPreviewCommands } from "../../engine/preview/resourcePreview";
import { assertGroupUnreferenced } from "./declaredReferences";
import { adoptionBaseline, desiredGroup, toDeclaredGroup, withWaitingMembersInError } from "./plan";
import type { Inputs } from "./schema";

export async function preflightGroup({
  session,
  inputs,
  previous,
}: ChangeRequest<Inputs, Inputs | undefined>): Promise<void> {
  const { cib, status } = await observeShared(session);
  const previousOfSameObject = previousIfSameObject(inputs, previous);
  assertGroupUnreferenced(session, cib, toDeclaredGroup(inputs));
  await session.service.group.checkChange(
    session,
    { cib, status },
    inputs,
    previousOfSameObject,
    previousOfSameObject?.members,
  );
  if (!previous && !cib.groups.has(inputs.resourceId)) await session.service.group.checkNew(session, inputs);
  withWaitingMembersInError(cib, inputs, () =>
    groupPreviewCommands(
      withoutReplaced(cib, inputs, previous),
      desiredGroup(session, cib, inputs),
      previousOfSameObject ? toDeclaredGroup(previousOfSameObject) : adoptionBaseline(inputs, cib),
    ),
  );
}
