/** Decides which of the servers that Postfix depends on can be expected to answer on a node. */

/** What the trial expects of the servers on one node. verdict.py reads it. */
export interface ServerExpectation {
  /** Which servers are reported if they are down. "remote" leaves out those on the node itself. */
  readonly servers: "all" | "remote" | "none";
  /** Whether clients would meet the new files at once, so that a new server that is down refuses the change. */
  readonly serves: boolean;
  /** How long a server on the node may take to start listening. staged.py applies `timeoutFactor`. */
  readonly seconds: number;
  /** The addresses that the cluster may bring to the node. A server at one of them counts as being on the node. */
  readonly addresses: readonly string[];
}

export interface TrialSituation {
  /** "check" is Pulumi's check during an update, which the rollout follows. */
  readonly phase: "preview" | "check" | "rollout";
  readonly node: string;
  /** Whether Postfix serves clients on the node, and if so, whether the cluster runs it. */
  readonly postfix: "idle" | "clustered" | "standalone";
  /** The ids of the resources that Postfix requires. */
  readonly requires: readonly string[];
  /** The ids of further resources that may provide a server, such as the members of a group. */
  readonly others: readonly string[];
  readonly addresses: readonly string[];
  readonly nodesRunning: (id: string) => readonly string[];
}

/** systemd reports a unit of the type "simple" as started before it listens. */
const listenSeconds = 60;

export function expectServers(situation: TrialSituation): ServerExpectation {
  const { phase, node, postfix, requires, others, addresses, nodesRunning } = situation;
  const runsHere = (id: string): boolean => nodesRunning(id).includes(node);
  const hasRequired = requires.every(runsHere);
  const lenient = { serves: false, seconds: 0, addresses };
  if (phase === "check") return { ...lenient, servers: "none" };
  const serves =
    postfix === "clustered"
      ? // The update starts a required resource before the rollout, which judges it.
        hasRequired || phase === "rollout"
      : // The cluster may be about to take this Postfix over, and to start its servers.
        postfix === "standalone" && hasRequired && others.every((id) => nodesRunning(id).length > 0);
  if (serves) {
    const mayBeStarting = phase === "rollout" && requires.length > 0 && hasRequired;
    return { servers: "all", serves, seconds: mayBeStarting ? listenSeconds : 0, addresses };
  }
  // A preview may not have seen the other resources of the program yet.
  const mayStartLater = phase === "preview" || requires.length > 0 || !others.every(runsHere);
  return { ...lenient, servers: mayStartLater ? "remote" : "all" };
}
