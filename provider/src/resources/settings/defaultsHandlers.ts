/** The resource types behind `ResourceDefaults` and `OperationDefaults`. */
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { observe, observeShared } from "../../pacemaker/cib/cibReader";
import { movingMark, stagedMark } from "../../pacemaker/model/markNames";
import { validateOperationAttributes, validateResourceMeta } from "../../pacemaker/model/metadata";
import { isRuleNestedTooDeep, maxRuleDepth } from "../../pacemaker/model/ruleLanguage";
import { parseScore } from "../../pacemaker/model/values";
import { objectMark } from "../../pacemaker/marks/owner";
import {
  originalDefaultValues,
  findDefaultsSet,
  planDefaults,
  planDefaultsDeletion,
  readDefaultsRule,
  type DeclaredDefaults,
} from "../../pacemaker/plan/defaults";
import { readAttributes } from "../../pacemaker/plan/primitive";
import type { DefaultsScope } from "../../pacemaker/pcs/commands";
import type { DefaultsArgs, DefaultsOutputs } from "./defaults";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { adopt, asStrings, attributes, connection, id, text, rejectInput } from "../../engine/lifecycle/schema";
import { sameIdReplacementInputs } from "../../engine/lifecycle/replacements";
import { settingsLifecycle, withKeptWarning } from "./lifecycle";
import { withoutMarked } from "./ownedValues";
import { defaultsNodes } from "../nodeInputs";

const expectedScore = `a whole number, "INFINITY" or "-INFINITY"`;

const rule = text(
  `a rule in pcs's own language, such as "resource ocf:heartbeat:IPaddr2"`,
  (value) => value.trim() !== "" && !/\p{Cc}/u.test(value),
).refine((value) => !isRuleNestedTooDeep(value), { error: `has parentheses nested more than ${maxRuleDepth} deep` });

const reservedMarkReason = "it is reserved for this package's own use";

const schemaFor = (validateValues: typeof validateResourceMeta) =>
  inputsOf<DefaultsArgs>()({
    connection,
    resourceId: id,
    adopt: adopt.optional(),
    values: attributes({ [stagedMark]: reservedMarkReason, [movingMark]: reservedMarkReason }).superRefine(
      (values, context) => {
        for (const [name, message] of validateValues(asStrings(values))) rejectInput(context, [name], message);
      },
    ),
    rule: rule.optional(),
    score: z
      .union([z.number(), z.string()])
      .refine((value) => /^[+-]?(\d+|INFINITY)$/.test(String(value)), { error: `must be ${expectedScore}` })
      .optional(),
  });

type Inputs = z.output<ReturnType<typeof schemaFor>>;
type Outputs = Partial<DefaultsOutputs>;

/** Defines a resource type for one set of meta attributes in `rsc_defaults` or `op_defaults`. */
function defineDefaultsType(name: string, scope: DefaultsScope, validateValues: typeof validateResourceMeta) {
  const toDeclared = ({ resourceId, values, rule, score }: Inputs) =>
    ({
      of: scope,
      id: resourceId,
      values: asStrings(values),
      rule,
      score: score === undefined ? undefined : String(score),
    }) satisfies DeclaredDefaults;

  const lifecycle = settingsLifecycle<Inputs, Outputs>({
    plan(session, cib, inputs, previous, isPreview) {
      const desired = toDeclared(inputs);
      const left = isPreview ? undefined : session.journal.replacements.defaultsLeftFor(inputs.resourceId);
      const previousState = previous ?? (left?.unchangedState as (Inputs & Outputs) | undefined);
      const baseline =
        previousState && previousState.resourceId === inputs.resourceId
          ? { ...toDeclared(previousState), spelledRule: previousState.spelledRule, before: previousState.before }
          : undefined;
      const isRecreated = left !== undefined;
      const adopts = inputs.adopt === "update" || isRecreated;
      const originals = originalDefaultValues(cib, desired, baseline);
      return {
        commands: planDefaults(cib, desired, baseline, adopts),
        // A value that an update finds in a marked set, and declares for the first time, is an operator's.
        outputs: { before: baseline ? originals : withoutMarked(cib, originals, () => objectMark(desired.id)) },
      };
    },
    planRemoval(session, cib, state) {
      const replacement = sameIdReplacementInputs(session, state) as Inputs | undefined;
      const isUnchanged = replacement !== undefined && isDeepStrictEqual(toDeclared(replacement), toDeclared(state));
      session.journal.replacements.recordLeftDefaults(state.resourceId, {
        unchangedState: isUnchanged ? state : undefined,
      });
      // The replacement is identical. Removing the values in between would move resources twice.
      if (isUnchanged) return { commands: [] };
      return withKeptWarning(planDefaultsDeletion(cib, { ...toDeclared(state), before: state.before }));
    },
  });

  return define<DefaultsOutputs>()({
    name,
    schema: schemaFor(validateValues),
    ...lifecycle,
    nodeInputs: defaultsNodes(scope),
    importedOutputs: ({ values, rule }) => ({ before: asStrings(values), spelledRule: rule }),

    async awaitReady({ session, inputs, applied }) {
      await lifecycle.awaitReady({ session, inputs, applied });
      const { cib } = await observe(session);
      const defaultsSet = findDefaultsSet(cib, scope, inputs.resourceId);
      return { spelledRule: defaultsSet && readDefaultsRule(defaultsSet) };
    },

    async read({ session, state }) {
      const { cib } = await observeShared(session);
      const defaultsSet = findDefaultsSet(cib, scope, state.resourceId);
      if (!defaultsSet) return undefined;
      const actualRule = readDefaultsRule(defaultsSet);
      const { score } = defaultsSet.element.attributes;
      const isSameScore = parseScore(score) === parseScore(String(state.score ?? 0));
      return {
        ...state,
        values: readAttributes(defaultsSet.values, state.values)!,
        rule: actualRule === state.spelledRule ? state.rule : actualRule,
        score: state.score === undefined || isSameScore ? state.score : (score ?? 0),
      };
    },
  });
}

export const resourceDefaults = defineDefaultsType("resourceDefaults", "resources", validateResourceMeta);

export const operationDefaults = defineDefaultsType("operationDefaults", "operations", validateOperationAttributes);
