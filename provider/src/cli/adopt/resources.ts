/** Converts the primitives, groups and clones in a CIB to declarations. */
import { isMarkedAddress } from "../../pacemaker/marks/earlyTakeover";
import { detectsDuplicate, quorumOnly } from "../../pacemaker/model/earlyTakeover";
import type { Cib, Clone, Group, Primitive } from "../../pacemaker/model/cib";
import { configurationOf } from "../../pacemaker/model/settings";
import { parseBoolean, parsePrefix, toTypedValue, toTypedValues } from "../../pacemaker/model/values";
import { child, type XmlElement } from "../../pacemaker/model/xml";
import { shortAgentName, shortUnitName } from "../../pacemaker/model/unit";
import { primitiveUtilization } from "../../pacemaker/plan/primitive";
import { withoutMeasuredResourceUtilization, describeOperatorSettings, describeUndeclaredParts } from "./parts";
import { omit, type ConvertedObject, type Inputs } from "./declaration";
import { fitDeclaration } from "./fit";
import { convertOperations, convertMonitorAndTimeouts, type AgentActions } from "./operations";
import { hasMarkedStickiness } from "../../pacemaker/marks/stickiness";
import { stickiness } from "../../pacemaker/model/markNames";

/** Meta attributes that operators set temporarily. A program never declares them. */
const operatorMetaAttributes = ["target-role", "is-managed", "maintenance"];

/** Converts all resources in CIB order. The members of a group or clone come before the group or clone itself. */
export function resourceDeclarations(cib: Cib, agentActions: AgentActions): ConvertedObject[] {
  const resources = child(configurationOf(cib), "resources")?.children ?? [];
  return resources.flatMap((element) => convertResourceElement(cib, element, agentActions));
}

/** Converts one element of the CIB's resources section, preceded by the resources nested in it. */
function convertResourceElement(
  cib: Cib,
  { name, attributes: { id = "" }, children }: XmlElement,
  agentActions: AgentActions,
): ConvertedObject[] {
  const convertChildren = () =>
    children.flatMap((element) =>
      ["primitive", "group"].includes(element.name) ? convertResourceElement(cib, element, agentActions) : [],
    );
  switch (name) {
    case "primitive":
      return [convertPrimitive(cib, cib.primitives.get(id)!, agentActions)];
    case "group":
      return [...convertChildren(), convertGroup(cib.groups.get(id)!)];
    case "clone":
    case "master": // the legacy element for a promotable clone
      return [...convertChildren(), convertClone(cib.clones.get(id)!)];
    case "template":
      return [
        {
          id,
          why: "is a template: the resources that use it are declared with the settings that they inherit from it",
        },
      ];
    default:
      return [{ id, why: `is a <${name}> element, which no resource type can declare` }];
  }
}

/** Declares a primitive as a StonithDevice, FloatingIp or SystemdResource if possible, and as a Primitive otherwise. */
export function convertPrimitive(cib: Cib, primitive: Primitive, agentActions: AgentActions): ConvertedObject {
  const { id, agent, group, meta } = primitive;
  if (agent === "ocf:pacemaker:remote" || "remote-node" in meta) return { id, why: "defines a Pacemaker Remote node" };
  const { declarable, left } = withoutOperatorMeta(primitive);
  const common = { group, meta: toTypedValues(declarable) };
  if (agent.startsWith("stonith:")) return convertFenceDevice(primitive, agentActions, { meta: common.meta }, left);
  const operations = convertOperations(primitive, agentActions);
  const utilization = withoutMeasuredResourceUtilization(primitive, primitiveUtilization(primitive));
  // FloatingIp and SystemdResource assume that the resource runs on one node, so they cannot be cloned.
  const specialized = primitive.parent ? undefined : asAddressOrService(cib, primitive, agentActions);
  return fitDeclaration(id, [
    ...(specialized
      ? [
          {
            kind: specialized.kind,
            inputs: { ...specialized.inputs, ...common, meta: metaOfMember(cib, primitive, common.meta) },
            left: [
              ...left,
              ...specialized.left,
              ...Object.keys(utilization.declarable).map((name) => `utilization.${name}`),
            ],
          },
        ]
      : []),
    {
      kind: "primitive",
      inputs: {
        agent: shortAgentName(agent),
        options: toTypedValues(primitive.options),
        ...operations.inputs,
        ...common,
        utilization: toTypedValues(utilization.declarable),
      },
      left: [...left, ...operations.left, ...utilization.left],
    },
  ]);
}

/**
 * Returns the type and inputs that declare the primitive as a FloatingIp or a SystemdResource. Returns undefined if it
 * has another agent, no recurring monitor, or a netmask that cannot be converted to a prefix length.
 */
export function asAddressOrService(
  cib: Cib,
  primitive: Primitive,
  agentActions: AgentActions,
):
  | { readonly kind: "floatingIp" | "systemdResource"; readonly inputs: Inputs; readonly left: readonly string[] }
  | undefined {
  const { agent, options } = primitive;
  const timing = convertMonitorAndTimeouts(cib, primitive, agentActions);
  if (!timing) return undefined;
  if (agent.startsWith("systemd:"))
    return {
      kind: "systemdResource",
      ...timing,
      inputs: { unit: shortUnitName(agent.slice("systemd:".length)), ...timing.inputs },
    };
  if (agent !== "ocf:heartbeat:IPaddr2") return undefined;
  const { ip, cidr_netmask: netmask, nic, ...otherOptions } = options;
  const cidrNetmask = netmask === undefined ? undefined : parsePrefix(netmask);
  if (netmask !== undefined && cidrNetmask === undefined) return undefined;
  return {
    kind: "floatingIp",
    ...timing,
    inputs: {
      ip,
      cidrNetmask,
      nic,
      options: toTypedValues(otherOptions),
      waitForFencing: isEarlyAddress(cib, primitive) ? false : undefined,
      sticky: hasMarkedStickiness(primitive) || undefined,
      ...timing.inputs,
    },
  };
}

const isEarlyAddress = (cib: Cib, { id, meta, options }: Primitive): boolean =>
  isMarkedAddress(cib, id) && (meta.requires === quorumOnly.requires || detectsDuplicate(options));

/** Returns the meta attributes of a FloatingIp or a SystemdResource, without the ones that `waitForFencing` and `sticky` stand for. */
export function metaOfMember(cib: Cib, primitive: Primitive, meta: Inputs): Inputs {
  const isEarly = isEarlyAddress(cib, primitive) && !detectsDuplicate(primitive.options);
  return omit(meta, ...(isEarly ? ["requires"] : []), ...(hasMarkedStickiness(primitive) ? [stickiness] : []));
}

/**
 * Declares a fence device. Its pcmk_host_map or pcmk_host_list becomes the `hosts` input, and is left out with a note
 * if that input rejects it.
 */
function convertFenceDevice(
  primitive: Primitive,
  agentActions: AgentActions,
  common: Inputs,
  left: readonly string[],
): ConvertedObject {
  const { id, agent, options } = primitive;
  const { pcmk_host_list: hostList, pcmk_host_map: hostMap } = options;
  const operations = convertOperations(primitive, agentActions);
  const inputs = {
    agent: agent.slice("stonith:".length),
    options: toTypedValues(omit(options, "pcmk_host_list", "pcmk_host_map")),
    ...operations.inputs,
    ...common,
  };
  const notes = [...left, ...operations.left];
  const hosts =
    hostMap !== undefined ? parseHostMap(hostMap) : hostList?.split(/[\s,;]+/).filter((host) => host !== "");
  return fitDeclaration(id, [
    {
      kind: "stonithDevice",
      inputs: { ...inputs, hosts },
      left: hostMap !== undefined && hostList !== undefined ? [...notes, "options.pcmk_host_list"] : notes,
    },
    {
      kind: "stonithDevice",
      inputs,
      left: [...notes, "the nodes that it fences, which are written in a format that the hosts input does not accept"],
    },
  ]);
}

/** Parses a pcmk_host_map such as "node-01:1;node-02:2" into a map from node name to port. */
function parseHostMap(hostMap: string): Inputs {
  return Object.fromEntries(
    hostMap
      .split(/[\s;]+/)
      .filter((entry) => entry !== "")
      .map((entry) => {
        const [node = "", ...plug] = entry.split(/[:=]/);
        return [node, toTypedValue(plug.join(":"))];
      }),
  );
}

function convertGroup(group: Group): ConvertedObject {
  const { id, members } = group;
  const { declarable, left } = withoutOperatorMeta(group);
  const inputs = { members, meta: toTypedValues(declarable) };
  return fitDeclaration(id, [{ kind: "resourceGroup", inputs, left }]);
}

function convertClone(clone: Clone): ConvertedObject {
  const { id, content } = clone;
  const { declarable, left } = withoutOperatorMeta(clone);
  const { promotable, "globally-unique": unique, ...otherMeta } = declarable;
  const trueOrUndefined = (text = "") => parseBoolean(text) === true || undefined;
  const inputs = {
    resource: content,
    promotable: trueOrUndefined(promotable),
    unique: trueOrUndefined(unique),
    meta: toTypedValues(otherMeta),
  };
  return fitDeclaration(id, [{ kind: "clone", inputs, left }]);
}

/** Returns the meta attributes to declare, and notes on the operator's meta attributes and the other omitted parts. */
export function withoutOperatorMeta(resource: Primitive | Group | Clone) {
  const { meta } = resource;
  return {
    declarable: omit(meta, ...operatorMetaAttributes),
    left: [...describeOperatorSettings(meta, operatorMetaAttributes), ...describeUndeclaredParts(resource)],
  };
}
