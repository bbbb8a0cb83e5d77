/** Detects other cluster resources that manage the same service as a systemd resource. */
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../model/cib";
import type { Warn } from "../../common/reporter";
import { findManagersOfUnits } from "../../model/managers";
import { shortUnitName } from "../../model/unit";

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
  const other = findManagersOfUnits(cib, names).find(
    (manager) => manager.kind !== "perhaps" && manager.id !== id,
  );
  if (!other) return;
  if (other.kind === "daemon")
    throw new PacemakerError(
      "conflict",
      `${id}: the cluster's resource ${other.id} (${other.agent}) runs the service of ${unit} already, without its unit. ` +
        `To have ${id} run it, remove that one first ("pcs resource delete ${other.id}": the service is down until ${id} ` +
        `starts it). Nothing was changed.`,
    );
  const otherUnit = shortUnitName(other.units[0]!);
  const isSame = otherUnit === unit;
  throw new PacemakerError(
    "conflict",
    `${id}: the cluster's resource ${other.id} manages ${other.agent} already. ` +
      (isSame ? "" : `That is ${unit}, or stops and starts it. `) +
      (other.parent
        ? `It is in the clone ${other.parent.id}: leave the service to that, or remove it first. `
        : other.agent.startsWith("systemd:")
          ? `Set resourceId to "${other.id}"${isSame ? "" : ` and adopt to "update"`} to take it over, or remove it first. Where it is this one under another Pulumi name, keep its id (an SmtpStack's: idPrefix) and name the old one in aliases. `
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
        `the cluster's resource ${other.id} (${other.agent}) may run the service of ${unit} as well. Then each stops the ` +
          `other's: remove one of the two, unless they have configurations, addresses and data of their own.`,
      );
}
