/** The Primitive resource type: a cluster resource with any OCF, systemd, LSB or service agent. */
import { z } from "zod";
import { assertNoSecondManager } from "../../pacemaker/systemd/managedUnits";
import { findActiveNode } from "../../engine/waits/activeNode";
import { assertOptionsMatchMetadata, findReloadableOptions } from "../../inspect/preflight/agents";
import { observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { hasRecordedReplacement, sameIdReplacementInputs } from "../../engine/lifecycle/replacements";
import { removeGateMarks } from "../../engine/changes/gate";
import { assertAddressNotInUse } from "../../pacemaker/model/addresses";
import type { Cib } from "../../pacemaker/model/cib";
import { fullUnitName, shortAgentName, shortUnitName } from "../../pacemaker/model/unit";
import { sameText } from "../../pacemaker/model/values";
import { readOperations } from "../../pacemaker/plan/operations";
import {
  readAttributes,
  primitiveUtilization,
  readMetaState,
  type DeclaredPrimitive,
} from "../../pacemaker/plan/primitive";
import type { PrimitiveArgs, PrimitiveOutputs } from "./primitive";
import { maxDisruptionSchema, objectSchema } from "../commonSchema";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { asStrings, attributes, checkOwnId, id, strandedMail, text, unit } from "../../engine/lifecycle/schema";
import { assertChangedAddressIsFree, declaredAddress } from "./declaredAddress";
import { importedMeta, importedValues } from "./importedInputs";
import { readOptions } from "./optionSpellings";
import { primitiveLifecycle } from "./lifecycle";
import { operationsSchema, declaredOperations } from "./operationsSchema";
import { agentPaths } from "./agentPaths";
import { PacemakerError } from "../../common/errors";
import { incomplete } from "../../engine/lifecycle/changedInputs";
import { hasGateMarks, planGateMarks } from "../../pacemaker/marks/gate";
import { isGate } from "../../pacemaker/model/gate";
import type { PcsCommand } from "../../pacemaker/pcs/commands";
import type { ClusterSession } from "../../engine/session/clusterSession";

// What a Primitive does in addition if it is the gate of an SmtpStack with `waitForQuorum: false`.

interface Declared {
  readonly resourceId: string;
  readonly agent: string;
  readonly options?: Parameters<typeof asStrings>[0];
}

const declaresGate = ({ resourceId, agent, options }: Declared): boolean =>
  isGate({ id: resourceId, agent, options: asStrings(options) });

const planGate = (cib: Cib, inputs: Declared): PcsCommand[] =>
  declaresGate(inputs) ? planGateMarks(cib, inputs.resourceId) : [];

/** No input stands for the marks, so a gate that lacks one is recorded as unfinished. */
function readGateMarks({ reporter }: ClusterSession, cib: Cib, state: Declared): object {
  if (!declaresGate(state) || hasGateMarks(cib, state.resourceId)) return {};
  reporter.warn(
    state.resourceId,
    `a setting of "waitForQuorum: false" was removed or changed in the cluster. The next "pulumi up" restores it.`,
  );
  return { [incomplete]: true };
}

const agent = text(`an agent as pcs spells it, such as "ocf:heartbeat:Filesystem" or "systemd:nginx"`, (value) =>
  /^(ocf:[\w.-]+:[\w.-]+|(systemd|lsb|service):(?!-)[\w.:@\\-]+)$/.test(value),
);

const schema = inputsOf<PrimitiveArgs>()({
  agent,
  options: attributes({}).optional(),
  operations: operationsSchema.optional(),
  utilization: attributes({}).optional(),
  group: id.optional(),
  spoolOf: unit.optional(),
  strandedMail: strandedMail.optional(),
  ...maxDisruptionSchema,
  ...objectSchema,
}).superRefine(checkOwnId);

type Inputs = z.output<typeof schema>;

const { delete: deletePrimitive, ...lifecycle } = primitiveLifecycle<Inputs>({
  toDeclaredPrimitive,
  planBeside: planGate,
  assertNoConflict(cib, inputs) {
    assertNoDuplicate(cib, inputs);
    assertWholeUtilization(cib, inputs);
  },
  async checkOnNodes(session, observation, inputs) {
    assertChangedAddressIsFree(session, observation.cib, inputs);
    await assertOptionsMatchMetadata(session, observation, {
      resource: inputs.resourceId,
      group: inputs.group,
      agent: inputs.agent,
      // Options that an operator has added in the CIB also count when the check looks for required options.
      options: asStrings(inputs.options),
      isMadeAnew: hasRecordedReplacement(session, inputs),
    });
  },
});

export const primitive = define<PrimitiveOutputs>()({
  name: "primitive",
  schema,

  normalize: ({ agent, ...inputs }) => ({
    ...inputs,
    agent: typeof agent === "string" ? shortAgentName(agent) : agent,
  }),

  ...lifecycle,

  async delete(request) {
    await deletePrimitive(request);
    const { session, state } = request;
    if (declaresGate(state) && !sameIdReplacementInputs(session, state))
      await removeGateMarks(session, state.resourceId, state.resourceId);
  },

  requiredFiles: ({ agent }) => agentPaths(String(agent)),
  networkAddress: ({ agent, options }) => declaredAddress(agent, options),
  asPrimitive: ({ agent, options, meta }) => ({ agent, options: asStrings(options), meta: asStrings(meta) }),
  // Pacemaker's first probe adopts a unit that already runs, or stops it if it runs on several nodes. Unlike
  // SystemdResource, this type does not check for that, so its preview states the assumption.
  previewProviso: ({ agent }) =>
    String(agent).startsWith("systemd:") ? "if systemd is not already running it on any node" : undefined,

  // `operations` is omitted: pcs has written the agent's defaults to the CIB, and undeclared operations stay unchanged.
  importPrimitive: ({ agent, group, meta, options }) =>
    agent.startsWith("stonith:")
      ? undefined
      : { agent: shortAgentName(agent), group, meta: importedMeta(meta), options: importedValues(options) },

  async previewChange({ session, inputs, previous, isReplacement }) {
    await lifecycle.previewChange({ session, inputs, previous, isReplacement });
    if (!isReplacement) await previewReloadableOptions(session, inputs, previous);
  },

  async read({ session, state }) {
    const { cib, status } = await observeShared(session);
    const configured = cib.primitives.get(state.resourceId);
    // A primitive with the same id but another agent is not this resource.
    if (!configured || !toDeclaredPrimitive(state).agents.includes(configured.agent)) return undefined;
    return {
      ...state,
      options: readOptions(session, configured, state),
      operations: readOperations(configured, state.operations),
      utilization: readAttributes(primitiveUtilization(configured), state.utilization, sameText),
      ...readMetaState(configured, state),
      ...readGateMarks(session, cib, state),
      activeNode: state.group === undefined ? findActiveNode(status, [state.resourceId]) : undefined,
    };
  },
});

function toDeclaredPrimitive(inputs: Inputs): DeclaredPrimitive {
  const { resourceId, group } = inputs;
  return {
    id: resourceId,
    agents: [inputs.agent, ...(inputs.agent.startsWith("systemd:") ? [`${inputs.agent}.service`] : [])],
    options: asStrings(inputs.options),
    hidesOptions: true,
    operations: declaredOperations(inputs) ?? {},
    meta: asStrings(inputs.meta),
    utilization: asStrings(inputs.utilization),
    ...(group === undefined ? {} : { group }),
  };
}

/**
 * Throws if a new primitive would manage an IP address or a systemd unit that another resource already manages. An
 * existing duplicate is assumed to be intentional.
 */
function assertNoDuplicate(cib: Cib, { resourceId, agent, options }: Inputs): void {
  if (cib.primitives.has(resourceId)) return;
  if (agent === "ocf:heartbeat:IPaddr2" && options?.ip !== undefined)
    assertAddressNotInUse(cib, resourceId, String(options.ip), asStrings(options).nic);
  if (!agent.startsWith("systemd:")) return;
  const unit = shortUnitName(agent.slice("systemd:".length));
  assertNoSecondManager(cib, resourceId, { unit, names: new Set([fullUnitName(unit)]) });
}

/** pcs writes only whole numbers. Another value can be adopted if the CIB already has it. */
function assertWholeUtilization(cib: Cib, { resourceId, utilization }: Inputs): void {
  const existing = cib.primitives.get(resourceId);
  for (const [name, value] of Object.entries(asStrings(utilization)))
    if (!/^\s*[+-]?\d+\s*$/.test(value) && value !== (existing && primitiveUtilization(existing)[name]))
      throw new PacemakerError("validation", `${resourceId}: utilization.${name} must be a whole number.`);
}

/** Reports in the preview which of the changed options the agent applies by a reload, without a restart. */
async function previewReloadableOptions(session: ClusterReader, inputs: Inputs, previous: Inputs): Promise<void> {
  const [newOptions, oldOptions] = [asStrings(inputs.options), asStrings(previous.options)];
  const names = [...Object.keys(newOptions), ...Object.keys(oldOptions)];
  const changed = [...new Set(names)].filter((name) => newOptions[name] !== oldOptions[name]);
  try {
    const observation = await observeShared(session);
    const reloadableNames = await findReloadableOptions(session, observation, inputs.agent, changed);
    if (reloadableNames.length > 0)
      session.reporter.preview(
        inputs.resourceId,
        `${inputs.agent} applies the change to ${reloadableNames.join(", ")} with a reload, without a restart.`,
      );
  } catch {
    // The preview of the change itself reports why the cluster could not be queried.
  }
}
