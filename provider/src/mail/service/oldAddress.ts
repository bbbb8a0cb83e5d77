/** Keeps a change of a FloatingIp from breaking the Postfix that starts after it in its group. */
import type { Observation } from "../../pacemaker/cib/observation";
import { sameAddress } from "../../pacemaker/model/network";
import { assertPostfixNotBoundTo } from "./instance";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Inputs } from "../../resources/floatingIp/schema";

/** Throws if the address changes while Postfix's configuration is bound to the old one. */
export async function assertOldAddressIsUnused(
  session: ClusterSession,
  observation: Observation,
  inputs: Inputs,
): Promise<void> {
  const { resourceId } = inputs;
  const configuredIp = observation.cib.primitives.get(resourceId)?.options.ip;
  if (configuredIp !== undefined && !sameAddress(configuredIp, inputs.ip))
    await assertPostfixNotBoundTo(session, observation, resourceId, configuredIp);
}
