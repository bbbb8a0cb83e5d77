/** What a preview does before it is asked, so that its looks at the cluster take less time. */
import { reachEach } from "../cluster/nodes/nodeSet";
import { begin } from "./shadow/cluster";
import { warmUp } from "../cluster/cibReader";
import type { ClusterSession } from "../session/clusterSession";

/** Something new is to be looked at on every node: the ways there are opened at once, and not one after the other. */
export function expectLooks(session: ClusterSession): void {
  if (session.preview.hasOpenedConnections) return;
  session.preview.hasOpenedConnections = true;
  void Promise.all(reachEach(session));
}

/** A change is to be tried on a copy of the cluster, once Pulumi has asked about all resources. */
export function expectRehearsal(session: ClusterSession): void {
  if (session.preview.hasWarmedUpDryRun) return;
  session.preview.hasWarmedUpDryRun = true;
  // Where it cannot be done, staging itself meets and tells what is in its way.
  warmUp(session).catch(() => undefined);
  begin(session).catch(() => undefined);
}
