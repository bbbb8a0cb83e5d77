/** The ResourceGroup resource type: members that run on the same node and start in order. */
import type { Properties } from "../../engine/manifest/inputs";
import { groupedMembers, hotStandbyAddresses, hotStandbyCloneId } from "../../pacemaker/model/hotStandby";
import { define } from "../../engine/lifecycle/define";
import { previewGroupChange } from "../../engine/preview/resourcePreview";
import { detectStandbyMode } from "./hotStandby";
import { withoutColdStandby } from "../../engine/lifecycle/schema";
import { groupTraits } from "../../pacemaker/model/traits";
import { applyGroup } from "./apply";
import { awaitGroupReady } from "./awaitReady";
import { desiredGroup, toDeclaredGroup } from "./plan";
import { deleteGroup } from "./delete";
import { preflightGroup } from "./preflight";
import { readGroup } from "./read";
import { schema, type GroupState } from "./schema";

export const resourceGroup = define<GroupState>()({
  name: "resourceGroup",
  schema,
  traits: groupTraits,

  // A group in hot standby is a clone and constraints, and has no element of its own.
  isSpreadOverCib: (cib, { standby, resourceId, members }) =>
    standby === "hot" &&
    Array.isArray(members) &&
    detectStandbyMode(cib, String(resourceId), members.map(String)) === "hot",
  markedId: ({ standby, members }) => (standby === "hot" ? hotStandbyCloneId(members.at(-1)!) : undefined),

  normalize: (inputs: Properties): Properties => withoutColdStandby(inputs),

  preflight: preflightGroup,

  apply: applyGroup,

  previewChange: ({ session, inputs, previous, isReplacement }) =>
    previewGroupChange(
      session,
      inputs.members,
      (cib) => desiredGroup(session, cib, inputs),
      toDeclaredGroup(previous),
      isReplacement,
    ),

  blocksStart: ({ session, inputs: { resourceId, members } }) =>
    session.journal.groups.hasWaitingMembers(resourceId, members),

  awaitReady: awaitGroupReady,

  placedResources: (inputs) => (inputs.standby === "hot" ? hotStandbyAddresses(inputs) : groupedMembers(inputs)),

  read: readGroup,

  delete: deleteGroup,
});
