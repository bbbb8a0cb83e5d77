/** Chooses the route to a host, and opens its byte stream: a TCP socket, or a tunnel through a jump host. */
import { connect as connectTcp } from "node:net";
import type { Duplex } from "node:stream";
import type { Connection } from "../common/connection";
import { PacemakerError } from "../common/errors";
import { formatMsAsSeconds, type SshTimeouts } from "./timeouts";
import type { SshClient, Wire } from "./client";
import type { Endpoint } from "./endpoint";
import { AllFailedError, firstSuccessful } from "./hedge";
import type { PooledLink } from "./link";
import { timeoutAdvice } from "../common/timeoutFactor";
import { socketError, loginTimeoutError, type SshError } from "./failures";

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

/**
 * Opens a TCP connection. We do this instead of ssh2 in order to control the timeout, the socket options and the
 * errors.
 */
export function openTcpWire(endpoint: Endpoint, timeouts: SshTimeouts): Promise<Wire> {
  return new Promise((resolve, reject) => {
    const socket = connectTcp({
      host: endpoint.host,
      port: endpoint.port,
      // If a name has several addresses, Node by default abandons each but the last after 250 ms, which is too short
      // for a distant node.
      autoSelectFamilyAttemptTimeout: timeouts.tcpPerAddress,
    });
    const failIfConnecting = (): void => {
      if (!socket.connecting) return;
      socket.destroy();
      reject(loginTimeoutError(endpoint, "connect", timeouts));
    };
    // The TCP timeout must not fail a connection that succeeded while the event loop was blocked. Node runs expired
    // timers before it polls sockets, so `setImmediate` defers the check until after that poll.
    const connectTimer = setTimeout(() => setImmediate(failIfConnecting), timeouts.tcp);
    // Never remove this listener: the socket can emit an error at any time, and an unhandled error would end the
    // process.
    socket.on("error", (error) => {
      clearTimeout(connectTimer);
      reject(socketError(endpoint, "connect", error));
    });
    socket.once("connect", () => {
      clearTimeout(connectTimer);
      // A command is an exchange of a few small packets, and Nagle's algorithm would delay each of them. Disable it
      // only after connecting, because the setting is lost on a socket that is not yet connected.
      socket.setNoDelay(true);
      resolve({ stream: socket, ref: () => socket.ref(), unref: () => socket.unref() });
    });
  });
}

/** The jump host did not respond in time, so the caller should try another one. */
export class SilentJumpError extends Error {}

/**
 * Opens a tunnel to the endpoint through a jump host that is already connected.
 *
 * @param hasOtherJumpHosts whether the caller can fall back to another jump host
 * @throws SilentJumpError if `hasOtherJumpHosts` is true and the jump host sends nothing within `timeouts.headStart`.
 * @throws PacemakerError if the jump host forbids forwarding, or cannot reach the endpoint in time.
 */
function openJumpWire(
  jump: SshClient,
  endpoint: Endpoint,
  timeouts: SshTimeouts,
  hasOtherJumpHosts: boolean,
): Promise<Wire> {
  const label = `${endpoint.label} (through ${jump.endpoint.label})`;
  const fail = (kind: "connect" | "configuration", text: string) =>
    new PacemakerError(kind, `${label}: ${text}`, endpoint.host);
  return new Promise((resolve, reject) => {
    let holdsJumpRef = true;
    jump.ref();
    const unref = () => {
      if (holdsJumpRef) jump.unref();
      holdsJumpRef = false;
    };
    let hasTimedOut = false;
    const startedAt = performance.now();
    const unresponsiveTimer = setTimeout(() => {
      // A working jump host answers the ping immediately. If it has sent anything, keep waiting: only the node behind
      // it is slow.
      if (!hasOtherJumpHosts || jump.lastReceivedAt >= startedAt) return;
      hasTimedOut = true;
      clearTimeout(connectTimer);
      unref();
      reject(new SilentJumpError());
    }, timeouts.headStart);
    const connectTimer = setTimeout(() => {
      hasTimedOut = true;
      clearTimeout(unresponsiveTimer);
      unref();
      reject(
        fail(
          "connect",
          `the jump host could not open a TCP connection to it within ${formatMsAsSeconds(timeouts.tcp)}. Is the node up? ${timeoutAdvice}`,
        ),
      );
    }, timeouts.tcp);
    const onForwardResult = (error: SshError | undefined, channel?: Duplex) => {
      clearTimeout(connectTimer);
      clearTimeout(unresponsiveTimer);
      if (hasTimedOut || error || !channel) {
        channel?.on("error", () => {}).destroy();
        unref();
        // The channel open failure code 1 means "administratively prohibited".
        if (error?.reason === 1) {
          reject(
            fail(
              "configuration",
              "the jump host's sshd does not allow TCP forwarding. Enable it in its sshd_config: `AllowTcpForwarding yes`.",
            ),
          );
        } else {
          reject(fail("connect", `the jump host cannot reach it: ${error?.message ?? "no channel"}. Is the node up?`));
        }
        return;
      }
      channel.on("error", () => {}).once("close", unref);
      resolve({
        stream: channel,
        unref,
        ref: () => {
          if (!holdsJumpRef && !channel.destroyed) jump.ref();
          holdsJumpRef = true;
        },
      });
    };
    jump.ping();
    try {
      jump.ssh.forwardOut("127.0.0.1", 0, endpoint.host, endpoint.port, (error, channel) =>
        onForwardResult(error as SshError | undefined, error ? undefined : channel),
      );
    } catch (error) {
      onForwardResult(error as SshError);
    }
  });
}
