/** Waits until a SystemdResource runs. */
import { waitForMember } from "../../engine/waits/hotStandby";
import { waitForStart } from "../../engine/waits/start";
import { observeRecent } from "../../pacemaker/cib/cibReader";
import type { Request } from "../../engine/lifecycle/resourceType";
import { isInHotStandbyClone } from "../../pacemaker/model/hotStandby";
import { joinOnceStarted } from "../../engine/changes/requiredService";
import { unitOfAgent } from "./plan";
import type { Inputs, UnitState } from "./schema";

export async function awaitUnitReady({ session, inputs }: Request<Inputs>): Promise<Partial<UnitState>> {
  await joinOnceStarted(session, inputs);
  const { cib } = await observeRecent(session);
  const agent = cib.primitives.get(inputs.resourceId)?.agent ?? "";
  const registeredUnit = unitOfAgent(agent);
  const { resourceId, group = resourceId } = inputs;
  // The resource may still be in its group's hot standby clone, although it no longer declares a group.
  if (inputs.group !== undefined || isInHotStandbyClone(cib, resourceId)) {
    const started = await waitForMember(session, resourceId, group);
    await session.service.address.verifyStarted(session, inputs, started);
    return { registeredUnit };
  }
  const started = await waitForStart(session, resourceId, [resourceId]);
  return { registeredUnit, activeNode: started?.node };
}
