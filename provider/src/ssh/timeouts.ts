/** The timeouts and limits of the ssh layer. */
import { scaleLimit, type TimeoutScale } from "../common/timeoutFactor";

/** All timeouts and retry delays of the ssh layer, in milliseconds. Only tests override the defaults. */
export interface SshTimeouts {
  /** The time allowed for the TCP connection to be established, or for the jump host to open the tunnel. */
  tcp: number;
  /** The part of `tcp` allowed for each address of a host name except the last. It covers one retransmitted packet. */
  tcpPerAddress: number;
  /** The time allowed from the TCP connection to the completed login: banner, key exchange and authentication. */
  ready: number;
  /** How long to wait for a jump host before the next one is tried in parallel. */
  headStart: number;
  /** The delays before reconnecting after sshd dropped the connection without a banner (MaxStartups). */
  reconnectDelays: readonly number[];
  /**
   * How long a connection failure is cached while another host of the connection is reachable, so that not every
   * resource waits for a dead node. Most operations finish within this time. The failure must expire, because work that
   * runs on every node also needs a node that recovers during a long operation.
   */
  failure: number;
  /**
   * How long a connection failure is cached while no other host is reachable. It is short, so that a node that recovers
   * is used soon.
   */
  failureAlone: number;
  /**
   * The interval between keepalives. The connection counts as lost after three keepalives during which no data arrived,
   * which is 6 to 8 s after the last byte. sshd answers keepalives within milliseconds, even while a command runs. A
   * node that is too busy to answer for so long has already left the cluster, because corosync waits only 3 to 4 s. A
   * false alarm is cheap: another node is used, and the result of an interrupted change is checked on that node.
   */
  keepalive: number;
  /** The delays before requesting a channel again while sshd has no free session (MaxSessions). */
  channelRetryDelays: readonly number[];
  /**
   * The time between SIGTERM and SIGKILL on the node for a command that exceeds its timeout. It is rounded to whole
   * seconds.
   */
  killGrace: number;
  /** How much longer the client waits for the exit status after the node should have sent SIGKILL. */
  exitStatusGrace: number;
  /**
   * How long to wait for more output after a command has exited, if a background process keeps its stdout or stderr
   * open.
   */
  outputDrain: number;
  /** How long to wait for a read session to start. After that, each command uses its own channel. */
  sessionStart: number;
  /** The timeout of the command that queries the login user. */
  loginUserQuery: number;
  /** The time allowed for a clean disconnect before the socket is destroyed. */
  close: number;
}

export const DEFAULT_SSH_TIMEOUTS: SshTimeouts = {
  tcp: 5_000,
  tcpPerAddress: 1_500,
  ready: 10_000,
  headStart: 2_500,
  reconnectDelays: [300, 900],
  failure: 60_000,
  failureAlone: 10_000,
  keepalive: 2_000,
  channelRetryDelays: [50, 100, 200, 400, 800, 1_600, 3_200],
  killGrace: 5_000,
  exitStatusGrace: 5_000,
  outputDrain: 5_000,
  sessionStart: 5_000,
  loginUserQuery: 10_000,
  close: 1_000,
};

/** Applies a connection's `timeoutFactor` to the limits. The ages of cached failures stay as they are. */
export function scaleSshTimeouts(scale: TimeoutScale, timeouts: SshTimeouts): SshTimeouts {
  const scaled = (milliseconds: number): number => scaleLimit(scale, milliseconds);
  return {
    ...timeouts,
    tcp: scaled(timeouts.tcp),
    tcpPerAddress: scaled(timeouts.tcpPerAddress),
    ready: scaled(timeouts.ready),
    headStart: scaled(timeouts.headStart),
    keepalive: scaled(timeouts.keepalive),
    // The sum of these delays is the time after which we give up.
    reconnectDelays: timeouts.reconnectDelays.map(scaled),
    channelRetryDelays: timeouts.channelRetryDelays.map(scaled),
    killGrace: scaled(timeouts.killGrace),
    exitStatusGrace: scaled(timeouts.exitStatusGrace),
    outputDrain: scaled(timeouts.outputDrain),
    sessionStart: scaled(timeouts.sessionStart),
    loginUserQuery: scaled(timeouts.loginUserQuery),
  };
}

/**
 * The maximum number of commands that run at once on one connection. sshd's MaxSessions is 10 by default, but with
 * channels constantly opening and closing, requests start to fail at 6.
 */
export const MAX_CONCURRENT_CHANNELS = 4;

/** The maximum size of a command's stdout, and separately of its stderr. */
export const OUTPUT_LIMIT_BYTES = 16 * 1024 * 1024;

/** Formats a duration for messages, such as "5 s" or "0.3 s". */
export function formatMsAsSeconds(milliseconds: number): string {
  return `${Number((milliseconds / 1000).toFixed(1))} s`;
}
