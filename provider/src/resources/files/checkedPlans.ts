/** Passes the plan of a rollout from Pulumi's `check` to its `diff`, so that a preview looks at the nodes only once. */
import type { DeclaredFiles, RolloutPlan } from "./rolloutPlan";

type CheckedPlan = readonly [DeclaredFiles, RolloutPlan];

class CheckedPlans {
  readonly byFileSet = new Map<string, CheckedPlan>();
}

export function keepCheckedPlan(declared: DeclaredFiles, plan: RolloutPlan): void {
  declared.session.stateOf(CheckedPlans).byFileSet.set(declared.fileSet.key, [declared, plan]);
}

/** Returns the plan, with the declaration that has seen the results of its checks. A second call returns nothing. */
export function takeCheckedPlan({ session, fileSet }: DeclaredFiles): CheckedPlan | undefined {
  const { byFileSet } = session.stateOf(CheckedPlans);
  const checked = byFileSet.get(fileSet.key);
  byFileSet.delete(fileSet.key);
  return checked;
}
