/**
 * The marks of an address or a service that ran on a node before the program declared it. Such a resource is created
 * unmanaged, so that Pacemaker finds it and does not stop it. See docs/decisions/0027-a-takeover-without-a-stop.md.
 */
import type { Cib, Primitive } from "../model/cib";
import { setMarks } from "../model/cibEdits";
import { resolveMeta } from "../model/inherited";
import { isAddressAgent } from "../model/addresses";
import { servingMark } from "../model/markNames";
import { isFalse, parsePlacement } from "../model/placement";
import { parseScore } from "../model/values";
import { clearMeta, setMeta, type PcsCommand } from "../pcs/commands";
import { holdBanningAllExcept, holdsWaitingFor, removeHolds, type NewHold } from "./holds";

export const servingMeta = (node: string): Record<string, string> => ({ "is-managed": "false", [servingMark]: node });

/** Returns the node on which the resource was found running, until its takeover is complete. */
export const servingNodeOf = (cib: Cib, id: string): string | undefined => cib.primitives.get(id)?.meta[servingMark];

/** Returns those of the primitives whose takeover is not complete. */
export function takenOverAmong(cib: Cib, ids: readonly string[]): Primitive[] {
  return ids.flatMap((id) => cib.primitives.get(id) ?? []).filter(({ meta }) => servingMark in meta);
}

/** Whether the resource is unmanaged for its takeover, and not by an operator's choice. */
export function isLeftRunning(cib: Cib, id: string): boolean {
  return servingNodeOf(cib, id) !== undefined && isFalse(cib.primitives.get(id)?.meta["is-managed"]);
}

/** The holds of a takeover stand in for no constraint, so their ids end with the name of the mark. */
const holdOn = (resource: string): NewHold => ({ purpose: "waiting", constraint: servingMark, resource });

/** Returns the commands that keep a resource on these nodes until the takeover lets Pacemaker manage its group. */
export function confineCommands(cib: Cib, id: string, nodes: readonly string[]): PcsCommand[] {
  return holdBanningAllExcept(cib, holdOn(id), nodes);
}

/**
 * Returns the commands that let Pacemaker manage the members. An address without stickiness gets the least, because
 * Pacemaker would otherwise move it at once to the node with the fewest resources.
 */
export function manageCommands(cib: Cib, members: readonly string[], now: number): PcsCommand[] {
  const unmanaged = takenOverAmong(cib, members).filter(({ id }) => isLeftRunning(cib, id));
  const held = members.flatMap((id) => [id, cib.primitives.get(id)?.parent?.id]);
  const holds = holdsWaitingFor(cib, servingMark).filter(({ resource }) => held.includes(resource));
  if (unmanaged.length === 0) return removeHolds(holds);
  const placement = parsePlacement(cib.text);
  const lacksStickiness = ({ id, agent }: Primitive): boolean => {
    const stickiness = resolveMeta(placement, id, "resource-stickiness", now);
    return (
      isAddressAgent(agent) && (!stickiness || (stickiness.by === "defaults" && parseScore(stickiness.value) === 0))
    );
  };
  return [
    ...removeHolds(holds),
    ...unmanaged.filter(lacksStickiness).map(({ id }) => setMeta(id, { "resource-stickiness": "1" })),
    clearMeta(
      unmanaged.map(({ id }) => id),
      ["is-managed"],
    ),
  ];
}

/** Returns the commands that make the resources unmanaged again. */
export function unmanageCommands(cib: Cib, resources: readonly Primitive[]): PcsCommand[] {
  return resources
    .filter(({ id }) => !isLeftRunning(cib, id))
    .map((primitive) => setMarks(cib, primitive, { "is-managed": "false" }));
}

/** Returns the commands after which Pacemaker does not probe the resource. A clone decides that for its instances. */
export function hideCommands(cib: Cib, { id, parent }: Primitive): PcsCommand[] {
  return holdBanningAllExcept(cib, { ...holdOn(parent?.id ?? id), preventsProbes: true });
}
