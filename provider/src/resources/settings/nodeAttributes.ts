import { z } from "zod";
import { PacemakerError } from "../../common/errors";
import { explainNotStopped } from "../../diagnosis/explain";
import { observe, observeShared } from "../../cluster/cibReader";
import type { Cib } from "../../model/cib";
import { nodeNames } from "../../model/nodeNames";
import { parseBoolean, sameText } from "../../model/values";
import {
  readNodeAttributes,
  nodeModesToAttributes,
  planNodeSettings,
  readNodeUtilization,
  type DeclaredNodeSettings,
  type NodeMode,
  type OwnedNodeSettings,
} from "../../plan/nodeAttributes";
import { readAttributes } from "../../plan/primitive";
import type { OwnedValues } from "../../plan/values";
import { claimedElsewhere } from "../../manifest/claims";
import { isSecretName } from "../../common/secretNames";
import type {
  NodeAttributesArgs,
  NodeAttributesOutputs,
} from "../../sdk/nodeAttributes";
import { define, inputsOf } from "../../lifecycle/define";
import { beforeBoth, handOver } from "./ownedValues";
import {
  adopt,
  asStrings,
  attributes,
  connection,
  flag,
  id,
  text,
} from "../../lifecycle/schema";
import { declaredNodes } from "../../lifecycle/namedNodes";
import { madeAnewAs, replacedBy } from "../../lifecycle/replacements";
import { namedIn, sameIn, settingsLife, type SettingsPlan } from "./lifecycle";
import type { ClusterSession } from "../../session/clusterSession";
import { attributeNodes } from "../nodeInputs";

const capacityWords = `a whole number that is not negative`;

const schema = inputsOf<NodeAttributesArgs>()({
  connection,
  resourceId: id,
  adopt: adopt.optional(),
  node: text(`the name of a node of the cluster`, (value) =>
    /^[^\s/=]+$/.test(value),
  ),
  attributes: attributes({
    standby: "it has an input of its own",
    maintenance: "it has an input of its own",
  }).optional(),
  utilization: z
    .record(
      z.string(),
      z
        .number({ error: `must be ${capacityWords}` })
        .refine((value) => Number.isInteger(value) && value >= 0, {
          error: `must be ${capacityWords}`,
        }),
    )
    .optional(),
  standby: flag.optional(),
  maintenance: flag.optional(),
});

type Inputs = z.output<typeof schema>;
type Outputs = Partial<NodeAttributesOutputs>;

const life = settingsLife<Inputs, Outputs>({
  plan(session, cib, inputs, previous, isAhead) {
    // The change itself is planned again, once the resource that makes the node is there.
    if (isAhead && isStillToCome(session, cib, inputs)) return { commands: [] };
    if (previous && previous.node !== inputs.node) {
      const old = takenAway(session, cib, previous);
      const plan = planned(session, cib, inputs, inputs, undefined);
      return { ...plan, commands: [...old.commands, ...plan.commands] };
    }
    return planned(
      session,
      cib,
      inputs,
      inputs,
      previous ?? leftBy(session, inputs),
    );
  },
  planRemoval: takenAway,

  dangers({ cib }, { node, maintenance }) {
    const found = readNodeAttributes(cib, node)?.maintenance;
    return maintenance === true && parseBoolean(found ?? "") !== true
      ? [
          `with maintenance, Pacemaker lets go of what runs on ${node}: what fails there is not noticed, and nothing is started, ` +
            `stopped or moved until it is false again.`,
        ]
      : [];
  },

  corrected: (session, { node, ...given }, { before }) => ({
    before: {
      attributes: beforeBoth(
        session,
        Object.keys({
          ...given.attributes,
          ...nodeModesToAttributes(modesOf(given)),
        }),
        before?.attributes ?? {},
        (name) => attributeClaim(node, name),
      ),
      utilization: beforeBoth(
        session,
        Object.keys(given.utilization ?? {}),
        before?.utilization ?? {},
        (name) => utilizationClaim(node, name),
      ),
    },
  }),

  prove: async (session, { resourceId, node, standby }) => {
    if (standby === true) await refuseStillRunning(session, resourceId, node);
  },
});

export const nodeAttributes = define<NodeAttributesOutputs>()({
  name: "nodeAttributes",
  schema,
  hasCibId: false,
  claims: ({ node, ...given }: Inputs) => [
    ...Object.keys({
      ...given.attributes,
      ...nodeModesToAttributes(modesOf(given)),
    }).map((name) => attributeClaim(node, name)),
    ...Object.keys(given.utilization ?? {}).map((name) =>
      utilizationClaim(node, name),
    ),
  ],
  ...life,

  cibSection: "nodes",
  nodeInputs: attributeNodes,

  async read({ session, state }) {
    const { cib } = await observeShared(session);
    const found = readNodeAttributes(cib, state.node);
    if (!found) return undefined;
    const mode = (name: NodeMode) =>
      state[name] === undefined
        ? undefined
        : parseBoolean(found[name] ?? "") === true;
    return {
      ...state,
      attributes: readAttributes(found, state.attributes, sameText),
      utilization: asNumbers(
        readAttributes(
          readNodeUtilization(cib, state.node)!,
          state.utilization,
        ),
      ),
      standby: mode("standby"),
      maintenance: mode("maintenance"),
    };
  },
});

/** Whether the node is a remote or guest node of the program that the CIB does not have yet. */
function isStillToCome(
  session: ClusterSession,
  cib: Cib,
  { connection, node }: Inputs,
): boolean {
  return (
    !nodeNames(cib).includes(node) && declaredNodes(session).includes(node)
  );
}

/** What the resource had declared, and found, whose place this one takes: the values that both declare are ours already. */
function leftBy(
  session: ClusterSession,
  inputs: Inputs,
): (Inputs & Outputs) | undefined {
  const olds = replacedBy(session, inputs) as (Inputs & Outputs) | undefined;
  const { before } = olds ?? {};
  if (!olds || !before || olds.resourceId === inputs.resourceId)
    return undefined;
  if (olds.node !== inputs.node) return undefined;
  const { attributes, utilization } = inputs;
  const named = { ...attributes, ...nodeModesToAttributes(modesOf(inputs)) };
  const { standby, maintenance, ...others } = olds;
  return {
    ...others,
    ...(inputs.standby === undefined ? {} : { standby }),
    ...(inputs.maintenance === undefined ? {} : { maintenance }),
    attributes: namedIn(attributes, olds.attributes),
    utilization: namedIn(utilization, olds.utilization),
    before: {
      attributes: namedIn(named, before.attributes),
      utilization: namedIn(utilization, before.utilization),
    },
  };
}

const attributeClaim = (node: string, name: string): string =>
  `${name} of the node ${node}`;
const utilizationClaim = (node: string, name: string): string =>
  `the utilization ${name} of the node ${node}`;

function modesOf({
  standby,
  maintenance,
}: Pick<Inputs, NodeMode>): DeclaredNodeSettings["modes"] {
  return {
    ...(standby === undefined ? {} : { standby }),
    ...(maintenance === undefined ? {} : { maintenance }),
  };
}

function asNumbers(
  values: Record<string, string | number | boolean> | undefined,
): Record<string, number> | undefined {
  return (
    values &&
    Object.fromEntries(
      Object.entries(values).map(([name, value]) => [name, Number(value)]),
    )
  );
}

/** What is set again at once: with the old value in between, the cluster would move resources twice. */
function staying(session: ClusterSession, state: Inputs): string[] {
  const next = madeAnewAs(session, state) as Inputs | undefined;
  if (next?.node !== state.node) return [];
  const named = (given: Inputs) => ({
    ...asStrings(given.attributes),
    ...nodeModesToAttributes(modesOf(given)),
  });
  return [
    ...sameIn(named(state), named(next)).map((name) =>
      attributeClaim(state.node, name),
    ),
    ...sameIn(asStrings(state.utilization), asStrings(next.utilization)).map(
      (name) => utilizationClaim(state.node, name),
    ),
  ];
}

/** @param kept the claims that are left to what takes its place */
function planned(
  session: ClusterSession,
  cib: Cib,
  { resourceId, node, adopt, ...given }: Inputs,
  { connection }: Inputs,
  previous: (Inputs & Outputs) | undefined,
  kept: readonly string[] = [],
): SettingsPlan<Outputs> {
  const owned: OwnedNodeSettings | undefined = previous && {
    attributes: {
      values: {
        ...asStrings(previous.attributes),
        ...nodeModesToAttributes(modesOf(previous)),
      },
      before: previous.before?.attributes ?? {},
    },
    utilization: {
      values: asStrings(previous.utilization),
      before: previous.before?.utilization ?? {},
    },
  };
  const others = new Set([
    ...claimedElsewhere(session.program, `nodeAttributes ${resourceId}`),
    ...kept,
  ]);
  const namesOf = ({ values, before }: OwnedValues) =>
    Object.keys({ ...values, ...before });
  const elsewhere = (
    part: OwnedValues | undefined,
    claimOf: typeof attributeClaim,
  ): ReadonlySet<string> =>
    new Set(
      (part ? namesOf(part) : []).filter((name) =>
        others.has(claimOf(node, name)),
      ),
    );
  // In a check, nothing is known yet of what was before.
  if (owned && previous?.before)
    for (const [part, claimOf] of [
      [owned.attributes, attributeClaim],
      [owned.utilization, utilizationClaim],
    ] as const)
      for (const name of namesOf(part))
        if (others.has(claimOf(node, name)))
          handOver(session, resourceId, claimOf(node, name), part.before[name]);
  const { commands, before, left } = planNodeSettings(
    cib,
    {
      what: resourceId,
      node,
      attributes: asStrings(given.attributes),
      utilization: asStrings(given.utilization),
      modes: modesOf(given),
      adopts: adopt === "update",
      isSecret: isSecretName,
    },
    owned,
    {
      attributes: elsewhere(owned?.attributes, attributeClaim),
      utilization: elsewhere(owned?.utilization, utilizationClaim),
    },
  );
  return {
    commands,
    outputs: { before },
    warnings:
      left.length > 0
        ? [
            `${left.join(", ")} of ${node} is not what was declared any more: somebody else has changed it, so it stays.`,
          ]
        : [],
  };
}

/** A node that is gone has nothing of ours any more. */
function takenAway(
  session: ClusterSession,
  cib: Cib,
  state: Inputs & Outputs,
): SettingsPlan<Outputs> {
  if (!cib.nodes.includes(state.node)) return { commands: [] };
  return planned(
    session,
    cib,
    {
      ...{ connection: state.connection, resourceId: state.resourceId },
      node: state.node,
    },
    state,
    state,
    staying(session, state),
  );
}

/** What is there still when the cluster has nothing left to do. */
async function refuseStillRunning(
  session: ClusterSession,
  what: string,
  node: string,
): Promise<void> {
  const { cib, status } = await observe(session);
  const held = [...status.resources.values()].filter(
    ({ nodes, managed, blocked }) =>
      nodes.includes(node) && (managed || blocked),
  );
  if (held.length > 0)
    throw new PacemakerError(
      "cluster",
      `${what}: ${node} is in standby, and still runs what the cluster could not stop:\n` +
        `${explainNotStopped(
          status,
          cib,
          held.map((one) => one.id),
        )}\n` +
        `Fix the cause there, then run this again.`,
    );
}
