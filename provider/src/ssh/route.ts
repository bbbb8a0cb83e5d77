/** Chooses the route to a host: direct, or through one of its jump hosts. */
import type { Connection } from "../common/connection";
import { PacemakerError } from "../common/errors";
import type { SshTimeouts } from "./timeouts";
import type { SshClient, Wire } from "./client";
import type { Endpoint } from "./endpoint";
import { AllFailedError, firstSuccessful } from "./hedge";
import type { PooledLink } from "./link";
import { openJumpWire, SilentJumpError, openTcpWire } from "./wire";

/** Returns the pooled connection to a jump host. */
type Acquire = (proxy: Connection, address: string) => Promise<PooledLink>;

/** Opens a byte stream to a host: a direct TCP connection, or a tunnel through the first jump host that responds. */
export async function openRoutedWire(
  { proxy: declaredProxy, timeoutFactor }: Connection,
  endpoint: Endpoint,
  timeouts: SshTimeouts,
  acquire: Acquire,
): Promise<Wire> {
  if (!declaredProxy) return openTcpWire(endpoint, timeouts);
  const proxy = { ...declaredProxy, timeoutFactor: declaredProxy.timeoutFactor ?? timeoutFactor };
  for (let hosts = proxy.hosts; ;) {
    const jump = await acquireJumpHost(proxy, hosts, timeouts, acquire);
    try {
      return await openJumpWire(jump, endpoint, timeouts, hosts.length > 1);
    } catch (error) {
      if (!(error instanceof SilentJumpError)) throw error;
      // Try the other jump hosts. The unresponsive one stays open for its current users until its keepalives fail.
      hosts = hosts.filter((host) => host !== jump.endpoint.host);
    }
  }
}

/** Returns the connection to the first jump host that responds. */
async function acquireJumpHost(
  proxy: Connection,
  hosts: readonly string[],
  timeouts: SshTimeouts,
  acquire: Acquire,
): Promise<SshClient> {
  try {
    const link = await firstSuccessful(
      hosts,
      timeouts.headStart,
      (address) => acquire(proxy, address),
      (error) => !(error instanceof PacemakerError && error.kind === "connect"),
    );
    return link.client;
  } catch (error) {
    if (error instanceof PacemakerError) throw new PacemakerError(error.kind, `jump host ${error.message}`, error.host);
    if (!(error instanceof AllFailedError)) throw error;
    const errors = error.errors as PacemakerError[];
    const messages = errors.map((hostError) => hostError.message).join("\n");
    throw new PacemakerError("connect", `no jump host can be reached: ${messages}`, errors[0]?.host);
  }
}
