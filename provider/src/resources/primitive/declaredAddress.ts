/** The IP address that a FloatingIp declares, or a Primitive whose agent adds one. */
import { asStrings } from "../../engine/lifecycle/schema";
import {
  assertAddressNotInUse,
  floatingAddressOf,
  isNewAddress,
  type FloatingAddress,
} from "../../pacemaker/model/addresses";
import type { Cib } from "../../pacemaker/model/cib";
import type { ClusterSession } from "../../engine/session/clusterSession";

/** Returns the address in the inputs. Both parameters may be unknown, or contain unknown values. */
export function declaredAddress(agent: unknown, options: unknown): FloatingAddress | undefined {
  if (typeof options !== "object" || options === null) return undefined;
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  return floatingAddressOf({ agent: String(agent), options: asStrings(Object.fromEntries(given)) });
}

/**
 * Throws if an existing primitive changes to an address that another resource manages. A resource to which the program
 * has given another address does not count.
 */
export function assertChangedAddressIsFree(
  { program }: ClusterSession,
  cib: Cib,
  { resourceId, agent, options }: { readonly resourceId: string; readonly agent: string; readonly options?: unknown },
): void {
  const address = declaredAddress(agent, options);
  if (!address || !cib.primitives.has(resourceId) || !isNewAddress(cib, resourceId, address)) return;
  const primitives = new Map(cib.primitives);
  for (const { type, inputs } of program.checkedResources()) {
    const other = type.networkAddress?.(inputs);
    if (other && inputs.resourceId !== resourceId && isNewAddress(cib, inputs.resourceId, other))
      primitives.delete(inputs.resourceId);
  }
  assertAddressNotInUse({ primitives }, resourceId, address.ip, address.nic);
}
