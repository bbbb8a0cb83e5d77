/**
 * Rejects a change to a running IP address while Pacemaker does not manage it. Other option changes can wait until the
 * resource is managed again. Here the next probe or monitor would look for the new address and report the resource as
 * stopped, and nothing would remove the old address.
 */
import type { Observation } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import type { Primitive } from "../../pacemaker/model/cib";
import { isFalse, isTrue } from "../../pacemaker/model/placement";
import { sameValue, type Values } from "../../pacemaker/model/values";
import type { DeclaredPrimitive } from "../../pacemaker/plan/primitive";
import { findOperatorHold, findMaintenanceHold } from "../../inspect/diagnosis/explain";

/** The IPaddr2 options that identify an address. */
const addressOptions = ["ip", "cidr_netmask", "nic"];

/**
 * Whether the options give an IPaddr2 primitive a different address. An option that is unset on either side is ignored,
 * because the agent derives its value.
 */
export function changesAddress(
  { agent, options: currentOptions }: Pick<Primitive, "agent" | "options">,
  options: Values,
): boolean {
  return (
    agent === "ocf:heartbeat:IPaddr2" &&
    addressOptions.some((name) => {
      const value = options[name];
      return currentOptions[name] !== undefined && value !== undefined && !sameValue(name, currentOptions[name], value);
    })
  );
}

/**
 * Throws a conflict if the address of a running resource would change while the resource is unmanaged or in
 * maintenance.
 *
 * @param previous the previous declaration, whose meta attributes the change replaces
 */
export function assertAddressChangeable(
  { cib, status }: Pick<Observation, "cib" | "status">,
  desired: Pick<DeclaredPrimitive, "id" | "options" | "meta">,
  previous: Pick<DeclaredPrimitive, "meta"> | undefined,
): void {
  const { id, options } = desired;
  const primitive = cib.primitives.get(id);
  const nodes = status.resources.get(id)?.nodes ?? [];
  if (!primitive || nodes.length === 0 || !changesAddress(primitive, options)) return;
  const operatorHold = findOperatorHold(status, cib, [id]);
  if (!operatorHold) return;
  const undeclaredMeta = Object.entries(primitive.meta).filter(([name]) => previous?.meta?.[name] === undefined);
  const metaAfter = { ...Object.fromEntries(undeclaredMeta), ...desired.meta };
  // Allow the change if it also makes the resource managed again.
  if (!findMaintenanceHold(status, [id]) && isUnmanagedByMeta(primitive.meta) && !isUnmanagedByMeta(metaAfter)) return;
  throw new PacemakerError(
    "conflict",
    `${id}: its address cannot be changed, because ${operatorHold.why}: the old address would stay on ${nodes.join(", ")}. ` +
      `Nothing was changed. Run "${operatorHold.remedy}" to let Pacemaker manage it, then run this again.`,
  );
}

/** Whether the meta attributes make a resource unmanaged or put it in maintenance. */
function isUnmanagedByMeta(meta: Values): boolean {
  return isFalse(meta["is-managed"]) || isTrue(meta.maintenance);
}
