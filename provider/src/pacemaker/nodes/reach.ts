/** Connects to a machine that may still be booting, and whose host key may not be known yet. */
import type { Connection } from "../../common/connection";
import { PacemakerError } from "../../common/errors";
import { poll, pollNeverEnds } from "../../common/poll";
import type { Reporter } from "../../common/reporter";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import type { Host } from "../../ssh/exec";
import { trustedHostKeys } from "../../ssh/knownKeys";
import type { Transport } from "../../ssh/pool";

export type HostKey = string | string[];

export interface ReachRequest {
  readonly connection: Connection;
  readonly address: string;
  /** The key that an earlier run has recorded. A key in `connection.hostKeys` takes precedence. */
  readonly recordedKey: HostKey | undefined;
  readonly trustOnFirstUse: boolean;
  /** Whether the machine is the host of the quorum device, whose `machineId` has another place in the inputs. */
  readonly isDevice?: boolean;
  /** How long to wait for the machine to answer. With 0 it is tried once. */
  readonly waitSeconds: number;
}

export interface ReachedHost {
  readonly host: Host;
  /** The key that was verified. Undefined with `insecureIgnoreHostKey`. */
  readonly key: HostKey | undefined;
}

/** Whether the error means that the machine is off, or cannot be reached. */
export const isDownError = (error: unknown): error is PacemakerError =>
  error instanceof PacemakerError && ["connect", "timeout"].includes(error.kind);

/** Returns the key that the connection pins for a host. */
export function pinnedKey({ hostKeys = {} }: Connection, address: string): HostKey | undefined {
  return Object.entries(hostKeys).find(([host]) => host.toLowerCase() === address.toLowerCase())?.[1];
}

/** Returns the connection with these hosts, each with the given key if it has one. */
export function withHosts(
  connection: Connection,
  hosts: readonly string[],
  keyOf: (address: string) => HostKey | undefined,
): Connection {
  const pins = hosts.flatMap((address) => {
    const key = keyOf(address);
    return key === undefined ? [] : [[address, key] as const];
  });
  return { ...connection, hosts: [...hosts], hostKeys: Object.fromEntries(pins) };
}

/** @throws PacemakerError (timeout) if the machine does not answer in time, or the error of the login. */
export async function reachHost(transport: Transport, reporter: Reporter, request: ReachRequest): Promise<ReachedHost> {
  const { address } = request;
  const waitSeconds = scaleLimit(request.connection, request.waitSeconds);
  for await (const round of poll({ intervalMs: 1000 })) {
    try {
      return await connect(transport, request);
    } catch (error) {
      if (waitSeconds === 0 || !isDownError(error)) throw error;
      if (round.isPast(waitSeconds))
        throw new PacemakerError(
          "timeout",
          `${address} did not answer ssh within ${waitSeconds} s. Check that the machine runs, and run this again. ${timeoutAdvice}\n${error.message}`,
          address,
        );
      if (round.isProgressDue())
        reporter.progress(`${address} to answer ssh`, round.elapsedMs() / 1000, waitSeconds, error.message);
    }
  }
  return pollNeverEnds();
}

async function connect(
  transport: Transport,
  { connection, address, recordedKey, trustOnFirstUse, isDevice }: ReachRequest,
): Promise<ReachedHost> {
  const only = (key: HostKey | undefined): Connection => withHosts(connection, [address], () => key);
  const pinned = pinnedKey(connection, address);
  const key =
    pinned ??
    recordedKey ??
    (trustedHostKeys(only(undefined))[address] as HostKey | undefined) ??
    (trustOnFirstUse ? await transport.presentedKey(connection, address) : undefined);
  try {
    return { host: await transport.openHost(only(key), address), key };
  } catch (error) {
    const isChanged =
      pinned === undefined &&
      recordedKey !== undefined &&
      error instanceof PacemakerError &&
      error.kind === "trust" &&
      error.host === address;
    if (!isChanged) throw error;
    const example = isDevice ? `quorumDevice: { machineId: "2" }` : `nodes: [{ host: "${address}", machineId: "2" }]`;
    throw new PacemakerError(
      "trust",
      `${address}: the host key is not the one that was recorded at first contact. If the machine was rebuilt, declare that ` +
        `with a new machineId, such as ${example}, or pin its new key.\n${error.message}`,
      address,
    );
  }
}
