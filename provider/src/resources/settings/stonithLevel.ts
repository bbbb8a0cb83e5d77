import { z } from "zod";
import { observeShared } from "../../cluster/cibReader";
import { formatFencingLevel } from "../../model/references";
import {
  findMatchingFencingLevel,
  readFencingLevels,
  planFencingLevel,
  planFencingLevelDeletion,
} from "../../plan/stonithLevel";
import type { DeclaredFencingLevel } from "../../plan/stonithLevel";
import type { FencingTarget } from "../../pcs/commands";
import { claimedElsewhere } from "../../manifest/claims";
import type { StonithLevelArgs } from "../../sdk/stonithLevel";
import { define, inputsOf } from "../../lifecycle/define";
import { adopt, connection, id, text } from "../../lifecycle/schema";
import { declaredNodes } from "../../lifecycle/namedNodes";
import { isReplaced } from "../../lifecycle/replacements";
import { settingsLife } from "./lifecycle";
import { deviceClaim } from "../primitives/stonithDevice";
import { isDeclared } from "../../manifest/queries";
import { fencingLevelTraits } from "../../manifest/traits";
import { fencingLevelNodes } from "../nodeInputs";

const isWord = (value: string): boolean => /^[^\s\p{Cc}]+$/u.test(value);
const levelWords = "must be a whole number from 1 to 9";

const schema = inputsOf<StonithLevelArgs>()({
  connection,
  resourceId: id,
  adopt: adopt.optional(),
  node: text("the name of a node of the cluster", isWord).optional(),
  pattern: text("a regular expression for names of nodes", isWord).optional(),
  attribute: z
    .strictObject({
      name: text("the name of an attribute", isWord),
      value: text("a value without blanks", isWord),
    })
    .optional(),
  level: z
    .number({ error: levelWords })
    .refine((value) => Number.isInteger(value) && value >= 1 && value <= 9, {
      error: levelWords,
    }),
  devices: z
    .array(id)
    .min(1, "is empty, but a level needs at least one device"),
}).superRefine(({ node, pattern, attribute }, context) => {
  if (
    [node, pattern, attribute].filter((one) => one !== undefined).length !== 1
  )
    context.addIssue({
      code: "custom",
      path: ["node"],
      message: `must be given, or else one of "pattern" and "attribute": exactly one of the three`,
    });
});

type Inputs = z.output<typeof schema>;

function targetOf({ node, pattern, attribute }: Inputs): FencingTarget {
  if (node !== undefined) return { node };
  return pattern !== undefined
    ? { pattern }
    : { attribute: attribute!.name, value: attribute!.value };
}

function declared(inputs: Inputs): DeclaredFencingLevel {
  const { resourceId, level, devices } = inputs;
  return { id: resourceId, target: targetOf(inputs), level, devices };
}

const targetText = (inputs: Inputs): string =>
  Object.values(targetOf(inputs)).join("=");

const claimOf = (inputs: Inputs): string =>
  formatFencingLevel(inputs.level, targetText(inputs));

const life = settingsLife<Inputs, object>({
  plan(session, cib, inputs, previous) {
    const coming = claimedElsewhere(
      session.program,
      `stonithLevel ${inputs.resourceId}`,
    );
    // No two of the program declare one level: another one that has it still is to be something else.
    const there =
      findMatchingFencingLevel(cib, declared(inputs))?.id ?? inputs.resourceId;
    const isGivenUp =
      there !== inputs.resourceId && isDeclared(session.program, there);
    return {
      commands: planFencingLevel(
        cib,
        declared(inputs),
        previous && declared(previous),
        inputs.adopt === "update" || isGivenUp,
        (name) =>
          coming.has(deviceClaim(name)) ||
          (name === inputs.node && declaredNodes(session).includes(name)),
        previous !== undefined && coming.has(claimOf(previous)),
      ),
    };
  },
  planRemoval(session, cib, state) {
    const elsewhere = claimedElsewhere(
      session.program,
      `stonithLevel ${state.resourceId}`,
    );
    // A level has no name in the cluster: under another one in the program, it goes on.
    const goesOn = elsewhere.has(claimOf(state)) && !isReplaced(session, state);
    return {
      commands: goesOn ? [] : planFencingLevelDeletion(cib, declared(state)),
    };
  },
});

export const stonithLevel = define<object>()({
  name: "stonithLevel",
  schema,
  claims: (inputs: Inputs) => [claimOf(inputs)],
  ...life,

  traits: fencingLevelTraits,
  cibSection: "fencing-topology",
  nodeInputs: fencingLevelNodes,

  async read({ session, state }) {
    const { cib } = await observeShared(session);
    const wanted = JSON.stringify(targetOf(state));
    const found = readFencingLevels(cib).find(
      ({ level, target }) =>
        level === state.level && JSON.stringify(target) === wanted,
    );
    return found && { ...state, devices: [...found.devices] };
  },
});
