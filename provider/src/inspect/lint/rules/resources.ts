/** Lint rules for the settings of individual resources: stickiness, failure handling and monitor operations. */
import { managedIpAddress } from "../../../pacemaker/model/addresses";
import type { ConfiguredOperation, Primitive } from "../../../pacemaker/model/cib";
import { parseDuration, normalizeRole, formatScore, infinityScore, parseScore } from "../../../pacemaker/model/values";
import { failedStopDiagnostic, findFailedUnitStops, clearHistoryRemedy } from "../../diagnosis/causes/failedStop";
import { failCount, resourceAndAncestors, isFalse, isTrue, primitivesIn } from "../../../pacemaker/model/placement";
import { isPackageAgent, healthCheckDefaults, healthCheckOf } from "../../../pacemaker/model/healthCheck";
import { isCloneOrBundle, resolveMeta } from "../../../pacemaker/model/inherited";
import { evaluateRule, type RuleContext } from "../../../pacemaker/model/rule";
import { child, children, type XmlElement } from "../../../pacemaker/model/xml";
import {
  updateOperationCommand,
  defaultOperationTimeout,
  servicePrimitives,
  votingNodeNames,
  type LintEvidence,
  type LintProblem,
  type LintRule,
} from "../evidence";
import { colocatedSets, hasPreferredNode } from "../links";
import { isDisabled } from "../../../pacemaker/marks/staged";
import { findMonitor } from "../../../pacemaker/plan/monitors";
import { fixCommand } from "../../../common/finding";

/**
 * Returns the longest time that the health check of a service takes to detect a failure, in milliseconds. Returns
 * undefined if the service has no enabled health check.
 */
function healthCheckDetectionMs({ cib }: LintEvidence, service: Primitive): number | undefined {
  const check = healthCheckOf(cib, service.id);
  const monitor = check && findMonitor(check);
  if (!check || !monitor) return undefined;
  const clone = cib.clones.get(check.parent?.id ?? "");
  if (isDisabled(check) || (clone && isDisabled(clone))) return undefined;
  const { timeout = healthCheckDefaults.timeout, failures = healthCheckDefaults.failures } = check.options;
  // All retries run within one monitor operation, so the interval counts only once.
  return (parseDuration(monitor.interval) ?? 0) + Number(failures) * (parseDuration(timeout) ?? 0);
}

export const resourceRules = {
  "no-stickiness": (evidence) => {
    if (votingNodeNames(evidence).length < 2) return [];
    const { cib, placement, now } = evidence;
    const isSticky = (topLevelId: string): boolean =>
      primitivesIn(placement, topLevelId).some((id) => {
        const stickiness = resolveMeta(placement, id, "resource-stickiness", now);
        if (parseScore(stickiness?.value) !== 0) return true;
        const agent = cib.primitives.get(id)?.agent ?? "";
        return (
          (stickiness === undefined || stickiness.by === "defaults") &&
          placement.defaults.some((set) => isConditionallySticky(set, { agent, now }))
        );
      });
    return colocatedSets(evidence)
      .filter(
        (topLevelIds) =>
          !topLevelIds.some((topLevelId) => isSticky(topLevelId) || hasPreferredNode(evidence, topLevelId)),
      )
      .map(([topLevelId = ""]) => ({
        subject: topLevelId,
        text: `${topLevelId} may move back to a node that rejoins the cluster, which causes a second outage: its resource-stickiness is 0.`,
        remedy: fixCommand(`pcs resource meta ${topLevelId} resource-stickiness=100`),
        advice: `Or declare ResourceDefaults with "resource-stickiness": 100, for all resources.`,
      }));
  },

  "failures-kept": (evidence) => {
    const { placement, now } = evidence;
    const problems = new Map<string, LintProblem>();
    for (const { id } of servicePrimitives(evidence)) {
      const threshold = resolveMeta(placement, id, "migration-threshold", now);
      const limit = parseScore(threshold?.value);
      if (!threshold || limit <= 0 || limit >= infinityScore) continue;
      if (hasFailureTimeout(evidence, id)) continue;
      const { by, isRuled } = threshold;
      const isFromTemplateOrRule = by === "template" || isRuled;
      const subject = isFromTemplateOrRule ? id : threshold.holder;
      problems.set(subject, {
        subject,
        text:
          `${limit === 1 ? "One failure on a node bans" : `${limit} failures on a node, however far apart, ban`} it from that node permanently: ` +
          `migration-threshold is ${limit}, and no failure-timeout is set to expire failures.`,
        remedy: fixCommand(
          by === "defaults" && !isRuled
            ? `pcs resource defaults set update ${subject} meta failure-timeout=10min`
            : `pcs resource meta ${subject} failure-timeout=10min`,
        ),
        advice: `Or declare "failure-timeout" where "migration-threshold" is declared.`,
      });
    }
    return [...problems.values()];
  },

  "barred-node": (evidence) => {
    const { placement, now } = evidence;
    return servicePrimitives(evidence).flatMap(({ id }) => {
      const value = resolveMeta(placement, id, "migration-threshold", now)?.value;
      const limit = value === undefined ? infinityScore : parseScore(value);
      if (limit <= 0 || hasFailureTimeout(evidence, id)) return [];
      const barred = placement.nodes.filter((node) => failCount(placement, node, id) >= limit);
      if (barred.length === 0) return [];
      const names = barred.map(({ name }) => name).join(", ");
      const counts = barred.map((node) => formatScore(failCount(placement, node, id)));
      const [stop] = findFailedUnitStops(evidence.status, id);
      if (stop)
        return {
          subject: id,
          text: `${failedStopDiagnostic(stop).text}.`,
          remedy: fixCommand(stop.command),
          nodes: [stop.node],
        };
      const why = `It cannot move to ${names}, because it has failed there before (fail-count ${counts.join(", ")})`;
      const { isInline, text } = clearHistoryRemedy(placement, "cleanup", id);
      return isInline
        ? { subject: id, text: `${why}${text}.` }
        : { subject: id, text: `${why}.`, remedy: fixCommand(`pcs resource cleanup ${id}`) };
    });
  },

  "no-monitor": (evidence) =>
    servicePrimitives(evidence).flatMap((primitive) => {
      if (healthCheckDetectionMs(evidence, primitive) !== undefined) return [];
      const { id, operations } = primitive;
      const monitors = operations.filter(isRecurringMonitor);
      const active = monitors.filter(({ attributes }) => !isFalse(attributes.enabled));
      // Returns the command that gives the resource a working monitor. `role` is "" or " role=Promoted".
      const addMonitorCommand = (role: string): Pick<LintProblem, "remedy"> => {
        // pcs refuses to add a second monitor for a role, even if the first one is inactive. Update that monitor
        // instead.
        const inactiveMonitor = operations.find(
          (operation) =>
            operation.name === "monitor" &&
            !operation.isForeign &&
            !active.includes(operation) &&
            monitorsRole(operation, role !== ""),
        );
        if (!inactiveMonitor)
          return {
            remedy: fixCommand(`pcs resource op add ${id} monitor interval=${unusedInterval(monitors)}${role}`),
          };
        const attributes = { ...inactiveMonitor.attributes };
        for (const name of ["enabled", "role"] as const) delete attributes[name];
        const { timeout, role: existingRole } = inactiveMonitor.attributes;
        const interval = unusedInterval(monitors.filter((monitor) => monitor !== inactiveMonitor));
        return updateOperationCommand(
          primitive,
          { ...inactiveMonitor, attributes },
          `op monitor interval=${interval}` +
            (timeout === undefined ? "" : ` timeout=${timeout}`) +
            (role || (existingRole === undefined ? "" : ` role=${existingRole}`)),
        );
      };
      const promotable = isPromotable(evidence, id);
      const checksPromoted = promotable && active.some((monitor) => monitorsRole(monitor, true));
      if (!active.some((monitor) => monitorsRole(monitor, false)))
        return {
          subject: id,
          text: checksPromoted
            ? "Pacemaker does not notice when an unpromoted instance fails: only the promoted instance is monitored."
            : `Pacemaker does not notice when it fails: ${explainMissingMonitor(monitors, active)}.`,
          ...addMonitorCommand(""),
        };
      return promotable && !checksPromoted
        ? {
            subject: id,
            text: "Pacemaker does not notice when its promoted instance fails: only the unpromoted instances are monitored.",
            ...addMonitorCommand(" role=Promoted"),
          }
        : [];
    }),

  "slow-monitor": (evidence) =>
    servicePrimitives(evidence).flatMap((service) => {
      // A health check is evaluated together with the service that it checks. Our other agents detect no failure.
      if (isPackageAgent(service)) return [];
      const checkDetectionMs = healthCheckDetectionMs(evidence, service);
      if (checkDetectionMs !== undefined) return findSlowHealthCheck(evidence, service, checkDetectionMs);
      const timeout = defaultOperationTimeout(evidence) ?? "20s";
      const primitive = {
        ...service,
        operations: service.operations.map((operation) => ({
          ...operation,
          attributes: { timeout, ...operation.attributes },
        })),
      };
      const { longestOutage } = evidence;
      const isQuick = isQuickAgent(primitive);
      const monitor = slowestMonitor(primitive);
      if (!monitor) return [];
      const limitMs = longestOutage ?? defaultDetectionLimitMs;
      const isInTime = monitorDetectionMs(monitor) <= limitMs;
      if (longestOutage === undefined && (!isQuick || isInTime))
        return hasExcessiveTimeout(monitor, isQuick)
          ? {
              subject: primitive.id,
              text:
                `Its monitor runs every ${monitor.interval}, but a monitor that hangs is noticed only after ${timeoutOf(monitor)}, ` +
                `and no other monitor runs in the meantime.`,
              ...(isQuick &&
                updateOperationCommand(primitive, monitor, `op monitor interval=${monitor.interval} timeout=60s`)),
              advice: isQuick
                ? `Or declare the timeout in "timeouts" or "operations".`
                : `Declare in "operations" a timeout that fits the interval, if the agent answers in time.`,
            }
          : [];
      if (isInTime) return [];
      const { interval } = monitor;
      const why =
        `A failure may stay unnoticed for ${formatSeconds(monitorDetectionMs(monitor))}: its monitor runs every ${interval}, and has a ` +
        `timeout of ${timeoutOf(monitor)}.` +
        (longestOutage === undefined ? "" : ` The longest promised outage is ${formatSeconds(longestOutage)}.`);
      // Only the user knows how long the monitor of any other agent needs, so no command is suggested.
      if (!isQuick)
        return {
          subject: primitive.id,
          text: why,
          advice: `Declare in "operations" a monitor whose interval and timeout add up to at most ${formatSeconds(limitMs)}, if the agent answers in time.`,
        };
      return {
        subject: primitive.id,
        text: why,
        ...updateOperationCommand(primitive, monitor, `op monitor ${suggestMonitorTimes(limitMs)}`),
        advice: `Or declare "monitorInterval" (for a Primitive, "operations").`,
      };
    }),
} satisfies Record<string, LintRule>;

/**
 * The longest acceptable time to detect a failure, unless an outage is promised. It is above the slowest defaults that
 * pcs gives an address or a systemd unit: an interval of 60 s plus a timeout of 100 s.
 */
const defaultDetectionLimitMs = 180_000;

/**
 * Reports a health check that takes longer than allowed to detect a failure.
 *
 * @param detectionMs the longest time that the service's health check takes to detect a failure
 */
function findSlowHealthCheck({ longestOutage }: LintEvidence, { id }: Primitive, detectionMs: number): LintProblem[] {
  const limitMs = longestOutage ?? defaultDetectionLimitMs;
  if (detectionMs <= limitMs) return [];
  return [
    {
      subject: id,
      text:
        `A hang may stay unnoticed for ${formatSeconds(detectionMs)}: its health check takes that long.` +
        (longestOutage === undefined ? "" : ` The longest promised outage is ${formatSeconds(longestOutage)}.`),
      advice: `Declare a "healthCheck" in which interval plus failures times timeout is at most ${formatSeconds(limitMs)}.`,
    },
  ];
}

/**
 * Whether the resource is a systemd unit or an IP address. Their monitors return at once, so they need neither a long
 * interval nor a long timeout.
 */
function isQuickAgent(primitive: Primitive): boolean {
  return primitive.agent.startsWith("systemd:") || managedIpAddress(primitive) !== undefined;
}

const intervalMs = ({ interval }: ConfiguredOperation): number => parseDuration(interval) ?? 0;

const isRecurringMonitor = (operation: ConfiguredOperation): boolean =>
  operation.name === "monitor" && intervalMs(operation) > 0;

/**
 * Whether a monitor checks the promoted instance (if `promoted` is true) or the other running instances (if it is
 * false). A monitor for the role Stopped checks neither.
 */
const monitorsRole = ({ attributes: { role = "" } }: ConfiguredOperation, promoted: boolean): boolean =>
  normalizeRole(role) !== "stopped" && (normalizeRole(role) === "promoted") === promoted;

/** Explains why none of these monitors checks the running resource. `enabled` is the subset that is not disabled. */
function explainMissingMonitor(
  monitors: readonly ConfiguredOperation[],
  enabled: readonly ConfiguredOperation[],
): string {
  const roles = enabled.flatMap(({ attributes }) => attributes.role ?? []);
  if (roles.length > 0) return `it has a monitor only for the role ${roles.join(" and ")}`;
  return `it has no monitor${monitors.length > 0 ? " that is enabled" : ""}`;
}

const timeoutOf = ({ attributes }: ConfiguredOperation): string => attributes.timeout ?? "20s";

/** Returns the longest time that a monitor takes to detect a failure: its interval plus its timeout. */
const monitorDetectionMs = (monitor: ConfiguredOperation): number =>
  intervalMs(monitor) + (parseDuration(timeoutOf(monitor)) ?? 0);

/**
 * Whether a monitor's timeout is over a minute and also far longer than its interval: more than twice as long for a
 * quick agent, and more than 20 times for others. Slow agents recommend timeouts of up to 12 times the interval.
 */
function hasExcessiveTimeout(monitor: ConfiguredOperation, isQuick: boolean): boolean {
  const timeoutMs = parseDuration(timeoutOf(monitor)) ?? 0;
  return timeoutMs > Math.max(60_000, (isQuick ? 2 : 20) * intervalMs(monitor));
}

/**
 * Returns the enabled monitor that determines the longest time to detect a failure. The promoted and the unpromoted
 * role each have their own monitors: the most frequent monitor of each role is taken, and the slower of those two is
 * returned.
 */
function slowestMonitor({ operations }: Primitive): ConfiguredOperation | undefined {
  const active = operations.filter(
    (operation) => isRecurringMonitor(operation) && !isFalse(operation.attributes.enabled),
  );
  return [false, true]
    .flatMap((promoted) =>
      active
        .filter((monitor) => monitorsRole(monitor, promoted))
        .sort((a, b) => intervalMs(a) - intervalMs(b))
        .slice(0, 1),
    )
    .sort((a, b) => monitorDetectionMs(b) - monitorDetectionMs(a))[0];
}

const formatSeconds = (milliseconds: number): string => `${Math.round(milliseconds / 1000)} s`;

/** Returns a monitor interval and timeout in pcs syntax that add up to about half of the limit, and to at most 90 s. */
function suggestMonitorTimes(limitMs: number): string {
  const interval = Math.max(1, Math.min(30, Math.floor(limitMs / 6000)));
  return `interval=${interval}s timeout=${2 * interval}s`;
}

/**
 * Returns an interval near 30 s that none of these monitors uses. pcs rejects a second monitor with the same interval.
 */
function unusedInterval(monitors: readonly ConfiguredOperation[]): string {
  const usedMs = monitors.map(intervalMs);
  return `${[30, 29, 31, 28].find((candidate) => !usedMs.includes(candidate * 1000)) ?? 27}s`;
}

/** Whether the resource has a `failure-timeout`, after which Pacemaker expires its failures. */
function hasFailureTimeout({ placement, now }: LintEvidence, id: string): boolean {
  const failureTimeout = resolveMeta(placement, id, "failure-timeout", now);
  return (parseDuration(failureTimeout?.value ?? "0") ?? 0) > 0;
}

function isPromotable({ placement, now }: LintEvidence, id: string): boolean {
  return resourceAndAncestors(placement, id)
    .filter(isCloneOrBundle)
    .some((clone) => clone.kind === "master" || isTrue(resolveMeta(placement, clone.id, "promotable", now)?.value));
}

/**
 * Whether a set of resource defaults sets a stickiness under a rule that cannot be evaluated here, such as one for
 * working hours. In that case the resources are meant to move back at the other times.
 */
function isConditionallySticky(set: XmlElement, context: RuleContext): boolean {
  const rule = child(set, "rule");
  return (
    rule !== undefined &&
    evaluateRule(rule, context) === undefined &&
    children(set, "nvpair").some(
      ({ attributes: { name, value } }) => name === "resource-stickiness" && parseScore(value) !== 0,
    )
  );
}
