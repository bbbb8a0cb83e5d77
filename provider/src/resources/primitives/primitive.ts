import { z } from "zod";
import { clusterOf } from "../../cluster/nodes/nodeSet";
import { refuseSecondManager } from "../../cluster/systemd/managers";
import { nodeOf } from "../../cluster/await/activeNode";
import {
  refuseUnlessDescribed,
  reloadable,
} from "../../cluster/preflight/metadata";
import { tellForesight } from "../../common/reporter";
import { observeShared } from "../../cluster/cibReader";
import { isReplaced } from "../../lifecycle/replacements";
import { refuseSecondHolder } from "../../model/addresses";
import type { Cib } from "../../model/cib";
import { fullName, shortAgent, shortName } from "../../model/unit";
import { sameText } from "../../model/values";
import { readOperations } from "../../plan/operations";
import {
  readAttributes,
  unfinished,
  waiting,
  utilizationOf,
  type Declared,
} from "../../plan/primitive";
import type { PrimitiveArgs, PrimitiveOutputs } from "../../sdk/primitive";
import { gateSchema, objectSchema } from "../../lifecycle/commonSchema";
import { define, inputsOf } from "../../lifecycle/define";
import {
  asStrings,
  attributes,
  checkOwnId,
  id,
  text,
} from "../../lifecycle/schema";
import { readOptions } from "./optionSpellings";
import { primitiveLife } from "./lifecycle";
import { operations, operationsOf } from "./operationsSchema";

const agent = text(
  `an agent as pcs spells it, such as "ocf:heartbeat:Filesystem" or "systemd:nginx"`,
  (value) =>
    /^(ocf:[\w.-]+:[\w.-]+|(systemd|lsb|service):(?!-)[\w.:@\\-]+)$/.test(
      value,
    ),
);

const schema = inputsOf<PrimitiveArgs>()({
  agent,
  options: attributes({}).optional(),
  operations: operations.optional(),
  utilization: attributes({}).optional(),
  group: id.optional(),
  ...gateSchema,
  ...objectSchema,
}).superRefine(checkOwnId);

type Inputs = z.output<typeof schema>;

const life = primitiveLife<Inputs>({
  declared,
  refuse: refuseSecond,
  look: (cluster, seen, inputs) =>
    refuseUnlessDescribed(cluster, seen, {
      resource: inputs.resourceId,
      group: inputs.group,
      agent: inputs.agent,
      // What an operator has put beside ours counts too, for what is required.
      options: asStrings(inputs.options),
      isMadeAnew: isReplaced(inputs),
    }),
});

export const primitive = define<PrimitiveOutputs>()({
  name: "primitive",
  schema,

  normalise: ({ agent, ...inputs }) => ({
    ...inputs,
    agent: typeof agent === "string" ? shortAgent(agent) : agent,
  }),

  ...life,

  async foretell(inputs, previous, isReplacement) {
    await life.foretell(inputs, previous, isReplacement);
    if (!isReplacement) await tellReloadable(inputs, previous);
  },

  async read(state) {
    const cluster = clusterOf(state.connection);
    const { cib, status } = await observeShared(cluster);
    const found = cib.primitives.get(state.resourceId);
    // Of another agent, it is somebody else's.
    if (!found || !declared(state).agents.includes(found.agent))
      return undefined;
    return {
      ...state,
      options: readOptions(found, state),
      operations: readOperations(found, state.operations),
      meta: readAttributes(found.meta, state.meta),
      utilization: readAttributes(
        utilizationOf(found),
        state.utilization,
        sameText,
      ),
      ...unfinished(found),
      ...waiting(found, state.group),
      activeNode:
        state.group === undefined
          ? nodeOf(status, [state.resourceId])
          : undefined,
    };
  },
});

function declared(inputs: Inputs): Declared {
  const { resourceId, group } = inputs;
  return {
    id: resourceId,
    agents: [
      inputs.agent,
      ...(inputs.agent.startsWith("systemd:")
        ? [`${inputs.agent}.service`]
        : []),
    ],
    options: asStrings(inputs.options),
    hidesOptions: true,
    operations: operationsOf(inputs) ?? {},
    meta: asStrings(inputs.meta),
    utilization: asStrings(inputs.utilization),
    ...(group === undefined ? {} : { group }),
  };
}

/** An address and a unit have one resource each: what stands there already is somebody's wish. */
function refuseSecond(cib: Cib, { resourceId, agent, options }: Inputs): void {
  if (cib.primitives.has(resourceId)) return;
  if (agent === "ocf:heartbeat:IPaddr2" && options?.ip !== undefined)
    refuseSecondHolder(
      cib,
      resourceId,
      String(options.ip),
      asStrings(options).nic,
    );
  if (!agent.startsWith("systemd:")) return;
  const unit = shortName(agent.slice("systemd:".length));
  refuseSecondManager(cib, resourceId, {
    unit,
    names: new Set([fullName(unit)]),
  });
}

/** Tells which of the changed options the agent takes over while it runs. */
async function tellReloadable(inputs: Inputs, previous: Inputs): Promise<void> {
  const [now, before] = [
    asStrings(inputs.options),
    asStrings(previous.options),
  ];
  const names = [...Object.keys(now), ...Object.keys(before)];
  const changed = [...new Set(names)].filter(
    (name) => now[name] !== before[name],
  );
  const cluster = clusterOf(inputs.connection);
  try {
    const seen = await observeShared(cluster);
    const found = await reloadable(cluster, seen, inputs.agent, changed);
    if (found.length > 0)
      tellForesight(
        inputs.resourceId,
        `${inputs.agent} takes a new ${found.join(", ")} over by a reload, without a restart.`,
      );
  } catch {
    // The look at the change itself says why.
  }
}
