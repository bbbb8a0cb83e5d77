/** Runs one round: a change under numbered mail. */
import { errorMessage } from "../../../provider/src/common/errors";
import { eventually, onEveryNode, type Project } from "../../../harness/cluster";
import { pollUntil } from "../../../harness/intake/stack";
import { addressNode, otherNodes } from "../../../harness/postfix/stack";
import type { Lab } from "../../../lab";
import { queueMail, startClients, type Attempt, type Clients } from "./clients";
import { startHops, type Hops } from "./hops";
import { judge, notArrived, type Verdict } from "./judge";
import { pairs } from "./pairs";
import type { Round } from "./plan";
import { brokenMilter } from "./program";
import { changeBy } from "./ways";

/** How long mail may be delayed. */
const deliverySeconds = 120;

const allHops = [brokenMilter, ...pairs.flatMap(({ sides }) => sides.map(({ hop }) => hop))];

async function mailFlows(clients: Clients, hops: Hops): Promise<void> {
  const from = clients.attempts().length;
  const look = (): true | undefined => {
    const accepted = clients
      .attempts()
      .slice(from)
      .filter(({ isAccepted }) => isAccepted);
    return accepted.length - notArrived(accepted, hops.arrivals()).length >= 10 || undefined;
  };
  await eventually("ten new messages to reach a next hop", look, deliverySeconds);
}

/** Postfix makes a queue file executable once it is complete. A power cut can leave one that was never accepted. */
export async function hasQueuedMail(lab: Lab): Promise<boolean> {
  const files = await onEveryNode(
    lab,
    "cd /var/spool/postfix; find maildrop incoming active deferred hold -type f -perm -u+x || :",
  );
  return Object.values(files).join("") !== "";
}

/** Waits until the queues are empty, so that a bounce notice has arrived too. */
async function awaitDelivery(lab: Lab): Promise<void> {
  await pollUntil(Date.now() + deliverySeconds * 1000, async () => {
    // A new qmgr postpones a message that an old smtp still has. Without new mail, it looks again only after 300 s.
    await onEveryNode(lab, "postqueue -f 2>/dev/null || :");
    // A message that moves between two queues can escape one look.
    return !(await hasQueuedMail(lab)) && !(await hasQueuedMail(lab));
  });
}

/** Returns the first lines in which each node's Postfix has refused, bounced or complained since then. */
async function complaintsSince(lab: Lab, began: number): Promise<string[]> {
  const script = `journalctl -q -o short-precise --since=@${Math.floor(began / 1000)} SYSLOG_FACILITY=2 |
    grep -E 'status=bounced|reject:|fatal:|reload --' | head -n 6`;
  return Object.values(await onEveryNode(lab, script)).flatMap((text) => text.split("\n").filter(Boolean));
}

export async function runRound(project: Project, round: Round, say: (line: string) => void): Promise<Verdict> {
  const { lab } = project;
  const began = Date.now();
  const active = await addressNode(lab);
  const nodes = { active, passive: otherNodes(lab, active)[0]! };
  const envelopes = round.changed.map(({ envelope }) => envelope);
  const hops = await startHops(lab, allHops);
  const clients = startClients(lab, envelopes);
  try {
    const queuedOn = round.hasQueuedMail ? Object.values(nodes) : [];
    const queued: Attempt[] = (await Promise.all(queuedOn.map((node) => queueMail(lab, node, envelopes)))).flat();
    const scene = { project, round, nodes, say, mailFlows: () => mailFlows(clients, hops) };
    const problems: string[] = [];
    try {
      await scene.mailFlows();
      const changeBegan = Date.now();
      await changeBy[round.way](scene);
      say(`  the change took ${Math.ceil((Date.now() - changeBegan) / 1000)} s`);
      await scene.mailFlows();
    } catch (error) {
      problems.push(errorMessage(error));
    }
    await clients.stop();
    hops.takeQueued();
    await awaitDelivery(lab);
    const verdict = judge(round.changed, [...queued, ...clients.attempts()], hops.arrivals());
    const wrong = [...problems, ...verdict.wrong];
    if (wrong.length === 0) return verdict;
    const refusals = new Set(hops.refusals().map(({ hop, refusal }) => `the hop of ${hop} answered ${refusal}`));
    await onEveryNode(lab, "postsuper -d ALL");
    return { ...verdict, wrong: [...wrong, ...refusals, ...(await complaintsSince(lab, began))] };
  } finally {
    await clients.stop();
    await hops.stop();
  }
}
