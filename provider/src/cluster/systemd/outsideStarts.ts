/** Warns of the units that start a service beside the cluster, although it is stopped and disabled. */
import { fullUnitName, type Unit } from "../../model/unit";
import {
  describeStartLink,
  linksAfterDisable,
  findOutsideStart,
  startLinkRemedy,
  type OutsideStart,
} from "../../model/unitStarters";
import type { Warn } from "../../common/reporter";
import { installOf, type Starting } from "./companions";
import { inspect } from "./inspect";
import type { Member } from "../nodes/nodeSet";

interface Found {
  readonly start: OutsideStart;
  /** The full name of the unit that is started: the service, or its wrapper. */
  readonly unit: string;
}

export async function warnOfOutsideStarts(
  resource: string,
  starting: readonly Starting[],
  tell: Warn,
): Promise<void> {
  const byNode = await Promise.all(
    starting.flatMap(({ member, starters }) =>
      starters.map(async (unit) => ({
        node: member.node,
        found: await outsideStartsOf(member, unit, starters),
      })),
    ),
  );
  const grouped = new Map<string, Found & { nodes: Set<string> }>();
  for (const { node, found } of byNode)
    for (const one of found) {
      const key = one.start.disable ?? JSON.stringify(one);
      const nodes = grouped.get(key)?.nodes ?? new Set();
      grouped.set(key, { ...one, nodes: nodes.add(node) });
    }
  for (const { start, unit, nodes } of grouped.values()) {
    const where = [...nodes].sort().join(", ");
    if (start.disable === undefined)
      tell(
        resource,
        `systemd can still start its unit on ${where}, beside the cluster: ${describeStartLink(start, unit)}. ` +
          startLinkRemedy(start, unit),
      );
    else
      tell(
        resource,
        `its unit can still be started by ${start.by} on ${where}, beside the cluster: ` +
          `"systemctl disable ${start.disable}" there ends it.`,
      );
  }
}

/** @param known units that have been read already */
async function outsideStartsOf(
  member: Member,
  unit: Unit,
  known: readonly Unit[],
): Promise<Found[]> {
  const isUpheld = unit.startLinks.some(({ setting }) => setting === "Upholds");
  const installed =
    isUpheld && unit.isEnabled ? (await installOf(member, unit)).upheldBy : [];
  const starts = await Promise.all(
    linksAfterDisable(unit, installed)
      // A target that wants a static unit has a warning of its own.
      .filter(
        ({ by, setting }) =>
          !(
            unit.isStatic &&
            by.endsWith(".target") &&
            ["Wants", "Requires"].includes(setting)
          ),
      )
      .map(async (link) => {
        const other =
          known.find(({ names }) => names.includes(link.by)) ??
          (await inspect(member, link.by));
        return findOutsideStart(unit, link, other);
      }),
  );
  return starts.flatMap((start) =>
    start ? [{ start, unit: fullUnitName(unit.name) }] : [],
  );
}
