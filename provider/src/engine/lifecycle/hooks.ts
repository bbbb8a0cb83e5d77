/** What the engine asks of the service in previews and changes. */
import type { Observation } from "../../pacemaker/cib/cibReader";
import type { Cib } from "../../pacemaker/model/cib";
import type { TransitionDiff } from "../../pacemaker/model/simulation";
import type { ClusterSession } from "../session/clusterSession";
import type { CheckedResource } from "./checkedResources";
import type { Deployment } from "./deployment";

export interface EngineHooks {
  /** Reports what follows from a checked resource and those before it. */
  previewResource(deployment: Deployment, checked: CheckedResource): Promise<void>;
  /** Reports what follows from all resources that the program has in one cluster. */
  previewProgram(session: ClusterSession, program: readonly CheckedResource[]): Promise<void>;
  /** Warns of the moves after which the service would behave differently. It never throws. */
  warnOfMoves(session: ClusterSession, cib: Cib, transitions: TransitionDiff): Promise<void>;
  /** @throws PacemakerError (conflict) if a staying service uses one that leaves. */
  assertNotUsed(
    session: ClusterSession,
    observation: Observation,
    leaving: readonly string[],
    staying: readonly string[],
  ): Promise<void>;
}

declare module "./service" {
  interface Service {
    readonly engine: EngineHooks;
  }
}
