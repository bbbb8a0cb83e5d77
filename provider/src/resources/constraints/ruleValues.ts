/** Refuses a location rule with wrong values, unless the constraint has that rule already. */
import { whyForbidden } from "../../cluster/preflight/preflight";
import { Reporter } from "../../common/reporter";
import { observeShared } from "../../cluster/cibReader";
import { PacemakerError } from "../../common/errors";
import { parseRule, sameRule } from "../../model/ruleLanguage";
import { validateRuleValues } from "../../model/ruleMistakes";
import { children } from "../../model/xml";
import { holdsUnknown } from "../../lifecycle/schema";
import type { Properties, ValidateRequest } from "../../lifecycle/resourceType";
import type { ClusterSession } from "../../session/clusterSession";

/**
 * Returns the refusal of the rule, or warns of a wrong rule that the state or the CIB has. The schema checks only the syntax,
 * because it cannot tell the two cases apart, and a stack with such a rule must still take other changes.
 *
 * @param previous the inputs in the state, empty for a new resource
 */
export async function wrongRule({
  session,
  deployment,
  inputs,
  previous,
}: ValidateRequest): Promise<PacemakerError | undefined> {
  const { rule, resourceId } = inputs;
  if (typeof rule !== "string") return undefined;
  if (holdsUnknown([rule, resourceId])) return undefined;
  const mistakes = mistakesOf(rule)
    .map((line) => `\n- ${line}`)
    .join("");
  if (mistakes === "") return undefined;
  const id = String(resourceId);
  const isInState = previous.resourceId === id && previous.rule === rule;
  if (!isInState && !(session && (await isInCluster(session, inputs, rule))))
    return new PacemakerError(
      "validation",
      `${id}: the rule "${rule}" is not valid:${mistakes}\nCorrect "rule". Nothing was changed.`,
    );
  if (!deployment.pulumi.previewWasShown())
    (session?.reporter ?? new Reporter(deployment.log)).warn(
      id,
      `the rule "${rule}" stays in the cluster, but it is not valid and may not hold when you expect it to:${mistakes}`,
    );
  return undefined;
}

function mistakesOf(rule: string): string[] {
  try {
    return validateRuleValues(rule);
  } catch {
    // Unchanged inputs skip the schema, and a refresh can put a rule into the state that only the CIB can express.
    return [];
  }
}

/** Returns false also where the cluster cannot be asked. */
async function isInCluster(
  session: ClusterSession,
  { resourceId }: Properties,
  text: string,
): Promise<boolean> {
  const declared = parseRule(text);
  let isThere = false;
  await whyForbidden(session, async () => {
    const { cib } = await observeShared(session);
    const found = cib.constraints.find(({ id }) => id === resourceId);
    isThere = children(found?.element, "rule").some((rule) =>
      sameRule(rule, declared),
    );
  });
  return isThere;
}
