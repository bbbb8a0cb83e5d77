/** Finds out whether the hosts of a connection let us in. */
import { withTimeoutFallback } from "../../common/promises";
import { scaleLimit } from "../../common/timeoutFactor";
import { asPacemakerError, noUsableHostError, type Access, type NodeClient } from "./nodeSet";

/** How long the other hosts may take to refuse, once one has accepted the login. */
const graceMs = 1000;

/** The hosts are tried once for each session. */
export function accessOf(session: NodeClient): Promise<Access> {
  return (session.nodes.access ??= tryHosts(session));
}

async function tryHosts({ connection, nodes }: NodeClient): Promise<Access> {
  const logins = connection.hosts.map((address) => nodes.open(connection, address));
  if (!(await Promise.any(logins).catch(() => undefined))) return "none";
  const errors = await Promise.all(
    logins.map((login) =>
      withTimeoutFallback(
        scaleLimit(connection, graceMs),
        login.then(() => undefined, asPacemakerError),
        () => undefined,
      ),
    ),
  );
  return errors.some((error) => error?.kind === "auth" || error?.kind === "trust") ? "partial" : "granted";
}

/** Resolves as soon as one host accepts the login. Pacemaker does not have to run. */
export async function assertLogin({ connection, nodes }: NodeClient): Promise<void> {
  const { hosts } = connection;
  await Promise.any(hosts.map((address) => nodes.open(connection, address))).catch(({ errors }: AggregateError) => {
    throw noUsableHostError(hosts, new Map(hosts.map((address, index) => [address, asPacemakerError(errors[index])])));
  });
}
