/** Detects other cluster resources that manage the same service as a systemd resource. */
import { PacemakerError, refusedChange } from "../../common/errors";
import type { Cib } from "../model/cib";
import type { Warn } from "../../common/reporter";
import { findManagersOfUnits } from "../model/managers";
import { shortUnitName } from "../model/unit";

/** A unit, and the full names (with suffix) of all units that start and stop with it. */
export interface KnownUnit {
  readonly unit: string;
  readonly names: ReadonlySet<string>;
}

/**
 * Throws if another resource already manages the unit. With two managers, one resource would stop the service that the
 * other is meant to keep running.
 *
 * @throws PacemakerError (conflict) with the id of the other resource
 */
export function assertNoSecondManager(
  cib: Pick<Cib, "primitives" | "memo">,
  id: string,
  { unit, names }: KnownUnit,
): void {
  const other = findManagersOfUnits(cib, names).find((manager) => manager.kind !== "perhaps" && manager.id !== id);
  if (!other) return;
  if (other.kind === "daemon")
    throw refusedChange(
      `${id}: the cluster's resource ${other.id} (${other.agent}) already runs the same service as ${unit}, without using the systemd unit. ` +
        `To have ${id} run it, remove ${other.id} first ("pcs resource delete ${other.id}": the service is down until ${id} ` +
        `starts it).`,
    );
  const otherUnit = shortUnitName(other.units[0]!);
  const isSame = otherUnit === unit;
  throw new PacemakerError(
    "conflict",
    `${id}: the cluster's resource ${other.id} already manages ${other.agent}. ` +
      (isSame ? "" : `That unit is an alias of ${unit}, or stops and starts it. `) +
      (other.parent
        ? `It is in the clone ${other.parent.id}: let the clone manage the service, or remove the clone first. `
        : other.agent.startsWith("systemd:")
          ? `Set resourceId to "${other.id}"${isSame ? "" : ` and adopt to "update"`} to adopt it, or remove it first. If you renamed this resource in the program, keep its id (idPrefix for an SmtpStack) and list the old name in aliases. `
          : `Remove it first ("pcs resource delete ${other.id}" stops the service). `) +
      `Nothing was changed.`,
  );
}

/** Warns of resources that may run the same program. Only the user can tell whether they really conflict. */
export function warnOfLikelyManagers(
  cib: Pick<Cib, "primitives" | "memo">,
  id: string,
  { unit, names }: KnownUnit,
  tell: Warn,
): void {
  for (const other of findManagersOfUnits(cib, names))
    if (other.kind === "perhaps" && other.id !== id)
      tell(
        id,
        `the cluster's resource ${other.id} (${other.agent}) may run the same service as ${unit}. If so, each would stop the ` +
          `other's service: remove one of the two, unless they have separate configurations, addresses and data.`,
      );
}
