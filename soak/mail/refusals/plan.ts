/** Draws the rounds of refusals. A round depends only on the seed and on its number. */
import { standbys, type Standby } from "../../../harness/postfix/standby";
import { fromDeck, Random } from "../../../harness/random";
import type { RelayRule } from "../../../harness/mail/selectiveRelay";

type Reply = Pick<RelayRule, "command" | "reply">;

/** What next hops answer to a machine or a login that they do not admit. */
export const refusals = {
  node: [
    { command: "CONNECT", reply: "554 5.7.1 Your address is not on our list" },
    { command: "MAIL", reply: "550 5.7.606 Access denied, banned sending IP" },
    { command: "RCPT", reply: "554 5.7.1 Relay access denied" },
    { command: "RCPT", reply: "550 relay not permitted" },
    { command: "RCPT", reply: "450 4.7.25 Client host rejected: cannot find your hostname" },
    { command: "END", reply: "550 5.7.25 The sending address has no PTR record" },
  ],
  login: [
    { command: "AUTH", reply: "535 5.7.8 Authentication credentials invalid" },
    { command: "MAIL", reply: "530 5.7.0 Authentication required" },
    { command: "RCPT", reply: "553 5.7.1 Sender address rejected: not owned by user relay" },
  ],
} satisfies Record<string, Reply[]>;

const recipientReplies = ["550 5.1.1 User unknown", "552 5.2.2 Mailbox full", "550 5.2.1 The account is disabled"];

/** The nodes are named by what they are when the step begins. */
export type Target = "the active node" | "the passive node" | "both nodes";

export type Step =
  | ({ readonly kind: "refusal"; readonly of: keyof typeof refusals; readonly target: Target } & Reply)
  | { readonly kind: "blip"; readonly target: Target; readonly milliseconds: number }
  | { readonly kind: "wait"; readonly seconds: number }
  | { readonly kind: "move" | "power cut" };

export interface Round {
  readonly number: number;
  readonly standby: Standby;
  /** A refusal lasts until all steps are done. */
  readonly steps: readonly Step[];
  /** What every hop answers for the refused recipient. Without it, no message has that recipient. */
  readonly recipientReply?: string;
}

/** A change of the standby takes an update, so each kind stays for some rounds. */
const roundsPerStandby = 10;
const targets: readonly Target[] = ["the active node", "the passive node", "both nodes"];

/** Within this time, the health check finds out that a next hop refuses the active node. */
const longRefusalSeconds = 45;

function drawRefusal(seed: number, index: number): Step[] {
  const drawn = fromDeck(seed, "refused", ["node", "node", "long", "login", undefined] as const, index);
  if (!drawn) return [];
  const random = new Random(seed, "refusal", index);
  const of = drawn === "long" ? random.pick(["node", "login"] as const) : drawn;
  const refusal = { kind: "refusal", of, ...random.pick<Reply>(refusals[of]) } as const;
  if (drawn !== "long") return [{ ...refusal, target: random.pick(targets) }];
  return [
    { ...refusal, target: "the active node" },
    { kind: "wait", seconds: longRefusalSeconds },
  ];
}

export function drawRound(seed: number, number: number, allowed: readonly Standby[] = standbys): Round {
  const index = number - 1;
  const random = new Random(seed, "refusals", index);
  const refusal = drawRefusal(seed, index);
  const change = fromDeck(seed, "change", ["move", "move", "power cut", undefined, undefined] as const, index);
  // When both nodes lose the link, as in a restart of the switch, the address stays even through a long blip.
  const blip: Step = {
    kind: "blip",
    target: random.pick(["the active node", "both nodes"]),
    milliseconds: random.pick([150, 300, 1000, 3000]),
  };
  const hasBlip = random.chance(0.5) || !change || refusal.length === 0;
  const recipientReply = random.pick(recipientReplies);
  return {
    number,
    standby: fromDeck(seed, "standby", allowed, Math.floor(index / roundsPerStandby)),
    steps: [
      ...refusal,
      // After a power cut there is only one node, so it comes last.
      ...random
        .shuffle<Step>([...(hasBlip ? [blip] : []), ...(change === "move" ? [{ kind: change }] : [])])
        .concat(change === "power cut" ? [{ kind: change }] : []),
    ],
    ...(random.chance(0.6) && { recipientReply }),
  };
}

function describeStep(step: Step): string {
  if (step.kind === "refusal") return `"${step.reply}" at ${step.command} for ${step.target}`;
  if (step.kind === "wait") return `a wait of ${step.seconds} s`;
  return step.kind === "blip" ? `a blip of ${step.milliseconds} ms on ${step.target}` : `a ${step.kind}`;
}

export function describeRound({ standby, steps, recipientReply }: Round): string {
  return [standby, ...steps.map(describeStep), ...(recipientReply ? [`"${recipientReply}" for a recipient`] : [])].join(
    "; ",
  );
}
