/** The lint rule for a watchdog that is meant to fence a node whose device fails. */
import { parseDuration } from "../../../pacemaker/model/duration";
import { enabledFencingDevices, isFencedByWatchdog, mayFence, watchdogId } from "../../../pacemaker/model/fencing";
import { isFalse } from "../../../pacemaker/model/placement";
import { findProperty } from "../../../pacemaker/model/propertyNames";
import { explainUnreachedWatchdog, sufficientTimeout } from "../../../pacemaker/model/watchdogFallback";
import { levelsOf } from "../../../pacemaker/plan/stonithLevel";
import { votingNodeNames, type LintEvidence, type LintProblem, type LintRule } from "../evidence";

export const watchdogFallbackRules = {
  "unreached-watchdog": (evidence) => {
    const { placement } = evidence;
    const isFenced = !isFalse(findProperty(placement.properties, "stonith-enabled").value);
    // A negative wait is derived from sbd's settings, which the CIB does not have.
    const wait = secondsOf(evidence, "stonith-watchdog-timeout");
    if (!isFenced || !isFencedByWatchdog(placement) || wait === undefined) return [];
    const reasons = votingNodeNames(evidence).map((node) => ({ node, reason: explainFor(evidence, node, wait) }));
    return [...new Set(reasons.flatMap(({ reason }) => reason ?? []))].map((reason): LintProblem => {
      const nodes = reasons.filter((one) => one.reason === reason).map(({ node }) => node);
      return {
        object: "cluster",
        why: `If the device of ${nodes.join(", ")} is out of reach, the watchdog may never be used, and the fencing fails: ${reason}.`,
        otherwise:
          `Give each node a fencing level with its device, and a last one with only "watchdog". Set stonith-timeout to ` +
          `${sufficientTimeout(wait)}s, and remove pcmk_reboot_timeout. If several devices come first, give each a ` +
          `pcmk_reboot_timeout and a pcmk_off_timeout that add up to that time. See fencing.ts of examples/from-scratch.`,
      };
    });
  },
} satisfies Record<string, LintRule>;

function secondsOf({ placement }: LintEvidence, property: string): number | undefined {
  const milliseconds = parseDuration(findProperty(placement.properties, property).value ?? "");
  return milliseconds === undefined ? undefined : milliseconds / 1000;
}

function explainFor(evidence: LintEvidence, node: string, wait: number): string | undefined {
  const { cib, placement, now } = evidence;
  const devices = enabledFencingDevices(cib, placement, now).filter(
    (one) => one.id !== watchdogId && mayFence(one, node),
  );
  const levels = levelsOf(cib, placement, node).map((level) => level.devices);
  if (levels.length > 0 && !levels.at(-1)!.includes(watchdogId)) return `the last fencing level is not "watchdog"`;
  const version = placement.properties["dc-version"] ?? "";
  return explainUnreachedWatchdog({
    levels: levels.length > 0 ? levels.map((ids) => devices.filter(({ id }) => ids.includes(id))) : [devices],
    hasLevels: levels.length > 0,
    survivors: votingNodeNames(evidence).length - 1,
    timeout: secondsOf(evidence, "stonith-timeout") ?? 60,
    wait,
    allowsForWait: version.localeCompare("2.1.8", "en", { numeric: true }) >= 0,
  });
}
