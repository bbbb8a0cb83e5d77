/** Takes down a cluster that a Cluster has created. The packages stay. */
import { isDownError } from "../../pacemaker/nodes/reach";
import { runActionOnAll, type Machine } from "../setup/scripts";
import { readPartitionStatus } from "../../pacemaker/nodes/nodeSet";
import { refusedChange } from "../../common/errors";
import { closeAllPorts, warnOfOpenPorts } from "./closePorts";
import { releaseFormerDevice } from "./quorumDevice";
import { endSafeguards } from "./safeguards";
import { findLostCluster, surveyCluster, type ClusterRequest, type Survey } from "./survey";

/** @throws PacemakerError (conflict) if the cluster still has resources, or nodes that the state does not know. */
export async function destroyCluster(request: ClusterRequest): Promise<void> {
  const { session, spec, record } = request;
  const leave = (): void => {
    session.reporter.warn(
      spec.clusterName,
      `the cluster keeps running, because this resource did not create it, or was renamed without an alias. "pcs cluster destroy --all" takes it down.`,
    );
    warnOfOpenPorts(request);
  };
  if (!record?.isCreated) return leave();
  const survey = await surveyCluster({ ...request, spec: { ...spec, quorumDevice: undefined } });
  const errors = [...survey.failures.values()];
  const failure = survey.machines.size === 0 ? findLostCluster(survey) : errors.find((error) => !isDownError(error));
  if (failure) throw failure;

  const configured = [...survey.members.keys(), ...survey.leftovers].map((host) => survey.machines.get(host)!);
  // The cluster may have been taken down and set up again by hand.
  if (survey.isOwned) {
    assertUnused(survey, configured);
    await assertSilentNodesOffline(survey, configured);
    // sbd resets a node on which Pacemaker still runs when the others have gone.
    if (configured.some(({ facts }) => facts.activeUnits.has("sbd")))
      await runActionOnAll(configured, ["stop", "pacemaker"]);
    await runActionOnAll(configured, ["destroy"]);
  }
  await endSafeguards(survey, [...survey.machines.values()]);
  if (!survey.isOwned && configured.length + survey.foreign.size > 0) return leave();
  await releaseFormerDevice(survey);
  await closeAllPorts(request, survey);
  if (errors.length > 0)
    session.reporter.warn(
      spec.clusterName,
      `${[...survey.failures.keys()].join(", ")} is down and keeps the cluster's configuration. Run "pcs cluster destroy" on it when it is back.`,
    );
}

const runsPacemaker = ({ facts }: Machine): boolean => facts.activeUnits.has("pacemaker");

function assertUnused({ spec, record, conf }: Survey, machines: readonly Machine[]): void {
  // The CIB on the disk of a stopped node may be out of date.
  const current = machines.some(runsPacemaker) ? machines.filter(runsPacemaker) : machines;
  const resources = new Set(current.flatMap(({ facts }) => facts.resources));
  if (resources.size > 0)
    throw refusedChange(
      `${spec.clusterName}: the cluster cannot be taken down, because it still has the resources ${[...resources].join(", ")}. ` +
        `Delete them first, or set retainOnDelete to keep the cluster.`,
    );
  const unknown = (conf?.nodes ?? []).filter(({ name }) => !record?.nodes.some((node) => node.name === name));
  if (unknown.length > 0)
    throw refusedChange(
      `${spec.clusterName}: the cluster cannot be taken down, because it has the node ${unknown.map(({ name }) => name).join(", ")}, which the state does not know. ` +
        `Add its host to hosts and run "pulumi up", or remove it with "pcs cluster node remove".`,
    );
}

/** Throws the ssh error of a silent host, unless a partition with quorum reports its node as offline. It may still run services. */
async function assertSilentNodesOffline({ record, failures }: Survey, machines: readonly Machine[]): Promise<void> {
  if (failures.size === 0) return;
  const running = machines.find(runsPacemaker);
  const status = running && (await readPartitionStatus({ host: running.host, node: running.host.address }));
  for (const { host, name } of record?.nodes ?? []) {
    const failure = failures.get(host);
    const mayRun = !status?.quorate || status.nodes.some((node) => node.name === name && node.online);
    if (failure && mayRun) throw failure;
  }
}
