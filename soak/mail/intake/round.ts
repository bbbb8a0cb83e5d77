/** Runs one intake round: a new configuration, a fault in maintenance mode, a comparison, and the cluster's response. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab } from "../../../lab";
import { activeUnits, hotUnits, isControllerIdle } from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";
import { addressNode, otherNodes, results, sh } from "../../../harness/postfix/stack";
import type { Standby } from "../../../harness/postfix/standby";
import { configure, reload } from "../../../harness/intake/configure";
import { findLost, lastLogLines } from "./evidence";
import { applyFault, drawFault, needsReload, outlastsMove, undoFaults, type Fault } from "./faults";
import { isRefused, judge, mustHeal, type Comparison, type Miss } from "./judge";
import { movesSince } from "./moves";
import type { Round } from "./plan";
import { Provocation } from "./provocation";
import { requiredServers, unitOf } from "../../../harness/intake/servers";
import { awaitResources, forgetFailures, hasPassed, inMaintenance, pollUntil } from "../../../harness/intake/stack";
import { surveyNode, targetsOf } from "./targets";
import { describeAttempts, Traffic } from "../../../harness/intake/traffic";

/** How long the check may take to pass on a healthy node. It first waits 10 s for services that have just started. */
const passMs = 40_000;
/** How long steady traffic meets the fault before `explain` is asked. */
const exposureMs = 6000;
/** With its default timing, the check acts within 14 s. It gets longer while it reports that it is failing. */
const watchMs = 20_000;
const longestWatchMs = 70_000;
const healMs = 120_000;

export interface RoundResult {
  /** The violations of the product, or why the soak could not hold the round. */
  readonly failures: readonly string[];
  readonly miss?: Miss;
  /** Whether the clients were refused in the comparison. */
  readonly wasRefused: boolean;
  readonly accepted: number;
  /** How many faults of the server the provoking clients have got. */
  readonly provoked: number;
  /** The nodes whose Postfix may still suffer from the round. */
  readonly disturbed: readonly string[];
}

export class RoundRunner {
  private readonly traffic: Traffic;
  private readonly provocation: Provocation;
  private readonly began = Date.now();
  private disturbed: readonly string[] = [];
  private wasRefused = false;

  constructor(
    private readonly lab: Lab,
    private readonly standby: Standby,
    private readonly round: Round,
    private readonly say: (line: string) => void,
  ) {
    this.traffic = new Traffic(lab, round.configuration.classes);
    this.provocation = new Provocation(lab, round);
  }

  /** @param restarted the nodes that the round before has disturbed */
  async run(restarted: readonly string[]): Promise<RoundResult> {
    const { lab, traffic } = this;
    let verdict: Pick<RoundResult, "failures" | "miss">;
    try {
      const failures = await this.prepare(restarted);
      verdict = failures.length > 0 ? { failures } : await this.disturb();
    } catch (error) {
      verdict = { failures: [`the soak could not hold the round: ${(error as Error).message}`] };
      this.disturbed = lab.nodes.map(({ name }) => name);
    }
    traffic.close();
    await this.provocation.stop();
    if (verdict.failures.length > 0) await this.printDetails();
    await undoFaults(lab);
    const accepted = traffic.attempts.filter(({ isAccepted }) => isAccepted).length;
    return {
      ...verdict,
      wasRefused: this.wasRefused,
      accepted,
      provoked: this.provocation.faults,
      disturbed: this.disturbed,
    };
  }

  /** Lets the check and the clients try the configuration without a fault. Returns what the check did wrong. */
  private async prepare(restarted: readonly string[]): Promise<string[]> {
    const { lab, standby, round, traffic } = this;
    const configured = await inMaintenance(lab, async () => {
      await configure(lab, round.configuration, restarted);
      await forgetFailures(lab);
      return Date.now();
    });
    await awaitResources(lab);
    const since = Date.now();
    if (round.hasTraffic) traffic.startSteady();
    const isPassed = await pollUntil(since + passMs, () => hasPassed(lab, standby));
    await this.provocation.prepare();
    const [first, published] = [await traffic.sendToAll(), await results(lab)];
    // Until all resources run, Pacemaker may still be recovering from the round before.
    const moves = (await movesSince(lab, configured)).filter(({ isBanned, at }) => isBanned || at > since);
    const refusals = first.filter(({ isAccepted }) => !isAccepted);
    if (refusals.length > 0 && (moves.length === 0 || isRefused(traffic.attempts)))
      throw new Error(`without a fault, ${describeAttempts(refusals).join("; ")}`);
    if (moves.length > 0) return ["the check moved the address from a node that takes mail, before the fault"];
    return isPassed ? [] : [`the check did not pass before the fault: ${JSON.stringify(published)}`];
  }

  private async disturb(): Promise<Pick<RoundResult, "failures" | "miss">> {
    const { lab, round, traffic } = this;
    const since = Date.now();
    const held = await inMaintenance(lab, async () => {
      const active = await addressNode(lab);
      const fault = await this.putFaultIn(active);
      const faultAt = Date.now();
      const comparison = await (round.hasTraffic ? this.compareInTraffic() : this.compareInSilence());
      const units = [hotUnits[lab.suite], ...requiredServers.map(unitOf)];
      const hasLostResource = (await activeUnits(lab, units))[active]?.length !== units.length;
      await this.provocation.start();
      return { active, faultAt, comparison, hasLostResource, outlastsMove: fault !== undefined && outlastsMove(fault) };
    });
    this.wasRefused = isRefused(held.comparison.attempts);
    const isHealed = mustHeal(round.place, held.comparison) ? await this.awaitHealing() : await this.watch();
    const moves = await movesSince(lab, since);
    for (const { from, isBanned } of moves) this.say(`  the address left ${from}${isBanned ? " after a ban" : ""}`);
    const attempts = [...traffic.attempts];
    const lost = await findLost(lab, attempts);
    for (const messageId of lost) this.say(`  lost: ${messageId}`);
    const { violations, miss } = judge({ ...round, ...held, moves, attempts, isHealed, lost });
    return { failures: violations, ...(miss && { miss }) };
  }

  private async putFaultIn(active: string): Promise<Fault | undefined> {
    const { lab, round } = this;
    const passive = otherNodes(lab, active);
    const nodes = { active: [active], passive, all: [active, ...passive] }[round.place];
    const fault = drawFault(round, targetsOf(await surveyNode(lab, nodes[0]!)));
    this.say(`  fault: ${fault ? `${fault.action} ${fault.target.name} on ${nodes.join(" and ")}` : "none"}`);
    // The reload ends the daemons that have served the first messages, as a quiet hour would.
    if (!round.hasTraffic && !(needsReload(fault) && nodes.includes(active))) await this.endDaemons(active);
    if (!fault) return undefined;
    this.disturbed = nodes;
    await applyFault(lab, fault, nodes);
    return fault;
  }

  /** Waits for the new qmgr, so that the fault does not hit daemons that are about to end. */
  private async endDaemons(node: string): Promise<void> {
    const hasEnded = `while pgrep -x "smtpd|cleanup|qmgr" | grep -qxF "$old"; do sleep 0.1; done`;
    await sh(
      this.lab,
      node,
      `export old="$(pgrep -x 'smtpd|cleanup|qmgr')"; ${reload(this.lab)}; timeout 3 sh -c '${hasEnded}' || :`,
    );
  }

  private async explain(): Promise<number> {
    const { code, stdout, stderr } = await ours(this.lab, ["explain", "--check"]);
    this.say(`  explain: ${code} ${(stdout || stderr).trim()}`);
    return code;
  }

  private async compareInSilence(): Promise<Comparison> {
    const code = await this.explain();
    const attempts = await this.traffic.sendToAll();
    this.say(`  clients: ${describeAttempts(attempts).join("; ")}`);
    return { code, attempts };
  }

  /**
   * Compares `explain` with the attempts just before it. A fault can take effect late, or end by itself. If the
   * attempts during `explain` show such a change, there was no single truth, and the comparison is made once more.
   */
  private async compareInTraffic(mayRepeat = true): Promise<Comparison> {
    const { traffic } = this;
    const from = Date.now() + 1000;
    await sleep(exposureMs);
    const asked = Date.now();
    const code = await this.explain();
    const answered = Date.now();
    const attempts = await traffic.between(from, asked);
    this.say(`  clients: ${describeAttempts(attempts).join("; ")}`);
    if (!mayRepeat || isRefused(attempts) === (code === 2)) return { code, attempts };
    const until = Math.max(answered, asked + 4000);
    await sleep(Math.max(0, until - Date.now()));
    const hasChanged = isRefused(await traffic.between(asked, until)) !== isRefused(attempts);
    return hasChanged ? this.compareInTraffic(false) : { code, attempts };
  }

  /** Gives the check the time to act. Returns whether a message was accepted meanwhile. */
  private async watch(): Promise<boolean> {
    const released = Date.now();
    await sleep(watchMs);
    const hasDecided = async (): Promise<boolean> => !Object.values(await results(this.lab)).includes("failing");
    await pollUntil(released + longestWatchMs, hasDecided);
    // A ban takes effect in the next transition.
    await pollUntil(Date.now() + watchMs, () => isControllerIdle(this.lab));
    return this.isAcceptedSince(released);
  }

  /** In a round without traffic, the check first gets the time to act without it. */
  private async awaitHealing(): Promise<boolean> {
    const released = Date.now();
    if (!this.round.hasTraffic)
      await pollUntil(released + watchMs, async () => (await movesSince(this.lab, released)).length > 0);
    this.traffic.startSteady();
    const isHealed = await pollUntil(released + healMs, () => Promise.resolve(this.isAcceptedSince(released)));
    if (isHealed) this.say(`  mail is accepted ${Math.round((Date.now() - released) / 1000)} s after the release`);
    return isHealed;
  }

  private isAcceptedSince(moment: number): boolean {
    return !isRefused(this.traffic.attempts.filter(({ began }) => began >= moment));
  }

  private async printDetails(): Promise<void> {
    const { main, services, files, isChrooted, nameServer } = this.round.configuration;
    const lines = [
      ...Object.entries(main).map(([name, value]) => `main.cf: ${name} = ${value}`),
      ...[...services, ...(isChrooted ? [] : ["no chroot"])].map((line) => `master.cf: ${line}`),
      ...Object.entries(files).map(([path, content]) => `${path}: ${content.join("; ")}`),
      ...(nameServer ? [`name server: ${nameServer}`] : []),
      ...describeAttempts(this.traffic.attempts).map((line) => `in the whole round: ${line}`),
      ...(await lastLogLines(this.lab, this.began)),
    ];
    for (const line of lines) console.log(`${" ".repeat(14)}${line.slice(0, 260)}`);
  }
}
