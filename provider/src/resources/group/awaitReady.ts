/** Waits until a ResourceGroup runs, and checks its addresses and ports. */
import { observeRecent } from "../../pacemaker/cib/cibReader";
import { checkAddresses, checkPorts } from "../../engine/waits/serviceCheck";
import { waitForClone } from "../../engine/waits/clone";
import { waitForStart, type StartedResources } from "../../engine/waits/start";
import { completeTakeover } from "../../engine/changes/takeover";
import { finishHotToCold, awaitGroupInHotStandby } from "./hotStandby";
import type { Request } from "../../engine/lifecycle/resourceType";
import { ownClone } from "../../engine/manifest/queries";
import { groupedMembers } from "../../pacemaker/model/hotStandby";
import { addressOf } from "./addresses";
import { toDeclaredGroup } from "./plan";
import { awaitEveryNode } from "./everyNode";
import type { GroupState, Inputs } from "./schema";

export function awaitGroupReady(request: Request<Inputs>): Promise<Partial<GroupState>> {
  return completeTakeover(request.session, request.inputs.resourceId, request.inputs.members, {
    check: (started) => checkMembers(request, started),
    awaitReady: () => awaitMembers(request),
  });
}

async function awaitMembers({ session, inputs }: Request<Inputs>): Promise<Partial<GroupState>> {
  const { resourceId, members, standby } = inputs;
  const { cib: initialCib } = await observeRecent(session);
  const clone = ownClone(session.program, initialCib.groups.get(resourceId));
  if (clone !== undefined) {
    await waitForClone(session, clone);
    return {};
  }
  if (!(await awaitEveryNode(session, toDeclaredGroup(inputs)))) return {};
  const started =
    standby === "hot"
      ? await awaitGroupInHotStandby(session, resourceId, inputs)
      : // In a program in another language, a Clone may take the group over during the wait. The Clone then waits for the instances itself.
        await waitForStart(session, resourceId, (currentCib) =>
          ownClone(session.program, currentCib.groups.get(resourceId)) === undefined ? groupedMembers(inputs) : [],
        );
  if (!started) return {};
  await finishHotToCold(session, started.cib, members);
  await checkMembers({ session, inputs }, started);
  return { activeNode: started.node };
}

async function checkMembers({ session, inputs }: Request<Inputs>, started: StartedResources): Promise<void> {
  const { node: activeNode, cib, status } = started;
  const running = inputs.members.filter((member) => status.resources.get(member)?.role === "Started");
  const addresses = running.flatMap((member) => addressOf(cib, member));
  await checkAddresses(session, activeNode, addresses);
  // Skip the port and `verify` checks if an operator keeps a member stopped.
  if (running.length === inputs.members.length)
    await checkPorts(
      session,
      inputs.resourceId,
      activeNode,
      inputs.listeningPorts ?? [],
      addresses.map((address) => address.ip),
    );
  if (running.length === inputs.members.length) await session.service.address.verifyStarted(session, inputs, started);
}
