/** The inputs and the state of a FloatingIp, and the primitive that they declare. */
import { z } from "zod";
import { inputsOf } from "../../engine/lifecycle/define";
import {
  attributes,
  checkOwnId,
  checkPrefix,
  flag,
  ip,
  networkInterface,
  prefix,
  asStrings,
} from "../../engine/lifecycle/schema";
import type { FloatingIpArgs, FloatingIpOutputs } from "./floatingIp";
import { maxDisruptionSchema, memberSchema } from "../commonSchema";
import { operationsFromInputs } from "../../pacemaker/plan/operations";
import type { DeclaredPrimitive } from "../../pacemaker/plan/primitive";
import { earlyTakeoverMeta } from "./earlyTakeover";

const hasOwnInput = "use the dedicated input instead";

export const schema = inputsOf<FloatingIpArgs>()({
  ip,
  cidrNetmask: prefix.optional(),
  nic: networkInterface.optional(),
  options: attributes({
    ip: hasOwnInput,
    cidr_netmask: "use the input cidrNetmask instead",
    nic: hasOwnInput,
  }).optional(),
  waitForFencing: z.boolean({ error: "must be true or false" }).optional(),
  sticky: flag.optional(),
  ...maxDisruptionSchema,
  ...memberSchema,
})
  .superRefine(checkPrefix)
  .superRefine(checkOwnId);

export type Inputs = z.output<typeof schema>;

export type State = Inputs & Partial<FloatingIpOutputs>;

// Converts the inputs of a FloatingIp to the primitive that pacemaker/plan/primitive.ts compares with the CIB.

export function toDeclaredPrimitive(inputs: Inputs): DeclaredPrimitive {
  return {
    id: inputs.resourceId,
    agents: ["ocf:heartbeat:IPaddr2"],
    options: {
      ip: inputs.ip,
      ...(inputs.cidrNetmask === undefined ? {} : { cidr_netmask: String(inputs.cidrNetmask) }),
      ...(inputs.nic === undefined ? {} : { nic: inputs.nic }),
      ...asStrings(inputs.options),
    },
    absent: [
      ...(inputs.cidrNetmask === undefined ? ["cidr_netmask"] : []),
      ...(inputs.nic === undefined ? ["nic"] : []),
    ],
    operations: operationsFromInputs(inputs.monitorInterval, inputs.timeouts),
    meta: { ...asStrings(inputs.meta), ...earlyTakeoverMeta(inputs) },
    ...(inputs.group === undefined ? {} : { group: inputs.group }),
  };
}
