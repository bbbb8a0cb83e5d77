/** Decides which packages the machines of a Cluster need. */
import { missingPackages } from "../../cluster/machines/packages";
import type { Machine } from "../../cluster/machines/scripts";
import { PacemakerError } from "../../common/errors";
import { stackPackages } from "../../model/machine";
import type { PlannedNode } from "../../plan/formation/spec";
import { devicePackage, deviceServerPackage, type Survey } from "./survey";

export function planInstalls(
  { spec, machines, deviceMachine }: Survey,
  nodes: readonly PlannedNode[],
  joining: readonly PlannedNode[],
): Map<Machine, string[]> {
  const wanted = nodes.flatMap((node): [Machine, string[]][] => {
    const machine = machines.get(node.host);
    if (!machine) return [];
    const packages = [
      ...(joining.includes(node) ? stackPackages(machine.facts) : []),
      ...(spec.quorumDevice ? [devicePackage] : []),
      ...(spec.packages ?? []),
    ];
    return [[machine, packages]];
  });
  if (deviceMachine) wanted.push([deviceMachine, [deviceServerPackage]]);
  const installs = wanted
    .map(([machine, packages]) => [machine, missingPackages(machine, packages)] as const)
    .filter(([, packages]) => packages.length > 0);
  for (const [{ host, facts }] of installs)
    if (!facts.packageManager)
      throw new PacemakerError(
        "conflict",
        `${host.address}: it has neither apt nor dnf, so a Cluster cannot install packages there. Use Debian or a RHEL-like system.`,
        host.address,
      );
  return new Map(installs);
}
