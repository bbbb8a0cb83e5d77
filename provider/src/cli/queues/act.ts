/** `queues --hold`, `--release`, `--retry` and `--delete`: change the selected messages. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { instanceOption } from "../../mail/model/instance";
import { queuesOfAction, type QueueAction, type QueuedMessage } from "../../mail/queues/model/queuedMessages";
import { handleMessages } from "../../mail/queues/queuedMessages";
import type { Output } from "../command";
import { confirm, hasTerminal } from "./confirm";
import { formatMessages, formatTotals } from "./list";
import { countMessages, reportUnknown, unknownToJson } from "./report";
import { findMessages, type Found, type NodeMessages, type SearchOptions } from "./search";

export interface ActionOptions extends SearchOptions {
  readonly action: QueueAction;
  /** Whether --yes was given. */
  readonly isConfirmed: boolean;
  /** The connection's options, for a command that is suggested. */
  readonly connectionWords: string;
}

/**
 * - `done`: the message was changed.
 * - `skipped`: the action does not apply in its queue.
 * - `gone`: it has left that queue since it was listed.
 * - `unknown`: the work on its node has failed.
 * - `unconfirmed`: the delete was not confirmed.
 */
type Outcome = "done" | "skipped" | "gone" | "unknown" | "unconfirmed";

interface NodeResult {
  readonly node: string;
  readonly messages: readonly (QueuedMessage & { readonly outcome: Outcome })[];
  readonly isStopped?: boolean;
  readonly error?: string | undefined;
}

/** Returns exit code 1 if a node could not be asked or has failed, or if a delete was not confirmed. */
export async function actOnMessages(session: NodeClient, options: ActionOptions, output: Output): Promise<number> {
  const { out, err } = output;
  const found = await findMessages(session, options, err);
  const mayAct = options.action !== "delete" || (await confirmDelete(found, options, output));
  const results = await Promise.all(
    found.nodes.map(async (one) => (mayAct ? actOnNode(session, one, options, err) : toUnconfirmed(one))),
  );
  const errors = results.flatMap(({ node, error }) =>
    error === undefined ? [] : [`--${options.action} has failed on ${node}: ${error}\nSee with --list what is left.`],
  );
  if (options.json) {
    const messages = results.flatMap(({ node, messages }) => messages.map((one) => ({ node, ...one })));
    const result = { action: options.action, messages, unknown: unknownToJson(found.unknown), errors };
    out(`${JSON.stringify(result, undefined, 2)}\n`);
  } else if (mayAct) {
    out(results.map((result) => formatResult(result, options)).join(""));
    out(formatTotals({ nodes: [], unknown: found.unknown }));
  }
  for (const error of errors) err(`${error}\n`);
  return Math.max(reportUnknown(found.unknown, err), Number(!mayAct || errors.length > 0));
}

/** Shows what would be deleted, and returns whether the user wants that. */
async function confirmDelete(
  found: Found,
  { json, isConfirmed }: ActionOptions,
  { out, err }: Output,
): Promise<boolean> {
  const count = found.nodes.reduce((sum, { messages }) => sum + messages.length, 0);
  if (count === 0) return true;
  const asks = !isConfirmed && hasTerminal();
  // The list goes where the question goes, because standard output may be redirected.
  if (asks || !json) (asks ? err : out)(`${formatMessages(found)}${formatTotals(found)}\n`);
  if (isConfirmed) return true;
  const question = `Delete ${countMessages(count)}, for all recipients? The senders are not notified.`;
  if (asks && (await confirm(question, err))) return true;
  err(`Nothing was deleted.${asks ? "" : " To delete without a terminal, add --yes."}\n`);
  return false;
}

function toUnconfirmed({ clusterNode: { node }, messages }: NodeMessages): NodeResult {
  return { node, messages: messages.map((one) => ({ ...one, outcome: "unconfirmed" })) };
}

async function actOnNode(
  session: NodeClient,
  { clusterNode, messages }: NodeMessages,
  { instance, action }: ActionOptions,
  err: Output["err"],
): Promise<NodeResult> {
  const { node } = clusterNode;
  const applies = ({ queue }: QueuedMessage): boolean => queuesOfAction[action].includes(queue);
  const chosen = messages.filter(applies);
  const tell = (count: number): void => err(`${node}: ${count} of ${countMessages(chosen.length)}\n`);
  const { done, runs, error } = await handleMessages(session, clusterNode, chosen, { instance, action, tell });
  const doneIds = new Set(done);
  const outcomeOf = (message: QueuedMessage): Outcome => {
    if (doneIds.has(message.queueId)) return "done";
    if (!applies(message)) return "skipped";
    return error === undefined ? "gone" : "unknown";
  };
  return { node, messages: messages.map((one) => ({ ...one, outcome: outcomeOf(one) })), isStopped: !runs, error };
}

const doneWords: Readonly<Record<QueueAction, string>> = {
  hold: "put on hold",
  release: "released",
  retry: "scheduled for delivery",
  delete: "deleted",
};

function formatResult(
  { node, messages, isStopped }: NodeResult,
  { action, instance, connectionWords }: ActionOptions,
): string {
  const having = (outcome: Outcome) => messages.filter((one) => one.outcome === outcome);
  const done = having("done").length;
  const skippedQueues = [...new Set(having("skipped").map(({ queue }) => queue))].sort();
  const others = [
    [having("skipped").length, `skipped (queue: ${skippedQueues.join(", ")})`],
    [having("gone").length, "had left the queue meanwhile"],
    [having("unknown").length, "with an unknown outcome"],
  ].flatMap(([count, words]) => (count === 0 ? [] : [`, ${count} ${words}`]));
  const line = `${node}: ${countMessages(done)} ${doneWords[action]}${others.join("")}\n`;
  if (done === 0 || action === "hold" || action === "delete") return line;
  if (isStopped)
    return `${line}Postfix is not running on ${node}. To deliver its mail now, run: npx pulumi-pacemaker queues --drain ${node}${instanceOption(instance)}${connectionWords}\n`;
  return action === "release" ? `${line}Postfix tries released mail when it is due. --retry tries it now.\n` : line;
}
