/** `pulumi-pacemaker explain`: reports why a resource is not running, or why it runs on its node. */
import { probeSmtp, findSmtpTargets } from "../../postfix/remote/greetings";
import { readSpoolReplicas } from "../../postfix/remote/replicas";
import { findUnmanagedPostfix, readServiceQueues } from "../../postfix/remote/unmanaged";
import { inspectCluster } from "../../diagnosis/inspectCluster";
import { diagnoseReplicas } from "../../diagnosis/replicas";
import { diagnoseSpools } from "../../diagnosis/spool";
import type { Connection } from "../../common/connection";
import { explainResources, listExplainableIds, requestedPrimitives } from "./answer";
import { formatExplanation } from "./text";
import { defineCommand, type Output, type Cli } from "../command";
import { connectionOptions, withConnection } from "../connection";
import { UsageError } from "../usage";

export const explainCommand = defineCommand({
  usage: "[RESOURCE...] [--json] [CONNECTION]",
  help: `explain shows why a resource is not running: the cause, related observations, and the
commands that fix it. For a running resource, it shows why it is on its node. It also
connects from a node to the address of each Postfix stack.

  RESOURCE             the id of a resource, group, clone, fencing device or tag
                       (default: all resources)
  --json               print the result as JSON
`,
  options: { ...connectionOptions, json: { type: "boolean" } },
  takesWords: true,
  run: ({ values, output, words: ids, cli }) =>
    withConnection(cli, values, (connection) => explain(cli, connection, { ids, json: values.json === true }, output)),
});

/** Prints the explanation for the given resources, or for all. Returns exit code 1 if any of them is not running. */
async function explain(
  cli: Cli,
  connection: Connection,
  { ids, json }: { readonly ids: readonly string[]; readonly json: boolean },
  { out }: Output,
): Promise<number> {
  const session = cli.deployment.session(connection);
  const inspection = await inspectCluster(session);
  const known = listExplainableIds(inspection);
  const unknown = ids.find((id) => !known.includes(id));
  if (unknown !== undefined)
    throw new UsageError(`the cluster has no resource "${unknown}"; it has ${known.join(", ") || "none"}`);
  const requested = requestedPrimitives(inspection, ids);
  const targets = findSmtpTargets(inspection).filter(
    ({ service, addressId }) => requested.has(service) || requested.has(addressId),
  );
  const [smtp, queues] = await Promise.all([
    probeSmtp(session, inspection, targets),
    readServiceQueues(session, inspection, (id) => requested.has(id)),
  ]);
  const unmanaged = await findUnmanagedPostfix(session, inspection, queues);
  const spoolRemarks = [
    ...diagnoseReplicas(await readSpoolReplicas(session, inspection, queues)),
    ...diagnoseSpools(inspection.cib, queues),
  ];
  const explanation = explainResources(inspection, ids, smtp, unmanaged, spoolRemarks);
  if (ids.length > 0 && explanation.answers.length === 0)
    throw new UsageError(`${ids.join(", ")} does not contain any resources: there is nothing to explain`);
  out(json ? `${JSON.stringify(explanation, undefined, 2)}\n` : formatExplanation(explanation, ids.length > 0));
  return explanation.answers.some(({ state }) => state !== "runs") ? 1 : 0;
}
