/** What a `Cluster` asks of the service. */
import type { ClusterSession } from "../engine/session/clusterSession";
import type { Cib } from "../pacemaker/model/cib";
import type { Machine } from "./setup/scripts";
import type { Survey } from "./formation/survey";

export interface MachineHooks {
  /** Says what `configure` will do, as the ends of sentences that start with "this change will". */
  describe(
    survey: Survey,
    machines: Iterable<Machine>,
    installs: ReadonlyMap<Machine, readonly string[]>,
  ): Promise<string[]>;
  /** Gives a service that the `Cluster` has installed its first settings. */
  configure(survey: Survey, machines: Iterable<Machine>): Promise<void>;
  /**
   * Throws if a node would take data with it out of the cluster.
   *
   * @param session reaches only that node
   * @param outcome the sentence that says what has been changed so far
   */
  assertLeavingLosesNothing(session: ClusterSession, cib: Cib, spec: Survey["spec"], outcome: string): Promise<void>;
}

declare module "../engine/lifecycle/service" {
  interface Service {
    readonly machines: MachineHooks;
  }
}
