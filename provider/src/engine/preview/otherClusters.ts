/** Recognizes the resources of a plan that belong to another cluster than the one in the dry run. */
import type { Connection } from "../../common/connection";
import { holdsUnknown } from "../lifecycle/schema";
import { connectionOf, type Properties } from "../manifest/inputs";
import type { Sameness, ClusterRef } from "../../pacemaker/model/identity";
import type { ClusterSession } from "../session/clusterSession";
import { guessSameness } from "../session/sameCluster";
import type { Operation } from "./operation";
import { secretPlaceholder } from "./secrets";

export const hostsOf = (properties: Properties): string[] | undefined => connectionOf(properties)?.hosts.map(String);

/** Whether the operation is left out of the dry run. `locateOperations` must have returned it. */
export const belongsToOtherCluster = ({ cluster = "same" }: Operation): boolean => cluster !== "same";

/** Sets `cluster` in each operation that is not in the session's cluster. One whose hosts are unknown counts as in it. */
export function locateOperations(session: ClusterSession, operations: readonly Operation[]): Promise<Operation[]> {
  return Promise.all(
    operations.map(async (operation) => {
      const cluster = operation.cluster ?? (await locate(session, operation));
      return cluster === (operation.cluster ?? "same") ? operation : { ...operation, cluster };
    }),
  );
}

async function locate(session: ClusterSession, { inputs, previous }: Operation): Promise<Sameness> {
  const planned = connectionOf(inputs);
  if (planned === undefined || planned.hosts.some(isHidden)) return "same";
  const connection = withoutHiddenValues(planned, session.connection);
  const { __cluster } = (previous ?? inputs) as Partial<ClusterRef>;
  return guessSameness(session, { connection, __cluster });
}

const isHidden = (value: unknown): boolean => value === secretPlaceholder || holdsUnknown(value);

/** Replaces what a plan hides by the session's own values. A password is never lent, because a server would learn it. */
function withoutHiddenValues(planned: Connection, own: Connection | undefined): Connection {
  const lent: Properties = { ...own, password: undefined };
  const fields = Object.entries(planned).map(([name, value]) => {
    if (isHidden(value)) return [name, lent[name]];
    return [name, name === "proxy" ? withoutHiddenValues(value as Connection, own?.proxy) : value];
  });
  const connection = Object.fromEntries(fields) as Partial<Connection>;
  return { ...connection, hosts: connection.hosts ?? [] };
}
