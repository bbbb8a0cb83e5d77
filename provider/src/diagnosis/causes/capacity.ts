import { failCount } from "../../model/failures";
import { metaOf } from "../../model/inherited";
import { isTrue, primitivesIn } from "../../model/placement";
import { infinity, formatScore, parseScore } from "../../model/score";
import { children } from "../../model/xml";
import {
  listed,
  pcsFor,
  unitOf,
  type Evidence,
  type NodeCause,
} from "./evidence";
import {
  commandRemedy,
  inlineRemedy,
  subjectIs,
  type Diagnostic,
} from "../diagnostic";

/** The nodes whose health attributes are too bad, by the cluster's strategy. */
export function healthCauses(evidence: Evidence, id: string): NodeCause[] {
  const { placement, now } = evidence;
  const { properties } = placement;
  const strategy = properties["node-health-strategy"] ?? "none";
  if (isTrue(metaOf(placement, id, "allow-unhealthy-nodes", now)?.value))
    return [];
  const scoreOf = (value: string): number => {
    const word = value.toLowerCase();
    if (!["red", "yellow", "green"].includes(word)) return parseScore(value);
    if (strategy === "only-green") return word === "green" ? 0 : -infinity;
    if (strategy === "migrate-on-red") return word === "red" ? -infinity : 0;
    const standard = word === "red" ? "-INFINITY" : "0";
    return parseScore(properties[`node-health-${word}`] ?? standard);
  };
  if (!["only-green", "migrate-on-red", "progressive"].includes(strategy))
    return [];
  const base =
    strategy === "progressive" ? parseScore(properties["node-health-base"]) : 0;
  return placement.nodes.flatMap((node) => {
    const said = [...node.attributes].filter(([name]) =>
      name.startsWith("#health"),
    );
    const bad = said.filter(([, { value }]) => scoreOf(value) < 0);
    const sum = said.reduce((sum, [, { value }]) => sum + scoreOf(value), base);
    if (sum >= 0) return [];
    return bad.map(([name, { value, isTransient }]) => ({
      key: `health ${node.name} ${name}`,
      nodes: [node.name],
      diagnose: (): Diagnostic => ({
        code: "node-unhealthy",
        details: [name],
        ...subjectIs(
          node.name,
          `unhealthy: ${name} is ${value} there (node-health-strategy=${strategy})`,
        ),
        remedy: inlineRemedy(
          [
            `crm_attribute --node ${node.name} --name '${name}' --delete${isTransient ? " --lifetime reboot" : ""}`,
          ],
          (command) => `. Fix what it watches, or ${command} ends it`,
        ),
      }),
    }));
  });
}

/** Diagnoses a resource whose agent returned "not configured" (exit code 6). Pacemaker then starts it on no node. */
export function misconfiguration(
  { placement }: Evidence,
  id: string,
): Diagnostic | undefined {
  if (!placement.misconfigured.has(id)) return undefined;
  return {
    code: "misconfigured",
    ...subjectIs(
      id,
      `started nowhere, since its agent finds its parameters wrong (exit code 6); once they are right, Pacemaker tries again ` +
        `where that is forgotten`,
    ),
    remedy: commandRemedy(
      `${pcsFor(placement, id)} cleanup ${id}`,
      "forgets it",
    ),
  };
}

/** The nodes on which it has failed too often. */
export function failureCauses(
  { placement, now }: Evidence,
  subjects: readonly string[],
): NodeCause[] {
  return subjects
    .filter((id) => placement.objects.get(id)?.kind === "primitive")
    .flatMap((id) => {
      const set = metaOf(placement, id, "migration-threshold", now)?.value;
      const threshold = set === undefined ? infinity : parseScore(set);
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
              `kept from ${listed(nodes)} by its failures there (fail-count ${formatScore(count)}` +
                `${threshold < infinity ? `, migration-threshold ${threshold}` : ""})`,
            ),
            remedy: commandRemedy(
              `${pcsFor(placement, id)} cleanup ${id}`,
              "forgets them",
            ),
          }),
        };
      });
    });
}

/** The nodes that have too little left of something that it needs, where the cluster reckons with that. */
export function utilizationCauses(evidence: Evidence, id: string): NodeCause[] {
  const { placement } = evidence;
  const strategy = placement.properties["placement-strategy"] ?? "default";
  if (strategy === "default") return [];
  const unit = unitOf(evidence, id);
  const own = primitivesIn(placement, unit);
  const needed = sumOf(own.map((one) => needOf(evidence, one)));
  return [...needed].flatMap(([name, need]) =>
    placement.nodes.flatMap((node) => {
      const used = placement.memo(usageByNode, evidence).get(node.name);
      const usedByItself = usageOn(evidence, node.name, own);
      const capacity = Number(node.utilization[name] ?? "0");
      const left =
        capacity - (used?.get(name) ?? 0) + (usedByItself.get(name) ?? 0);
      if (left >= need) return [];
      return {
        key: `utilization ${name} ${left} ${capacity}`,
        nodes: [node.name],
        lacksCapacity: true,
        diagnose: (nodes: readonly string[]): Diagnostic => ({
          code: "utilization",
          subject: unit,
          nodes,
          details: [name],
          text: `${unit} needs ${name}=${need}, and ${left} of ${capacity} is left on ${listed(nodes)} (placement-strategy=${strategy})`,
          remedy: {
            ...inlineRemedy(
              [
                `pcs node utilization NODE ${name}=...`,
                "pcs resource utilization",
              ],
              (raise, lower) =>
                `: ${raise} raises it, ${lower} lowers the need`,
            ),
            overridesPlacement: true,
          },
        }),
      };
    }),
  );
}

/** By node: the utilization of all resources that are active there. */
function usageByNode(evidence: Evidence): Map<string, Map<string, number>> {
  const { nodes, objects } = evidence.placement;
  return new Map(
    nodes.map(({ name }) => [
      name,
      usageOn(evidence, name, [...objects.keys()]),
    ]),
  );
}

/** The utilization of those of the resources that are active on the node. */
function usageOn(
  evidence: Evidence,
  node: string,
  resources: readonly string[],
): Map<string, number> {
  const active = resources.filter((id) =>
    evidence.simulated.instances
      .get(id)
      ?.some(({ nodes }) => nodes.includes(node)),
  );
  return sumOf(active.map((id) => needOf(evidence, id)));
}

function needOf(
  { placement }: Evidence,
  id: string,
): readonly (readonly [string, number])[] {
  const found = placement.objects.get(id);
  const template = placement.byId.get(found?.element.attributes.template ?? "");
  const pairs = [found?.element, template].flatMap((element) =>
    children(element, "utilization").flatMap((set) => children(set, "nvpair")),
  );
  const values = new Map<string, number>();
  for (const { attributes } of pairs)
    if (attributes.name !== undefined && !values.has(attributes.name))
      values.set(attributes.name, Number(attributes.value ?? "0"));
  return [...values];
}

function sumOf(
  needs: readonly (readonly (readonly [string, number])[])[],
): Map<string, number> {
  const sum = new Map<string, number>();
  for (const [name, value] of needs.flat())
    sum.set(name, (sum.get(name) ?? 0) + value);
  return sum;
}
