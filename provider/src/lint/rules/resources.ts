/** What a resource says of itself: where it stays, how often it is looked at, what becomes of its failures. */
import { heldAddress } from "../../model/addresses";
import type { Operation, Primitive } from "../../model/cib";
import { parseDuration } from "../../model/duration";
import { failCount } from "../../model/failures";
import { isHealthCheck } from "../../model/healthCheck";
import { isClone, metaOf } from "../../model/inherited";
import { chainOf, isFalse, isTrue, primitivesIn } from "../../model/placement";
import { holds, type RuleContext } from "../../model/rule";
import { formatScore, infinity, parseScore } from "../../model/score";
import { roleOf } from "../../model/values";
import { child, children, type XmlElement } from "../../model/xml";
import {
  commandFor,
  defaultTimeout,
  servicesIn,
  votersIn,
  type Evidence,
  type Remark,
  type Rule,
} from "../evidence";
import { noticedByCheckAfter } from "./healthCheck";
import { attractedTogether, isPreferred } from "../links";

export const resourceRules = {
  "no-stickiness": (evidence) => {
    if (votersIn(evidence).length < 2) return [];
    const { cib, placement, now } = evidence;
    const isSticky = (unit: string): boolean =>
      primitivesIn(placement, unit).some((id) => {
        const found = metaOf(placement, id, "resource-stickiness", now);
        if (parseScore(found?.value) !== 0) return true;
        const agent = cib.primitives.get(id)?.agent ?? "";
        return (
          (found === undefined || found.by === "defaults") &&
          placement.defaults.some((set) => isStickyAtTimes(set, { agent, now }))
        );
      });
    return attractedTogether(evidence)
      .filter(
        (units) =>
          !units.some((unit) => isSticky(unit) || isPreferred(evidence, unit)),
      )
      .map(([unit = ""]) => ({
        object: unit,
        why: `A node that comes back may pull ${unit} back to it, and that is a second outage: its resource-stickiness is 0.`,
        command: `pcs resource meta ${unit} resource-stickiness=100`,
        otherwise: `Or declare ResourceDefaults with "resource-stickiness": 100, for all resources.`,
      }));
  },

  "failures-kept": (evidence) => {
    const { placement, now } = evidence;
    const found = new Map<string, Remark>();
    for (const { id } of servicesIn(evidence)) {
      const threshold = metaOf(placement, id, "migration-threshold", now);
      const limit = parseScore(threshold?.value);
      if (!threshold || limit <= 0 || limit >= infinity) continue;
      if (forgets(evidence, id)) continue;
      const { by, isRuled } = threshold;
      const isForeign = by === "template" || isRuled;
      const object = isForeign ? id : threshold.holder;
      found.set(object, {
        object,
        why:
          `${limit === 1 ? "One failure on a node keeps" : `${limit} failures on a node, however long ago, keep`} it away from there for ever: ` +
          `migration-threshold is ${limit}, and no failure-timeout has them forgotten.`,
        command:
          by === "defaults" && !isRuled
            ? `pcs resource defaults set update ${object} meta failure-timeout=10min`
            : `pcs resource meta ${object} failure-timeout=10min`,
        otherwise: `Or declare "failure-timeout" where "migration-threshold" is declared.`,
      });
    }
    return [...found.values()];
  },

  "barred-node": (evidence) => {
    const { placement, now } = evidence;
    return servicesIn(evidence).flatMap(({ id }) => {
      const value = metaOf(placement, id, "migration-threshold", now)?.value;
      const limit = value === undefined ? infinity : parseScore(value);
      if (limit <= 0 || forgets(evidence, id)) return [];
      const barred = placement.nodes.filter(
        (node) => failCount(placement, node, id) >= limit,
      );
      if (barred.length === 0) return [];
      const names = barred.map(({ name }) => name).join(", ");
      const counts = barred.map((node) =>
        formatScore(failCount(placement, node, id)),
      );
      return {
        object: id,
        why: `It cannot move to ${names}, because it has failed there before (fail-count ${counts.join(", ")}).`,
        command: `pcs resource cleanup ${id}`,
      };
    });
  },

  "no-monitor": (evidence) =>
    servicesIn(evidence).flatMap((found): Remark[] => {
      if (noticedByCheckAfter(evidence, found) !== undefined) return [];
      const { id, operations } = found;
      const monitors = operations.filter(isMonitor);
      const active = monitors.filter(
        ({ attributes }) => !isFalse(attributes.enabled),
      );
      const add = (role: string): Pick<Remark, "command"> => {
        // pcs adds no second one of a role, though the first does nothing: that one is changed.
        const idle = operations.find(
          (one) =>
            one.name === "monitor" &&
            !one.isForeign &&
            !active.includes(one) &&
            isOf(one, role !== ""),
        );
        if (!idle)
          return {
            command: `pcs resource op add ${id} monitor interval=${freeInterval(monitors)}${role}`,
          };
        const attributes = { ...idle.attributes };
        for (const name of ["enabled", "role"] as const)
          delete attributes[name];
        const { timeout, role: own } = idle.attributes;
        const interval = freeInterval(monitors.filter((one) => one !== idle));
        return commandFor(
          found,
          { ...idle, attributes },
          `op monitor interval=${interval}` +
            (timeout === undefined ? "" : ` timeout=${timeout}`) +
            (role || (own === undefined ? "" : ` role=${own}`)),
        );
      };
      const promotable = isPromotable(evidence, id);
      const checksPromoted =
        promotable && active.some((one) => isOf(one, true));
      if (!active.some((one) => isOf(one, false)))
        return [
          {
            object: id,
            why: checksPromoted
              ? "Nobody notices when an unpromoted instance fails: its monitor is for the promoted one only."
              : `Nobody notices when it fails: ${whyUnchecked(monitors, active)}.`,
            ...add(""),
          },
        ];
      return promotable && !checksPromoted
        ? [
            {
              object: id,
              why: "Nobody notices when its promoted instance fails: its monitor is for the others only.",
              ...add(" role=Promoted"),
            },
          ]
        : [];
    }),

  "slow-monitor": (evidence) =>
    servicesIn(evidence).flatMap((one): Remark[] => {
      // The times of a health check are judged as those of the service that it checks.
      if (isHealthCheck(one)) return [];
      const byCheck = noticedByCheckAfter(evidence, one);
      if (byCheck !== undefined) return slowHealthCheck(evidence, one, byCheck);
      const timeout = defaultTimeout(evidence) ?? "20s";
      const found = {
        ...one,
        operations: one.operations.map((operation) => ({
          ...operation,
          attributes: { timeout, ...operation.attributes },
        })),
      };
      const { longestOutage } = evidence;
      const isQuick = isQuickAgent(found);
      const monitor = slowestMonitor(found);
      if (!monitor) return [];
      const latest = longestOutage ?? latestNotice;
      const isInTime = noticedAfter(monitor) <= latest;
      if (longestOutage === undefined && (!isQuick || isInTime))
        return hangsLong(monitor, isQuick)
          ? [
              {
                object: found.id,
                why:
                  `Its monitor comes every ${monitor.interval}, but one that hangs is noticed after ${timeoutOf(monitor)} ` +
                  `only, and none comes meanwhile.`,
                ...(isQuick &&
                  commandFor(
                    found,
                    monitor,
                    `op monitor interval=${monitor.interval} timeout=60s`,
                  )),
                otherwise: isQuick
                  ? `Or declare it ("timeouts", "operations").`
                  : `Declare in "operations" a timeout that fits the interval, if the agent answers in time.`,
              },
            ]
          : [];
      if (isInTime) return [];
      const { interval } = monitor;
      const why =
        `A failure may stay unnoticed for ${seconds(noticedAfter(monitor))}: its monitor comes every ${interval}, and has a ` +
        `timeout of ${timeoutOf(monitor)}.` +
        (longestOutage === undefined
          ? ""
          : ` The longest outage that is promised is ${seconds(longestOutage)}.`);
      // How long another agent needs for its answer, only a person knows.
      if (!isQuick)
        return [
          {
            object: found.id,
            why,
            otherwise: `Declare in "operations" a monitor whose interval and timeout are at most ${seconds(latest)} together, if the agent answers in time.`,
          },
        ];
      return [
        {
          object: found.id,
          why,
          ...commandFor(found, monitor, `op monitor ${timesWithin(latest)}`),
          otherwise: `Or declare "monitorInterval"; of a Primitive, "operations".`,
        },
      ];
    }),
} satisfies Record<string, Rule>;

/** Twice what pcs itself gives the slowest of them, and some more: 60 s between the looks, and 100 s for one. In milliseconds. */
const latestNotice = 180_000;

/** @param time how long the health check of the service may take to notice a failure, in milliseconds */
function slowHealthCheck(
  { longestOutage }: Evidence,
  { id }: Primitive,
  time: number,
): Remark[] {
  const latest = longestOutage ?? latestNotice;
  if (time <= latest) return [];
  return [
    {
      object: id,
      why:
        `A hang may stay unnoticed for ${seconds(time)}: its health check takes that long.` +
        (longestOutage === undefined
          ? ""
          : ` The longest outage that is promised is ${seconds(longestOutage)}.`),
      otherwise: `Declare a "healthCheck" in which interval plus failures times timeout is at most ${seconds(latest)}.`,
    },
  ];
}

/** Whether a look takes no time, so that there is no reason to look seldom, or to wait long for the answer. */
function isQuickAgent(found: Primitive): boolean {
  return found.agent.startsWith("systemd:") || heldAddress(found) !== undefined;
}

const intervalOf = ({ interval }: Operation): number =>
  parseDuration(interval) ?? 0;

const isMonitor = (operation: Operation): boolean =>
  operation.name === "monitor" && intervalOf(operation) > 0;

/** Whether a monitor checks the promoted instance, or the other running ones. One for the role Stopped checks neither. */
const isOf = (
  { attributes: { role = "" } }: Operation,
  promoted: boolean,
): boolean =>
  roleOf(role) !== "stopped" && (roleOf(role) === "promoted") === promoted;

/** Says why none of these monitors checks a running resource. `enabled` are those that are not disabled. */
function whyUnchecked(
  monitors: readonly Operation[],
  enabled: readonly Operation[],
): string {
  const roles = enabled.flatMap(({ attributes }) => attributes.role ?? []);
  if (roles.length > 0)
    return `it has a monitor only for the role ${roles.join(" and ")}`;
  return `it has no monitor${monitors.length > 0 ? " that is enabled" : ""}`;
}

const timeoutOf = ({ attributes }: Operation): string =>
  attributes.timeout ?? "20s";

/** How long a failure may stay unnoticed, in milliseconds. */
const noticedAfter = (monitor: Operation): number =>
  intervalOf(monitor) + (parseDuration(timeoutOf(monitor)) ?? 0);

/** Whether it may take many times as long as its interval: agents that are slow by nature advise up to twelve times that. */
function hangsLong(monitor: Operation, isQuick: boolean): boolean {
  const timeout = parseDuration(timeoutOf(monitor)) ?? 0;
  return timeout > Math.max(60_000, (isQuick ? 2 : 20) * intervalOf(monitor));
}

/** The promoted instance and the others have monitors of their own. Of several, the one that comes most often counts. */
function slowestMonitor({ operations }: Primitive): Operation | undefined {
  const active = operations.filter(
    (one) => isMonitor(one) && !isFalse(one.attributes.enabled),
  );
  return [false, true]
    .flatMap((promoted) =>
      active
        .filter((one) => isOf(one, promoted))
        .sort((a, b) => intervalOf(a) - intervalOf(b))
        .slice(0, 1),
    )
    .sort((a, b) => noticedAfter(b) - noticedAfter(a))[0];
}

const seconds = (time: number): string => `${Math.round(time / 1000)} s`;

/** Together half of what is allowed, and never more than 90 s. */
function timesWithin(latest: number): string {
  const interval = Math.max(1, Math.min(30, Math.floor(latest / 6000)));
  return `interval=${interval}s timeout=${2 * interval}s`;
}

/** pcs refuses a second monitor of the same interval. */
function freeInterval(monitors: readonly Operation[]): string {
  const taken = monitors.map(intervalOf);
  return `${[30, 29, 31, 28].find((one) => !taken.includes(one * 1000)) ?? 27}s`;
}

/** Whether its failures are forgotten after a time. */
function forgets({ placement, now }: Evidence, id: string): boolean {
  const found = metaOf(placement, id, "failure-timeout", now);
  return (parseDuration(found?.value ?? "0") ?? 0) > 0;
}

function isPromotable({ placement, now }: Evidence, id: string): boolean {
  return chainOf(placement, id)
    .filter(isClone)
    .some(
      (clone) =>
        clone.kind === "master" ||
        isTrue(metaOf(placement, clone.id, "promotable", now)?.value),
    );
}

/** Whether defaults with a rule that cannot be told from here keep resources where they are: at other times, these are to go back. */
function isStickyAtTimes(set: XmlElement, context: RuleContext): boolean {
  const rule = child(set, "rule");
  return (
    rule !== undefined &&
    holds(rule, context) === undefined &&
    children(set, "nvpair").some(
      ({ attributes: { name, value } }) =>
        name === "resource-stickiness" && parseScore(value) !== 0,
    )
  );
}
