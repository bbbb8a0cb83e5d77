import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { observe, observeShared } from "../../cluster/cibReader";
import {
  validateOperationAttributes,
  validateResourceMeta,
} from "../../model/metaNames";
import { isRuleNestedTooDeep, maxRuleDepth } from "../../model/ruleLanguage";
import { parseScore } from "../../model/score";
import { movingMark, stagedMark } from "../../model/staging";
import {
  originalDefaultValues,
  findDefaultsSet,
  planDefaults,
  planDefaultsDeletion,
  readDefaultsRule,
  type DeclaredDefaults,
} from "../../plan/defaults";
import { readAttributes } from "../../plan/primitive";
import type { DefaultsScope } from "../../pcs/commands";
import type { DefaultsArgs, DefaultsOutputs } from "../../sdk/defaults";
import { define, inputsOf } from "../../lifecycle/define";
import {
  adopt,
  asStrings,
  attributes,
  connection,
  id,
  text,
} from "../../lifecycle/schema";
import { madeAnewAs } from "../../lifecycle/replacements";
import { settingsLife, withKept } from "./lifecycle";
import { defaultsNodes } from "../nodeInputs";

const scoreWords = `a whole number, "INFINITY" or "-INFINITY"`;

const rule = text(
  `a rule in pcs's own language, such as "resource ocf:heartbeat:IPaddr2"`,
  (value) => value.trim() !== "" && !/\p{Cc}/u.test(value),
).refine((value) => !isRuleNestedTooDeep(value), {
  error: `has parentheses nested more than ${maxRuleDepth} deep`,
});

const ownMark = "it is this package's own mark";

const schemaFor = (mistakes: typeof validateResourceMeta) =>
  inputsOf<DefaultsArgs>()({
    connection,
    resourceId: id,
    adopt: adopt.optional(),
    values: attributes({
      [stagedMark]: ownMark,
      [movingMark]: ownMark,
    }).superRefine((values, context) => {
      for (const [name, message] of mistakes(asStrings(values)))
        context.addIssue({ code: "custom", path: [name], message });
    }),
    rule: rule.optional(),
    score: z
      .union([z.number(), z.string()])
      .refine((value) => /^[+-]?(\d+|INFINITY)$/.test(String(value)), {
        error: `must be ${scoreWords}`,
      })
      .optional(),
  });

type Inputs = z.output<ReturnType<typeof schemaFor>>;
type Outputs = Partial<DefaultsOutputs>;

function defaults(
  name: string,
  of: DefaultsScope,
  mistakes: typeof validateResourceMeta,
) {
  const declared = ({ resourceId, values, rule, score }: Inputs) =>
    ({
      ...{ of, id: resourceId, values: asStrings(values), rule },
      score: score === undefined ? undefined : String(score),
    }) satisfies DeclaredDefaults;

  const life = settingsLife<Inputs, Outputs>({
    plan(session, cib, inputs, previous, isAhead) {
      const wanted = declared(inputs);
      const left = isAhead
        ? undefined
        : session.journal.replacements.leftDefaults;
      const olds =
        previous ??
        (left?.get(inputs.resourceId) as (Inputs & Outputs) | undefined);
      const known =
        olds && olds.resourceId === inputs.resourceId
          ? {
              ...declared(olds),
              spelledRule: olds.spelledRule,
              before: olds.before,
            }
          : undefined;
      const isRenewed = left?.has(inputs.resourceId) === true;
      const adopts = inputs.adopt === "update" || isRenewed;
      return {
        commands: planDefaults(cib, wanted, known, adopts),
        outputs: { before: originalDefaultValues(cib, wanted, known) },
      };
    },
    planRemoval(session, cib, state) {
      const next = madeAnewAs(session, state) as Inputs | undefined;
      const stays =
        next !== undefined &&
        isDeepStrictEqual(declared(next), declared(state));
      session.journal.replacements.leftDefaults.set(
        state.resourceId,
        stays ? state : undefined,
      );
      // Without its values in between, the cluster would move resources twice.
      if (stays) return { commands: [] };
      return withKept(
        planDefaultsDeletion(cib, { ...declared(state), before: state.before }),
      );
    },
  });

  return define<DefaultsOutputs>()({
    name,
    schema: schemaFor(mistakes),
    ...life,
    nodeInputs: defaultsNodes(of),

    async awaitReady({ session, inputs, applied }) {
      await life.awaitReady({ session, inputs, applied });
      const { cib } = await observe(session);
      const found = findDefaultsSet(cib, of, inputs.resourceId);
      return { spelledRule: found && readDefaultsRule(found) };
    },

    async read({ session, state }) {
      const { cib } = await observeShared(session);
      const found = findDefaultsSet(cib, of, state.resourceId);
      if (!found) return undefined;
      const actual = readDefaultsRule(found);
      const { score } = found.element.attributes;
      const isSameScore =
        parseScore(score) === parseScore(String(state.score ?? 0));
      return {
        ...state,
        values: readAttributes(found.values, state.values)!,
        rule: actual === state.spelledRule ? state.rule : actual,
        score:
          state.score === undefined || isSameScore ? state.score : (score ?? 0),
      };
    },
  });
}

export const resourceDefaults = defaults(
  "resourceDefaults",
  "resources",
  validateResourceMeta,
);

export const operationDefaults = defaults(
  "operationDefaults",
  "operations",
  validateOperationAttributes,
);
