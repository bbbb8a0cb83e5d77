/** Tells a resource that is stopped on purpose from one that cannot start. */
import { PacemakerError } from "../../common/errors";
import { holdsIn } from "../../model/holds";
import { clonedPrimitives, type Cib } from "../../model/cib";
import { isTrue } from "../../model/placement";
import { hasStagedMark } from "../../model/staging";
import type { ClusterStatus } from "../../model/status";
import { parseScore } from "../../model/score";
import { parseSimulatedActions } from "../../model/simulatedActions";
import {
  descendants,
  parseXml,
  renderXml,
  type XmlElement,
} from "../../model/xml";
import { read } from "../nodes/nodeSet";
import { observe } from "../cibReader";
import { collectEvidence } from "../../diagnosis/collectEvidence";
import { explainNotStarted } from "../../diagnosis/explain";
import type { ClusterSession } from "../../session/clusterSession";

/**
 * Whether the resources are stopped only because of the time of day, a ticket that is not granted, or a hold. The cause
 * may also apply to a resource that they depend on. Pacemaker answers this in a simulation without those conditions. If
 * the answer is yes, the user gets a warning with the reasons.
 *
 * @param error how the wait for their start ended
 */
export async function reportIfKeptStopped(
  session: ClusterSession,
  resources: readonly string[],
  error: unknown,
): Promise<boolean> {
  if (!(error instanceof PacemakerError) || error.kind !== "cluster")
    return false;
  const { member, cib, status, whole } = await observe(session);
  const stopped = resources.filter(
    (id) => status.resources.get(id)?.active !== true,
  );
  const hasFailed = status.failures.some(({ resource }) =>
    resources.includes(resource),
  );
  if (stopped.length === 0 || hasFailed || !hasConditions(cib)) return false;
  const printed = await read(
    member,
    ["/usr/sbin/crm_simulate", "--xml-pipe", "--run", "--output-as=xml"],
    { stdin: withoutConditions(whole, cib, status) },
  );
  const starting = parseSimulatedActions(printed)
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

function hasConditions(cib: Cib): boolean {
  return (
    holdsIn(cib).some(({ purpose }) => purpose === "waiting") ||
    cib.constraints.some(
      ({ kind, element }) =>
        kind === "ticket" || [...descendants(element)].some(isDateExpression),
    )
  );
}

const isDateExpression = ({ name }: XmlElement): boolean =>
  name === "date_expression";

/**
 * The CIB as it would be at the most favourable time, with all tickets granted and no resource waiting for a constraint.
 *
 * @param text the whole CIB, with its status
 */
function withoutConditions(
  text: string,
  cib: Cib,
  status: ClusterStatus,
): string {
  const waiting = new Set(
    holdsIn(cib)
      .filter(({ purpose }) => purpose === "waiting")
      .map(({ id }) => id),
  );
  const relax = (element: XmlElement): XmlElement => {
    if (element.name === "node")
      return withPromotionScores(element, stoppedPromotable(cib, status));
    // While a dependency is replaced, it is staged until its own handler starts it.
    if (element.name === "resources" && waiting.size > 0)
      return withoutStaging(element, cib);
    if (["cib", "configuration", "nodes"].includes(element.name))
      return { ...element, children: element.children.map(relax) };
    if (element.name !== "constraints") return element;
    const kept = element.children.filter(
      ({ name, attributes }) =>
        name !== "rsc_ticket" && !waiting.has(attributes.id ?? ""),
    );
    return {
      ...element,
      children: kept.map((constraint) => ({
        ...constraint,
        children: constraint.children.map((rule) =>
          withDates(rule, parseScore(rule.attributes.score) >= 0),
        ),
      })),
    };
  };
  return renderXml(relax(parseXml(text)));
}

/** Lets the staged primitives in an element start. */
function withoutStaging(
  element: XmlElement,
  cib: Cib,
  isInStaged = false,
): XmlElement {
  const found =
    element.name === "primitive"
      ? cib.primitives.get(element.attributes.id ?? "")
      : undefined;
  const isStagedHere =
    isInStaged || (found !== undefined && hasStagedMark(found));
  return {
    ...element,
    children: element.children
      .filter(
        ({ attributes }) =>
          !(isStagedHere && attributes.name === "target-role"),
      )
      .map((one) => withoutStaging(one, cib, isStagedHere)),
  };
}

/** The primitives of promotable clones that run nowhere. Their agents have not set promotion scores yet. */
function stoppedPromotable(cib: Cib, status: ClusterStatus): string[] {
  return [...cib.clones.values()]
    .filter(({ meta }) => isTrue(meta.promotable))
    .flatMap(({ content }) => clonedPrimitives(cib, content))
    .filter((id) => status.resources.get(id)?.active !== true);
}

/** Gives the primitives a promotion score on a node. The simulation runs no agent, so it would promote nothing otherwise. */
function withPromotionScores(
  node: XmlElement,
  primitives: readonly string[],
): XmlElement {
  const id = `pulumi-assumed-scores-${node.attributes.id ?? ""}`;
  const scores: XmlElement = {
    name: "instance_attributes",
    attributes: { id },
    children: primitives.map((primitive) => ({
      name: "nvpair",
      attributes: {
        id: `${id}-${primitive}`,
        name: `master-${primitive}`,
        value: "1",
      },
      children: [],
    })),
  };
  return { ...node, children: [...node.children, scores] };
}

/** Replaces each date expression by an expression that is always true, or always false. Rules have no negation. */
function withDates(element: XmlElement, value: boolean): XmlElement {
  if (!isDateExpression(element))
    return {
      ...element,
      children: element.children.map((one) => withDates(one, value)),
    };
  return {
    name: "expression",
    attributes: {
      id: element.attributes.id ?? "",
      attribute: "#uname",
      operation: value ? "defined" : "not_defined",
    },
    children: [],
  };
}
