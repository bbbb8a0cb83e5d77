/**
 * Lists and runs all lint rules. Rule names must never change, because users ignore rules by name.
 * docs/reference/cli.md lists the rules.
 */
import { isUndecided } from "../diagnosis/safeAdvice";
import { afterPostfixRules } from "../../mail/lint/afterPostfix";
import { clusterRules } from "./rules/cluster";
import { constraintRules } from "./rules/constraints";
import { disagreementRules } from "./rules/disagreements";
import { earlyTakeoverRules } from "./rules/earlyTakeover";
import type { LintEvidence, LintProblem, LintRule } from "./evidence";
import { needrestartRules } from "./rules/needrestart";
import { nodeRules } from "./rules/nodes";
import { openRelayRules } from "../../mail/lint/openRelay";
import { resourceRules } from "./rules/resources";
import { spoolRules } from "../../mail/lint/spool";
import { unitStarterRules } from "./rules/unitStarters";
import { unlimitedStopRules } from "./rules/unlimitedStop";
import { watchdogFallbackRules } from "./rules/watchdogFallback";
import { fencingDeviceRules } from "./rules/fencingDevices";
import { gateRules } from "./rules/gate";

type Rules = Readonly<Record<string, LintRule>>;

const findingRules: Rules = {
  ...disagreementRules,
  ...clusterRules,
  ...fencingDeviceRules,
  ...resourceRules,
  ...constraintRules,
  ...nodeRules,
  ...unitStarterRules,
  ...needrestartRules,
  ...afterPostfixRules,
  ...openRelayRules,
  ...spoolRules,
  ...earlyTakeoverRules,
  ...gateRules,
  ...watchdogFallbackRules,
};

/**
 * Rules that recommend an optional feature or setting. They do not affect the exit code, so adding one does not make a
 * cluster fail lint.
 */
const recommendationRules: Rules = unlimitedStopRules;

export const lintRules: Rules = { ...findingRules, ...recommendationRules };

/** A problem that a lint rule found, together with the name of the rule. */
export interface Finding extends LintProblem {
  readonly name: string;
}

/**
 * Runs the lint rules that affect the exit code.
 *
 * @param ignored the names of the rules to skip
 */
export function runLintRules(evidence: LintEvidence, ignored: readonly string[] = []): Finding[] {
  return applyRules(findingRules, evidence, ignored);
}

/**
 * Runs the lint rules that only recommend optional features.
 *
 * @param ignored the names of the rules to skip
 */
export function runRecommendationRules(evidence: LintEvidence, ignored: readonly string[] = []): Finding[] {
  return applyRules(recommendationRules, evidence, ignored);
}

function applyRules(selectedRules: Rules, evidence: LintEvidence, ignored: readonly string[]): Finding[] {
  const findings = Object.entries(selectedRules).flatMap(([name, rule]) =>
    ignored.includes(name) ? [] : rule(evidence).map((problem) => ({ name, ...problem })),
  );
  return isUndecided(evidence) ? findings.map(withoutFix) : findings;
}

/** Removes a finding's fix, which may stop or delete something although only one partition has reported the finding. */
function withoutFix(finding: Finding): Finding {
  const { name, object, why } = finding;
  if (name in disagreementRules) return finding;
  return { name, object, why, otherwise: "Run lint again for the fix when the hosts agree." };
}
