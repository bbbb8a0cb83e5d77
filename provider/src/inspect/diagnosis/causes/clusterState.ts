/** Diagnoses cluster-wide conditions from the status: quorum, fencing, and nodes that are offline or in standby. */
import { isFencingDevice, type Cib } from "../../../pacemaker/model/cib";
import { isTrue, parsePlacement } from "../../../pacemaker/model/placement";
import { findProperty } from "../../../pacemaker/model/propertyNames";
import type { ClusterStatus } from "../../../pacemaker/model/status";
import { commandRemedy, inlineRemedy, parenthesizedRemedy, type Diagnostic } from "../diagnostic";
import { isInTransientStandby, unstandbyCommand, type Evidence } from "./evidence";

/** Describes the effect of each `no-quorum-policy` that does not stop all resources. */
const noQuorumEffects: Readonly<Record<string, string>> = {
  freeze: "starts nothing that ran on the other nodes",
  demote: "runs only unpromoted instances",
};

/**
 * Returns the offline node of a two-node cluster without quorum. With `wait_for_all`, a single node lacks quorum only
 * until it has seen its peer once since it started.
 */
function findAwaitedPeer({ quorate, nodes }: ClusterStatus): string | undefined {
  const clusterNodes = nodes.filter(({ isRemote }) => !isRemote);
  const offline = clusterNodes.filter(({ online }) => !online);
  return !quorate && clusterNodes.length === 2 && offline.length === 1 ? offline[0]!.name : undefined;
}

function readFencingSetup(cib: Cib): { properties: Readonly<Record<string, string>>; hasDevice: boolean } {
  return {
    properties: parsePlacement(cib.text).properties,
    hasDevice: [...cib.primitives.values()].some(isFencingDevice),
  };
}

/** Diagnoses the conditions that keep the whole cluster from running resources. */
export function diagnoseCluster(status: ClusterStatus, cib: Cib): Diagnostic[] {
  const { properties, hasDevice } = cib.memo(readFencingSetup, cib);
  const diagnostics: Diagnostic[] = [];
  const hasWatchdog = isTrue(properties["have-watchdog"]);
  if (!status.quorate && status.quorumPolicy !== "ignore") diagnostics.push(noQuorumDiagnostic(status, hasWatchdog));
  if (status.fencing && !hasDevice && !hasWatchdog)
    diagnostics.push({
      code: "no-fencing-device",
      subject: "",
      text: `${findProperty(properties, "stonith-enabled").name} is true and there is no fencing device, so Pacemaker starts nothing: define a fencing device`,
      remedy: parenthesizedRemedy("pcs stonith create"),
    });
  if (status.stopAll)
    diagnostics.push({
      code: "stop-all-resources",
      subject: "",
      text: "stop-all-resources is set",
      remedy: commandRemedy("pcs property unset stop-all-resources", ""),
    });
  return diagnostics;
}

function noQuorumDiagnostic(status: ClusterStatus, hasWatchdog: boolean): Diagnostic {
  const policy = status.quorumPolicy ?? "stop";
  const diagnostic: Diagnostic = {
    code: "no-quorum",
    subject: "",
    text:
      `the remaining nodes have no quorum, and without it the cluster ` +
      `${noQuorumEffects[policy] ?? "runs nothing"} (no-quorum-policy is ${policy})`,
  };
  const peer = findAwaitedPeer(status);
  // Two nodes with watchdogs have a quorum device, so the node lacks a vote, and "pcs quorum unblock" would fail.
  if (peer === undefined || hasWatchdog) return diagnostic;
  const remedy = inlineRemedy(
    ["pcs quorum unblock"],
    (unblock) =>
      `. In a two-node cluster, a starting node waits for the other: start ${peer}; or, if you are sure that it is powered off, ` +
      `run ${unblock} on the other node to continue without it`,
  );
  return { ...diagnostic, remedy };
}

/** Lists the nodes that are offline or in standby, grouped by the command that brings them back. */
export function diagnoseAbsentNodes(status: ClusterStatus, evidence: Evidence | undefined): Diagnostic[] {
  const offline = status.nodes.filter((node) => !node.online).map(({ name }) => name);
  const allStandby = status.nodes.filter(
    // Pacemaker also reports a node that has not joined yet as in standby.
    (node) => node.online && node.standby && !node.pending,
  );
  const byOperator = allStandby.filter((node) => !node.isStandbyOnFail).map(({ name }) => name);
  const transient = byOperator.filter((name) => evidence !== undefined && isInTransientStandby(evidence, name));
  const permanent = byOperator.filter((name) => !transient.includes(name));
  const byFailure = allStandby.filter((node) => node.isStandbyOnFail).map(({ name }) => name);
  const listNodes = (
    code: Diagnostic["code"],
    label: string,
    nodes: readonly string[],
    command?: string,
  ): Diagnostic[] => {
    if (nodes.length === 0) return [];
    const subject = nodes.join(", ");
    const remedy = command === undefined ? {} : { remedy: parenthesizedRemedy(command) };
    return [{ code, subject, text: `${label}: ${subject}`, ...remedy }];
  };
  return [
    ...listNodes("nodes-offline", "offline", offline),
    ...listNodes("nodes-standby", "in standby", permanent, `pcs node unstandby ${permanent.join(" ")}`),
    ...transient.flatMap((name) =>
      listNodes("nodes-standby", "in standby until its next start", [name], unstandbyCommand(evidence!, name)),
    ),
    // With evidence, `diagnoseUnusableNodes` reports these nodes.
    ...(evidence
      ? []
      : listNodes(
          "nodes-standby-on-fail",
          "in standby after a failure (on-fail=standby)",
          byFailure,
          "pcs resource cleanup",
        )),
  ];
}
