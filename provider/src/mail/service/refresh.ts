/** The part of a SystemdResource's refresh that concerns Postfix. */
import { warnIfServedNowhere } from "../intake/awaitIntake";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { warnOfStrandedMail } from "../queues/strandedMail";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { State } from "../../resources/systemd/schema";
import { readResourceQueues, toOptionalQueuesOutput } from "./mailQueues";
import { warnOfPostfixSetup } from "./setup";

/** Returns the `queues` output, and warns about stranded mail, an address that takes no mail, and the nodes' set-up. */
export async function refreshPostfix(
  session: ClusterSession,
  state: State,
  status: ClusterStatus,
): Promise<Pick<State, "queues">> {
  const queues = await readResourceQueues(session, state, status);
  if (queues) {
    warnOfStrandedMail(session, state.resourceId, queues);
    await warnIfServedNowhere(session, state.resourceId);
  }
  await warnOfPostfixSetup(session, state);
  return toOptionalQueuesOutput(queues);
}
