/** What cibadmin, crm_mon and crm_simulate print for a generated cluster. */
import {
  dummy,
  nodeNames,
  primitivesPerSet,
  servicesOf,
  workerOf,
  workerTag,
  workerTemplate,
  type GeneratedPrimitive,
  type GeneratedResource,
} from "./services";
import { attributeSet, tag, type Values } from "./xml";

export interface GeneratedCluster {
  readonly primitives: readonly GeneratedPrimitive[];
  readonly cib: string;
  readonly status: string;
  readonly simulation: string;
}

/** When the resources of the cluster last moved, in seconds since the epoch. */
const lastChange = 1_750_000_000;

/**
 * @param size the number of primitives; it is rounded up to whole sets of services
 * @param serial stands in each document, so that documents of the same size can differ
 */
export function generateCluster(size: number, serial = 0): GeneratedCluster {
  const numbers = [...Array(Math.ceil(size / primitivesPerSet)).keys()];
  const sets = numbers.map(servicesOf);
  const resources = sets.flatMap((set) => set.resources);
  const primitives = resources.flatMap((resource) => (resource.kind === "primitive" ? [resource] : resource.members));
  const constraints = sets.flatMap((set) => set.constraints);
  const resultAttributes = { "api-version": "2.25", request: serial };
  const states = [tag("nodes", {}, nodeNames.map(nodeStatus)), tag("resources", {}, resources.map(resourceStatus))];
  return {
    primitives,
    cib: tag("cib", { num_updates: serial, ...cibAttributes }, [
      configuration(resources, constraints, numbers.map(workerOf)),
      tag(
        "status",
        {},
        nodeNames.map((node) => nodeState(node, primitives)),
      ),
    ]),
    status: tag("pacemaker-result", resultAttributes, [
      summary,
      ...states,
      tag("failures", {}, primitives.flatMap(failuresOf)),
    ]),
    simulation: tag("pacemaker-result", resultAttributes, [
      tag("cluster_status", {}, states),
      tag("allocations", {}, primitives.flatMap(scoresOf)),
      tag("actions"),
    ]),
  };
}

const cibAttributes: Values = {
  "validate-with": "pacemaker-3.9",
  crm_feature_set: "3.16.1",
  admin_epoch: 0,
  epoch: 1,
  "have-quorum": 1,
};

const summary = tag("summary", {}, [
  tag("current_dc", { present: true, version: "2.1.5", name: nodeNames[0], with_quorum: true }),
  tag("cluster_options", { "stonith-enabled": false }),
]);

/** One tag, one order set and one template name a resource of every set of services, and so grow with the cluster. */
function configuration(
  resources: readonly GeneratedResource[],
  constraints: readonly string[],
  workers: readonly string[],
): string {
  const references = (name: string): string[] => workers.map((id) => tag(name, { id }));
  const properties = { "stonith-enabled": false, "placement-strategy": "utilization" };
  const nodes = nodeNames.map((uname) =>
    tag("node", { id: uname, uname }, attributeSet("utilization", uname, { memory: 100_000 })),
  );
  const prefers = (rsc: string): string =>
    tag("rsc_location", { id: `location-${rsc}`, rsc, node: nodeNames[0], score: 10 });
  return tag("configuration", {}, [
    tag("crm_config", {}, attributeSet("cluster_property_set", "cluster", properties)),
    tag("nodes", {}, nodes),
    tag("resources", {}, [
      tag("template", { id: workerTemplate, ...agentAttributes(dummy) }),
      ...resources.map(resourceXml),
    ]),
    tag("constraints", {}, [
      ...constraints,
      prefers(workerTag),
      prefers(workerTemplate),
      tag("rsc_order", { id: "order-workers" }, [
        tag("resource_set", { id: "workers-set" }, references("resource_ref")),
      ]),
    ]),
    tag("tags", {}, [tag("tag", { id: workerTag }, references("obj_ref"))]),
  ]);
}

function agentAttributes(agent: string): Values {
  const [standard = "", second = "", type] = agent.split(":");
  return type === undefined ? { class: standard, type: second } : { class: standard, provider: second, type };
}

function resourceXml(resource: GeneratedResource): string {
  const { id } = resource;
  const meta = attributeSet("meta_attributes", id, resource.meta);
  if (resource.kind !== "primitive") return tag(resource.kind, { id }, [...meta, ...resource.members.map(resourceXml)]);
  const { template, agent, options, utilization } = resource;
  return tag("primitive", { id, ...(template ? { template } : agentAttributes(agent)) }, [
    ...attributeSet("instance_attributes", id, options),
    ...meta,
    ...attributeSet("utilization", id, utilization),
    tag("operations", {}, [tag("op", { id: `${id}-monitor`, name: "monitor", interval: "30s" })]),
  ]);
}

const exitCodes = { start: 1, monitor: 7 } as const;

function nodeState(node: string, primitives: readonly GeneratedPrimitive[]): string {
  const attributes: Record<string, string> = {};
  for (const { id, failures = [], promotedOn } of primitives) {
    if (promotedOn === node) attributes[`master-${id}`] = "10";
    for (const { task } of failures.filter((one) => one.node === node))
      attributes[`fail-count-${id}#${task}_0`] = task === "start" ? "INFINITY" : "1";
  }
  const history = primitives.map((primitive) =>
    tag("lrm_resource", { id: primitive.id, ...agentAttributes(primitive.agent) }, operationsOn(node, primitive)),
  );
  return tag("node_state", { id: node, uname: node }, [
    tag("transient_attributes", { id: node }, attributeSet("instance_attributes", `status-${node}`, attributes)),
    tag("lrm", { id: node }, [tag("lrm_resources", {}, history)]),
  ]);
}

function operationsOn(node: string, { id, nodes, movedFrom, failures = [] }: GeneratedPrimitive): string[] {
  const operation = (key: string, task: string, exitCode: number, secondsAgo: number): string =>
    tag("lrm_rsc_op", {
      id: `${id}_${key}_0`,
      operation: task,
      "rc-code": exitCode,
      interval: key === "last_failure" && task === "monitor" ? 30_000 : 0,
      "last-rc-change": lastChange - secondsAgo,
      "exec-time": 50,
    });
  const last = nodes.includes(node)
    ? operation("last", "start", 0, 0)
    : node === movedFrom
      ? operation("last", "stop", 0, 2)
      : operation("last", "monitor", 7, 30);
  return [
    last,
    ...failures
      .filter((failure) => failure.node === node)
      .map(({ task }) => operation("last_failure", task, exitCodes[task], 3)),
  ];
}

function nodeStatus(name: string): string {
  return tag("node", { name, id: name, online: true, type: "member" });
}

function resourceStatus(resource: GeneratedResource): string {
  if (resource.kind !== "primitive")
    return tag(resource.kind, { id: resource.id }, resource.members.map(resourceStatus));
  const { id, agent, nodes, promotedOn } = resource;
  const instance = (role: string, node?: string): string =>
    tag(
      "resource",
      { id, resource_agent: agent, role, active: node !== undefined },
      node === undefined ? [] : [tag("node", { name: node })],
    );
  const role = "promotedOn" in resource ? "Unpromoted" : "Started";
  return nodes.length === 0
    ? instance("Stopped")
    : nodes.map((node) => instance(node === promotedOn ? "Promoted" : role, node)).join("");
}

function failuresOf({ id, failures = [] }: GeneratedPrimitive): string[] {
  return failures.map(({ node, task }) =>
    tag("failure", {
      op_key: `${id}_${task}_0`,
      node,
      task,
      exitstatus: task === "start" ? "error" : "not running",
      exitcode: exitCodes[task],
      status: "complete",
    }),
  );
}

function scoresOf({ id, nodes }: GeneratedPrimitive): string[] {
  const score = nodes.length > 0 ? 0 : "-INFINITY";
  return nodeNames.map((node) => tag("node_weight", { id, node, score }));
}
