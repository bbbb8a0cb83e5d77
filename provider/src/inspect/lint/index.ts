/**
 * Lists and runs all lint rules. Rule names must never change, because users ignore rules by name.
 * docs/reference/cli.md lists the rules.
 */
import { isUndecided } from "../diagnosis/safeAdvice";
import { clusterRules, disagreementRule } from "./rules/cluster";
import { constraintRules } from "./rules/constraints";
import { earlyTakeoverRules } from "./rules/earlyTakeover";
import type { LintEvidence, LintRules } from "./evidence";
import { needrestartRules, unitStarterRules, unlimitedStopRules } from "./rules/units";
import { findVersionDifferences, nodeRules } from "./rules/nodes";
import { resourceRules } from "./rules/resources";
import { watchdogFallbackRules, fencingDeviceRules } from "./rules/fencing";
import { gateRules } from "./rules/withoutQuorum";
import type { ServiceLint } from "./service";
import type { Finding } from "../../common/finding";

const findingRules = (service: ServiceLint): LintRules => ({
  ...clusterRules,
  ...fencingDeviceRules,
  ...resourceRules,
  ...constraintRules,
  ...nodeRules,
  ...service.addressRules,
  "nodes-differ": (evidence) => [...findVersionDifferences(evidence), ...service.findDifferences(evidence)],
  ...unitStarterRules,
  ...needrestartRules,
  ...service.otherRules,
  ...earlyTakeoverRules,
  ...gateRules,
  ...watchdogFallbackRules,
});

/**
 * Rules that recommend an optional feature or setting. They do not affect the exit code, so adding one does not make a
 * cluster fail lint.
 */
const recommendationRules: LintRules = unlimitedStopRules;

export const lintRules = (service: ServiceLint): LintRules => ({ ...findingRules(service), ...recommendationRules });

/**
 * Runs the lint rules that affect the exit code.
 *
 * @param ignored the names of the rules to skip
 */
export function runLintRules(service: ServiceLint, evidence: LintEvidence, ignored: readonly string[] = []): Finding[] {
  return applyRules(findingRules(service), evidence, ignored);
}

/**
 * Runs the lint rules that only recommend optional features.
 *
 * @param ignored the names of the rules to skip
 */
export function runRecommendationRules(evidence: LintEvidence, ignored: readonly string[] = []): Finding[] {
  return applyRules(recommendationRules, evidence, ignored);
}

function applyRules(selectedRules: LintRules, evidence: LintEvidence, ignored: readonly string[]): Finding[] {
  const findings = Object.entries(selectedRules).flatMap(([name, rule]) =>
    ignored.includes(name) ? [] : [rule(evidence)].flat().map((problem) => ({ code: name, ...problem })),
  );
  return isUndecided(evidence) ? findings.map(withoutFix) : findings;
}

/** Removes a finding's fix, which may stop or delete something although only one partition has reported the finding. */
function withoutFix(finding: Finding): Finding {
  const { code, subject, text } = finding;
  if (code === disagreementRule) return finding;
  return { code, subject, text, advice: "Run lint again for the fix when the hosts agree." };
}
