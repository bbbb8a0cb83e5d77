/** The deployment that a test file works with. It reaches nodes over SSH, unless the test gives it another transport. */
import type { OpenHost } from "../../provider/src/pacemaker/nodes/nodeSet";
import type { Connection } from "../../provider/src/common/connection";
import type { MessageSink } from "../../provider/src/common/reporter";
import { createHandlers, type Handlers } from "../../provider/src/engine/handlers/handlers";
import { resourceTypes, service } from "../../provider/src/registry";
import { ChangedResources } from "../../provider/src/engine/lifecycle/changedResources";
import type { ClusterSession } from "../../provider/src/engine/session/clusterSession";
import { Deployment } from "../../provider/src/engine/lifecycle/deployment";
import { createPool } from "../../provider/src/ssh/pool";
import { PacemakerError } from "../../provider/src/common/errors";

export const pool = createPool();

const urns = new WeakMap<object, string>();
let current = { open: pool.openHost, deployment: create(pool.openHost) };

function create(openHost: OpenHost, sink?: MessageSink): Deployment {
  const transport = { ...pool, openHost };
  return new Deployment({ transport, resourceTypes, service, sink });
}

/** Starts a new run, as a new provider process would: nothing of the previous run is remembered. */
export function startRun(open: OpenHost = current.open, sink?: MessageSink): Deployment {
  current = { open, deployment: create(open, sink) };
  return current.deployment;
}

export function currentRun(): Deployment {
  return current.deployment;
}

/** Returns the current run's session for a connection. A transport other than the current one starts a new run. */
export function sessionFor(connection: Connection, open: OpenHost = current.open): ClusterSession {
  if (open !== current.open) startRun(open);
  return current.deployment.session(connection);
}

/** Gives a property bag the URN that Pulumi's gRPC request would have. */
export function setUrn(properties: object, urn: string): void {
  urns.set(properties, urn);
}

/** Returns the handlers of a resource type. Each call goes to the run that is current at that time. */
export function handlersOf(name: string): Handlers {
  const type = resourceTypes.get(name)!;
  const bound = (properties: object) => {
    // Tests set a cluster up in the same run that they examine, so a refusal is not to name the earlier calls.
    Object.assign(current.deployment, { changedResources: new ChangedResources() });
    return createHandlers(current.deployment, type, urns.get(properties));
  };
  return {
    check: (olds, news) => bound(news).check(olds, news),
    diff: (id, olds, news) => bound(news).diff(id, olds, news),
    create: (news) => bound(news).create(news),
    update: (id, olds, news) => bound(news).update(id, olds, news),
    read: (id, state) => bound(state).read(id, state),
    delete: (id, state) => bound(state).delete(id, state),
  };
}

/** Returns a session of a run of its own, in which no host answers. */
export function unreachableSession(connection: Connection): ClusterSession {
  return create(() => Promise.reject(new PacemakerError("connect", "the test has no cluster"))).session(connection);
}
