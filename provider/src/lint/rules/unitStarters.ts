/** The rule about units that systemd starts on behalf of other units. */
import { managersIn } from "../../model/managers";
import { fullName, instancesBehind, type Unit } from "../../model/unit";
import {
  describeLink,
  linksAfterDisable,
  outsideStart,
  removalAdvice,
  type OutsideStart,
} from "../../model/unitStarters";
import type { Remark, Rule } from "../evidence";

/** The units of one node, by each of their names. */
type Units = ReadonlyMap<string, Unit>;

interface Found {
  readonly start: OutsideStart;
  /** The full name of the unit that is started: the resource's, or its wrapper. */
  readonly unit: string;
}

export const unitStarterRules = {
  "started-by-unit": ({ cib, nodes }) => {
    const unitsByNode = [...nodes].map(([node, { units }]) => ({
      node,
      units: new Map(
        units.flatMap((unit) =>
          unit.names.map((name) => [name, unit] as const),
        ),
      ),
    }));
    return managersIn(cib, "")
      .filter(({ kind }) => kind !== "perhaps")
      .flatMap((manager) => {
        const grouped = new Map<string, Found & { on: Set<string> }>();
        for (const { node, units } of unitsByNode)
          for (const found of startsOf(manager.units, units)) {
            const key = found.start.disable ?? JSON.stringify(found);
            const on = grouped.get(key)?.on ?? new Set();
            grouped.set(key, { ...found, on: on.add(node) });
          }
        return [...grouped.values()].map((found) =>
          remark(manager.id, found, [...found.on].sort()),
        );
      });
  },
} satisfies Record<string, Rule>;

/** What starts the named units, or their wrappers. */
function startsOf(names: readonly string[], units: Units): Found[] {
  const own = names.flatMap((name) => units.get(name) ?? []);
  const wrappers = own.flatMap((unit) =>
    unit.startedBy
      .flatMap((name) => units.get(name) ?? [])
      .filter((other) => instancesBehind(other).includes(unit.name)),
  );
  return [...own, ...wrappers].flatMap((unit) => {
    // A target may uphold an enabled unit because of the unit's own [Install] section, which enabled-unit reports.
    const targets = unit.startLinks
      .map(({ by }) => by)
      .filter((name) => name.endsWith(".target"));
    return linksAfterDisable(unit, targets).flatMap((link) => {
      const other = units.get(link.by);
      const start = other && outsideStart(unit, link, other);
      return start ? [{ start, unit: fullName(unit.name) }] : [];
    });
  });
}

function remark(object: string, { start, unit }: Found, on: string[]): Remark {
  return {
    object,
    why: `systemd can start it beside the cluster on ${on.join(", ")}: ${describeLink(start, unit)}.`,
    ...(start.disable === undefined
      ? { otherwise: removalAdvice(start, unit) }
      : { command: `systemctl disable ${start.disable}`, on }),
  };
}
