/** Reads the machines of a Cluster for `pulumi refresh`. */
import { observe } from "../../pacemaker/cib/cibReader";
import { isDownError } from "../../pacemaker/nodes/reach";
import { declaredOptions } from "../../pacemaker/model/corosync/options";
import { joiningBans } from "../../pacemaker/model/nodeSetup";
import type { ClusterRecord } from "./plan/spec";
import {
  surveyAddresses,
  warnOfAddressFault,
  withDeviceDrift,
  findDrift,
  findUndeclaredOptions,
  formatDrift,
} from "./drift";
import { recordNodes } from "./record";
import { withFirewallDrift } from "./firewall";
import { withSafeguardDrift } from "./safeguards";
import { findLostCluster, memberMachines, sessionOn, surveyCluster, type ClusterRequest, type Survey } from "./survey";
import { withRejoinDrift } from "./watchdog";

export interface Refreshed {
  readonly record: ClusterRecord;
  readonly drift: Record<string, string[]> | undefined;
  readonly undeclaredOptions: Record<string, string> | undefined;
}

/** Returns undefined if every machine answers and none is a node any more. */
export async function refreshCluster(request: ClusterRequest): Promise<Refreshed | undefined> {
  const { session, spec } = request;
  const record = request.record!;
  const survey = await surveyCluster(request);
  const { conf, failures, leftovers } = survey;
  const nodeFailures = record.nodes.flatMap(({ host }) => failures.get(host) ?? []);
  // A changed key is reported as drift, because a refresh that fails would block the declaration of the rebuilt machine.
  const failure = conf
    ? nodeFailures.find((error) => error.kind !== "trust" && !isDownError(error))
    : findLostCluster(survey);
  if (failure) throw failure;
  if (!conf) return leftovers.size === 0 ? undefined : { record, drift: undefined, undeclaredOptions: undefined };

  const machineDrift = withDeviceDrift(survey, withRejoinDrift(survey, findDrift(survey, conf, record.nodes)));
  const drift = await withSafeguardDrift(
    survey,
    record.nodes,
    await withFirewallDrift(survey, record.nodes, machineDrift),
  );
  const undeclared = findUndeclaredOptions(declaredOptions(spec), conf);
  const hasDrift = Object.keys(drift).length > 0;
  if (hasDrift)
    session.reporter.warn(
      spec.clusterName,
      `the machines are not as declared:\n${formatDrift(drift)}\n"pulumi up" restores them, or says what you have to decide.`,
    );
  if (undeclared.size > 0)
    session.reporter.warn(
      spec.clusterName,
      `corosync.conf has options that the program does not declare: ${[...undeclared].map((pair) => pair.join("=")).join(", ")}. They are left as they are.`,
    );
  const listed = record.nodes.map((node) => ({ ...node, addresses: conf.node(node.name)?.addresses ?? [] }));
  warnOfAddressFault(survey, await surveyAddresses(survey, listed));
  await warnOfWaitingNodes(survey);
  return {
    record: { ...record, nodes: recordNodes(survey, conf, record.nodes) },
    drift: hasDrift ? drift : undefined,
    undeclaredOptions: undeclared.size > 0 ? Object.fromEntries(undeclared) : undefined,
  };
}

async function warnOfWaitingNodes(survey: Survey): Promise<void> {
  const session = sessionOn(survey, memberMachines(survey).values());
  // A cluster that is stopped still exists.
  const observation = await observe(session).catch(() => undefined);
  for (const { id, node, awaited } of observation ? joiningBans(observation.cib) : [])
    session.reporter.warn(
      survey.spec.clusterName,
      `${node} runs nothing until ${awaited} has set it up. Run "pulumi up" in the stack that has this resource. If none has it ` +
        `any more, run "pcs constraint delete ${id}".`,
    );
}
