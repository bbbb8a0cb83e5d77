import { z } from "zod";
import { refuseUnlessDescribed } from "../../cluster/preflight/metadata";
import { observeShared } from "../../cluster/cibReader";
import { sameValue } from "../../model/values";
import { readOperations } from "../../plan/operations";
import {
  readAttributes,
  incompleteIfInterrupted,
  incompleteIfHeldStopped,
  type DeclaredPrimitive,
} from "../../plan/primitive";
import type {
  StonithDeviceArgs,
  StonithDeviceOutputs,
} from "../../sdk/stonithDevice";
import { objectSchema } from "../../lifecycle/commonSchema";
import { define, inputsOf } from "../../lifecycle/define";
import { asStrings, attributes, text } from "../../lifecycle/schema";
import { operations, operationsOf } from "./operationsSchema";
import { isReplaced } from "../../lifecycle/replacements";
import { readOptions } from "./optionSpellings";
import { primitiveLife } from "./lifecycle";
import { fencingDeviceNodes } from "../nodeInputs";

const hostsOfItsOwn = "it has an input of its own, hosts";

const nodeName = text("the name of a node", (value) =>
  /^[^\s,;:=]+$/.test(value),
);
const plug = z.union([
  z.number(),
  // A node with two power supplies has a plug for each.
  text(`the name of a plug, or those of several, such as "1,2"`, (value) =>
    /^[^\s,;:=]+(,[^\s,;:=]+)*$/.test(value),
  ),
]);

const hostsWords =
  `must be a list of nodes, such as ["node-01", "node-02"], or an object of nodes and their plugs, such as ` +
  `{ "node-01": 1, "node-02": "2,3" }`;

const schema = inputsOf<StonithDeviceArgs>()({
  agent: text(`a fence agent, such as "fence_ipmilan"`, (value) =>
    /^fence_[\w.-]+$/.test(value),
  ),
  options: attributes({
    pcmk_host_list: hostsOfItsOwn,
    pcmk_host_map: hostsOfItsOwn,
    action: "Pacemaker says it to the agent",
  }).optional(),
  hosts: z
    .union(
      [
        z.array(nodeName).min(1, hostsWords),
        z
          .record(nodeName, plug)
          .refine((all) => Object.keys(all).length > 0, { error: hostsWords }),
      ],
      { error: hostsWords },
    )
    .optional(),
  operations: operations.optional(),
  ...objectSchema,
});

type Inputs = z.output<typeof schema>;

const life = primitiveLife<Inputs>({
  declared,
  look: (session, seen, inputs) =>
    refuseUnlessDescribed(session, seen, {
      resource: inputs.resourceId,
      agent: `stonith:${inputs.agent}`,
      options: optionsOf(inputs),
      isMadeAnew: isReplaced(session, inputs),
    }),
});

/** How another resource of the program says that it needs the device. */
export const deviceClaim = (id: string): string => `the fencing device ${id}`;

export const stonithDevice = define<StonithDeviceOutputs>()({
  name: "stonithDevice",
  schema,
  claims: ({ resourceId }: Inputs) => [deviceClaim(resourceId)],

  normalize: ({ agent, ...inputs }) => ({
    ...inputs,
    agent: typeof agent === "string" ? agent.replace(/^stonith:/, "") : agent,
  }),

  ...life,

  requiredFiles: ({ agent }) => [`/usr/sbin/${String(agent)}`],
  nodeInputs: fencingDeviceNodes,

  async read({ session, state }) {
    const { cib, status } = await observeShared(session);
    const found = cib.primitives.get(state.resourceId);
    if (found?.agent !== `stonith:${state.agent}`) return undefined;
    return {
      ...state,
      options: readOptions(session, found, state),
      hosts: readHosts(found.options, state.hosts),
      operations: readOperations(found, state.operations),
      meta: readAttributes(found.meta, state.meta),
      ...incompleteIfInterrupted(found),
      ...incompleteIfHeldStopped(found, undefined),
      activeNode: status.resources.get(state.resourceId)?.nodes[0],
    };
  },
});

function declared(inputs: Inputs): DeclaredPrimitive {
  return {
    id: inputs.resourceId,
    agents: [`stonith:${inputs.agent}`],
    options: optionsOf(inputs),
    hidesOptions: true,
    operations: operationsOf(inputs) ?? {},
    meta: asStrings(inputs.meta),
  };
}

function optionsOf({ options, hosts }: Inputs): Record<string, string> {
  return { ...asStrings(options), ...hostOptions(hosts) };
}

function hostOptions(hosts: Inputs["hosts"]): Record<string, string> {
  if (hosts === undefined) return {};
  if (Array.isArray(hosts)) return { pcmk_host_list: hosts.join(" ") };
  const pairs = Object.entries(hosts).map(([node, one]) => `${node}:${one}`);
  return { pcmk_host_map: pairs.join(";") };
}

/** As declared where it means the same. */
function readHosts(
  found: Readonly<Record<string, string>>,
  declaredHosts: Inputs["hosts"],
): Inputs["hosts"] {
  const { pcmk_host_list: list, pcmk_host_map: map } = found;
  const isSame = Object.entries(hostOptions(declaredHosts)).every(
    ([name, value]) => sameValue(name, found[name], value),
  );
  if (declaredHosts === undefined || isSame) return declaredHosts;
  if (map !== undefined)
    return Object.fromEntries(
      map
        .split(/[\s;]+/)
        .filter((one) => one !== "")
        .map((one) => one.split(/[:=]/))
        .map(([node = "", port = ""]) => [node, port]),
    );
  return list?.split(/[\s,;]+/).filter((one) => one !== "");
}
