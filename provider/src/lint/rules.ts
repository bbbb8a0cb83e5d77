/** All rules by their names, which are for ever: people silence them by these. docs/lint.md has a part for each. */
import { clusterRules } from "./cluster";
import { constraintRules } from "./constraints";
import type { Evidence, Remark, Rule } from "./evidence";
import { nodeRules } from "./nodes";
import { resourceRules } from "./resources";
import { unitStarterRules } from "./unitStarters";

export const rules: Readonly<Record<string, Rule>> = {
  ...clusterRules,
  ...resourceRules,
  ...constraintRules,
  ...nodeRules,
  ...unitStarterRules,
};

/** What a rule has found, under the name of the rule. */
export interface Finding extends Remark {
  readonly name: string;
}

/** @param ignored the names of rules that are not asked */
export function findingsIn(
  evidence: Evidence,
  ignored: readonly string[] = [],
): Finding[] {
  return Object.entries(rules).flatMap(([name, rule]) =>
    ignored.includes(name)
      ? []
      : rule(evidence).map((remark) => ({ name, ...remark })),
  );
}
