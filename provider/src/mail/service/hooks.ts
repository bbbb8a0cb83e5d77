/** The optional members of the SystemdResource type that exist only for Postfix. */
import { takeEarlierIntake, warnIfServedNowhere } from "../intake/awaitIntake";
import { warnOfPublishedRefusals, warnOfRefusingHops } from "../intake/refusingHops";
import type { ResourceType } from "../../engine/lifecycle/resourceType";
import { hasPostfixOfUnit } from "../model/stacks";
import type { Inputs, UnitState } from "../../resources/systemd/schema";
import { postfixInstanceOfResource, previewStrandedMail } from "./mailQueues";
import { nodesMayDiffer, warnOfPostfixSetup } from "./setup";

export const postfixHooks: Pick<
  ResourceType<Inputs, Partial<UnitState>>,
  "isUsedByCluster" | "mayRefuseComponent" | "beforeAnyChange" | "previewWarnings"
> = {
  isUsedByCluster: (cib, { unit }) => hasPostfixOfUnit(cib, unit),

  mayRefuseComponent: ({ session, inputs }) => nodesMayDiffer(session, inputs),

  async beforeAnyChange({ session, needsCluster, unprovenId }) {
    await takeEarlierIntake(session, needsCluster);
    if (unprovenId !== undefined) session.earlierIntake.recordNotReady(unprovenId);
  },

  async previewWarnings({ session, state, mayQueryNodes }) {
    const { resourceId } = state;
    if (postfixInstanceOfResource(state) !== undefined)
      await Promise.all([
        warnIfServedNowhere(session, resourceId),
        mayQueryNodes ? warnOfRefusingHops(session, [resourceId]) : warnOfPublishedRefusals(session, resourceId),
      ]);
    await previewStrandedMail(session, state, mayQueryNodes);
    if (mayQueryNodes) await warnOfPostfixSetup(session, state);
  },
};
