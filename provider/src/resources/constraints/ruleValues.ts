/** Rejects a location rule with invalid values, unless the constraint already has that rule. */
import type { Properties } from "../../engine/manifest/inputs";
import { findPreflightError } from "../../inspect/preflight/preflight";
import { Reporter } from "../../common/reporter";
import { observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import { parseRule, sameRule } from "../../pacemaker/model/ruleLanguage";
import { validateRuleValues } from "../../pacemaker/model/ruleMistakes";
import { children } from "../../pacemaker/model/xml";
import { holdsUnknown } from "../../engine/lifecycle/schema";
import type { ValidateRequest } from "../../engine/lifecycle/resourceType";

/**
 * Returns an error if the rule has invalid values. If the state or the CIB already has that rule, it only logs a
 * warning, because such a stack must still accept other changes. The schema cannot distinguish the two cases, so it
 * checks only the syntax.
 */
export async function validateLocationRule({
  session,
  deployment,
  inputs,
  previous,
}: ValidateRequest): Promise<PacemakerError | undefined> {
  const { rule, resourceId } = inputs;
  if (typeof rule !== "string") return undefined;
  if (holdsUnknown([rule, resourceId])) return undefined;
  const mistakes = findRuleMistakes(rule)
    .map((line) => `\n- ${line}`)
    .join("");
  if (mistakes === "") return undefined;
  const id = String(resourceId);
  const isInState = previous.resourceId === id && previous.rule === rule;
  if (!isInState && !(session && (await isRuleInCib(session, inputs, rule))))
    return new PacemakerError(
      "validation",
      `${id}: the rule "${rule}" is not valid:${mistakes}\nCorrect "rule". Nothing was changed.`,
    );
  if (!deployment.pulumi.previewWasShown())
    (session?.reporter ?? new Reporter(deployment.log)).warn(
      id,
      `the rule "${rule}" stays in the cluster, but it is not valid and may not apply when you expect it to:${mistakes}`,
    );
  return undefined;
}

function findRuleMistakes(rule: string): string[] {
  try {
    return validateRuleValues(rule);
  } catch {
    // Unchanged inputs skip the schema, and a refresh can put a rule into the state that only the CIB can express.
    return [];
  }
}

/** Whether the constraint in the CIB already has this rule. Returns false if the cluster cannot be queried. */
async function isRuleInCib(session: ClusterReader, { resourceId }: Properties, text: string): Promise<boolean> {
  const declared = parseRule(text);
  let hasRule = false;
  await findPreflightError(session, async () => {
    const { cib } = await observeShared(session);
    const constraint = cib.constraints.find(({ id }) => id === resourceId);
    hasRule = children(constraint?.element, "rule").some((rule) => sameRule(rule, declared));
  });
  return hasRule;
}
