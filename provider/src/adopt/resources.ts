/** Resources, groups and clones of the cluster, as the classes of this package declare them. */
import type { Cib, Clone, Group, Primitive } from "../model/cib";
import { configurationOf } from "../model/settings";
import { parseBoolean, parsePrefix } from "../model/values";
import { child, type XmlElement } from "../model/xml";
import { shortAgent, shortName } from "../model/unit";
import { utilizationOf } from "../plan/primitive";
import { withoutOwnMeasured } from "./agentValues";
import type { Found, Inputs } from "./declaration";
import { fitted } from "./fit";
import { operationsInput, timesInput, type AgentActions } from "./operations";
import { operatorsIn, partsLeft } from "./parts";
import { omit, plainValue, plainValues } from "./spelling";

/** What the operator says of a resource, for a time: no program does. */
const operators = ["target-role", "is-managed", "maintenance"];

/** All of them in the order in which they stand there, the parts of each before it. */
export function resourcesIn(cib: Cib, agents: AgentActions): Found[] {
  const resources = child(configurationOf(cib), "resources")?.children ?? [];
  return resources.flatMap((element) => resourceIn(cib, element, agents));
}

function resourceIn(
  cib: Cib,
  { name, attributes: { id = "" }, children }: XmlElement,
  agents: AgentActions,
): Found[] {
  const within = () =>
    children.flatMap((one) =>
      ["primitive", "group"].includes(one.name)
        ? resourceIn(cib, one, agents)
        : [],
    );
  switch (name) {
    case "primitive":
      return [primitiveOf(cib, cib.primitives.get(id)!, agents)];
    case "group":
      return [...within(), groupOf(cib.groups.get(id)!)];
    case "clone":
    case "master": // what old configurations call a promotable clone
      return [...within(), cloneOf(cib.clones.get(id)!)];
    case "template":
      return [
        {
          id,
          why: "is a template: what is made from it is declared with all that it has from there",
        },
      ];
    default:
      return [{ id, why: `is a <${name}>, which no resource declares` }];
  }
}

function primitiveOf(
  cib: Cib,
  primitive: Primitive,
  agents: AgentActions,
): Found {
  const { id, agent, group, meta } = primitive;
  if (agent === "ocf:pacemaker:remote" || "remote-node" in meta)
    return { id, why: "makes a remote node of the cluster" };
  const { given, left } = withoutOperators(primitive);
  const common = { group, meta: plainValues(given) };
  if (agent.startsWith("stonith:"))
    return deviceOf(primitive, agents, { meta: common.meta }, left);
  const operations = operationsInput(primitive, agents);
  const utilization = withoutOwnMeasured(primitive, utilizationOf(primitive));
  // Those classes know of one node alone.
  const special = primitive.parent
    ? undefined
    : specialOf(cib, primitive, agents);
  return fitted(id, [
    ...(special
      ? [
          {
            kind: special.kind,
            inputs: { ...special.inputs, ...common },
            left: [
              ...[...left, ...special.left],
              ...Object.keys(utilization.given).map(
                (name) => `utilization.${name}`,
              ),
            ],
          },
        ]
      : []),
    {
      kind: "primitive",
      inputs: {
        agent: shortAgent(agent),
        options: plainValues(primitive.options),
        ...operations.inputs,
        ...common,
        utilization: plainValues(utilization.given),
      },
      left: [...left, ...operations.left, ...utilization.left],
    },
  ]);
}

/** An address or a service, as the classes declare it that know more of these. */
export function specialOf(
  cib: Cib,
  primitive: Primitive,
  agents: AgentActions,
):
  | {
      readonly kind: "floatingIp" | "systemdResource";
      readonly inputs: Inputs;
      readonly left: readonly string[];
    }
  | undefined {
  const { agent, options } = primitive;
  const times = timesInput(cib, primitive, agents);
  if (!times) return undefined;
  if (agent.startsWith("systemd:"))
    return {
      kind: "systemdResource",
      ...times,
      inputs: {
        unit: shortName(agent.slice("systemd:".length)),
        ...times.inputs,
      },
    };
  if (agent !== "ocf:heartbeat:IPaddr2") return undefined;
  const { ip, cidr_netmask: netmask, nic, ...others } = options;
  const cidrNetmask = netmask === undefined ? undefined : parsePrefix(netmask);
  if (netmask !== undefined && cidrNetmask === undefined) return undefined;
  return {
    kind: "floatingIp",
    ...times,
    inputs: {
      ...{ ip, cidrNetmask, nic, options: plainValues(others) },
      ...times.inputs,
    },
  };
}

function deviceOf(
  primitive: Primitive,
  agents: AgentActions,
  common: Inputs,
  left: readonly string[],
): Found {
  const { id, agent, options } = primitive;
  const { pcmk_host_list: list, pcmk_host_map: map } = options;
  const operations = operationsInput(primitive, agents);
  const inputs = {
    agent: agent.slice("stonith:".length),
    options: plainValues(omit(options, "pcmk_host_list", "pcmk_host_map")),
    ...operations.inputs,
    ...common,
  };
  const all = [...left, ...operations.left];
  const hosts =
    map !== undefined
      ? pairsIn(map)
      : list?.split(/[\s,;]+/).filter((one) => one !== "");
  return fitted(id, [
    {
      kind: "stonithDevice",
      inputs: { ...inputs, hosts },
      left:
        map !== undefined && list !== undefined
          ? [...all, "options.pcmk_host_list"]
          : all,
    },
    {
      kind: "stonithDevice",
      inputs,
      left: [
        ...all,
        "the nodes that it is for, which are spelled in a way that hosts does not take",
      ],
    },
  ]);
}

function pairsIn(map: string): Inputs {
  return Object.fromEntries(
    map
      .split(/[\s;]+/)
      .filter((one) => one !== "")
      .map((one) => {
        const [node = "", ...plug] = one.split(/[:=]/);
        return [node, plainValue(plug.join(":"))];
      }),
  );
}

function groupOf(group: Group): Found {
  const { id, members } = group;
  const { given, left } = withoutOperators(group);
  const inputs = { members, meta: plainValues(given) };
  return fitted(id, [{ kind: "resourceGroup", inputs, left }]);
}

function cloneOf(clone: Clone): Found {
  const { id, content } = clone;
  const { given, left } = withoutOperators(clone);
  const { promotable, "globally-unique": unique, ...others } = given;
  const isOn = (text = "") => parseBoolean(text) === true || undefined;
  const inputs = {
    ...{
      resource: content,
      promotable: isOn(promotable),
      unique: isOn(unique),
    },
    meta: plainValues(others),
  };
  return fitted(id, [{ kind: "clone", inputs, left }]);
}

/** The meta attributes that a program declares, and what of the object it does not. */
function withoutOperators(found: Primitive | Group | Clone) {
  const { meta } = found;
  return {
    given: omit(meta, ...operators),
    left: [...operatorsIn(meta, operators), ...partsLeft(found)],
  };
}
