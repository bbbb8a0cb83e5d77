/** The inputs and the state of a FloatingIp. */
import { z } from "zod";
import { inputsOf } from "../../engine/lifecycle/define";
import { attributes, checkOwnId, checkPrefix, flag, ip, networkInterface, prefix } from "../../engine/lifecycle/schema";
import type { FloatingIpArgs, FloatingIpOutputs } from "./floatingIp";
import { maxDisruptionSchema, memberSchema } from "../commonSchema";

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
