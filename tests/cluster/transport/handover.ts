/** Records how the first host of a connection had failed at the moment when another host was asked. */
import type { OpenHost } from "../../../provider/src/pacemaker/nodes/nodeSet";

export interface Handover {
  /** Opens hosts as the given function does. */
  readonly open: OpenHost;
  /** Forgets what was recorded so far. */
  reset(): void;
  /** The first host's last error before another host was asked; undefined if it had none by then. */
  askedAfter(): string | undefined;
}

export function watchHandover(openHost: OpenHost): Handover {
  let isOtherAsked = false;
  let message: string | undefined;
  const record = (error: Error): never => {
    if (!isOtherAsked) message = error.message;
    throw error;
  };
  return {
    async open(connection, address) {
      if (address !== connection.hosts[0]) {
        isOtherAsked = true;
        return openHost(connection, address);
      }
      const host = await openHost(connection, address).catch(record);
      return { ...host, exec: (...args) => host.exec(...args).catch(record) };
    },
    reset() {
      isOtherAsked = false;
      message = undefined;
    },
    askedAfter: () => message,
  };
}
