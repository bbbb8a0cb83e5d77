/** Names in an update the nodes from which a next hop would not take mail, before the address moves to one of them. */
import { diagnoseNextHops, withPublishedTrials } from "../diagnosis/nextHops";
import { healthCheckOf } from "../../pacemaker/model/healthCheck";
import { parsePlacement } from "../../pacemaker/model/placement";
import type { ClusterView } from "./intake";
import { tryNextHops, type StackTrials } from "./nextHops";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { observeIfAnswering } from "./awaitIntake";

/**
 * Only warns: the repair may be at the next hop, and the mail waits for it. Does nothing if the cluster does not answer.
 *
 * @param ids resources, of which those count that run the Postfix of a stack
 */
export async function warnOfRefusingHops(
  session: ClusterSession,
  ids: readonly string[],
  known?: ClusterView,
): Promise<void> {
  if (session.isShadow) return;
  const view = known ?? (await observeIfAnswering(session));
  if (!view) return;
  warn(session, await tryNextHops(session, view, ({ service }) => ids.includes(service.id)));
}

/** The same without a trial, from what the health check has published. It needs only the CIB. */
export async function warnOfPublishedRefusals(session: ClusterSession, service: string): Promise<void> {
  const observation = await observeIfAnswering(session);
  if (!observation || !healthCheckOf(observation.cib, service)) return;
  const byNode = new Map(observation.status.nodes.filter(({ online }) => online).map(({ name }) => [name, undefined]));
  warn(session, [withPublishedTrials(observation.cib, parsePlacement(observation.fullXml), { service, byNode })]);
}

function warn({ reporter }: ClusterSession, trials: readonly StackTrials[]): void {
  for (const { code, subject, text } of trials.flatMap(diagnoseNextHops))
    if (code !== "smtp-remark") reporter.warn(subject, `${text}.`);
}
