/** The resource type behind `StonithLevel`. */
import { z } from "zod";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { watchdogId } from "../../pacemaker/model/fencing";
import { propertyNames } from "../../pacemaker/model/propertyNames";
import { formatFencingLevel } from "../../pacemaker/model/references";
import {
  findMatchingFencingLevel,
  readFencingLevels,
  planFencingLevel,
  planFencingLevelDeletion,
  type DeclaredFencingLevel,
} from "../../pacemaker/plan/stonithLevel";
import type { FencingTarget } from "../../pacemaker/pcs/commands";
import type { StonithLevelArgs } from "./stonithLevel";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { adopt, connection, id, text, rejectInput } from "../../engine/lifecycle/schema";
import { declaredNodes } from "../../engine/lifecycle/namedNodes";
import { hasRecordedReplacement } from "../../engine/lifecycle/replacements";
import { namedMark } from "../../pacemaker/marks/owner";
import { propertyClaim } from "../../resources/settings/clusterPropertiesHandlers";
import { settingsLifecycle } from "../../resources/settings/lifecycle";
import { deviceClaim } from "./deviceHandlers";
import { fencingLevelTraits } from "../../pacemaker/model/traits";
import { fencingLevelNodes } from "../../resources/nodeInputs";

const hasNoWhitespace = (value: string): boolean => /^[^\s\p{Cc}]+$/u.test(value);
const invalidLevelMessage = "must be a whole number from 1 to 9";

const schema = inputsOf<StonithLevelArgs>()({
  connection,
  resourceId: id,
  adopt: adopt.optional(),
  node: text("the name of a node of the cluster", hasNoWhitespace).optional(),
  pattern: text("a regular expression for node names", hasNoWhitespace).optional(),
  attribute: z
    .strictObject({
      name: text("the name of an attribute", hasNoWhitespace),
      value: text("a value without whitespace", hasNoWhitespace),
    })
    .optional(),
  level: z
    .number({ error: invalidLevelMessage })
    .refine((value) => Number.isInteger(value) && value >= 1 && value <= 9, { error: invalidLevelMessage }),
  devices: z.array(id).min(1, "is empty, but a level needs at least one device"),
}).superRefine(({ node, pattern, attribute }, context) => {
  if ([node, pattern, attribute].filter((target) => target !== undefined).length !== 1)
    rejectInput(context, ["node"], `or "pattern" or "attribute" must be set, but only one of the three`);
});

type Inputs = z.output<typeof schema>;

function targetOf({ node, pattern, attribute }: Inputs): FencingTarget {
  if (node !== undefined) return { node };
  return pattern !== undefined ? { pattern } : { attribute: attribute!.name, value: attribute!.value };
}

function toDeclared(inputs: Inputs): DeclaredFencingLevel {
  const { resourceId, level, devices } = inputs;
  return { id: resourceId, target: targetOf(inputs), level, devices };
}

const formatTarget = (inputs: Inputs): string => Object.values(targetOf(inputs)).join("=");

const levelClaim = (inputs: Inputs): string => formatFencingLevel(inputs.level, formatTarget(inputs));

const lifecycle = settingsLifecycle<Inputs, object>({
  plan(session, cib, inputs, previous) {
    const otherClaims = session.program.claimedElsewhere(`stonithLevel ${inputs.resourceId}`);
    // Two resources of a program cannot declare the same level. If the level in the CIB has the id of another declared
    // resource, that resource is about to change, and this one may take the level over.
    const existingId = findMatchingFencingLevel(cib, toDeclared(inputs))?.id ?? inputs.resourceId;
    const isReleasedByOwner = existingId !== inputs.resourceId && session.program.isDeclared(existingId);
    const declaresWatchdog = propertyNames("stonith-watchdog-timeout").some((name) =>
      otherClaims.has(propertyClaim(name)),
    );
    const willBeCreated = (name: string): boolean =>
      otherClaims.has(deviceClaim(name)) ||
      (name === watchdogId && declaresWatchdog) ||
      (name === inputs.node && declaredNodes(session).includes(name));
    return {
      commands: planFencingLevel(
        cib,
        toDeclared(inputs),
        previous && toDeclared(previous),
        inputs.adopt === "update" || isReleasedByOwner,
        willBeCreated,
        previous !== undefined && otherClaims.has(levelClaim(previous)),
      ),
    };
  },
  planRemoval(session, cib, state) {
    const otherClaims = session.program.claimedElsewhere(`stonithLevel ${state.resourceId}`);
    // A level is identified by its number and target, not by an id. Keep it if another resource now declares it.
    const isTakenOver = otherClaims.has(levelClaim(state)) && !hasRecordedReplacement(session, state);
    const stays = isTakenOver || session.program.isForeign(levelClaim(state));
    return { commands: stays ? [] : planFencingLevelDeletion(cib, toDeclared(state)) };
  },
});

export const stonithLevel = define<object>()({
  name: "stonithLevel",
  schema,
  claims: (inputs: Inputs) => [levelClaim(inputs)],
  // The owner mark of a fencing level is named after its number and target, which identify the level to Pacemaker.
  declaredSettings(cib, inputs) {
    const found = findMatchingFencingLevel(cib, toDeclared(inputs));
    const mark = namedMark("level", String(inputs.level), ...Object.entries(targetOf(inputs)).flat());
    const differs = found?.devices.join() !== inputs.devices.join();
    return [{ name: levelClaim(inputs), mark, exists: found !== undefined, differs }];
  },
  ...lifecycle,

  traits: fencingLevelTraits,
  cibSection: "fencing-topology",
  nodeInputs: fencingLevelNodes,

  async read({ session, state }) {
    const { cib } = await observeShared(session);
    const targetKey = JSON.stringify(targetOf(state));
    const actual = readFencingLevels(cib).find(
      ({ level, target }) => level === state.level && JSON.stringify(target) === targetKey,
    );
    return actual && { ...state, devices: [...actual.devices] };
  },
});
