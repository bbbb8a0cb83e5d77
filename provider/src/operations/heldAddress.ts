/**
 * The one change of options that cannot wait until Pacemaker manages a resource again: that of a running address. The next probe
 * or monitor would look for the new address and report the resource as stopped, and nothing would remove the old one.
 */
import { PacemakerError } from "../common/errors";
import type { Primitive } from "../model/cib";
import { isFalse, isTrue } from "../model/placement";
import { sameValue } from "../model/values";
import type { DeclaredPrimitive } from "../plan/primitive";
import { findOperatorHold, findMaintenanceHold } from "../diagnosis/explain";
import type { Observation } from "../cluster/cibReader";

type Values = Readonly<Record<string, string>>;

/** The options by which the agent finds an address. */
const identifying = ["ip", "cidr_netmask", "nic"];

/** Whether the options name another address than the primitive has. An option that is not set, the agent works out itself. */
export function changesAddress(
  { agent, options: old }: Pick<Primitive, "agent" | "options">,
  options: Values,
): boolean {
  return (
    agent === "ocf:heartbeat:IPaddr2" &&
    identifying.some((name) => {
      const value = options[name];
      return (
        old[name] !== undefined &&
        value !== undefined &&
        !sameValue(name, old[name], value)
      );
    })
  );
}

/**
 * @param previous what the program declared before
 * @throws PacemakerError (conflict) if a running address changes while Pacemaker does not manage it.
 */
export function refuseHeldAddress(
  { cib, status }: Pick<Observation, "cib" | "status">,
  wanted: Pick<DeclaredPrimitive, "id" | "options" | "meta">,
  previous: Pick<DeclaredPrimitive, "meta"> | undefined,
): void {
  const { id, options } = wanted;
  const found = cib.primitives.get(id);
  const nodes = status.resources.get(id)?.nodes ?? [];
  if (!found || nodes.length === 0 || !changesAddress(found, options)) return;
  const held = findOperatorHold(status, cib, [id]);
  if (!held) return;
  const kept = Object.entries(found.meta).filter(
    ([name]) => previous?.meta?.[name] === undefined,
  );
  const metaAfter = { ...Object.fromEntries(kept), ...wanted.meta };
  // The same change may make it managed again.
  if (
    !findMaintenanceHold(status, [id]) &&
    unmanages(found.meta) &&
    !unmanages(metaAfter)
  )
    return;
  throw new PacemakerError(
    "conflict",
    `${id}: its address cannot be changed, because ${held.why}: the old address would stay on ${nodes.join(", ")}. ` +
      `Nothing was changed. "${held.remedy}" ends it; then run this again.`,
  );
}

function unmanages(meta: Values): boolean {
  return isFalse(meta["is-managed"]) || isTrue(meta.maintenance);
}
