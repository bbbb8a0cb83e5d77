/** Mail that no Postfix delivers, or would deliver after a change. */
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../model/cib";
import { shortUnitName } from "../../model/unit";
import {
  formatPostfixCommand,
  postfixInstanceOfUnit,
  instanceOption,
} from "../instance";
import {
  describeQueue,
  countQueuedMessages,
  toQueueCounts,
  type Queue,
  type QueueStatus,
} from "../queues";
import { readQueues, type Queues } from "./queues";
import type { ClusterSession } from "../../session/clusterSession";

/** What becomes of mail that a change would leave in a queue without a Postfix: refused unless told to leave it. */
export type StrandedMail = "leave";

/** Names the nodes where mail lies and Postfix does not run, each once as long as this process lives. */
export function warnOfStranded(
  session: ClusterSession,
  resource: string,
  { instance, found }: Queues,
): void {
  for (const [node, look] of found) {
    if (look.runs || countQueuedMessages(look) === 0) continue;
    if (!session.reporter.isFirst("stranded mail", node, instance)) continue;
    session.reporter.warn(
      resource,
      `mail lies on ${node}, where Postfix does not run: ${describeQueue(look)}. It stays there until Postfix runs there ` +
        `again; "${drainOf(node, instance)}" delivers it.`,
    );
  }
}

/** Names the nodes whose queue is left without a Postfix. */
export async function warnOfLeft(
  session: ClusterSession,
  resource: string,
  unit: string,
): Promise<void> {
  const instance = postfixInstanceOfUnit(unit);
  if (instance === undefined) return;
  const { found } = await readQueues(session, instance);
  for (const [node, look] of found)
    if (!look.runs && countQueuedMessages(look) > 0)
      session.reporter.warn(
        resource,
        `leaves mail on ${node}, which no Postfix delivers now: ${describeQueue(look)}. ` +
          `"${drainOf(node, instance)}" delivers it.`,
      );
}

/**
 * Refuses a change after which Postfix would not run where mail lies.
 *
 * @param unit the unit that is to run no more; one that is not Postfix's has no mail
 * @param nodes where it will not run any more; all, unless told
 * @throws PacemakerError (conflict) that names the nodes, what lies there and what to do; (rights) where it may not look.
 */
export async function refuseToStrand(
  session: ClusterSession,
  resource: string,
  unit: string,
  strandedMail: StrandedMail | undefined,
  nodes: (node: string) => boolean = () => true,
): Promise<void> {
  const instance = postfixInstanceOfUnit(unit);
  if (instance === undefined || strandedMail === "leave") return;
  const { found, unknown } = await readQueues(session, instance);
  const forbidden = unknown.find(({ error }) => error.kind === "rights");
  if (forbidden)
    throw new PacemakerError(
      "rights",
      `${resource}: whether mail would be stranded could not be checked: ${forbidden.error.message} ` +
        `Or set strandedMail to "leave" and run "pulumi up" first. Nothing was changed.`,
      forbidden.address,
    );
  const stranded = [...found].filter(
    ([node, look]) => nodes(node) && countQueuedMessages(look) > 0,
  );
  if (stranded.length > 0)
    throw new PacemakerError(
      "conflict",
      `${resource}: mail would lie where no Postfix delivers it: ` +
        stranded
          .map(([node, look]) => `on ${node} ${describeQueue(look)}`)
          .join("; ") +
        `. ${wayOut(instance, stranded)} Or, to leave it in the queue, set strandedMail to "leave" and run "pulumi up" first. ` +
        `Nothing was changed.`,
    );
  const unread = unknown.filter(
    ({ node }) => node === undefined || nodes(node),
  );
  if (unread.length > 0)
    session.reporter.warn(
      resource,
      `whether mail lies on ${unread.map(({ node, address }) => node ?? address).join(", ")} could not be checked: ` +
        `${unread.map(({ error }) => error.message).join("; ")} It stays in the queue there.`,
    );
}

/** The command that delivers what lies on a node. */
const drainOf = (node: string, instance: string): string =>
  `npx pulumi-pacemaker queues --drain ${node}${instanceOption(instance)}`;

function wayOut(
  instance: string,
  stranded: readonly (readonly [string, QueueStatus])[],
): string {
  const typed = (folder: string, command: string): string =>
    formatPostfixCommand(instance, folder, command);
  const words = stranded.map(([node, { runs, folder }]) =>
    runs
      ? `run "${typed(folder, "postqueue -f")}" on ${node} and wait until "${typed(folder, "postqueue -p")}" shows nothing there`
      : `run "${drainOf(node, instance)}"`,
  );
  const [, held] = stranded.find(([, { hold }]) => hold > 0) ?? [];
  return (
    `To deliver it first, ${words.join("; ")}.` +
    (held
      ? ` What is on hold waits until "${typed(held.folder, "postsuper -H ALL")}".`
      : "")
  );
}

/** The unit of a systemd resource in the configuration. */
export function unitIn(cib: Cib, id: string): string | undefined {
  const [, unit] =
    /^systemd:(.+)$/.exec(cib.primitives.get(id)?.agent ?? "") ?? [];
  return unit === undefined ? undefined : shortUnitName(unit);
}

/** The queues as an output: a node whose queue could not be read is not in it. */
export function queuesOutput({ found }: Queues): Record<string, Queue> {
  return Object.fromEntries(
    [...found]
      .sort(([one], [other]) => (one < other ? -1 : 1))
      .map(([node, look]) => [node, toQueueCounts(look)]),
  );
}
