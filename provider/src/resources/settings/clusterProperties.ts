import type { z } from "zod";
import { refuseUnknownProperties } from "../../cluster/preflight/properties";
import { observeShared, type Observation } from "../../cluster/cibReader";
import {
  findProperty,
  propertyNames,
  withoutOverriddenProperties,
} from "../../model/propertyNames";
import { propertySets, unconditionalValues } from "../../model/settings";
import { parseBoolean } from "../../model/values";
import { planClusterProperties } from "../../plan/clusterProperties";
import { readAttributes } from "../../plan/primitive";
import type { OwnedValues } from "../../plan/values";
import { claimedElsewhere } from "../../manifest/claims";
import type {
  ClusterPropertiesArgs,
  SettingsOutputs,
} from "../../sdk/clusterProperties";
import { define, inputsOf } from "../../lifecycle/define";
import { beforeBoth, handOver } from "./ownedValues";
import {
  adopt,
  asStrings,
  attributes,
  connection,
  id,
} from "../../lifecycle/schema";
import { namedIn, sameIn, settingsLife } from "./lifecycle";
import { madeAnewAs, replacedBy } from "../../lifecycle/replacements";
import type { ClusterSession } from "../../session/clusterSession";

const itsOwn = "Pacemaker and its setup write it themselves";

/** By name: why no program declares it. */
export const ownProperties = {
  "cluster-infrastructure": itsOwn,
  "cluster-name": itsOwn,
  "dc-version": itsOwn,
  "have-watchdog": itsOwn,
  "last-lrm-refresh": itsOwn,
};

const schema = inputsOf<ClusterPropertiesArgs>()({
  connection,
  resourceId: id,
  adopt: adopt.optional(),
  properties: attributes(ownProperties),
});

type Inputs = z.output<typeof schema>;
type State = Inputs & Partial<SettingsOutputs>;

const claimOf = (name: string): string => `the property ${name}`;

/** A property with two names has a second claim, which both names share. */
function claimsOf({ properties }: Inputs): string[] {
  const names = Object.keys(properties);
  const shared = names.flatMap((name) => {
    const [old, current] = propertyNames(name);
    return current ? [claimOf(`${old} (also called ${current})`)] : [];
  });
  return [...names.map(claimOf), ...new Set(shared)];
}

/** What a person who reads the preview should not miss, by the oldest name of the property. */
const dangers: Readonly<Record<string, (value: string) => string | undefined>> =
  {
    "maintenance-mode": whereTrue(
      "Pacemaker lets go of every resource: what fails is not noticed, and nothing is started, stopped or moved until it is false again.",
    ),
    "stop-all-resources": whereTrue(
      "every resource of the cluster stops, those of others too, until it is false again.",
    ),
    "symmetric-cluster": whereFalse(
      "a resource runs only where a location constraint of its own lets it; every other one stops.",
    ),
    "stonith-enabled": whereFalse(
      "a node that hangs is not fenced: what ran there may run twice, or nowhere.",
    ),
    "no-quorum-policy": (value) =>
      value === "ignore"
        ? "each part of a cluster that falls apart runs everything: data that both write is lost."
        : undefined,
  };

function whereTrue(text: string) {
  return (value: string) => (parseBoolean(value) === true ? text : undefined);
}

function whereFalse(text: string) {
  return (value: string) => (parseBoolean(value) === false ? text : undefined);
}

const life = settingsLife<Inputs, Partial<SettingsOutputs>>({
  plan: (session, cib, inputs, previous) =>
    planned(session, cib, inputs, inputs, previous ?? leftBy(session, inputs)),
  planRemoval: (session, cib, state) =>
    planned(
      session,
      cib,
      { ...state, properties: {} },
      state,
      state,
      staying(session, state),
    ),

  corrected: (session, { properties }, { before = {} }) => ({
    before: beforeBoth(session, Object.keys(properties), before, claimOf),
  }),

  look: (session, seen, { resourceId, properties }) =>
    refuseUnknownProperties(session, seen, resourceId, asStrings(properties)),

  dangers({ cib }, { properties }) {
    const found = withoutOverriddenProperties(
      unconditionalValues(propertySets(cib)),
      cib.text,
    );
    return Object.entries(asStrings(properties)).flatMap(([name, value]) => {
      const says = dangers[propertyNames(name)[0]!];
      const text = says?.(value);
      const isNew =
        text !== undefined &&
        says?.(findProperty(found, name).value ?? "") === undefined;
      return isNew ? [`with ${name}=${value}, ${text}`] : [];
    });
  },
});

export const clusterProperties = define<SettingsOutputs>()({
  name: "clusterProperties",
  schema,
  hasCibId: false,
  claims: claimsOf,
  ...life,

  cibSection: "crm_config",

  async read({ session, state }) {
    const { cib } = await observeShared(session);
    const given = unconditionalValues(propertySets(cib));
    const effective = withoutOverriddenProperties(given, cib.text);
    // A value that the property's other name overrides has drifted.
    const found = Object.fromEntries(
      Object.keys(given).map((name) => [
        name,
        findProperty(effective, name).value!,
      ]),
    );
    return { ...state, properties: readAttributes(found, state.properties)! };
  },
});

/** What the resource had declared, and found, whose place this one takes: the values that both declare are ours already. */
function leftBy(session: ClusterSession, inputs: Inputs): State | undefined {
  const olds = replacedBy(session, inputs) as State | undefined;
  if (!olds?.before || olds.resourceId === inputs.resourceId) return undefined;
  return {
    ...olds,
    properties: namedIn(inputs.properties, olds.properties),
    before: namedIn(inputs.properties, olds.before),
  };
}

/** What is set again at once: with the old value in between, the cluster would move resources twice. */
function staying(session: ClusterSession, state: Inputs): string[] {
  const next = madeAnewAs(session, state) as Inputs | undefined;
  return sameIn(asStrings(state.properties), asStrings(next?.properties)).map(
    claimOf,
  );
}

/** @param kept the claims that are left to what takes its place */
function planned(
  session: ClusterSession,
  cib: Observation["cib"],
  { resourceId, properties, adopt }: Inputs,
  { connection }: Inputs,
  previous: State | undefined,
  kept: readonly string[] = [],
) {
  const owned: OwnedValues | undefined = previous && {
    values: asStrings(previous.properties),
    before: previous.before ?? {},
  };
  const others = new Set([
    ...claimedElsewhere(session.program, `clusterProperties ${resourceId}`),
    ...kept,
  ]);
  const elsewhere = new Set(
    Object.keys(owned?.values ?? {})
      .concat(Object.keys(owned?.before ?? {}))
      .filter((name) => others.has(claimOf(name))),
  );
  // In a check, nothing is known yet of what was before.
  if (previous?.before)
    for (const name of elsewhere)
      handOver(session, resourceId, claimOf(name), previous.before[name]);
  const { commands, before, left } = planClusterProperties(
    cib,
    {
      what: resourceId,
      values: asStrings(properties),
      adopts: adopt === "update",
    },
    owned,
    elsewhere,
  );
  return {
    commands,
    outputs: { before },
    warnings:
      left.length > 0
        ? [
            `${left.join(", ")} is not what was declared any more: somebody else has changed it, so it stays.`,
          ]
        : [],
  };
}
