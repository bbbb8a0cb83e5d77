/** Sends mail through examples/mail-gateway during failovers, and checks that it is kept, filtered and signed. */
import type { Lab } from "../../lab";
import { exampleProject } from "../../harness/examples/life";
import { login, mailGatewaySettings } from "../../harness/examples/mailGatewaySettings";
import { eventually, succeeded } from "../../harness/cluster";
import type { Standby } from "../../harness/postfix/standby";
import { Cleanup } from "../chaos/run";
import { emptyMailboxes, takeCensus } from "../../harness/mail/census";
import { causeFault, faults, type Fault } from "./faults";
import { judge, type SentMessage, type Verdict } from "../../harness/mail/ledger";
import { startSender } from "../../harness/mail/sender";

export interface MailOptions {
  readonly standby: Standby;
  /** At least this many are sent through each fault. */
  readonly messages: number;
}

export interface MailRun {
  readonly standby: Standby;
  readonly fault: Fault;
  readonly verdict: Verdict;
}

/** The cluster resource to disable in order to stop Postfix on every node. */
export const postfixResources = { cold: "smtp-stack", hot: "smtp_service-clone" };

/** Deploys the example once, submits mail through each fault, stops Postfix everywhere and checks each message. */
export async function mailThroughFailovers(
  lab: Lab,
  { standby, messages }: MailOptions,
  say: (line: string) => void,
): Promise<MailRun[]> {
  const cleanup = new Cleanup();
  try {
    // With the default action, Postfix refuses mail while the milter is down. That would hide a wrong order of starts.
    const settings = mailGatewaySettings(lab, { standby, milterDefaultAction: "accept" });
    const project = await exampleProject(cleanup.context, lab, settings);
    await emptyMailboxes(lab);
    succeeded(await project.up([], { timeoutSeconds: 600 }));
    say(`${lab.suite}, ${standby}: the gateway is up`);
    const batches: { fault: Fault; sent: SentMessage[] }[] = [];
    for (const fault of faults) {
      const sent = await sendThrough(lab, fault, messages);
      batches.push({ fault, sent });
      say(`${lab.suite}, ${standby}, ${fault}: ${sent.length} messages were sent`);
    }
    const places = await takeCensus(lab, postfixResources[standby]);
    return batches.map(({ fault, sent }) => ({
      standby,
      fault,
      verdict: judge(sent, places, { filtered: true, signed: fault !== "kill-milter" }),
    }));
  } finally {
    await cleanup.run();
  }
}

/** Sends without a break. At least a tenth of the messages is accepted before the fault, and a tenth after its end. */
async function sendThrough(lab: Lab, fault: Fault, messages: number): Promise<SentMessage[]> {
  const sender = startSender(lab, `${fault}-${Date.now().toString(36)}`, login);
  const accepted = (count: number): Promise<true> =>
    eventually(`${count} messages to be accepted`, () => sender.accepted() >= count || undefined, 60 + count);
  const tenth = Math.ceil(messages / 10);
  try {
    await accepted(tenth);
    await causeFault(lab, fault);
    await accepted(Math.max(messages, sender.accepted() + tenth));
  } catch (error) {
    await sender.finish();
    throw error;
  }
  return sender.finish();
}

/** Formats a run as a table row. */
export function row(suite: string, { standby, fault, verdict }: MailRun): string[] {
  const sum = (counts: Readonly<Record<string, number>>): number =>
    Object.values(counts).reduce((all, one) => all + one, 0);
  const { sent, accepted, again, unanswered, twice, unfiltered, unsigned, wrong } = verdict;
  return [
    suite,
    standby,
    fault,
    sent,
    accepted,
    again,
    unanswered,
    sum(verdict.delivered),
    sum(verdict.queued),
    twice,
    unfiltered,
    unsigned,
    wrong.length,
  ].map(String);
}

export const columns = [
  "Debian",
  "standby",
  "fault",
  "sent",
  "accepted",
  "sent again",
  "reset before the answer",
  "delivered",
  "in a queue",
  "twice",
  "unfiltered",
  "unsigned",
  "wrong",
];
