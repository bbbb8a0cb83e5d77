/** The lint rule that finds cluster-managed systemd units that systemd can start because of another unit. */
import { listUnitManagers } from "../../../pacemaker/model/managers";
import { fullUnitName, wrappedInstances, type Unit } from "../../../pacemaker/model/unit";
import {
  describeStartLink,
  linksAfterDisable,
  findOutsideStart,
  startLinkRemedy,
} from "../../../pacemaker/model/unitStarters";
import type { LintProblem, LintRule } from "../evidence";
import type { UnitStart } from "../../../pacemaker/systemd/outsideStarts";

/** The systemd units of one node, by primary name and by alias. */
type Units = ReadonlyMap<string, Unit>;

export const unitStarterRules = {
  "started-by-unit": ({ cib, nodes }) => {
    const unitsByNode = [...nodes].map(([node, { units }]) => ({
      node,
      units: new Map(units.flatMap((unit) => unit.names.map((name) => [name, unit] as const))),
    }));
    return listUnitManagers(cib, "")
      .filter(({ kind }) => kind !== "perhaps")
      .flatMap((manager) => {
        const grouped = new Map<string, UnitStart & { on: Set<string> }>();
        for (const { node, units } of unitsByNode)
          for (const unitStart of findUnitStarts(manager.units, units)) {
            const key = unitStart.start.disable ?? JSON.stringify(unitStart);
            const on = grouped.get(key)?.on ?? new Set();
            grouped.set(key, { ...unitStart, on: on.add(node) });
          }
        return [...grouped.values()].map((unitStart) => formatProblem(manager.id, unitStart, [...unitStart.on].sort()));
      });
  },
} satisfies Record<string, LintRule>;

/** Returns the ways in which other units can start the named units or their wrappers. */
function findUnitStarts(names: readonly string[], units: Units): UnitStart[] {
  const managedUnits = names.flatMap((name) => units.get(name) ?? []);
  const wrappers = managedUnits.flatMap((unit) =>
    unit.startedBy
      .flatMap((name) => units.get(name) ?? [])
      .filter((candidate) => wrappedInstances(candidate).includes(unit.name)),
  );
  return [...managedUnits, ...wrappers].flatMap((unit) => {
    // A target may uphold an enabled unit because of the unit's own [Install] section. The rule "enabled-unit" reports
    // that case.
    const targets = unit.startLinks.map(({ by }) => by).filter((name) => name.endsWith(".target"));
    return linksAfterDisable(unit, targets).flatMap((link) => {
      const starter = units.get(link.by);
      const start = starter && findOutsideStart(unit, link, starter);
      return start ? [{ start, unit: fullUnitName(unit.name) }] : [];
    });
  });
}

function formatProblem(object: string, { start, unit }: UnitStart, on: string[]): LintProblem {
  return {
    object,
    why: `systemd can start it outside the cluster's control on ${on.join(", ")}: ${describeStartLink(start, unit)}.`,
    ...(start.disable === undefined
      ? { otherwise: startLinkRemedy(start, unit) }
      : { command: `systemctl disable ${start.disable}`, on }),
  };
}
