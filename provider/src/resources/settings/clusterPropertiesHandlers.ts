/** The resource type behind `ClusterProperties`. */
import type { z } from "zod";
import { observeShared, type Observation } from "../../pacemaker/cib/cibReader";
import { assertValidClusterProperties } from "../../inspect/preflight/properties";
import { namedMark } from "../../pacemaker/marks/owner";
import { findProperty, propertyNames, withoutOverriddenProperties } from "../../pacemaker/model/propertyNames";
import { propertySets, unconditionalValues } from "../../pacemaker/model/settings";
import { parseBoolean, sameValue } from "../../pacemaker/model/values";
import { planClusterProperties } from "../../pacemaker/plan/clusterProperties";
import { readAttributes } from "../../pacemaker/plan/primitive";
import type { OwnedValues } from "../../pacemaker/plan/values";
import type { ClusterPropertiesArgs, SettingsOutputs } from "./clusterProperties";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { resolveOriginalValues, transferOriginalValue, withoutMarked } from "./ownedValues";
import { adopt, asStrings, attributes, connection, id } from "../../engine/lifecycle/schema";
import { pickKeysOf, keysWithEqualValues, settingsLifecycle } from "./lifecycle";
import { sameIdReplacementInputs, predecessorOf } from "../../engine/lifecycle/replacements";
import type { ClusterSession } from "../../engine/session/clusterSession";

const reservedReason = "it is set by Pacemaker or by the cluster setup";

/** The properties that a program may not declare, each with the reason. */
export const reservedClusterProperties = {
  "cluster-infrastructure": reservedReason,
  "cluster-name": reservedReason,
  "dc-version": reservedReason,
  "have-watchdog": reservedReason,
  "last-lrm-refresh": reservedReason,
};

const schema = inputsOf<ClusterPropertiesArgs>()({
  connection,
  resourceId: id,
  adopt: adopt.optional(),
  properties: attributes(reservedClusterProperties),
});

type Inputs = z.output<typeof schema>;
type State = Inputs & Partial<SettingsOutputs>;

export const propertyClaim = (name: string): string => `the property ${name}`;

/** Both names of a property share one mark. */
const propertyMark = (name: string): string => namedMark("property", propertyNames(name)[0]!);

/**
 * Returns a claim for each property. A property with an old and a new name gets a second claim, which both names share.
 */
function propertyClaims({ properties }: Inputs): string[] {
  const names = Object.keys(properties);
  const shared = names.flatMap((name) => {
    const [old, current] = propertyNames(name);
    return current ? [propertyClaim(`${old} (also called ${current})`)] : [];
  });
  return [...names.map(propertyClaim), ...new Set(shared)];
}

/** By the oldest name of a property: a function that returns a warning for the preview if the value is dangerous. */
const riskWarnings: Readonly<Record<string, (value: string) => string | undefined>> = {
  "maintenance-mode": warnIfTrue(
    "Pacemaker stops managing all resources: failures are not detected, and nothing is started, stopped or moved until it is false again.",
  ),
  "stop-all-resources": warnIfTrue(
    "all resources in the cluster stop, including those that this program does not manage, until it is false again.",
  ),
  "symmetric-cluster": warnIfFalse(
    "a resource runs only on nodes that one of its location constraints allows; all other resources stop.",
  ),
  "stonith-enabled": warnIfFalse(
    "a node that hangs is not fenced: its resources may run on two nodes at once, or not at all.",
  ),
  "no-quorum-policy": (value) =>
    value === "ignore"
      ? "if the cluster splits, each partition runs all resources: data that both partitions write is lost."
      : undefined,
};

function warnIfTrue(text: string) {
  return (value: string) => (parseBoolean(value) === true ? text : undefined);
}

function warnIfFalse(text: string) {
  return (value: string) => (parseBoolean(value) === false ? text : undefined);
}

const lifecycle = settingsLifecycle<Inputs, Partial<SettingsOutputs>>({
  plan: (session, cib, inputs, previous) =>
    planProperties(session, cib, inputs, previous ?? stateInheritedFromReplaced(session, inputs)),
  planRemoval: (session, cib, state) =>
    planProperties(session, cib, { ...state, properties: {} }, state, claimsKeptByReplacement(session, state)),

  finalizeOutputs: (session, { properties }, { before = {} }) => ({
    before: resolveOriginalValues(session, Object.keys(properties), before, propertyClaim),
  }),

  checkNodes: (session, observation, { resourceId, properties }) =>
    assertValidClusterProperties(session, observation, resourceId, asStrings(properties)),

  findWarnings({ cib }, { properties }) {
    const current = withoutOverriddenProperties(unconditionalValues(propertySets(cib)), cib.text);
    return Object.entries(asStrings(properties)).flatMap(([name, value]) => {
      const warningFor = riskWarnings[propertyNames(name)[0]!];
      const warning = warningFor?.(value);
      const isNew = warning !== undefined && warningFor?.(findProperty(current, name).value ?? "") === undefined;
      return isNew ? [`with ${name}=${value}, ${warning}`] : [];
    });
  },
});

export const clusterProperties = define<SettingsOutputs>()({
  name: "clusterProperties",
  schema,
  hasCibId: false,
  claims: propertyClaims,
  declaredSettings(cib, { properties }) {
    const configured = unconditionalValues(propertySets(cib));
    return Object.entries(asStrings(properties)).map(([name, declared]) => {
      const { value } = findProperty(configured, name);
      return {
        name: propertyClaim(name),
        mark: propertyMark(name),
        exists: value !== undefined,
        differs: !sameValue(name, value, declared),
      };
    });
  },
  ...lifecycle,

  cibSection: "crm_config",
  importedOutputs: ({ properties }) => ({ before: asStrings(properties) }),

  async read({ session, state }) {
    const { cib } = await observeShared(session);
    const configured = unconditionalValues(propertySets(cib));
    const effective = withoutOverriddenProperties(configured, cib.text);
    // A value that the property's other name overrides has drifted.
    const actual = Object.fromEntries(
      Object.keys(configured).map((name) => [name, findProperty(effective, name).value!]),
    );
    return { ...state, properties: readAttributes(actual, state.properties)! };
  },
});

/**
 * Returns the state of the resource with another id that this resource replaces, limited to the properties that both
 * declare. The program already owns those properties.
 */
function stateInheritedFromReplaced(session: ClusterSession, inputs: Inputs): State | undefined {
  const replaced = predecessorOf(session, inputs) as State | undefined;
  if (!replaced?.before || replaced.resourceId === inputs.resourceId) return undefined;
  return {
    ...replaced,
    properties: pickKeysOf(inputs.properties, replaced.properties),
    before: pickKeysOf(inputs.properties, replaced.before),
  };
}

/**
 * Returns the claims that the replacement sets to the same value. The delete leaves them in place, because restoring
 * the original value in between would move resources twice.
 */
function claimsKeptByReplacement(session: ClusterSession, state: Inputs): string[] {
  const replacement = sameIdReplacementInputs(session, state) as Inputs | undefined;
  return keysWithEqualValues(asStrings(state.properties), asStrings(replacement?.properties)).map(propertyClaim);
}

/**
 * Plans the change from the previous properties to the declared ones. The `before` output has the original values.
 * @param keptClaims the claims that are left to this resource's replacement
 */
function planProperties(
  session: ClusterSession,
  cib: Observation["cib"],
  { resourceId, properties, adopt }: Inputs,
  previous: State | undefined,
  keptClaims: readonly string[] = [],
) {
  const owned: OwnedValues | undefined = previous && {
    values: asStrings(previous.properties),
    before: previous.before ?? {},
  };
  const otherClaims = new Set([...session.program.claimedElsewhere(`clusterProperties ${resourceId}`), ...keptClaims]);
  const transferredNames = new Set(
    Object.keys(owned?.values ?? {})
      .concat(Object.keys(owned?.before ?? {}))
      .filter((name) => otherClaims.has(propertyClaim(name))),
  );
  // `check` receives only the previous inputs, so it has no original values to pass on.
  if (previous?.before)
    for (const name of transferredNames)
      transferOriginalValue(session, resourceId, propertyClaim(name), previous.before[name]);
  const {
    commands,
    before,
    left: changedByOthers,
  } = planClusterProperties(
    cib,
    { what: resourceId, values: asStrings(properties), adopts: adopt === "update" },
    owned,
    transferredNames,
  );
  return {
    commands,
    outputs: { before: withoutMarked(cib, before, propertyMark) },
    warnings:
      changedByOthers.length > 0
        ? [
            `${changedByOthers.join(", ")} no longer has the declared value: someone else has changed it, so it is left unchanged.`,
          ]
        : [],
  };
}
