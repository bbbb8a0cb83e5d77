/** The inputs and the state of a SystemdResource. */
import { z } from "zod";
import { inputsOf } from "../../engine/lifecycle/define";
import {
  checkOwnId,
  flag,
  id,
  ip,
  rejectInput,
  standby,
  strandedMail,
  unit,
  withoutColdStandby,
} from "../../engine/lifecycle/schema";
import type { Properties } from "../../engine/manifest/inputs";
import type { SystemdResourceArgs, SystemdResourceOutputs } from "./systemdResource";
import { maxDisruptionSchema, memberSchema } from "../commonSchema";
import type { CrashReportState } from "./crashReport/apply";

export const schema = inputsOf<SystemdResourceArgs>()({
  unit,
  followWrapper: flag.optional(),
  standby,
  requiredBy: id.optional(),
  addresses: z.array(ip).optional(),
  strandedMail: strandedMail.optional(),
  verifySync: flag.optional(),
  reportCrashes: flag.optional(),
  crashReportIsOptional: flag.optional(),
  ...maxDisruptionSchema,
  ...memberSchema,
})
  .superRefine(checkOwnId)
  .superRefine(({ resourceId, group, requiredBy }, context) => {
    if (requiredBy !== undefined && (group === undefined || requiredBy === resourceId))
      rejectInput(context, ["requiredBy"], `must name another member of the resource's group`);
  });

export type Inputs = z.output<typeof schema>;

/** The outputs, and the state fields that are not public. */
export type UnitState = SystemdResourceOutputs & CrashReportState;

export type State = Inputs & Partial<UnitState>;

/** Drops the inputs that only repeat a default, and the suffix ".service", so that they cause no diff. */
export function normalize(inputs: Properties): Properties {
  const { unit: name } = inputs;
  const { reportCrashes, ...otherInputs } = inputs;
  return {
    ...withoutColdStandby(reportCrashes === false ? otherInputs : inputs),
    ...(typeof name === "string" ? { unit: name.replace(/(?<=.)\.service$/, "") } : {}),
  };
}
