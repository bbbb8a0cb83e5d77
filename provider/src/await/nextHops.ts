/** Names in an update the nodes from which a next hop would not take mail, before the address moves to one of them. */
import { observeShared } from "../cluster/cibReader";
import { diagnoseNextHops } from "../diagnosis/nextHops";
import type { ClusterView } from "../remotePostfix/intake";
import { tryNextHops } from "../remotePostfix/nextHops";
import type { ClusterSession } from "../session/clusterSession";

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
  const view = known ?? (await observeShared(session).catch(() => undefined));
  if (!view) return;
  const trials = await tryNextHops(session, view, ({ service }) => ids.includes(service.id));
  for (const { code, subject, text } of trials.flatMap(diagnoseNextHops))
    if (code !== "smtp-remark") session.reporter.warnOnce(subject, `${text}.`);
}
