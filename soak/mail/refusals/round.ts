/** Runs one round: refusals, blips and moves under numbered mail. The soak repairs only what it has broken. */
import { setTimeout as sleep } from "node:timers/promises";
import { eventually, onEveryNode, whereAre } from "../../../harness/cluster";
import { awaitIdle, pollUntil } from "../../../harness/intake/stack";
import { otherNodes, sh } from "../../../harness/postfix/stack";
import { startNode, stopNode, waitOnline, type Lab } from "../../../lab";
import { errorMessage } from "../../../provider/src/common/errors";
import { startClients, type Clients } from "../changes/clients";
import { hasQueuedMail } from "../changes/round";
import type { RelayRule } from "../../../harness/mail/selectiveRelay";
import { domains, ownAddressesOf, type Hops } from "./hops";
import { judge, refusedUser, type Verdict } from "./judge";
import { blip } from "./networkd";
import type { Round, Step, Target } from "./plan";

/** How long clients may go without service, and how long mail may stay queued after the repair. */
const limitSeconds = 120;
/** So many messages are accepted after each step. */
const messagesPerStep = 12;

interface Scene {
  readonly lab: Lab;
  readonly hops: Hops;
  /** The rules that last for the whole round. */
  readonly rules: readonly RelayRule[];
  /** What ends the faults, in this order. */
  readonly repairs: (() => Promise<unknown>)[];
}

async function served(clients: Clients): Promise<void> {
  const accepted = (): number => clients.attempts().filter(({ isAccepted }) => isAccepted).length;
  const goal = accepted() + messagesPerStep;
  await eventually(`${messagesPerStep} messages to be accepted`, () => accepted() >= goal || undefined, limitSeconds);
}

async function perform({ lab, hops, rules, repairs }: Scene, step: Step): Promise<void> {
  const active = await eventually("the address on one node", () => whereAre(lab, ["smtp_ip"]), limitSeconds);
  const passive = otherNodes(lab, active)[0]!;
  const nodes: Record<Target, string[]> = {
    "the active node": [active],
    "the passive node": [passive],
    "both nodes": [active, passive],
  };
  const awaitMove = (): Promise<true> =>
    eventually(
      `the address to leave ${active}`,
      async () => (await whereAre(lab, ["smtp_ip"], passive)) === passive || undefined,
      limitSeconds,
    );
  if (step.kind === "refusal") {
    repairs.unshift(() => hops.apply(rules));
    await hops.apply([{ ...step, sources: ownAddressesOf(lab, nodes[step.target]) }, ...rules]);
  } else if (step.kind === "blip") {
    await blip(lab, nodes[step.target], step.milliseconds);
  } else if (step.kind === "wait") {
    await sleep(step.seconds * 1000);
  } else if (step.kind === "move") {
    await sh(lab, passive, `crm_resource --ban --resource smtp_ip --node ${active}`);
    await awaitMove().finally(() => sh(lab, passive, "crm_resource --clear --resource smtp_ip"));
  } else {
    repairs.push(() => startNode(lab, active).then(() => waitOnline(lab, undefined, 180_000)));
    await stopNode(lab, active);
    await awaitMove();
  }
}

/** Returns what each node has queued, and the first lines in which its Postfix has returned mail for a valid recipient. */
async function evidenceSince(lab: Lab, began: number): Promise<string[]> {
  const script = `echo "$(uname -n) has queued $(find /var/spool/postfix/deferred /var/spool/postfix/active -type f | wc -l)"
    journalctl -q -o short-precise --since=@${Math.floor(began / 1000)} SYSLOG_FACILITY=2 |
    grep status=bounced | grep -v ${refusedUser}@ | head -n 3`;
  return Object.values(await onEveryNode(lab, script)).flatMap((text) => text.split("\n").filter(Boolean));
}

export async function runRound(lab: Lab, hops: Hops, round: Round): Promise<Verdict & { readonly refusals: number }> {
  const began = Date.now();
  const { recipientReply: reply } = round;
  const rules = reply ? [{ command: `RCPT TO:<${refusedUser}@`, reply }] : [];
  hops.forget();
  await hops.apply(rules);
  const recipients = ["someone", ...(reply ? [refusedUser] : [])].flatMap((user) =>
    domains.map((one) => `${user}@${one}`),
  );
  const envelopes = recipients.map((recipient) => ({ sender: "sender@origin.test", recipient }));
  const clients = startClients(lab, envelopes, { pauseSeconds: 0.4, patienceSeconds: 10 });
  const scene: Scene = { lab, hops, rules, repairs: [] };
  const problems: string[] = [];
  try {
    for (const step of round.steps) {
      await perform(scene, step);
      await served(clients);
    }
  } catch (error) {
    problems.push(errorMessage(error));
  } finally {
    await clients.stop();
    for (const repair of scene.repairs) await repair();
  }
  // A message that moves between two queues can escape one look.
  const isEmpty = async (): Promise<boolean> => !(await hasQueuedMail(lab)) && !(await hasQueuedMail(lab));
  if (!(await pollUntil(Date.now() + limitSeconds * 1000, isEmpty)))
    problems.push(`mail is still queued ${limitSeconds} s after the repair`);
  await awaitIdle(lab);
  const received = hops.received();
  const everyNode = lab.nodes.map(({ name }) => name);
  const verdict = judge(clients.attempts(), received, ownAddressesOf(lab, everyNode));
  const wrong = [...problems, ...verdict.wrong];
  if (wrong.length > 0) {
    wrong.push(...(await evidenceSince(lab, began)));
    await onEveryNode(lab, "postsuper -d ALL");
  }
  return { ...verdict, wrong, refusals: received.refusals.filter((one) => one !== reply).length };
}
