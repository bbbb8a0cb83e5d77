/** `pulumi-pacemaker explain`: reports why a resource is not running, or why it runs on its node. */
import { probeSmtp, probeStandbys } from "../../mail/intake/intake";
import { readDeliveries } from "../../mail/intake/delivery";
import { checkExpectations } from "../../mail/diagnosis/expectations";
import { tryNextHops } from "../../mail/intake/nextHops";
import { diagnoseNextHops, withPublishedTrials } from "../../mail/diagnosis/nextHops";
import { readSpoolReplicas } from "../../mail/spool/replicas";
import { findUnmanagedServices, readServiceQueues } from "../../mail/service/unmanaged";
import { inspectCluster, type LiveInspection } from "../../inspect/diagnosis/inspectCluster";
import { diagnoseDeliveries } from "../../mail/diagnosis/delivery";
import { inspectMembership } from "../../inspect/diagnosis/membership";
import { diagnoseFailedConnection, diagnoseNetwork } from "../../mail/diagnosis/network";
import { connectFromHere, surveyNetwork } from "../../mail/intake/network";
import { diagnoseReplicas, hasSplitBrain } from "../../mail/diagnosis/replicas";
import { diagnoseSpools } from "../../mail/diagnosis/spool";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { explainResources, listExplainableIds, requestedPrimitives, type Explanation } from "./answer";
import { formatCheckResult, judge, type CheckSubject } from "./check";
import { beginComparison, type StackComparison } from "./comparison";
import { findWeaknesses } from "./redundancy";
import { formatExplanation } from "./text";
import { defineCommand, type Output } from "../command";
import { connectionOptions, stackQueriesOf, withConnection } from "../connection";
import type { StackQueries } from "../stackQueries";
import { readClusterResources } from "../stackState";
import { UsageError } from "../usage";
import { diagnoseOutdatedNodes, readFileRevisions } from "../../mail/diagnosis/outdatedNodes";
import { compareWithActiveNodes, diagnoseDifferingNodes } from "../../mail/diagnosis/differingNodes";
import type { DeclaredDifferences } from "../../mail/comparison/model/sync";
import { collectDeclaredDifferences } from "../perNode";
import { findRefusedUnits } from "../../mail/diagnosis/refusedUnits";
import { findServedTargets, servesWithoutQuorum } from "../../mail/diagnosis/gate";

export const explainCommand = defineCommand({
  usage: "[RESOURCE...] [--check] [--connect] [--json] [CONNECTION]",
  help: `explain tests on the nodes whether each Postfix stack takes mail, whether that mail
leaves, and the network of each floating address. It then shows why a resource is not
running: the cause, related observations, and the commands that fix it. For a running
resource, it shows why it is on its node.

  RESOURCE             the id of a resource, group, clone, fencing device or tag
                       (default: all resources)
  --check              print one line for a monitoring system, and exit with 0 (served,
                       with a standby), 1 (served, but the next failure is an outage,
                       a node lacks files or has another Postfix configuration, mail
                       does not leave, or a certificate expires), 2 (not served, or a
                       resource is missing) or 3 (could not ask)
  --connect            also connect to the addresses of each Postfix stack from this
                       machine, which shows a firewall or a wrong route
  --json               print the result as JSON
`,
  options: {
    ...connectionOptions,
    check: { type: "boolean" },
    connect: { type: "boolean" },
    json: { type: "boolean" },
  },
  takesWords: true,
  run: ({ values, output, words: ids, cli }) =>
    withConnection(cli, values, (connection) => {
      const options = {
        ids,
        connect: values.connect === true,
        json: values.json === true,
        stack: stackQueriesOf(cli, values),
      };
      return (values.check ? check : explain)(cli.deployment.session(connection), options, output);
    }),
});

interface ExplainOptions {
  readonly ids: readonly string[];
  readonly connect: boolean;
  readonly json: boolean;
  readonly stack: StackQueries | undefined;
}

/** Prints the explanation for the given resources, or for all. Returns exit code 1 if any of them is not running. */
async function explain(
  session: ClusterSession,
  { ids, connect, json, stack }: ExplainOptions,
  { out }: Output,
): Promise<number> {
  const inspection = await inspectCluster(session);
  const known = listExplainableIds(inspection);
  const unknown = ids.find((id) => !known.includes(id));
  if (unknown !== undefined)
    throw new UsageError(`the cluster has no resource "${unknown}"; it has ${known.join(", ") || "none"}`);
  const explanation = await collectExplanation(session, inspection, ids, { connect, stack });
  out(json ? `${JSON.stringify(explanation, undefined, 2)}\n` : formatExplanation(explanation, ids.length > 0));
  return explanation.answers.some(({ state }) => state !== "runs") ? 1 : 0;
}

/** Prints the line for a monitoring system, and returns its exit code. */
async function check(
  session: ClusterSession,
  { ids, connect, json, stack }: ExplainOptions,
  { out }: Output,
): Promise<number> {
  const finishComparison = stack && ids.length === 0 ? beginComparison(session, stack) : undefined;
  const inspection = await inspectCluster(session);
  const known = listExplainableIds(inspection);
  const present = ids.filter((id) => known.includes(id));
  const comparison = servesWithoutQuorum(inspection) ? undefined : finishComparison?.();
  const [compared, explanation] = await Promise.all([
    comparison,
    collectExplanation(session, inspection, present, { connect, stack }, comparison),
  ]);
  const subject: CheckSubject = {
    inspection,
    explanation,
    requested: requestedPrimitives(inspection, present),
    missing: compared?.missing ?? ids.filter((id) => !known.includes(id)),
    unread: [
      ...(compared?.unread ?? []),
      ...(connect && explanation.smtp.length === 0 ? ["--connect has found no Postfix stack to connect to"] : []),
    ],
  };
  const result = await judge(subject, (served) => findWeaknesses(session, inspection, explanation, served));
  out(
    json ? `${JSON.stringify({ check: result, ...explanation.toJSON() }, undefined, 2)}\n` : formatCheckResult(result),
  );
  return result.code;
}

async function collectExplanation(
  session: ClusterSession,
  inspection: LiveInspection,
  ids: readonly string[],
  { connect, stack }: Pick<ExplainOptions, "connect" | "stack">,
  comparison?: Promise<StackComparison>,
): Promise<Explanation> {
  const requested = requestedPrimitives(inspection, ids);
  const targets = findServedTargets(inspection).filter(
    ({ service, addressId }) => requested.has(service) || requested.has(addressId),
  );
  const readDeclared = async (): Promise<DeclaredDifferences> =>
    (await comparison)?.declared ??
    collectDeclaredDifferences(stack ? (await readClusterResources(stack, session)).found : []);
  const probing = probeSmtp(session, inspection, targets);
  const counting = readServiceQueues(session, inspection, (id) => requested.has(id));
  const [
    smtp,
    unconnected,
    standbys,
    queues,
    unmanaged,
    deliveries,
    hops,
    expectations,
    replication,
    membership,
    network,
    revisions,
    refusedUnits,
    differing,
    compared,
  ] = await Promise.all([
    probing,
    probing.then((probes) => connectFromHere(session, connect ? probes : [])),
    probeStandbys(session, inspection, targets),
    counting,
    counting.then((found) => findUnmanagedServices(session, inspection, found)),
    counting.then((found) => readDeliveries(session, found)),
    tryNextHops(session, inspection, ({ service }) => requested.has(service.id)),
    checkExpectations(session, inspection, requested),
    counting.then((found) => readSpoolReplicas(session, inspection, found)),
    inspectMembership(session, inspection.view),
    surveyNetwork(session, inspection, (id) => requested.has(id)),
    readFileRevisions(session, inspection),
    findRefusedUnits(session, inspection, requested),
    compareWithActiveNodes(session, inspection, requested, readDeclared),
    comparison,
  ]);
  // A refresh records a split brain as drift of both nodes, but no update can end it.
  const diverged = [...replication.values()].filter(hasSplitBrain).map(({ name }) => name);
  const missingFiles = compared?.missingFiles?.filter(([, resource]) => !diverged.includes(resource));
  const outdated = diagnoseOutdatedNodes(inspection.cib, requested, revisions, missingFiles);
  const outdatedNodes = outdated.map(({ subject }) => subject);
  const deliveryFindings = [
    ...diagnoseDeliveries(inspection, queues, deliveries),
    ...hops.flatMap((trials) =>
      diagnoseNextHops(withPublishedTrials(inspection.cib, inspection.evidence.placement, trials)),
    ),
  ];
  const spoolFindings = diagnoseSpools(inspection.cib, queues);
  const nodeRemarks = [
    ...membership,
    ...diagnoseNetwork(inspection, network),
    ...unconnected.map(diagnoseFailedConnection),
    ...deliveryFindings,
    ...expectations,
    ...refusedUnits,
    ...outdated,
    ...differing.flatMap((one) => diagnoseDifferingNodes(session, one, outdatedNodes)),
    ...diagnoseReplicas(replication),
    ...spoolFindings,
  ];
  const delivery = { queues, findings: [...deliveryFindings, ...spoolFindings] };
  const explanation = explainResources(inspection, ids, smtp, unmanaged, nodeRemarks, standbys, delivery);
  if (ids.length > 0 && explanation.answers.length === 0)
    throw new UsageError(`${ids.join(", ")} does not contain any resources: there is nothing to explain`);
  return explanation;
}
