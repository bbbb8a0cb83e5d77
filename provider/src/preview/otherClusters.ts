/** Recognizes the resources of a program that belong to another cluster than the one in the dry run. */
import type { Properties } from "../lifecycle/resourceType";
import { type Connection, haveCommonHost } from "../common/connection";
import { holdsUnknown } from "../lifecycle/schema";

export function hostsOf({ connection }: Properties): string[] | undefined {
  const { hosts } = (connection ?? {}) as { hosts?: unknown };
  return Array.isArray(hosts) ? hosts.map(String) : undefined;
}

/** Whether the resource belongs to another cluster than `connection`. Returns false if its hosts are unknown. */
export function belongsToOtherCluster(connection: Connection, inputs: Properties): boolean {
  const hosts = hostsOf(inputs);
  if (hosts === undefined || hosts.some(holdsUnknown)) return false;
  const { proxy } = inputs.connection as Partial<Connection>;
  const isProxyKnown = Array.isArray(proxy?.hosts) && !holdsUnknown(proxy);
  return !haveCommonHost({ hosts, ...(isProxyKnown ? { proxy } : {}) }, connection);
}
