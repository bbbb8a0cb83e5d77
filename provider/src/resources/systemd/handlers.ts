/**
 * The SystemdResource resource type: a systemd unit that Pacemaker starts, and that is disabled in systemd on every
 * node.
 */
import { define } from "../../engine/lifecycle/define";
import { systemdUnitTraits } from "../../pacemaker/model/traits";
import { unitPaths } from "../primitive/agentPaths";
import { applyUnit } from "./apply";
import { awaitUnitReady } from "./awaitReady";
import { deleteUnit } from "./delete";
import { preflightUnit } from "./preflight";
import { previewUnitChange } from "./preview";
import { importUnit, readUnit } from "./read";
import { normalize, schema, type UnitState } from "./schema";

export const systemdResource = define<UnitState>()({
  name: "systemdResource",
  schema,
  normalize,
  traits: systemdUnitTraits,
  requiredFiles: ({ unit }) => unitPaths(String(unit)),
  cloneRefusal: ({ unit }) =>
    `is a SystemdResource, which runs its unit on one node, and stops and disables it on the others. ` +
    `Declare a Primitive with agent "systemd:${unit}" instead, and clone that.`,

  // Only the group reports the node of its members. Otherwise every failover would change each member's state.
  placedResources: ({ resourceId, group }) => (group === undefined ? [resourceId] : []),
  isUnfinished: (state) => (state.pendingNodes ?? []).length > 0 || state.drift !== undefined,

  preflight: preflightUnit,
  previewChange: previewUnitChange,
  apply: applyUnit,
  awaitReady: awaitUnitReady,
  read: readUnit,
  importPrimitive: importUnit,
  delete: deleteUnit,
});
