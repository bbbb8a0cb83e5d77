/** What a preview does before it is asked, so that its looks at the cluster take less time. */
import { readInSessions } from "../ssh";
import { reachEach, type Cluster } from "../cluster/nodes/nodeSet";
import { begin } from "./shadow/cluster";
import { warmUp } from "../cluster/cibReader";

/** Many questions to each node are to come, and no changes. */
export function expectQuestions(): void {
  readInSessions();
}

const opened = new WeakSet<Cluster>();

/** Something new is to be looked at on every node: the ways there are opened at once, and not one after the other. */
export function expectLooks(cluster: Cluster): void {
  if (opened.has(cluster)) return;
  opened.add(cluster);
  void Promise.all(reachEach(cluster));
}

const expected = new WeakSet<Cluster>();

/** A change is to be tried on a copy of the cluster, once Pulumi has asked about all resources. */
export function expectRehearsal(cluster: Cluster): void {
  if (expected.has(cluster)) return;
  expected.add(cluster);
  // Where it cannot be done, staging itself meets and tells what is in its way.
  warmUp(cluster).catch(() => undefined);
  begin(cluster).catch(() => undefined);
}
