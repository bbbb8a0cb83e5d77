/** Distinguishes a resource that is stopped on purpose from a resource that cannot start. */
import { PacemakerError } from "../../common/errors";
import { holdsIn } from "../../pacemaker/marks/holds";
import { clonedPrimitives, type Cib } from "../../pacemaker/model/cib";
import { isTrue } from "../../pacemaker/model/placement";
import { hasStagedMark } from "../../pacemaker/marks/staged";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { parseScore } from "../../pacemaker/model/values";
import { parseSimulatedActions } from "../../pacemaker/model/simulation";
import { descendants, parseXml, renderXml, type XmlElement } from "../../pacemaker/model/xml";
import { observe, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { collectEvidence } from "../../inspect/diagnosis/collectEvidence";
import { explainNotStarted } from "../../inspect/diagnosis/explain";
import { simulate } from "../../pacemaker/cib/simulate";

/**
 * Returns true, and logs a warning with the reasons, if the resources are stopped only because of a time-based rule, a
 * ticket that is not granted, or a hold. The cause may also apply to a resource that they depend on. To find out, runs
 * crm_simulate on a copy of the CIB without those conditions.
 *
 * @param error the error that ended the wait for the resources to start
 */
export async function reportIfKeptStopped(
  session: ClusterReader,
  resources: readonly string[],
  error: unknown,
): Promise<boolean> {
  if (!(error instanceof PacemakerError) || error.kind !== "cluster") return false;
  const { clusterNode, cib, status, fullXml: whole } = await observe(session);
  const stopped = resources.filter((id) => status.resources.get(id)?.active !== true);
  const hasFailed = status.failures.some(({ resource }) => resources.includes(resource));
  if (stopped.length === 0 || hasFailed || !hasStartConditions(cib)) return false;
  const simulationXml = await simulate(clusterNode, withoutStartConditions(whole, cib, status));
  const starting = parseSimulatedActions(simulationXml)
    .filter(({ action, blocked }) => action === "start" && !blocked)
    .map(({ resource }) => resource);
  if (!stopped.every((id) => starting.includes(id))) return false;
  const evidence = await collectEvidence(session);
  session.reporter.warn(
    stopped.join(", "),
    `stays stopped for now. Pacemaker starts it when its constraints allow that:\n` +
      explainNotStarted(status, cib, stopped, evidence),
  );
  return true;
}

/** Whether the CIB has a ticket constraint, a constraint with a date expression, or a hold for a missing constraint. */
function hasStartConditions(cib: Cib): boolean {
  return (
    holdsIn(cib).some(({ purpose }) => purpose === "waiting") ||
    cib.constraints.some(({ kind, element }) => kind === "ticket" || [...descendants(element)].some(isDateExpression))
  );
}

const isDateExpression = ({ name }: XmlElement): boolean => name === "date_expression";

/**
 * Returns the CIB's XML as it would be at the most favourable time, with all tickets granted and no resource waiting
 * for a constraint.
 *
 * @param cibXml the whole CIB, including its status section
 */
function withoutStartConditions(cibXml: string, cib: Cib, status: ClusterStatus): string {
  const holdIds = new Set(
    holdsIn(cib)
      .filter(({ purpose }) => purpose === "waiting")
      .map(({ id }) => id),
  );
  const removeConditions = (element: XmlElement): XmlElement => {
    if (element.name === "node") return withPromotionScores(element, findStoppedPromotablePrimitives(cib, status));
    // A dependency that is being replaced stays staged (stopped) until its own handler starts it.
    if (element.name === "resources" && holdIds.size > 0) return withoutStaging(element, cib);
    if (["cib", "configuration", "nodes"].includes(element.name))
      return { ...element, children: element.children.map(removeConditions) };
    if (element.name !== "constraints") return element;
    const kept = element.children.filter(
      ({ name, attributes }) => name !== "rsc_ticket" && !holdIds.has(attributes.id ?? ""),
    );
    return {
      ...element,
      children: kept.map((constraint) => ({
        ...constraint,
        children: constraint.children.map((rule) =>
          replaceDateExpressions(rule, parseScore(rule.attributes.score) >= 0),
        ),
      })),
    };
  };
  return renderXml(removeConditions(parseXml(cibXml)));
}

/**
 * Returns a copy of the element in which the staged primitives have no target-role, so that the scheduler can start
 * them.
 */
function withoutStaging(element: XmlElement, cib: Cib, isInStaged = false): XmlElement {
  const primitive = element.name === "primitive" ? cib.primitives.get(element.attributes.id ?? "") : undefined;
  const isStagedHere = isInStaged || (primitive !== undefined && hasStagedMark(primitive));
  return {
    ...element,
    children: element.children
      .filter(({ attributes }) => !(isStagedHere && attributes.name === "target-role"))
      .map((child) => withoutStaging(child, cib, isStagedHere)),
  };
}

/** Returns the stopped primitives of promotable clones. Their resource agents have not set promotion scores yet. */
function findStoppedPromotablePrimitives(cib: Cib, status: ClusterStatus): string[] {
  return [...cib.clones.values()]
    .filter(({ meta }) => isTrue(meta.promotable))
    .flatMap(({ content }) => clonedPrimitives(cib, content))
    .filter((id) => status.resources.get(id)?.active !== true);
}

/**
 * Returns a copy of a `<node>` element with a promotion score for each primitive. crm_simulate runs no resource agent,
 * so it would otherwise promote nothing.
 */
function withPromotionScores(node: XmlElement, primitives: readonly string[]): XmlElement {
  const id = `pulumi-assumed-scores-${node.attributes.id ?? ""}`;
  const scores: XmlElement = {
    name: "instance_attributes",
    attributes: { id },
    children: primitives.map((primitive) => ({
      name: "nvpair",
      attributes: { id: `${id}-${primitive}`, name: `master-${primitive}`, value: "1" },
      children: [],
    })),
  };
  return { ...node, children: [...node.children, scores] };
}

/**
 * Replaces each date expression with an expression that always evaluates to `value`. Pacemaker's rules have no
 * negation, so this makes the whole rule as true, or as false, as any date could.
 */
function replaceDateExpressions(element: XmlElement, value: boolean): XmlElement {
  if (!isDateExpression(element))
    return { ...element, children: element.children.map((child) => replaceDateExpressions(child, value)) };
  return {
    name: "expression",
    attributes: { id: element.attributes.id ?? "", attribute: "#uname", operation: value ? "defined" : "not_defined" },
    children: [],
  };
}
