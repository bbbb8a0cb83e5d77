import { z } from "zod";
import { refuseSecondManager } from "../../cluster/systemd/managers";
import { nodeOf } from "../../cluster/await/activeNode";
import {
  refuseUnlessDescribed,
  reloadable,
} from "../../cluster/preflight/metadata";
import { observeShared } from "../../cluster/cibReader";
import { isReplaced } from "../../lifecycle/replacements";
import { assertAddressNotInUse } from "../../model/addresses";
import type { Cib } from "../../model/cib";
import { fullUnitName, shortAgentName, shortUnitName } from "../../model/unit";
import { sameText } from "../../model/values";
import { readOperations } from "../../plan/operations";
import {
  readAttributes,
  incompleteIfInterrupted,
  incompleteIfHeldStopped,
  primitiveUtilization,
  type DeclaredPrimitive,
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
import { agentPaths } from "./agentPaths";
import type { ClusterSession } from "../../session/clusterSession";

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
  look: (session, seen, inputs) =>
    refuseUnlessDescribed(session, seen, {
      resource: inputs.resourceId,
      group: inputs.group,
      agent: inputs.agent,
      // What an operator has put beside ours counts too, for what is required.
      options: asStrings(inputs.options),
      isMadeAnew: isReplaced(session, inputs),
    }),
});

export const primitive = define<PrimitiveOutputs>()({
  name: "primitive",
  schema,

  normalize: ({ agent, ...inputs }) => ({
    ...inputs,
    agent: typeof agent === "string" ? shortAgentName(agent) : agent,
  }),

  ...life,

  requiredFiles: ({ agent }) => agentPaths(String(agent)),
  asPrimitive: ({ agent, options, meta }) => ({
    agent,
    options: asStrings(options),
    meta: asStrings(meta),
  }),
  // The first probe adopts a unit that already runs, or stops it if it runs on several nodes. SystemdResource checks this.
  previewProviso: ({ agent }) =>
    String(agent).startsWith("systemd:")
      ? "if systemd runs it on no node yet"
      : undefined,

  async previewChange({ session, inputs, previous, isReplacement }) {
    await life.previewChange({
      session,
      inputs,
      previous,
      isReplacement,
    });
    if (!isReplacement) await tellReloadable(session, inputs, previous);
  },

  async read({ session, state }) {
    const { cib, status } = await observeShared(session);
    const found = cib.primitives.get(state.resourceId);
    // Of another agent, it is somebody else's.
    if (!found || !declared(state).agents.includes(found.agent))
      return undefined;
    return {
      ...state,
      options: readOptions(session, found, state),
      operations: readOperations(found, state.operations),
      meta: readAttributes(found.meta, state.meta),
      utilization: readAttributes(
        primitiveUtilization(found),
        state.utilization,
        sameText,
      ),
      ...incompleteIfInterrupted(found),
      ...incompleteIfHeldStopped(found, state.group),
      activeNode:
        state.group === undefined
          ? nodeOf(status, [state.resourceId])
          : undefined,
    };
  },
});

function declared(inputs: Inputs): DeclaredPrimitive {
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
    assertAddressNotInUse(
      cib,
      resourceId,
      String(options.ip),
      asStrings(options).nic,
    );
  if (!agent.startsWith("systemd:")) return;
  const unit = shortUnitName(agent.slice("systemd:".length));
  refuseSecondManager(cib, resourceId, {
    unit,
    names: new Set([fullUnitName(unit)]),
  });
}

/** Tells which of the changed options the agent takes over while it runs. */
async function tellReloadable(
  session: ClusterSession,
  inputs: Inputs,
  previous: Inputs,
): Promise<void> {
  const [now, before] = [
    asStrings(inputs.options),
    asStrings(previous.options),
  ];
  const names = [...Object.keys(now), ...Object.keys(before)];
  const changed = [...new Set(names)].filter(
    (name) => now[name] !== before[name],
  );
  try {
    const seen = await observeShared(session);
    const found = await reloadable(session, seen, inputs.agent, changed);
    if (found.length > 0)
      session.reporter.preview(
        inputs.resourceId,
        `${inputs.agent} takes a new ${found.join(", ")} over by a reload, without a restart.`,
      );
  } catch {
    // The look at the change itself says why.
  }
}
