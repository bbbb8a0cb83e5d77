/** Converts the inputs of a FloatingIp to the primitive that pacemaker/plan/primitive.ts compares with the CIB. */
import { asStrings } from "../../engine/lifecycle/schema";
import { operationsFromInputs } from "../../pacemaker/plan/operations";
import type { DeclaredPrimitive } from "../../pacemaker/plan/primitive";
import { earlyTakeoverMeta } from "./earlyTakeover";
import type { Inputs } from "./schema";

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
