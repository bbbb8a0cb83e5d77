/** The resource type behind `NodeAttributes`. */
import { z } from "zod";
import { PacemakerError } from "../../common/errors";
import { explainNotStopped } from "../../inspect/diagnosis/explain";
import { observe, observeShared } from "../../pacemaker/cib/cibReader";
import type { Part } from "../../engine/manifest/typeFacts";
import { namedMark } from "../../pacemaker/marks/owner";
import type { Cib } from "../../pacemaker/model/cib";
import { nodeNames } from "../../pacemaker/model/nodeNames";
import { parseBoolean, sameText, sameValue, type Values } from "../../pacemaker/model/values";
import {
  readNodeAttributes,
  nodeModesToAttributes,
  planNodeSettings,
  readNodeUtilization,
  type DeclaredNodeSettings,
  type NodeMode,
  type OwnedNodeSettings,
} from "../../pacemaker/plan/nodeAttributes";
import { readAttributes } from "../../pacemaker/plan/primitive";
import type { OwnedValues } from "../../pacemaker/plan/values";
import type { NodeAttributesArgs, NodeAttributesOutputs } from "./nodeAttributes";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { resolveOriginalValues, transferOriginalValue, withoutMarked } from "./ownedValues";
import { adopt, asStrings, attributes, connection, flag, id, text } from "../../engine/lifecycle/schema";
import { declaredNodes } from "../../engine/lifecycle/namedNodes";
import { sameIdReplacementInputs, predecessorOf } from "../../engine/lifecycle/replacements";
import { pickKeysOf, keysWithEqualValues, settingsLifecycle, type SettingsPlan } from "./lifecycle";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { attributeNodes } from "../nodeInputs";

const expectedCapacity = `a whole number that is not negative`;

const schema = inputsOf<NodeAttributesArgs>()({
  connection,
  resourceId: id,
  adopt: adopt.optional(),
  node: text(`the name of a node of the cluster`, (value) => /^[^\s/=]+$/.test(value)),
  attributes: attributes({
    standby: "use the dedicated input instead",
    maintenance: "use the dedicated input instead",
  }).optional(),
  utilization: z
    .record(
      z.string(),
      z
        .number({ error: `must be ${expectedCapacity}` })
        .refine((value) => Number.isInteger(value) && value >= 0, { error: `must be ${expectedCapacity}` }),
    )
    .optional(),
  standby: flag.optional(),
  maintenance: flag.optional(),
});

type Inputs = z.output<typeof schema>;
type Outputs = Partial<NodeAttributesOutputs>;

const lifecycle = settingsLifecycle<Inputs, Outputs>({
  plan(session, cib, inputs, previous, isPreview) {
    // The node does not exist yet. `apply` plans again after the resource that defines the node is created.
    if (isPreview && isNodePending(session, cib, inputs)) return { commands: [] };
    if (previous && previous.node !== inputs.node) {
      const oldNodeRemoval = planSettingsRemoval(session, cib, previous);
      const plan = planSettings(session, cib, inputs, undefined);
      return { ...plan, commands: [...oldNodeRemoval.commands, ...plan.commands] };
    }
    return planSettings(session, cib, inputs, previous ?? stateInheritedFromReplaced(session, inputs));
  },
  planRemoval: planSettingsRemoval,

  findWarnings({ cib }, { node, maintenance }) {
    const currentMode = readNodeAttributes(cib, node)?.maintenance;
    return maintenance === true && parseBoolean(currentMode ?? "") !== true
      ? [
          `with maintenance, Pacemaker stops managing the resources on ${node}: failures there are not detected, and nothing is started, ` +
            `stopped or moved until it is false again.`,
        ]
      : [];
  },

  finalizeOutputs: (session, { node, ...settings }, { before }) => ({
    before: {
      attributes: resolveOriginalValues(
        session,
        Object.keys({ ...settings.attributes, ...nodeModesToAttributes(declaredModes(settings)) }),
        before?.attributes ?? {},
        (name) => attributeClaim(node, name),
      ),
      utilization: resolveOriginalValues(
        session,
        Object.keys(settings.utilization ?? {}),
        before?.utilization ?? {},
        (name) => utilizationClaim(node, name),
      ),
    },
  }),

  verify: async (session, { resourceId, node, standby }) => {
    if (standby === true) await assertNodeIsDrained(session, resourceId, node);
  },
});

export const nodeAttributes = define<NodeAttributesOutputs>()({
  name: "nodeAttributes",
  schema,
  hasCibId: false,
  claims: ({ node, ...settings }: Inputs) => [
    ...Object.keys({ ...settings.attributes, ...nodeModesToAttributes(declaredModes(settings)) }).map((name) =>
      attributeClaim(node, name),
    ),
    ...Object.keys(settings.utilization ?? {}).map((name) => utilizationClaim(node, name)),
  ],
  declaredSettings,
  ...lifecycle,

  cibSection: "nodes",
  nodeInputs: attributeNodes,
  importedOutputs: ({ attributes, utilization }) => ({
    before: { attributes: asStrings(attributes), utilization: asStrings(utilization) },
  }),

  async read({ session, state }) {
    const { cib } = await observeShared(session);
    const actual = readNodeAttributes(cib, state.node);
    if (!actual) return undefined;
    const readMode = (name: NodeMode) =>
      state[name] === undefined ? undefined : parseBoolean(actual[name] ?? "") === true;
    return {
      ...state,
      attributes: readAttributes(actual, state.attributes, sameText),
      utilization: asNumbers(readAttributes(readNodeUtilization(cib, state.node)!, state.utilization)),
      standby: readMode("standby"),
      maintenance: readMode("maintenance"),
    };
  },
});

/** Whether the node is a remote or guest node of the program that the CIB does not have yet. */
function isNodePending(session: ClusterSession, cib: Cib, { node }: Inputs): boolean {
  return !nodeNames(cib).includes(node) && declaredNodes(session).includes(node);
}

/**
 * Returns the state of the resource with another id that this resource replaces on the same node, limited to the values
 * that both declare. The program already owns those values.
 */
function stateInheritedFromReplaced(session: ClusterSession, inputs: Inputs): (Inputs & Outputs) | undefined {
  const replaced = predecessorOf(session, inputs) as (Inputs & Outputs) | undefined;
  const { before } = replaced ?? {};
  if (!replaced || !before || replaced.resourceId === inputs.resourceId) return undefined;
  if (replaced.node !== inputs.node) return undefined;
  const { attributes, utilization } = inputs;
  const declaredAttributes = { ...attributes, ...nodeModesToAttributes(declaredModes(inputs)) };
  const { standby, maintenance, ...rest } = replaced;
  return {
    ...rest,
    ...(inputs.standby === undefined ? {} : { standby }),
    ...(inputs.maintenance === undefined ? {} : { maintenance }),
    attributes: pickKeysOf(attributes, replaced.attributes),
    utilization: pickKeysOf(utilization, replaced.utilization),
    before: {
      attributes: pickKeysOf(declaredAttributes, before.attributes),
      utilization: pickKeysOf(utilization, before.utilization),
    },
  };
}

const attributeClaim = (node: string, name: string): string => `${name} of the node ${node}`;
const utilizationClaim = (node: string, name: string): string => `the utilization ${name} of the node ${node}`;

/** Returns the declared attributes and capacities as the CIB has them. A mode that is not set is off already. */
function declaredSettings(cib: Cib, { node, ...settings }: Inputs): Part[] {
  const modes = nodeModesToAttributes(declaredModes(settings));
  const parts = (kind: string, claim: typeof attributeClaim, declared: Values, actual: Values = {}): Part[] =>
    Object.entries(declared).map(([name, value]) => {
      const isMode = name in modes;
      const differs = !(isMode ? sameValue(name, actual[name] ?? "off", value) : actual[name] === value);
      return {
        name: claim(node, name),
        mark: namedMark(kind, node, name),
        exists: name in actual || !differs,
        differs,
      };
    });
  return [
    ...parts(
      "attribute",
      attributeClaim,
      { ...asStrings(settings.attributes), ...modes },
      readNodeAttributes(cib, node),
    ),
    ...parts("utilization", utilizationClaim, asStrings(settings.utilization), readNodeUtilization(cib, node)),
  ];
}

function declaredModes({ standby, maintenance }: Pick<Inputs, NodeMode>): DeclaredNodeSettings["modes"] {
  return { ...(standby === undefined ? {} : { standby }), ...(maintenance === undefined ? {} : { maintenance }) };
}

function asNumbers(values: Record<string, string | number | boolean> | undefined): Record<string, number> | undefined {
  return values && Object.fromEntries(Object.entries(values).map(([name, value]) => [name, Number(value)]));
}

/**
 * Returns the claims that the replacement sets to the same value. The delete leaves them in place, because restoring
 * the original value in between would move resources twice.
 */
function claimsKeptByReplacement(session: ClusterSession, state: Inputs): string[] {
  const replacement = sameIdReplacementInputs(session, state) as Inputs | undefined;
  if (replacement?.node !== state.node) return [];
  const attributesOf = (settings: Inputs) => ({
    ...asStrings(settings.attributes),
    ...nodeModesToAttributes(declaredModes(settings)),
  });
  return [
    ...keysWithEqualValues(attributesOf(state), attributesOf(replacement)).map((name) =>
      attributeClaim(state.node, name),
    ),
    ...keysWithEqualValues(asStrings(state.utilization), asStrings(replacement.utilization)).map((name) =>
      utilizationClaim(state.node, name),
    ),
  ];
}

/**
 * Plans the change from the previous node settings to the declared ones. The `before` output has the original values.
 * @param keptClaims the claims that are left to this resource's replacement
 */
function planSettings(
  session: ClusterSession,
  cib: Cib,
  { resourceId, node, adopt, ...settings }: Inputs,
  previous: (Inputs & Outputs) | undefined,
  keptClaims: readonly string[] = [],
): SettingsPlan<Outputs> {
  const owned: OwnedNodeSettings | undefined = previous && {
    attributes: {
      values: { ...asStrings(previous.attributes), ...nodeModesToAttributes(declaredModes(previous)) },
      before: previous.before?.attributes ?? {},
    },
    utilization: { values: asStrings(previous.utilization), before: previous.before?.utilization ?? {} },
  };
  const otherClaims = new Set([...session.program.claimedElsewhere(`nodeAttributes ${resourceId}`), ...keptClaims]);
  const namesOf = ({ values, before }: OwnedValues) => Object.keys({ ...values, ...before });
  const transferredNames = (section: OwnedValues | undefined, claimOf: typeof attributeClaim): ReadonlySet<string> =>
    new Set((section ? namesOf(section) : []).filter((name) => otherClaims.has(claimOf(node, name))));
  // `check` receives only the previous inputs, so it has no original values to pass on.
  if (owned && previous?.before)
    for (const [section, claimOf] of [
      [owned.attributes, attributeClaim],
      [owned.utilization, utilizationClaim],
    ] as const)
      for (const name of namesOf(section))
        if (otherClaims.has(claimOf(node, name)))
          transferOriginalValue(session, resourceId, claimOf(node, name), section.before[name]);
  const {
    commands,
    before,
    left: changedByOthers,
  } = planNodeSettings(
    cib,
    {
      what: resourceId,
      node,
      attributes: asStrings(settings.attributes),
      utilization: asStrings(settings.utilization),
      modes: declaredModes(settings),
      adopts: adopt === "update",
    },
    owned,
    {
      attributes: transferredNames(owned?.attributes, attributeClaim),
      utilization: transferredNames(owned?.utilization, utilizationClaim),
    },
  );
  return {
    commands,
    outputs: {
      before: {
        attributes: withoutMarked(cib, before.attributes, (name) => namedMark("attribute", node, name)),
        utilization: withoutMarked(cib, before.utilization, (name) => namedMark("utilization", node, name)),
      },
    },
    warnings:
      changedByOthers.length > 0
        ? [
            `${changedByOthers.join(", ")} of ${node} no longer has the declared value: someone else has changed it, so it is left unchanged.`,
          ]
        : [],
  };
}

/** Plans restoring the node's original values. There is nothing to restore if the node has left the cluster. */
function planSettingsRemoval(session: ClusterSession, cib: Cib, state: Inputs & Outputs): SettingsPlan<Outputs> {
  if (!cib.nodes.includes(state.node)) return { commands: [] };
  return planSettings(
    session,
    cib,
    { connection: state.connection, resourceId: state.resourceId, node: state.node },
    state,
    claimsKeptByReplacement(session, state),
  );
}

/** Throws if a node in standby still runs managed or blocked resources. Call it after the cluster has settled. */
async function assertNodeIsDrained(session: ClusterSession, resourceId: string, node: string): Promise<void> {
  const { cib, status } = await observe(session);
  const stillRunning = [...status.resources.values()].filter(
    ({ nodes, managed, blocked }) => nodes.includes(node) && (managed || blocked),
  );
  if (stillRunning.length > 0)
    throw new PacemakerError(
      "cluster",
      `${resourceId}: ${node} is in standby, but still runs resources that the cluster could not stop:\n` +
        `${explainNotStopped(
          status,
          cib,
          stillRunning.map((resource) => resource.id),
        )}\n` +
        `Fix the cause there, then run this again.`,
    );
}
