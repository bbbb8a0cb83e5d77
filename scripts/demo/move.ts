/** The demo's planned move under load. */
import { execOnNode, type Lab } from "../../lab";
import { waitUntil } from "../../lab/wait";
import { clientCount, describeLoad, underLoad, type LoadSummary } from "../../harness/delivery/load";
import { missingAfter, relayHost, type Relay } from "../../harness/mail/relay";
import { nodeOf, readStatus, showOnNode } from "./cluster";
import { say } from "./screen";
import { activeNode, addressId } from "./tour";

/** The relay hands this mail to its smarthost. */
const recipient = "somebody@example.net";

/**
 * Sends the active node into standby and back while clients send mail.
 *
 * @throws Error if a client has seen an error, or a message is not delivered.
 */
export async function plannedMove(lab: Lab, smarthost: Relay, signal: AbortSignal): Promise<LoadSummary> {
  const from = await activeNode(lab, signal);
  say(`${clientCount} clients send mail to ${lab.floatingAddress}. Each session lasts 2 s.\n`);
  const summary = await underLoad(lab, { recipient }, async (load) => {
    try {
      await showOnNode(lab, from, `pcs node standby ${from}`, signal);
      const look = async (): Promise<string | undefined> =>
        [undefined, from].includes(nodeOf(await readStatus(lab, signal), addressId)) ? "it does not yet" : undefined;
      await waitUntil(`the stack to run on another node than ${from}`, look, {
        timeoutMs: 120_000,
        intervalMs: 200,
        signal,
      });
      await load.served();
      await showOnNode(lab, from, "pcs status resources", signal);
    } finally {
      await showOnNode(lab, from, `pcs node unstandby ${from}`).catch(() =>
        say(`${from} is left in standby: npm run lab -- exec ${from} --name ${lab.name} -- pcs node unstandby ${from}`),
      );
    }
    await settled(lab, signal);
  });
  if ((await activeNode(lab, signal)) === from) say(`The stack went back to ${from}: no resource-stickiness is set.`);
  say(`${describeLoad(summary)}.`);
  if (summary.errors.length > 0) throw new Error(`a client saw ${summary.errors.join(" and ")}`);
  const missing = await missingAfter(smarthost, summary.accepted, 120_000);
  if (missing.length > 0) throw new Error(`${missing.length} messages have not reached the smarthost`);
  say(`All ${summary.accepted.length} messages have reached the smarthost at ${relayHost}.`);
  return summary;
}

/** Waits until the cluster has carried out all that it plans. */
async function settled(lab: Lab, signal: AbortSignal): Promise<void> {
  const argv = ["crm_resource", "--wait", "--timeout=100"];
  const result = await execOnNode(lab, lab.nodes[0]!.name, argv, { timeoutMs: 120_000, signal });
  if (result.code !== 0) throw new Error(`waited for the cluster to come to rest, in vain: ${result.stderr.trim()}`);
}
