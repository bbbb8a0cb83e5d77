import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { clusterOf, type Cluster } from "../../cluster/nodes/nodeSet";
import { observe, observeShared } from "../../cluster/cibReader";
import { operationMistakes, resourceMistakes } from "../../model/metaNames";
import { isNestedTooDeep, maxRuleDepth } from "../../model/ruleLanguage";
import { parseScore } from "../../model/score";
import { movingMark, stagedMark } from "../../model/staging";
import {
  beforeDefaults,
  defaultsIn,
  planDefaults,
  removeDefaults,
  ruleOf,
  type DeclaredDefaults,
} from "../../plan/defaults";
import { readAttributes } from "../../plan/primitive";
import type { DefaultsOf } from "../../pcs/commands";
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
import type { ProviderName } from "../../sdk/providerText";

const scoreWords = `a whole number, "INFINITY" or "-INFINITY"`;

const rule = text(
  `a rule in pcs's own language, such as "resource ocf:heartbeat:IPaddr2"`,
  (value) => value.trim() !== "" && !/\p{Cc}/u.test(value),
).refine((value) => !isNestedTooDeep(value), {
  error: `has parentheses nested more than ${maxRuleDepth} deep`,
});

const ownMark = "it is this package's own mark";

const schemaFor = (mistakes: typeof resourceMistakes) =>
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

/**
 * The sets that a deletion in this process may have left, with their old values: what is replaced is made anew of that. Where it is made
 * anew as it was, the set has stayed: what was known of it.
 */
const givenBack = new WeakMap<
  Cluster,
  Map<string, (Inputs & Outputs) | undefined>
>();

function defaults(
  name: ProviderName,
  of: DefaultsOf,
  mistakes: typeof resourceMistakes,
) {
  const declared = ({ resourceId, values, rule, score }: Inputs) =>
    ({
      ...{ of, id: resourceId, values: asStrings(values), rule },
      score: score === undefined ? undefined : String(score),
    }) satisfies DeclaredDefaults;

  const life = settingsLife<Inputs, Outputs>({
    plan(cib, inputs, previous, isAhead) {
      const wanted = declared(inputs);
      const left = isAhead
        ? undefined
        : givenBack.get(clusterOf(inputs.connection));
      const olds = previous ?? left?.get(inputs.resourceId);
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
        outputs: { before: beforeDefaults(cib, wanted, known) },
      };
    },
    planRemoval(cib, state) {
      const cluster = clusterOf(state.connection);
      const next = madeAnewAs(state) as Inputs | undefined;
      const stays =
        next !== undefined &&
        isDeepStrictEqual(declared(next), declared(state));
      const all =
        givenBack.get(cluster) ??
        new Map<string, (Inputs & Outputs) | undefined>();
      givenBack.set(
        cluster,
        all.set(state.resourceId, stays ? state : undefined),
      );
      // Without its values in between, the cluster would move resources twice.
      if (stays) return { commands: [] };
      return withKept(
        removeDefaults(cib, { ...declared(state), before: state.before }),
      );
    },
  });

  return define<DefaultsOutputs>()({
    name,
    schema: schemaFor(mistakes),
    ...life,

    async settle(inputs: Inputs) {
      await life.settle(inputs);
      const { cib } = await observe(clusterOf(inputs.connection));
      const found = defaultsIn(cib, of, inputs.resourceId);
      return { spelledRule: found && ruleOf(found) };
    },

    async read(state: Inputs & Outputs) {
      const { cib } = await observeShared(clusterOf(state.connection));
      const found = defaultsIn(cib, of, state.resourceId);
      if (!found) return undefined;
      const actual = ruleOf(found);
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
  resourceMistakes,
);

export const operationDefaults = defaults(
  "operationDefaults",
  "operations",
  operationMistakes,
);
