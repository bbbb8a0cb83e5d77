/** The waits of one step. Each of them fails at once if a node resets that should not. */
import { resetsOf, type Lab, type Log, type Reset } from "../../lab";
import { waitUntil } from "../../lab/wait";
import { parseReplicaState } from "../../provider/src/model/drbd/state";
import { Prober } from "../../tests/cluster/harness/prober";
import { query, readState } from "./observe";
import { clusterNodes } from "./plan";
import type { Fencing } from "./program";
import { judgeState } from "./verdict";

const boundMs = 600_000;

export class Watch {
  private readonly since = Date.now();
  private mayReset: string | undefined;

  constructor(
    private readonly lab: Lab,
    private readonly say: Log,
  ) {}

  /** Returns the node's resets since the step began. */
  resets(node: string): Reset[] {
    return resetsOf(this.lab, node).filter(({ at }) => at >= this.since);
  }

  allowOneReset(node: string): void {
    this.mayReset = node;
  }

  assertNoOtherReset(): void {
    for (const node of clusterNodes) {
      const reset = this.resets(node)[node === this.mayReset ? 1 : 0];
      if (reset)
        throw new Error(`${node} was reset unexpectedly by the ${reset.by} at ${new Date(reset.at).toISOString()}.`);
    }
  }

  /** Waits for a greeting at the floating address, from one of these nodes. Returns the node that has greeted. */
  async greeting(nodes: readonly string[] = clusterNodes): Promise<string> {
    const prober = Prober.every(this.lab, 1_000, 60_000);
    const greeter = (): string | undefined =>
      nodes.find((node) => prober.answers.some(({ ok, banner }) => ok && banner.includes(node)));
    try {
      const look = (): string | undefined => (greeter() ? undefined : "no greeting yet");
      await this.until(`a greeting from ${nodes.join(" or ")}`, look, 500);
    } finally {
      await prober.stop();
    }
    const node = greeter()!;
    this.say(`  ${node} greets`);
    return node;
  }

  /** Waits until both nodes are online with all votes and this kind of fencing, and Pacemaker has nothing left to do. */
  async wholeCluster(fencing: Fencing): Promise<void> {
    const look = async (): Promise<string | undefined> => {
      for (const node of clusterNodes) {
        const wrong = await readState(this.lab, node).then(
          (state) => judgeState(node, state, fencing),
          (error: Error) => [error.message],
        );
        if (wrong.length > 0) return wrong.join(" ");
      }
      return undefined;
    };
    // Each look takes processor time from the machines.
    await this.until(
      `both nodes to be online, with sbd ${fencing === "watchdog" ? "running" : "stopped"}`,
      look,
      10_000,
    );
    this.say("  waiting for Pacemaker to finish its actions");
    await query(this.lab, clusterNodes[0]!, ["crm_resource", "--wait"]);
  }

  /** Waits until both replicas are up to date, and DRBD's ban is gone. */
  async replicasInStep(): Promise<void> {
    const script = "grep -s ' cs:' /proc/drbd; cibadmin --query --scope constraints";
    const look = async (): Promise<string | undefined> => {
      const output = await query(this.lab, clusterNodes[0]!, ["sh", "-c", script]).catch(() => "");
      const { disk, peerDisk } = parseReplicaState(output) ?? {};
      if (disk !== "UpToDate" || peerDisk !== "UpToDate")
        return `the disks are ${String(disk)} and ${String(peerDisk)}`;
      return output.includes("drbd-fence-by-handler-") ? "one node is still banned" : undefined;
    };
    await this.until("both replicas to be up to date", look, 10_000);
  }

  async emptyQueue(node: string): Promise<void> {
    const look = async (): Promise<string | undefined> =>
      (await query(this.lab, node, ["postqueue", "-j"])) === "" ? undefined : "it has mail";
    await this.until(`the queue of ${node} to be empty`, look, 5_000);
  }

  until(what: string, look: () => Promise<string | undefined> | string | undefined, intervalMs: number): Promise<void> {
    this.say(`  waiting for ${what}`);
    const checkedLook = async (): Promise<string | undefined> => {
      const missing = await look();
      this.assertNoOtherReset();
      return missing;
    };
    const onMissing = (missing: string): void => this.say(`    ... ${missing}`);
    return waitUntil(what, checkedLook, { timeoutMs: boundMs, intervalMs, onMissing });
  }
}
