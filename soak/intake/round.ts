/** Runs one round of the mail soak. */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab } from "../../lab";
import { eventually, failedWith, onEveryNode, succeeded, type Project } from "../../tests/cluster/harness";
import { Operations } from "../../tests/cluster/life/operations";
import { ours } from "../../tests/cluster/postfix/command";
import { addressNode, checkGivesUp, otherNodes, results, sh } from "../../tests/cluster/postfix/stack";
import type { Standby } from "../arguments";
import type { SentMessage } from "../mail/ledger";
import { isAccepted, sendMessage } from "./client";
import { login } from "./nodes";
import { disagreement, type Round } from "./plan";
import { awaitIdle, onCluster, restore, soakProgram } from "./stack";

/** The health check needs up to 14 s to act, so a harmless condition lasts at least this long. */
const harmlessMs = 20_000;

export class RoundRunner {
  readonly wrong: string[] = [];
  readonly accepted: SentMessage[] = [];
  comparisons = 0;
  private readonly lab: Lab;

  constructor(
    private readonly project: Project,
    private readonly standby: Standby,
    private readonly round: Round,
    private readonly say: (line: string) => void,
  ) {
    this.lab = project.lab;
  }

  async run(): Promise<void> {
    const { lab } = this;
    const { condition, place } = this.round;
    const active = await addressNode(lab);
    const passive = otherNodes(lab, active)[0]!;
    const node = place === "passive" ? passive : active;
    if (place === "last") await onCluster(lab, `crm_attribute --node ${passive} --name standby --update on`);
    await awaitIdle(lab);
    const operations = await Operations.watch(lab);
    try {
      if (condition.kind === "harmless") await this.runHarmless(node);
      else if (condition.kind === "upgrade") await this.runUpgrade();
      else if (condition.kind === "rollout") await this.runBadFile();
      else await this.runFault(node, operations);
    } catch (error) {
      this.wrong.push((error as Error).message);
    }
    await sh(lab, node, condition.undo);
    await restore(lab, this.standby);
    // After one of its daemons has failed, the master starts no other for a minute.
    await this.send(90, 5);
    await this.compare("afterwards", [0]);
    const mayMove = condition.kind !== "harmless" && place !== "passive";
    if (!mayMove && (await operations.tasks()).includes("stop smtp_ip")) this.wrong.push("the address has moved");
  }

  private async runHarmless(node: string): Promise<void> {
    await sh(this.lab, node, this.round.condition.apply);
    await Promise.all([this.compare("meanwhile", [0]), sleep(harmlessMs)]);
  }

  private async runUpgrade(): Promise<void> {
    await onEveryNode(this.lab, this.round.condition.apply);
    await awaitIdle(this.lab);
    await this.awaitRecovery([0, 1]);
  }

  private async runBadFile(): Promise<void> {
    this.project.writeProgram(soakProgram(this.standby, "--no-such-option"));
    const outcome = await this.project.up();
    this.project.writeProgram(soakProgram(this.standby));
    try {
      failedWith(outcome, "postgrey");
      await this.awaitRecovery([0, 1]);
    } finally {
      succeeded(await this.project.up());
    }
  }

  private async runFault(node: string, operations: Operations): Promise<void> {
    const { lab } = this;
    const { condition, place, isHeld } = this.round;
    if (isHeld) await this.checkInMaintenance(node);
    else await sh(lab, node, condition.apply);
    if (place === "last" && condition.kind !== "server") {
      await checkGivesUp(lab, node);
      return this.compare("without another node", [2]);
    }
    if (place !== "passive") await this.awaitRecovery(place === "last" || condition.kind === "queue" ? [1] : [0, 1]);
    const hasActed = async (): Promise<boolean> =>
      condition.unit
        ? (await operations.words()).includes(`stop smtp_${condition.unit} ${node}`)
        : (await results(lab))[node] === "banned";
    await eventually(`the cluster to act on ${node}`, async () => (await hasActed()) || undefined, 180);
    if (place === "passive") await this.compare("meanwhile", condition.kind === "queue" ? [1] : [0, 1]);
  }

  private async checkInMaintenance(node: string): Promise<void> {
    await onCluster(this.lab, "crm_attribute --name maintenance-mode --update true");
    try {
      await awaitIdle(this.lab);
      await sh(this.lab, node, this.round.condition.apply);
      await this.compare("in maintenance", [2]);
    } finally {
      await onCluster(this.lab, "crm_attribute --name maintenance-mode --delete");
    }
  }

  private async awaitRecovery(expected: readonly number[]): Promise<void> {
    const began = Date.now();
    if (await this.send(180, 3)) this.say(`  mail is accepted after ${Math.round((Date.now() - began) / 1000)} s`);
    await awaitIdle(this.lab);
    await this.compare("recovered", expected);
  }

  private async send(seconds: number, replySeconds: number): Promise<boolean> {
    // An smtpd that has spoken to Dovecot before goes on serving the clients that do not log in.
    const user = this.round.condition.unit === "dovecot" ? login : undefined;
    const message = await sendMessage(this.lab, randomUUID(), { seconds, replySeconds, pauseMs: 1000 }, user);
    if (isAccepted(message)) this.accepted.push(message);
    return isAccepted(message);
  }

  /** Asks `explain --check` while the client sends a message. */
  private async compare(moment: string, expected: readonly number[]): Promise<void> {
    const [wasAccepted, { code, stdout }] = await Promise.all([
      this.send(15, 15),
      ours(this.lab, ["explain", "--check"]),
    ]);
    const line = stdout.trim();
    this.comparisons += 1;
    this.say(`  ${moment}: ${wasAccepted ? "accepted" : "not accepted"}; ${line}`);
    const problem = disagreement({ isAccepted: wasAccepted, code, line }, expected, this.round.condition.cause);
    if (problem) this.wrong.push(`${moment}: ${problem}`);
  }
}
