/** The inputs and the state of a ResourceGroup. */
import { z } from "zod";
import type { ResourceGroupArgs, ResourceGroupOutputs } from "./resourceGroup";
import { maxDisruptionSchema, resourceSchema } from "../commonSchema";
import { inputsOf } from "../../engine/lifecycle/define";
import { checkOwnId, id, port, standby, strandedMail, survives, rejectInput } from "../../engine/lifecycle/schema";

export const schema = inputsOf<ResourceGroupArgs>()({
  members: z
    .array(id, { error: `must be a list of the members' ids, such as ["smtp_ip", "smtp_service"]` })
    .min(1, `is empty, but a group must have at least one member`)
    .superRefine((members, context) => {
      for (const [index, member] of members.entries())
        if (members.indexOf(member) < index)
          rejectInput(context, [index], `is "${member}", which is already a member: name each member once`);
    }),
  requires: z.array(id).optional(),
  everyNode: z.array(id).optional(),
  networkMembers: z.array(id).optional(),
  standby,
  listeningPorts: z.array(port).optional(),
  strandedMail: strandedMail.optional(),
  survives: survives.optional(),
  ...maxDisruptionSchema,
  ...resourceSchema,
})
  .superRefine(checkOwnId)
  .superRefine(({ members, requires = [], everyNode = [], networkMembers = [] }, context) => {
    if (networkMembers.some((member) => !members.slice(0, -1).includes(member) || requires.includes(member)))
      rejectInput(
        context,
        ["networkMembers"],
        `must list members of the group, and cannot name the last member or an entry of requires`,
      );
    if (requires.join() !== members.filter((member) => requires.includes(member)).join())
      rejectInput(context, ["requires"], `must list members of the group, each once and in the order of members`);
    if (everyNode.some((member, index) => member !== requires[index] || member === members.at(-1)))
      rejectInput(
        context,
        ["everyNode"],
        `must list the first entries of requires, in the same order, and cannot name the last member`,
      );
  });

export type Inputs = z.output<typeof schema>;

/** The outputs, and the state fields that are not public. */
export interface GroupState extends ResourceGroupOutputs {
  /** The members that the program lists but does not declare. They stay in the cluster when the group is deleted. */
  foreign?: string[];
}

export type State = Inputs & Partial<GroupState>;
