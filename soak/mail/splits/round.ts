/** Runs one round of the splits soak. It undoes the faults that it has drawn, and repairs nothing. */
import { setTimeout as sleep } from "node:timers/promises";
import { isControllerIdle } from "../../../harness/cluster";
import { checkLine } from "../../../harness/commands/command";
import { pollUntil } from "../../../harness/intake/stack";
import { missingAfter } from "../../../harness/mail/relay";
import type { Random } from "../../../harness/random";
import { Faults } from "../../../harness/withoutQuorum/faults";
import { waitOnline, type Log } from "../../../lab";
import { Clients } from "./clients";
import { ableNodes, judgeHolders, judgeMail, mustUpdateSucceed, servedWithinSeconds } from "./judge";
import type { MailVerdict, Phase } from "./judge";
import { describeAction, drawRound, type Step } from "./plan";
import { namesOf, readHolders, readSystem, type Site } from "./site";
import { completeUpdate, runUpdate, type Update } from "./update";

const wellWithinSeconds = 120;
const deliveredWithinSeconds = 120;

export interface RoundVerdict extends MailVerdict {
  /** Whether the next round can use these machines. */
  readonly isWell: boolean;
}

export class Round {
  private readonly faults: Faults;
  private readonly clients: Clients;
  private readonly phases: Phase[] = [];
  private readonly wrong: string[] = [];
  private update?: { readonly running: Promise<Update>; mustSucceed: boolean };

  constructor(
    private readonly site: Site,
    private readonly number: number,
    private readonly say: Log,
  ) {
    this.faults = new Faults(site.lab);
    this.clients = new Clients(site.lab, `round-${number}`);
  }

  async run(random: Random): Promise<RoundVerdict> {
    let isWell = false;
    try {
      await this.disturb(random);
      await this.recover();
      isWell = true;
    } catch (error) {
      this.wrong.push((error as Error).message);
      await this.faults.undoAll();
      await this.update?.running;
    }
    const end = Date.now();
    await this.clients.stop();
    const { relay } = this.site;
    const clients = this.clients.records;
    const accepted = clients.flatMap((client) => client.accepted.map(({ messageId }) => messageId));
    await missingAfter(relay, accepted, deliveredWithinSeconds * 1000);
    const verdict = judgeMail({ phases: this.phases, end, clients, arrived: relay.arrived() });
    return { ...verdict, wrong: [...verdict.wrong, ...this.wrong], isWell };
  }

  private async disturb(random: Random): Promise<void> {
    await this.beginPhase("the start of the round");
    // Postfix starts most of its daemons for the first message.
    await this.awaitMail();
    const [holder] = await this.holders();
    if (holder === undefined) throw new Error("No node has the addresses at the start of the round.");
    this.say(`${holder} has the addresses`);
    for (const step of drawRound(random, readSystem(this.site, holder))) await this.take(step);
  }

  private async take({ action, seconds, awaitsMail }: Step): Promise<void> {
    const event = describeAction(action);
    this.say(event);
    if ("faults" in action) {
      if (action.kind === "cause" && this.update) this.update.mustSucceed = false;
      await this.faults[action.kind](...action.faults);
      await this.beginPhase(event);
    } else if (action.kind === "beginUpdate") {
      const mustSucceed = mustUpdateSucceed(namesOf(this.site.lab), this.faults.active);
      this.update = { running: runUpdate(this.site, this.number, this.say), mustSucceed };
    } else {
      const { outcome } = await this.update!.running;
      if (outcome.timedOut || (outcome.code !== 0 && this.update!.mustSucceed))
        this.wrong.push(`pulumi up ${outcome.timedOut ? "did not end" : "has failed with quorum"}:\n${outcome.output}`);
    }
    await sleep(seconds * 1000);
    if (awaitsMail) await this.awaitMail();
  }

  /** Returns the nodes that have all addresses. */
  private async holders(): Promise<string[]> {
    const lists = Object.values(await readHolders(this.site.lab));
    return namesOf(this.site.lab).filter((node) => lists.every((list) => list.includes(node)));
  }

  private async beginPhase(event: string): Promise<void> {
    const began = Date.now();
    const able = ableNodes(namesOf(this.site.lab), this.faults.active, await this.holders());
    this.phases.push({ began, event, able });
  }

  /** Waits for so long that the judge sees a gap beyond its bound, if there is one. */
  private async awaitMail(): Promise<void> {
    const { began, able } = this.phases.at(-1)!;
    if (able.length === 0) return;
    const since = Math.max(began, Date.now() - 1000);
    const deadline = Date.now() + (servedWithinSeconds + 1) * 1000;
    await pollUntil(deadline, () => Promise.resolve(this.clients.areServedSince(since)));
  }

  private async recover(): Promise<void> {
    const { lab } = this.site;
    await waitOnline(lab, undefined, wellWithinSeconds * 1000);
    if (this.update) {
      await this.awaitState("an idle cluster", async () => ((await isControllerIdle(lab)) ? undefined : "it is busy"));
      this.wrong.push(...(await completeUpdate(this.site, await this.update.running, this.say)));
    }
    await this.awaitState("one holder and OK", () => this.findFlaw());
    this.say(`${(await this.holders()).join()} has the addresses, and the check is OK`);
  }

  private async findFlaw(): Promise<string | undefined> {
    const { lab } = this.site;
    const began = Date.now();
    const misplaced = judgeHolders(await readHolders(lab));
    if (misplaced) return misplaced;
    if (!(await isControllerIdle(lab))) return "the cluster is busy";
    const line = await checkLine(lab);
    if (!line.startsWith("0 ")) return sleep(2000, `explain --check says ${line}`);
    if (!this.clients.areServedSince(began - 1000)) return "the clients are not served";
    return judgeHolders(await readHolders(lab));
  }

  private async awaitState(what: string, findFlaw: () => Promise<string | undefined>): Promise<void> {
    let flaw: string | undefined;
    const isReached = await pollUntil(Date.now() + wellWithinSeconds * 1000, async () => {
      flaw = await findFlaw().catch((error: unknown) => (error as Error).message);
      return flaw === undefined;
    });
    if (!isReached) throw new Error(`Waited ${wellWithinSeconds} s for ${what}: ${flaw}`);
  }
}
