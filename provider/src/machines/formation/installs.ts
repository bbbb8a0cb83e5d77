/** Gives the machines of a Cluster the packages that they need, without disturbing the nodes that run. */
import { missingPackages, namesToInspect } from "../setup/packageNames";
import {
  installPackages,
  previewInstall,
  refreshPackageLists,
  simulateInstall,
  type ChangedPackage,
} from "../setup/packages";
import { allFinished, inspectMachine, holdSbd, type Machine } from "../setup/scripts";
import { PacemakerError } from "../../common/errors";
import { familyOf, portRulePackages, stackPackages } from "../../pacemaker/model/machine";
import type { PlannedNode } from "./plan/spec";
import { devicePackage, deviceServerPackage, isOwnCluster, type Survey } from "./survey";

/** By machine: the packages to install. */
type Installs = ReadonlyMap<Machine, readonly string[]>;

/**
 * The source packages of the daemons that keep a node in the cluster, and of their libraries. pcs and the agents are
 * not among them, because their upgrade restarts nothing that the services depend on.
 */
const stackSources: readonly string[] = [
  "corosync",
  "corosync-qdevice",
  "dlm",
  "kronosnet",
  "libqb",
  "pacemaker",
  "sbd",
];

export function planInstalls(
  survey: Survey,
  nodes: readonly PlannedNode[],
  joining: readonly PlannedNode[],
): Map<Machine, string[]> {
  const { spec, machines, deviceMachine } = survey;
  const wanted = nodes.flatMap((node): [Machine, string[]][] => {
    const machine = machines.get(node.host);
    if (!machine) return [];
    const packages = [
      ...(joining.includes(node) ? stackPackages(machine.facts) : []),
      ...(spec.quorumDevice ? [devicePackage] : []),
      ...(spec.watchdog ? ["sbd"] : []),
      ...(spec.packages ?? []),
      ...(isOwnCluster(survey) ? portRulePackages(familyOf(machine.facts)) : []),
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

/**
 * Checks the installations as far as the present package lists allow. It changes nothing.
 *
 * @throws PacemakerError (conflict) if one would upgrade the cluster stack of a running node.
 */
export async function previewInstalls(survey: Survey, installs: Installs): Promise<void> {
  await allFinished(
    [...installs]
      .filter(([machine]) => isRunningNode(survey, machine))
      .map(async ([machine, packages]) =>
        assertKeepsStack(machine, packages, (await previewInstall(machine, packages)) ?? []),
      ),
  );
}

/**
 * Updates the package lists, and returns the installations with the names that the new lists have. It installs nothing.
 *
 * @throws PacemakerError (conflict) if one would upgrade the cluster stack of a running node.
 */
export async function resolveInstalls(survey: Survey, installs: Installs): Promise<Installs> {
  const resolved = await allFinished(
    [...installs].map(async ([machine, planned]) => {
      await refreshPackageLists(survey.session.reporter, machine);
      const packages = missingPackages(await inspectMachine(machine.host, namesToInspect(planned)), planned);
      await checkInstall(survey, machine, packages);
      return [machine, packages] as const;
    }),
  );
  return new Map(resolved);
}

/** Returns the packages of the port rules, and the others. Debian starts a daemon when it installs it, so those come first. */
export function splitInstalls(installs: Installs): [forRules: Installs, others: Installs] {
  const select = (isForRules: boolean): Installs =>
    new Map(
      [...installs].map(([machine, packages]) => [
        machine,
        packages.filter((name) => portRulePackages(familyOf(machine.facts)).includes(name) === isForRules),
      ]),
    );
  return [select(true), select(false)];
}

/** Installs what `resolveInstalls` has returned, on all machines at once. */
export async function runInstalls(survey: Survey, installs: Installs): Promise<void> {
  await allFinished(
    [...installs]
      .filter(([, packages]) => packages.length > 0)
      .map(async ([machine, packages]) => {
        if (survey.spec.watchdog && packages.includes("sbd")) await holdSbd(machine);
        await installPackages(survey.session.reporter, machine, packages, () =>
          checkInstall(survey, machine, packages),
        );
      }),
  );
}

async function checkInstall(survey: Survey, machine: Machine, packages: readonly string[]): Promise<void> {
  if (packages.length > 0 && isRunningNode(survey, machine))
    assertKeepsStack(machine, packages, await simulateInstall(survey.session.reporter, machine, packages));
}

/** Debian's default cluster has no `conf`. It does not count, nor does a leftover, because both are about to be replaced. */
function isRunningNode({ leftovers }: Survey, { host, facts }: Machine): boolean {
  return facts.conf !== undefined && facts.activeUnits.has("corosync") && !leftovers.has(host.address);
}

function assertKeepsStack({ host }: Machine, packages: readonly string[], changed: readonly ChangedPackage[]): void {
  const names = new Set(changed.filter(({ source }) => stackSources.includes(source)).map(({ name }) => name));
  if (names.size === 0) return;
  throw new PacemakerError(
    "conflict",
    `${host.address}: installing ${packages.join(", ")} would also upgrade ${[...names].sort().join(", ")}, which can restart the ` +
      `cluster stack on this running node. On one node at a time, run "pcs cluster stop", upgrade these packages, and run ` +
      `"pcs cluster start". Then run this again.`,
    host.address,
  );
}
