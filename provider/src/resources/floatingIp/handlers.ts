/** The FloatingIp resource type: an IP address that the agent ocf:heartbeat:IPaddr2 manages. */
import { define } from "../../engine/lifecycle/define";
import { addressTraits } from "../../pacemaker/model/traits";
import { planStickiness } from "../../pacemaker/marks/stickiness";
import type { FloatingIpOutputs } from "./floatingIp";
import { declaredAddress } from "../primitive/declaredAddress";
import { primitiveLifecycle } from "../primitive/lifecycle";
import { assertNewAddressIsFree, checkHealth, checkOnNodes } from "./checks";
import { planEarlyTakeover, removeEarlyTakeover } from "./earlyTakeover";
import { toDeclaredPrimitive } from "./plan";
import { importAddress, readAddress } from "./read";
import { schema, type Inputs } from "./schema";
import { checkAddressTakeover } from "./takeover";

const { delete: deleteAddress, ...lifecycle } = primitiveLifecycle<Inputs>({
  toDeclaredPrimitive,
  planBeside: (cib, inputs, previous) => [
    ...planEarlyTakeover(cib, inputs, previous),
    ...planStickiness(cib, inputs.resourceId, inputs, previous),
  ],
  assertNoConflict: assertNewAddressIsFree,
  checkOnNodes,
  findServingNode: checkAddressTakeover,
  checkHealth,
});

export const floatingIp = define<FloatingIpOutputs>()({
  name: "floatingIp",
  schema,

  ...lifecycle,
  read: readAddress,
  importPrimitive: importAddress,

  async delete(request) {
    await deleteAddress(request);
    await removeEarlyTakeover(request.session, request.state);
  },

  traits: addressTraits,

  cloneRefusal: () =>
    `is a FloatingIp, and a clone would put its one address on several nodes at once. Declare a ` +
    `FloatingIp for each of the nodes instead (examples/active-active), or a Primitive with agent ` +
    `"ocf:heartbeat:IPaddr2" if the nodes should share the address.`,

  networkAddress: ({ ip, nic, options }) =>
    declaredAddress("ocf:heartbeat:IPaddr2", { ...(typeof options === "object" && options), ip, nic }),
});
