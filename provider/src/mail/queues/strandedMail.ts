/**
 * Detects stranded mail: messages that are queued on a node where Postfix does not run, or would not run after a
 * change.
 */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { Connection } from "../../common/connection";
import { quoteArgv } from "../../common/quote";
import { PacemakerError } from "../../common/errors";
import { formatPostfixCommand, postfixInstanceOfUnit, instanceOption } from "../model/instance";
import { describeQueue, countQueuedMessages, toQueueCounts, type Queue, type QueueStatus } from "./model/queues";
import { readQueues, type Queues } from "./queues";

/** The `strandedMail` input. A change that would strand queued mail is refused unless it is "leave". */
export type StrandedMail = "leave";

/**
 * Warns about each node that has queued mail while its Postfix is stopped. Each node and instance is reported only
 * once.
 */
export function warnOfStrandedMail(session: NodeClient, resource: string, { instance, found }: Queues): void {
  for (const [node, queue] of found) {
    if (queue.runs || countQueuedMessages(queue) === 0) continue;
    if (!session.reporter.isFirst("stranded mail", node, instance)) continue;
    session.reporter.warn(
      resource,
      `mail is queued on ${node}, where Postfix is not running: ${describeQueue(queue)}. It stays there until Postfix runs there ` +
        `again. Run "${formatDrainCommand(node, instance)}" to deliver it.`,
    );
  }
}

/**
 * Reads the queues after a resource has stopped running Postfix, and warns about each node where mail is left
 * undelivered.
 */
export async function warnOfMailLeftBehind(session: NodeClient, resource: string, unit: string): Promise<void> {
  const instance = postfixInstanceOfUnit(unit);
  if (instance === undefined) return;
  const { found } = await readQueues(session, instance);
  for (const [node, queue] of found)
    if (!queue.runs && countQueuedMessages(queue) > 0)
      session.reporter.warn(
        resource,
        `leaves mail queued on ${node}, where Postfix is not running: ${describeQueue(queue)}. ` +
          `Run "${formatDrainCommand(node, instance)}" to deliver it. If the stack no longer has a connection, as after a destroy, ` +
          `run "${formatDrainCommand(node, instance)} ${formatHostOptions(session.connection)}", which uses your ssh agent and known_hosts.`,
      );
}

/** Returns the options with which our CLI reaches the nodes without a stack. */
export function formatHostOptions({ hosts, port = 22, user = "root" }: Connection): string {
  return quoteArgv([
    ...hosts.flatMap((host) => ["--host", host]),
    ...(port === 22 ? [] : ["--port", String(port)]),
    ...(user === "root" ? [] : ["--user", user]),
  ]);
}

/**
 * Refuses a change that would stop Postfix from running on a node that has queued mail.
 *
 * @param unit the systemd unit that will no longer run. Units other than Postfix are not checked.
 * @param isAffected selects the nodes on which the unit will no longer run. Defaults to all nodes.
 * @param outcome the last sentences of the error, which say what has been changed so far
 * @throws PacemakerError (conflict) with the nodes, their queues and the remedy, or (rights) if the login user may not
 *   read a queue.
 */
export async function assertNoMailStranded(
  session: NodeClient,
  resource: string,
  unit: string,
  strandedMail: StrandedMail | undefined,
  isAffected: (node: string, queue?: QueueStatus) => boolean = () => true,
  outcome = "Nothing was changed.",
): Promise<void> {
  const instance = postfixInstanceOfUnit(unit);
  if (instance === undefined || strandedMail === "leave") return;
  const { found, unknown } = await readQueues(session, instance);
  const forbidden = unknown.find(({ error }) => error.kind === "rights");
  if (forbidden)
    throw new PacemakerError(
      "rights",
      `${resource}: could not check whether mail would be stranded: ${forbidden.error.message} ` +
        `Or set strandedMail to "leave" and run "pulumi up" first. ${outcome}`,
      forbidden.address,
    );
  const stranded = [...found].filter(([node, queue]) => isAffected(node, queue) && countQueuedMessages(queue) > 0);
  if (stranded.length > 0)
    throw new PacemakerError(
      "conflict",
      `${resource}: queued mail would be left with no Postfix to deliver it: ` +
        stranded.map(([node, queue]) => `${node} has ${describeQueue(queue)}`).join("; ") +
        `. ${formatDeliveryRemedy(instance, stranded)} Or, to leave it in the queue, set strandedMail to "leave" and run "pulumi up" first. ` +
        outcome,
    );
  const unread = unknown.filter(({ node }) => node === undefined || isAffected(node));
  if (unread.length > 0)
    session.reporter.warn(
      resource,
      `could not check whether mail is queued on ${unread.map(({ node, address }) => node ?? address).join(", ")}: ` +
        `${unread.map(({ error }) => error.message).join("; ")} Any queued mail stays there.`,
    );
}

/** Returns the CLI command that delivers the queued mail of a node. */
export const formatDrainCommand = (node: string, instance: string): string =>
  `npx pulumi-pacemaker queues --drain ${node}${instanceOption(instance)}`;

/** Returns the sentences that tell the user how to deliver the stranded mail before the change. */
export function formatDeliveryRemedy(instance: string, stranded: readonly (readonly [string, QueueStatus])[]): string {
  const formatCommand = (folder: string, command: string): string => formatPostfixCommand(instance, folder, command);
  const steps = stranded.map(([node, { runs, folder }]) =>
    runs
      ? `run "${formatCommand(folder, "postqueue -f")}" on ${node} and wait until "${formatCommand(folder, "postqueue -p")}" shows an empty queue`
      : `run "${formatDrainCommand(node, instance)}"`,
  );
  const releases = stranded
    .filter(([, { hold }]) => hold > 0)
    .map(([node, { runs, folder }]) =>
      runs
        ? `"${formatCommand(folder, "postsuper -H ALL")}" on ${node}`
        : `"${formatDrainCommand(node, instance)} --release-hold"`,
    );
  return (
    `To deliver it first, ${steps.join("; ")}.` +
    (releases.length > 0 ? ` Mail on hold is not delivered until you run ${releases.join(" and ")}.` : "")
  );
}

/** Converts the queues to a resource output, sorted by node. Nodes whose queue could not be read are left out. */
export function queuesOutput({ found }: Queues): Record<string, Queue> {
  return Object.fromEntries(
    [...found].sort(([left], [right]) => (left < right ? -1 : 1)).map(([node, queue]) => [node, toQueueCounts(queue)]),
  );
}
