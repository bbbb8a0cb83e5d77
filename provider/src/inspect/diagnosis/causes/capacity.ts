/** Finds the nodes that cannot take a resource because of node health, failures or utilization. */
import { failCount, isTrue, primitivesIn } from "../../../pacemaker/model/placement";
import { resolveMeta } from "../../../pacemaker/model/inherited";
import { infinityScore, formatScore, parseScore } from "../../../pacemaker/model/values";
import { child, children } from "../../../pacemaker/model/xml";
import { joinWithAnd, outermostResourceOf, type Evidence, type NodeCause } from "./evidence";
import type { Diagnostic } from "../diagnostic";
import { subjectIs, inlineRemedy } from "../../../common/finding";
import { clearHistoryRemedy } from "./failedStop";

/** Returns the nodes whose `#health` attributes add up to a negative score under the `node-health-strategy`. */
export function nodeHealthCauses(evidence: Evidence, id: string): NodeCause[] {
  const { placement, now } = evidence;
  const { properties } = placement;
  const strategy = properties["node-health-strategy"] ?? "none";
  if (isTrue(resolveMeta(placement, id, "allow-unhealthy-nodes", now)?.value)) return [];
  const scoreOf = (value: string): number => {
    const color = value.toLowerCase();
    if (!["red", "yellow", "green"].includes(color)) return parseScore(value);
    if (strategy === "only-green") return color === "green" ? 0 : -infinityScore;
    if (strategy === "migrate-on-red") return color === "red" ? -infinityScore : 0;
    const defaultScore = color === "red" ? "-INFINITY" : "0";
    return parseScore(properties[`node-health-${color}`] ?? defaultScore);
  };
  if (!["only-green", "migrate-on-red", "progressive"].includes(strategy)) return [];
  const base = strategy === "progressive" ? parseScore(properties["node-health-base"]) : 0;
  return placement.nodes.flatMap((node) => {
    const healthAttributes = [...node.attributes].filter(([name]) => name.startsWith("#health"));
    const negative = healthAttributes.filter(([, { value }]) => scoreOf(value) < 0);
    const sum = healthAttributes.reduce((sum, [, { value }]) => sum + scoreOf(value), base);
    if (sum >= 0) return [];
    return negative.map(([name, { value, isTransient }]) => ({
      key: `health ${node.name} ${name}`,
      nodes: [node.name],
      diagnose: (): Diagnostic => ({
        code: "node-unhealthy",
        details: [name],
        ...subjectIs(node.name, `unhealthy: ${name} is ${value} there (node-health-strategy=${strategy})`),
        remedy: inlineRemedy(
          [`crm_attribute --node ${node.name} --name '${name}' --delete${isTransient ? " --lifetime reboot" : ""}`],
          (command) => `. Fix the condition that it monitors, or run ${command} to clear it`,
        ),
      }),
    }));
  });
}

/** Diagnoses a resource whose agent returned "not configured" (exit code 6). Pacemaker then starts it on no node. */
export function diagnoseMisconfiguration({ placement }: Evidence, id: string): Diagnostic | undefined {
  if (!placement.misconfigured.has(id)) return undefined;
  return {
    code: "misconfigured",
    ...subjectIs(
      id,
      `not started on any node, because its agent reports invalid parameters (exit code 6); once they are fixed, Pacemaker tries again ` +
        `after the failure is cleared`,
    ),
    remedy: clearHistoryRemedy(placement, "cleanup", id, "to clear it"),
  };
}

/** Diagnoses a resource of which an operation with `on-fail=stop` has failed. Pacemaker then starts it on no node. */
export function diagnoseStopOnFailure({ placement }: Evidence, id: string): Diagnostic | undefined {
  const stopping = children(child(placement.objects.get(id)?.element, "operations"), "op")
    .filter(({ attributes }) => attributes["on-fail"] === "stop")
    .map(({ attributes }) => attributes.name);
  const failure = placement.failures.find(({ resource, task }) => resource === id && stopping.includes(task));
  if (!failure) return undefined;
  return {
    code: "fail-count",
    nodes: [failure.node],
    ...subjectIs(id, `kept stopped, because its ${failure.task} failed on ${failure.node} (on-fail=stop)`),
    remedy: clearHistoryRemedy(placement, "cleanup", id, "to start it again"),
  };
}

/** Returns the nodes on which the fail count of a subject has reached its `migration-threshold`. */
export function failCountCauses({ placement, now }: Evidence, subjects: readonly string[]): NodeCause[] {
  return subjects
    .filter((id) => placement.objects.get(id)?.kind === "primitive")
    .flatMap((id) => {
      const configured = resolveMeta(placement, id, "migration-threshold", now)?.value;
      const threshold = configured === undefined ? infinityScore : parseScore(configured);
      if (threshold <= 0) return [];
      return placement.nodes.flatMap((node) => {
        const count = failCount(placement, node, id);
        if (count < threshold) return [];
        return {
          key: `${id} fail-count`,
          nodes: [node.name],
          diagnose: (nodes: readonly string[]): Diagnostic => ({
            code: "fail-count",
            nodes,
            ...subjectIs(
              id,
              `excluded from ${joinWithAnd(nodes)} because it failed there (fail-count ${formatScore(count)}` +
                `${threshold < infinityScore ? `, migration-threshold ${threshold}` : ""})`,
            ),
            remedy: clearHistoryRemedy(placement, "cleanup", id, "to clear the failures"),
          }),
        };
      });
    });
}

/**
 * Returns the nodes with too little free capacity for the resource and its group, if the `placement-strategy` considers
 * utilization.
 */
export function utilizationCauses(evidence: Evidence, id: string): NodeCause[] {
  const { placement } = evidence;
  const strategy = placement.properties["placement-strategy"] ?? "default";
  if (strategy === "default") return [];
  const topLevelId = outermostResourceOf(evidence, id);
  const primitives = primitivesIn(placement, topLevelId);
  const needed = sumUtilization(primitives.map((primitive) => utilizationOf(evidence, primitive)));
  return [...needed].flatMap(([name, need]) =>
    placement.nodes.flatMap((node) => {
      const used = placement.memo(usageByNode, evidence).get(node.name);
      const usedByItself = usageOn(evidence, node.name, primitives);
      const capacity = Number(node.utilization[name] ?? "0");
      const free = capacity - (used?.get(name) ?? 0) + (usedByItself.get(name) ?? 0);
      if (free >= need) return [];
      return {
        key: `utilization ${name} ${free} ${capacity}`,
        nodes: [node.name],
        lacksCapacity: true,
        diagnose: (nodes: readonly string[]): Diagnostic => ({
          code: "utilization",
          subject: topLevelId,
          nodes,
          details: [name],
          text: `${topLevelId} needs ${name}=${need}, and ${free} of ${capacity} is left on ${joinWithAnd(nodes)} (placement-strategy=${strategy})`,
          remedy: {
            ...inlineRemedy(
              [`pcs node utilization NODE ${name}=...`, "pcs resource utilization"],
              (raise, lower) => `: run ${raise} to raise the capacity, or ${lower} to lower the requirement`,
            ),
            overridesPlacement: true,
          },
        }),
      };
    }),
  );
}

/** Returns, for each node, the total utilization of the resources that are active on it. */
function usageByNode(evidence: Evidence): Map<string, Map<string, number>> {
  const { nodes, objects } = evidence.placement;
  return new Map(nodes.map(({ name }) => [name, usageOn(evidence, name, [...objects.keys()])]));
}

/** Returns the total utilization of those of the given resources that are active on the node. */
function usageOn(evidence: Evidence, node: string, resources: readonly string[]): Map<string, number> {
  const active = resources.filter((id) =>
    evidence.simulated.instances.get(id)?.some(({ nodes }) => nodes.includes(node)),
  );
  return sumUtilization(active.map((id) => utilizationOf(evidence, id)));
}

/** Returns the utilization attributes of a primitive. Its own values take precedence over those of its template. */
function utilizationOf({ placement }: Evidence, id: string): readonly (readonly [string, number])[] {
  const resource = placement.objects.get(id);
  const template = placement.byId.get(resource?.element.attributes.template ?? "");
  const pairs = [resource?.element, template].flatMap((element) =>
    children(element, "utilization").flatMap((set) => children(set, "nvpair")),
  );
  const values = new Map<string, number>();
  for (const { attributes } of pairs)
    if (attributes.name !== undefined && !values.has(attributes.name))
      values.set(attributes.name, Number(attributes.value ?? "0"));
  return [...values];
}

/** Adds up the utilization of several resources, by attribute name. */
function sumUtilization(needs: readonly (readonly (readonly [string, number])[])[]): Map<string, number> {
  const sum = new Map<string, number>();
  for (const [name, value] of needs.flat()) sum.set(name, (sum.get(name) ?? 0) + value);
  return sum;
}
