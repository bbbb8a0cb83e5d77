/** Refuses a location rule with wrong values, unless the constraint has that rule already. */
import { clusterOf } from "../../cluster/nodes/nodeSet";
import { whyForbidden } from "../../cluster/preflight/preflight";
import { warn } from "../../common/reporter";
import { observeShared } from "../../cluster/cibReader";
import type { Connection } from "../../common/connection";
import { previewWasSeen } from "../../pulumi/engine";
import { PacemakerError } from "../../common/errors";
import { parseRule, sameRule } from "../../model/ruleLanguage";
import { ruleMistakes } from "../../model/ruleMistakes";
import { children } from "../../model/xml";
import type { Properties } from "../../lifecycle/boundary";
import { holdsUnknown } from "../../lifecycle/schema";
import type { ProviderName } from "../../sdk/providerText";

/**
 * Returns the refusal of the rule, or warns of a wrong rule that the state or the CIB has. The schema checks only the syntax,
 * because it cannot tell the two cases apart, and a stack with such a rule must still take other changes.
 *
 * @param previous the inputs in the state, empty for a new resource
 */
export async function wrongRule(
  kind: ProviderName,
  inputs: Properties,
  previous: Properties,
): Promise<PacemakerError | undefined> {
  const { rule, resourceId } = inputs;
  if (kind !== "locationConstraint" || typeof rule !== "string")
    return undefined;
  if (holdsUnknown([rule, resourceId])) return undefined;
  const mistakes = mistakesOf(rule)
    .map((line) => `\n- ${line}`)
    .join("");
  if (mistakes === "") return undefined;
  const id = String(resourceId);
  const isInState = previous.resourceId === id && previous.rule === rule;
  if (!isInState && !(await isInCluster(inputs, rule)))
    return new PacemakerError(
      "validation",
      `${id}: the rule "${rule}" is not valid:${mistakes}\nCorrect "rule". Nothing was changed.`,
    );
  if (!previewWasSeen())
    warn(
      id,
      `the rule "${rule}" stays in the cluster, but it is not valid and may not hold when you expect it to:${mistakes}`,
    );
  return undefined;
}

function mistakesOf(rule: string): string[] {
  try {
    return ruleMistakes(rule);
  } catch {
    // Unchanged inputs skip the schema, and a refresh can put a rule into the state that only the CIB can express.
    return [];
  }
}

/** Returns false also where the cluster cannot be asked. */
async function isInCluster(
  { connection, resourceId }: Properties,
  text: string,
): Promise<boolean> {
  if (holdsUnknown(connection)) return false;
  const cluster = clusterOf(connection as Connection);
  const declared = parseRule(text);
  let isThere = false;
  await whyForbidden(cluster, async () => {
    const { cib } = await observeShared(cluster);
    const found = cib.constraints.find(({ id }) => id === resourceId);
    isThere = children(found?.element, "rule").some((rule) =>
      sameRule(rule, declared),
    );
  });
  return isThere;
}
