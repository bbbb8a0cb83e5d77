/** Declares a running cluster as a Cluster, for `adopt --cluster`. */
import { inspectMachine } from "../../machines/setup/scripts";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { PacemakerError } from "../../common/errors";
import { CorosyncConf } from "../../pacemaker/model/corosync/conf";
import { toOptionInputs } from "../../pacemaker/model/corosync/options";
import { versionedPrograms, type MachineFacts } from "../../pacemaker/model/machine";
import { waitsForWatchdog } from "../../pacemaker/model/watchdog";
import { findDrift, findUndeclaredOptions, formatDrift } from "../../machines/formation/drift";
import { planNodes, surveyCluster } from "../../machines/formation/survey";
import type { ClusterSpec, DeclaredWatchdog } from "../../machines/formation/plan/spec";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Declaration } from "./declaration";

/** Returns the declaration, and a message for each reason why `pulumi up` would not take the cluster over as it is. */
export async function adoptCluster(
  session: ClusterSession,
  { host }: ClusterNode,
): Promise<{ declaration: Declaration; changes: string[] }> {
  const { facts } = await inspectMachine(host, versionedPrograms);
  const conf = new CorosyncConf(facts.conf ?? "");
  const { clusterName, device } = conf;
  if (clusterName === undefined)
    throw new PacemakerError(
      "conflict",
      `${host.label}: it runs Debian's default cluster, or one without a name, which cannot be adopted. Run "adopt" without --cluster.`,
      host.address,
    );
  const { quorumDevice: deviceOptions, ...options } = toOptionInputs(findUndeclaredOptions(new Map(), conf));
  const startOnBoot = facts.enabledUnits.has("pacemaker");
  const watchdog = declareWatchdog(facts);
  const spec: ClusterSpec = {
    connection: session.connection,
    clusterName,
    startOnBoot,
    watchdog,
    ...options,
    trustOnFirstUse: false,
  };
  const survey = await surveyCluster({ session, spec, urn: clusterName });
  const [failure] = survey.failures.values();
  if (failure) throw failure;
  const nodes = await planNodes(survey);
  const quorumDevice = device && {
    connection: { hosts: [device.address] },
    algorithm: device.algorithm,
    ...deviceOptions,
  };
  const drift = findDrift({ ...survey, spec: { ...spec, quorumDevice } }, conf, nodes);
  const notes = device
    ? [`Complete the connection of the quorum device ${device.address} with its user, key and host key.`]
    : [];
  return {
    declaration: {
      kind: "cluster",
      id: clusterName,
      inputs: {
        nodes,
        ...options,
        ...(quorumDevice && { quorumDevice }),
        ...(watchdog && { watchdog }),
        ...(!startOnBoot && { startOnBoot }),
      },
      left: notes,
    },
    changes: [
      ...(Object.keys(drift).length > 0
        ? [`${clusterName} would be refused, because its nodes differ from the program:\n${formatDrift(drift)}`]
        : []),
      ...notes,
    ],
  };
}

/** Any other use of sbd stays undeclared, and so is left alone. */
function declareWatchdog({
  sbd,
  activeUnits,
  watchdogProperty,
  isSoftdogLoaded,
}: MachineFacts): DeclaredWatchdog | undefined {
  if (!activeUnits.has("sbd") || sbd.hasDisks || !waitsForWatchdog(watchdogProperty, sbd)) return undefined;
  return {
    device: sbd.device,
    timeout: `${sbd.timeoutSeconds}s`,
    ...((sbd.softdog || isSoftdogLoaded) && { softdog: true }),
  };
}
