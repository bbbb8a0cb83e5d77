/** The StonithDevice resource type: a fencing device. */
import { z } from "zod";
import { assertOptionsMatchMetadata } from "../../preflight/metadata";
import { observeShared } from "../../cluster/cibReader";
import { sameValue } from "../../model/values";
import { readOperations } from "../../plan/operations";
import { readMetaState, type DeclaredPrimitive } from "../../plan/primitive";
import type { StonithDeviceArgs, StonithDeviceOutputs } from "../../sdk/stonithDevice";
import { objectSchema } from "../commonSchema";
import { define, inputsOf } from "../../lifecycle/define";
import { asStrings, attributes, text } from "../../lifecycle/schema";
import { operationsSchema, declaredOperations } from "./operationsSchema";
import { hasRecordedReplacement } from "../../lifecycle/replacements";
import { readOptions } from "./optionSpellings";
import { primitiveLifecycle } from "./lifecycle";
import { fencingDeviceNodes } from "../nodeInputs";

const useHostsInput = 'use the input "hosts"';

const nodeName = text("the name of a node", (value) => /^[^\s,;:=]+$/.test(value));
const plug = z.union([
  z.number(),
  // A node with two power supplies has two plugs, separated by a comma.
  text(`one or more plug names, such as "1,2"`, (value) => /^[^\s,;:=]+(,[^\s,;:=]+)*$/.test(value)),
]);

const hostsError =
  `must be a list of nodes, such as ["node-01", "node-02"], or an object of nodes and their plugs, such as ` +
  `{ "node-01": 1, "node-02": "2,3" }`;

const schema = inputsOf<StonithDeviceArgs>()({
  agent: text(`a fence agent, such as "fence_ipmilan"`, (value) => /^fence_[\w.-]+$/.test(value)),
  options: attributes({
    pcmk_host_list: useHostsInput,
    pcmk_host_map: useHostsInput,
    action: "Pacemaker passes the action to the agent itself",
  }).optional(),
  hosts: z
    .union(
      [
        z.array(nodeName).min(1, hostsError),
        z.record(nodeName, plug).refine((plugs) => Object.keys(plugs).length > 0, { error: hostsError }),
      ],
      { error: hostsError },
    )
    .optional(),
  operations: operationsSchema.optional(),
  ...objectSchema,
});

type Inputs = z.output<typeof schema>;

const lifecycle = primitiveLifecycle<Inputs>({
  toDeclaredPrimitive,
  checkOnNodes: (session, observation, inputs) =>
    assertOptionsMatchMetadata(session, observation, {
      resource: inputs.resourceId,
      agent: `stonith:${inputs.agent}`,
      options: optionsWithHosts(inputs),
      isMadeAnew: hasRecordedReplacement(session, inputs),
    }),
});

/** Returns the name by which other resources, such as a fencing level, refer to the device as a dependency. */
export const deviceClaim = (id: string): string => `the fencing device ${id}`;

export const stonithDevice = define<StonithDeviceOutputs>()({
  name: "stonithDevice",
  schema,
  claims: ({ resourceId }: Inputs) => [deviceClaim(resourceId)],

  normalize: ({ agent, ...inputs }) => ({
    ...inputs,
    agent: typeof agent === "string" ? agent.replace(/^stonith:/, "") : agent,
  }),

  ...lifecycle,

  requiredFiles: ({ agent }) => [`/usr/sbin/${String(agent)}`],
  nodeInputs: fencingDeviceNodes,

  async read({ session, state }) {
    const { cib, status } = await observeShared(session);
    const primitive = cib.primitives.get(state.resourceId);
    if (primitive?.agent !== `stonith:${state.agent}`) return undefined;
    return {
      ...state,
      options: readOptions(session, primitive, state),
      hosts: readHosts(primitive.options, state.hosts),
      operations: readOperations(primitive, state.operations),
      ...readMetaState(primitive, state),
      activeNode: status.resources.get(state.resourceId)?.nodes[0],
    };
  },
});

function toDeclaredPrimitive(inputs: Inputs): DeclaredPrimitive {
  return {
    id: inputs.resourceId,
    agents: [`stonith:${inputs.agent}`],
    options: optionsWithHosts(inputs),
    hidesOptions: true,
    operations: declaredOperations(inputs) ?? {},
    meta: asStrings(inputs.meta),
  };
}

function optionsWithHosts({ options, hosts }: Inputs): Record<string, string> {
  return { ...asStrings(options), ...hostOptions(hosts) };
}

/** Converts the `hosts` input to `pcmk_host_list` if it is a list, or to `pcmk_host_map` if it maps nodes to plugs. */
function hostOptions(hosts: Inputs["hosts"]): Record<string, string> {
  if (hosts === undefined) return {};
  if (Array.isArray(hosts)) return { pcmk_host_list: hosts.join(" ") };
  const pairs = Object.entries(hosts).map(([node, plugs]) => `${node}:${plugs}`);
  return { pcmk_host_map: pairs.join(";") };
}

/**
 * Converts the device's options in the CIB to the `hosts` input. It returns the declared value if that is equivalent or
 * undefined.
 */
function readHosts(options: Readonly<Record<string, string>>, declaredHosts: Inputs["hosts"]): Inputs["hosts"] {
  const { pcmk_host_list: list, pcmk_host_map: map } = options;
  const isSame = Object.entries(hostOptions(declaredHosts)).every(([name, value]) =>
    sameValue(name, options[name], value),
  );
  if (declaredHosts === undefined || isSame) return declaredHosts;
  if (map !== undefined)
    return Object.fromEntries(
      map
        .split(/[\s;]+/)
        .filter((entry) => entry !== "")
        .map((entry) => entry.split(/[:=]/))
        .map(([node = "", port = ""]) => [node, port]),
    );
  return list?.split(/[\s,;]+/).filter((node) => node !== "");
}
