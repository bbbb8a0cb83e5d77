/** What a full queue and a hung policy server cost a client that sends whole messages, beside a hung Postfix. */
import { randomUUID } from "node:crypto";
import { labReset, type Lab } from "../lab";
import type { Standby } from "../harness/postfix/standby";
import { isAccepted, sendMessage } from "../harness/intake/client";
import { fullQueue, hungPostfix, hungServer, type Condition } from "../harness/intake/conditions";
import { installPostgrey, mountSmallQueue, unmountSmallQueue } from "../harness/intake/nodes";
import { greylisting, makeSticky, restore } from "../harness/intake/stack";
import { onEveryNode } from "../harness/cluster";
import { addressNode, sh } from "../harness/postfix/stack";
import { LabStack } from "./failover";
import { intakeFaults, intakeFigure, intakeStandbys, type IntakeFault } from "./intakeFigures";
import { runInterleaved, type Figures } from "./measure";
import { BenchProject } from "./project";

export interface IntakeRun {
  readonly lab: Lab;
  readonly rounds: number;
  readonly figures: Figures;
  readonly cleanUp: (() => void)[];
  readonly say: (line: string) => void;
}

const conditions: Readonly<Record<IntakeFault, Condition>> = {
  "hung Postfix": hungPostfix,
  "full queue": fullQueue,
  "hung policy server": hungServer("postgrey"),
};

/** Each fault comes right after a monitor, so that all wait equally long for the next one. */
export const awaitEndOfCheck = `timeout 60 bash -c '
  # Each monitor writes the first of these files, and in releases 0.4.0 to 0.7.0 the second. 0.3.0 has a process for each.
  for saved in /run/resource-agents/{smtp_agents/smtp_check.settings,smtp_check.memory} ""; do [ -e "$saved" ] && break; done
  if [ -n "$saved" ]; then : >/run/awaited; until [ $saved -nt /run/awaited ]; do sleep 0.02; done
  else until pidwait -f "[s]mtp_check monitor"; do sleep 0.05; done; fi'`;

/** Returns what could not be measured, and why. */
export async function measureIntake({ lab, rounds, figures, cleanUp, say }: IntakeRun): Promise<string[]> {
  await labReset(lab);
  await prepareForIntake(lab);
  const stack = new LabStack(lab, await BenchProject.make(lab, "", cleanUp));
  const failures: string[] = [];
  for (const standby of intakeStandbys) {
    const benchmarks = intakeFaults.map((fault) => ({
      name: `${standby}, ${fault}`,
      run: async () => ({ [intakeFigure(standby, fault)]: await measureOutage(lab, stack, standby, fault) }),
    }));
    failures.push(...(await runInterleaved(benchmarks, rounds, figures, say)));
  }
  await stack.destroy();
  await unmountSmallQueue(lab);
  return failures;
}

/** Gives the nodes the policy server, and a queue that can be filled. */
export async function prepareForIntake(lab: Lab): Promise<void> {
  await installPostgrey(lab);
  // The delay of greylisting would count as outage.
  await onEveryNode(lab, "echo client.lab.example >/etc/postgrey/whitelist_clients.local");
  await mountSmallQueue(lab);
}

/** Returns the seconds from a fault until a message is accepted. It deploys the stack first if that is necessary. */
export function measureOutage(lab: Lab, stack: LabStack, standby: Standby, fault: IntakeFault): Promise<number> {
  const inputs = {
    standby,
    healthCheck: { acceptsMail: true },
    requires: ["postgrey"],
    postfix: { main: { ...greylisting, smtpd_tls_security_level: "may" } },
    strandedMail: "leave",
  };
  return stack.with(inputs, () => outageSeconds(lab, standby, conditions[fault]));
}

async function outageSeconds(lab: Lab, standby: Standby, { name, apply, undo }: Condition): Promise<number> {
  await makeSticky(lab);
  await restore(lab, standby);
  // The attempts during an earlier fault may have made Postfix delay each message by a second, until qmgr is woken.
  // qmgr may close the connection once it has the request, before postkick has written the final zero.
  await onEveryNode(lab, "trap '' PIPE; ! pgrep -x master || postkick public qmgr I");
  const node = await addressNode(lab);
  await sh(lab, node, `${awaitEndOfCheck}; ${apply}`);
  const began = performance.now();
  try {
    const message = await sendMessage(lab, randomUUID(), { seconds: 180, replySeconds: 1, pauseMs: 100 });
    if (!isAccepted(message)) throw new Error(`no message was accepted within 180 s of the ${name}`);
    if (message.attempts.length === 1) throw new Error(`the ${name} has refused no message`);
    return (performance.now() - began) / 1000;
  } finally {
    await sh(lab, node, undo);
  }
}
