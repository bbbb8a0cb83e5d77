/**
 * Keeps the rollouts of two runs apart, which would use the same staged files and backups. A node's lock ends when its
 * holder releases it, or loses its ssh connection.
 */
import { hostname } from "node:os";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { poll } from "../../common/poll";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import { changeLock, type FileInspection, type FileScriptTarget, type NodeLock } from "./script";

export const lockPath = "/run/pulumi-pacemaker-rollout.lock";

const waitSeconds = 600;

/** The locks of one rollout. */
export class NodeLocks {
  readonly lock: NodeLock;
  /** By address: the hosts that have answered. */
  private readonly answers = new Map<string, { target: FileScriptTarget; inspection: FileInspection }>();

  /** @param token identifies the run */
  constructor(
    private readonly session: NodeClient,
    private readonly resource: string,
    token: string,
  ) {
    this.lock = { path: lockPath, token, holder: `process ${process.pid} on ${hostname()}` };
  }

  record(target: FileScriptTarget, inspection: FileInspection): void {
    this.answers.set(target.host.address, { target, inspection });
  }

  /**
   * Returns an inspection that has taken all locks. If another run has some, this one gives up its own, and waits for
   * each in the order of the nodes' names, so that two runs never wait for each other.
   *
   * @throws PacemakerError (timeout) if the other run does not end.
   */
  async takeWith<Inspection>(inspect: () => Promise<Inspection>): Promise<Inspection> {
    for (;;) {
      this.answers.clear();
      const result = await inspect();
      const answers = [...this.answers.values()];
      if (answers.every(({ inspection }) => inspection.lockedBy === undefined)) return result;
      await this.release();
      answers.sort((one, other) => (one.inspection.hostName < other.inspection.hostName ? -1 : 1));
      for (const { target } of answers) await this.waitFor(target);
    }
  }

  /** A lock on a node that does not answer ends with the connection. */
  async release(): Promise<void> {
    await Promise.allSettled([...this.answers.values()].map(({ target }) => changeLock(target, "unlock")));
  }

  private async waitFor(target: FileScriptTarget): Promise<void> {
    const { connection, reporter } = this.session;
    const limitSeconds = scaleLimit(connection, waitSeconds);
    for await (const round of poll({ intervalMs: 1000, nodes: connection })) {
      const holder = await changeLock(target, "lock");
      if (holder === undefined) return;
      const state = `${holder} is changing files on ${target.host.label}`;
      if (round.isPast(limitSeconds))
        throw new PacemakerError(
          "timeout",
          `${this.resource}: another update has not ended within ${limitSeconds} s: ${state}. Nothing was changed. ${timeoutAdvice}`,
          target.host.address,
        );
      reporter.warn(this.resource, `this update waits for another one, by ${holder}, and then replaces its files.`);
      if (round.isProgressDue()) reporter.progress("another update", round.elapsedMs() / 1000, limitSeconds, state);
    }
  }
}
