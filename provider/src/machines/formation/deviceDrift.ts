/** Finds what keeps the quorum device from voting, for `pulumi refresh`. */
import { deviceServerPackage, memberMachines, type Survey } from "./survey";

/**
 * Returns the drift with that of the device's host, and with the nodes that lack its vote. A host that is down is only
 * reported, because an update could not change that. An adoption does not count any of this as a difference.
 */
export function withDeviceDrift(survey: Survey, drift: Record<string, string[]>): Record<string, string[]> {
  const { spec, conf, failures, deviceMachine, session } = survey;
  const [host] = spec.quorumDevice?.connection.hosts ?? [];
  if (host === undefined || !conf?.device) return drift;
  const failure = failures.get(host);
  if (failure?.kind === "trust") return { ...drift, [host]: ["the host key of the quorum device has changed"] };
  const withoutVote = [...memberMachines(survey)]
    .filter(([, { facts }]) => facts.activeUnits.has("corosync") && !facts.hasDeviceVote)
    .map(([node]) => node)
    .sort();
  if (!deviceMachine) {
    const effect = withoutVote.length > 0 ? `, and gives no vote to ${withoutVote.join(", ")}` : "";
    session.reporter.warn(spec.clusterName, `the quorum device cannot be checked${effect}: ${failure?.message}`);
    return drift;
  }
  return {
    ...drift,
    ...Object.fromEntries(
      withoutVote.map((node) => [node, [...(drift[node] ?? []), "it lacks the vote of the quorum device"]]),
    ),
    ...(!deviceMachine.facts.installedPackages.has(deviceServerPackage) && {
      [host]: [`the package ${deviceServerPackage} is not installed`],
    }),
  };
}
