/** All rules by their names, which are for ever: people silence them by these. docs/lint.md has a part for each. */
import { clusterRules } from "./rules/cluster";
import { constraintRules } from "./rules/constraints";
import type { Evidence, Remark, Rule } from "./evidence";
import { healthCheckRules } from "./rules/healthCheck";
import { nodeRules } from "./rules/nodes";
import { resourceRules } from "./rules/resources";
import { unitStarterRules } from "./rules/unitStarters";

type Rules = Readonly<Record<string, Rule>>;

const findingRules: Rules = {
  ...clusterRules,
  ...resourceRules,
  ...constraintRules,
  ...nodeRules,
  ...unitStarterRules,
};

/** These propose an optional feature. They do not count for the exit code, so a cluster that passed lint still passes it. */
const recommendationRules: Rules = healthCheckRules;

export const rules: Rules = { ...findingRules, ...recommendationRules };

/** What a rule has found, under the name of the rule. */
export interface Finding extends Remark {
  readonly name: string;
}

/** @param ignored the names of rules that are not asked */
export function findingsIn(
  evidence: Evidence,
  ignored: readonly string[] = [],
): Finding[] {
  return applyRules(findingRules, evidence, ignored);
}

/** @param ignored the names of rules that are not asked */
export function recommendationsIn(
  evidence: Evidence,
  ignored: readonly string[] = [],
): Finding[] {
  return applyRules(recommendationRules, evidence, ignored);
}

function applyRules(
  chosen: Rules,
  evidence: Evidence,
  ignored: readonly string[],
): Finding[] {
  return Object.entries(chosen).flatMap(([name, rule]) =>
    ignored.includes(name)
      ? []
      : rule(evidence).map((remark) => ({ name, ...remark })),
  );
}
