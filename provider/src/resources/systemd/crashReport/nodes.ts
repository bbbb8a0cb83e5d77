/** Compares, installs and removes the files of `reportCrashes` on every node. */
import { PacemakerError } from "../../../common/errors";
import { fullUnitName } from "../../../pacemaker/model/unit";
import { onFailCommand, onFailShellFunction } from "../../../pacemaker/pcs/onFail";
import { isFilesPlanEmpty, planFiles, type FilesPlan } from "../../../pacemaker/plan/files";
import { inspectFilesOnAllNodes, type FilesNode } from "../../../engine/files/inspect";
import { formatFailedCommands, rollOut } from "../../../engine/files/rollout";
import { deleteFiles } from "../../../engine/files/script";
import { systemctl } from "../../../pacemaker/systemd/inspect";
import type { ClusterSession } from "../../../engine/session/clusterSession";
import type { DesiredFile } from "../../../pacemaker/model/files";
import { readNodeScript } from "../../../common/nodeScripts";

// Builds the systemd drop-in and the script that notify Pacemaker as soon as a service exits. The service can add
// a script that runs before each start.

/** The script is killed after this time, because systemd cannot start the unit again while the script runs. */
const reportTimeoutSeconds = 10;

const folderOfFullUnit = (fullUnit: string): string => `/etc/systemd/system/${fullUnit}.d`;

/**
 * Returns the file name without its extension. It contains the resource's id, so that if a unit moves to another
 * resource, the old resource does not delete the new one's files.
 */
const baseName = (resource: string): string => `pulumi-pacemaker-${resource}`;

export const dropInFolder = (unit: string): string => folderOfFullUnit(fullUnitName(unit));

export const dropInPath = (resource: string, unit: string): string =>
  `${dropInFolder(unit)}/${baseName(resource)}.conf`;

/** The start goes on without the rest of the renewal after this time, because a start that times out has failed. */
const renewalTimeoutSeconds = 5;

/**
 * Returns the scripts and the drop-in for a unit. The scripts come first, so that they exist before the drop-in
 * refers to them.
 */
export function crashReportFiles({ service }: ClusterSession, resource: string, unit: string): DesiredFile[] {
  const script = `${baseName(resource)}.sh`;
  const renewal = `${baseName(resource)}.queue.sh`;
  const setup = service.unit.setupOf(unit);
  const header = `# Installed by pulumi-pacemaker for reportCrashes of ${resource}. Do not edit.`;
  const dropIn = [
    header,
    "[Service]",
    // Debian 12's Postfix unit turns GuessMainPID off. Unlike PIDFile, this setting does not depend on Postfix's
    // queue_directory.
    ...(setup === undefined ? [] : ["GuessMainPID=yes"]),
    // "-" ignores a failure, and "+" runs the command as root outside the unit's sandbox. %n is the unit's name.
    `ExecStopPost=-+/usr/bin/timeout -s KILL ${reportTimeoutSeconds} /bin/sh ${folderOfFullUnit("%n")}/${script} ${resource} %n`,
    ...(setup === undefined
      ? []
      : [`ExecStartPre=-+/usr/bin/timeout ${renewalTimeoutSeconds} /bin/sh ${folderOfFullUnit("%n")}/${renewal}`]),
  ];
  const access = { owner: "root", group: "root", mode: "0644" };
  return [
    {
      path: `${dropInFolder(unit)}/${script}`,
      content: `${header}\n${onFailShellFunction()}\n${readNodeScript(__dirname, "report.sh")}`,
      ...access,
    },
    ...(setup === undefined
      ? []
      : [{ path: `${dropInFolder(unit)}/${renewal}`, content: `${header}\n${setup.beforeStart}`, ...access }]),
    { path: dropInPath(resource, unit), content: `${dropIn.join("\n")}\n`, ...access },
  ];
}

export interface CrashReportTarget {
  readonly session: ClusterSession;
  readonly resource: string;
  /** The systemd unit that should have the files, or undefined if none should. */
  readonly unit: string | undefined;
  /** The units whose files should be removed. */
  readonly dropped: readonly string[];
  /** Whether Pacemaker already manages `unit`. If not, the unit is stopped and started anyway, and needs no reload. */
  readonly isRegistered: boolean;
  /** Whether a running Postfix is left without the reload, so that systemd finds its master only at the next start. */
  readonly skipsReload?: boolean;
}

/** The changes that one node needs. */
export interface CrashReportNodePlan {
  readonly at: FilesNode;
  readonly files: FilesPlan;
  readonly mainProcess: MainProcess;
  /** Whether the script would not report a crash, because the report may get another `on-fail` than the monitor. */
  readonly hasOtherOnFail: boolean;
  /** Whether Postfix is reloaded on this node. */
  readonly reloads: boolean;
  /** The dropped units that have files on this node. */
  readonly dropped: readonly string[];
}

export interface CrashReportPlan extends CrashReportTarget {
  readonly nodes: readonly CrashReportNodePlan[];
  readonly down: readonly string[];
}

const daemonReload = [systemctl, "daemon-reload"];

const crashReportPaths = (session: ClusterSession, resource: string, unit: string): string[] =>
  crashReportFiles(session, resource, unit).map(({ path }) => path);

export const needsInstall = ({ files, reloads }: CrashReportNodePlan): boolean => !isFilesPlanEmpty(files) || reloads;

/** Works out which files each node needs to have installed or removed. Runs one read-only command per node. */
export async function planCrashReport(target: CrashReportTarget): Promise<CrashReportPlan> {
  const { session, resource, unit, dropped, isRegistered, skipsReload } = target;
  const desiredFiles = unit === undefined ? [] : crashReportFiles(session, resource, unit);
  const units = [...(unit === undefined ? [] : [unit]), ...dropped];
  const { nodes, down } = await inspectFilesOnAllNodes(session, resource, resource, {
    paths: units.flatMap((unitName) => crashReportPaths(session, resource, unitName)),
    folders: units.map(dropInFolder),
    texts: [],
    owners: [],
    reports: unit === undefined ? [] : [showMainProcessCommand(unit), onFailCommand(resource, "differs")],
  });
  const planNode = (at: FilesNode): CrashReportNodePlan => {
    const { files, reports } = at.inspection;
    const mainProcess = parseMainProcess(
      reports[0]?.words ?? "",
      session.service.unit.setupOf(unit ?? "") !== undefined,
    );
    const observedFiles = Object.entries(files).filter(([path]) => desiredFiles.some((file) => file.path === path));
    return {
      at,
      files: planFiles({ files: desiredFiles, builds: [] }, Object.fromEntries(observedFiles)),
      mainProcess,
      hasOtherOnFail: reports[1]?.words.trim() === "yes",
      reloads:
        mainProcess === "after-reload" && isRegistered && !skipsReload && at.nodesRunning(resource).includes(at.node),
      dropped: dropped.filter((droppedUnit) =>
        crashReportPaths(session, resource, droppedUnit).some((path) => files[path]?.sha256),
      ),
    };
  };
  return { ...target, nodes: nodes.map(planNode), down };
}

/**
 * Installs the files on the nodes that need them, and reloads systemd. A dry run only records the reload commands.
 *
 * @returns the nodes that were lost during the final cleanup of the rollout
 * @throws PacemakerError if the installation fails on a node. The old files are then restored on all nodes.
 */
export async function installCrashReport(plan: CrashReportPlan): Promise<readonly string[]> {
  const { session, resource, unit, isRegistered } = plan;
  const outdatedNodes = plan.nodes.filter(needsInstall);
  if (unit === undefined || outdatedNodes.length === 0) return [];
  if (session.isShadow) {
    for (const { at, reloads } of outdatedNodes) {
      await at.target.host.exec(daemonReload);
      if (reloads) await at.target.host.exec([systemctl, "reload", fullUnitName(unit)]);
    }
    return [];
  }
  const setup = isRegistered && !plan.skipsReload ? session.service.unit.setupOf(unit) : undefined;
  // Every node checks for itself whether it needs the reload, because Postfix may have moved since the plan was made.
  const argv = [daemonReload, ...(setup ? [setup.trackMainProcess] : [])];
  return rollOut(
    {
      resource,
      folders: [dropInFolder(unit)],
      checks: [],
      activation: () => ({ argv }),
      isUnused: () => !isRegistered,
    },
    outdatedNodes.map(({ at, files }) => ({
      at,
      files: crashReportFiles(session, resource, unit),
      paths: files.paths,
      builds: [],
      all: crashReportPaths(session, resource, unit),
    })),
  );
}

/** Deletes the files of these units, and their folders if they are empty, on the nodes of the plan. */
export async function removeCrashReport(
  { session, resource, nodes }: CrashReportPlan,
  units: readonly string[],
): Promise<void> {
  if (units.length === 0) return;
  const removeFrom = async ({ at, dropped }: CrashReportNodePlan): Promise<void> => {
    if (session.isShadow) {
      if (dropped.length > 0) await at.target.host.exec(daemonReload);
      return;
    }
    const failed = await deleteFiles(at.target, at.node, {
      files: [],
      paths: units.flatMap((unit) => crashReportPaths(session, resource, unit)),
      folders: units.map(dropInFolder),
      activate: [daemonReload],
    });
    if (failed.length > 0)
      throw new PacemakerError(
        "cluster",
        `${resource}: the reportCrashes drop-in was deleted on ${at.node}, but systemd has not reloaded its configuration. ` +
          `Run "systemctl daemon-reload" there.\n${formatFailedCommands(failed)}`,
        at.target.host.address,
      );
  };
  const outcomes = await Promise.allSettled(nodes.map(removeFrom));
  const failure = outcomes.find((outcome) => outcome.status === "rejected");
  if (failure) throw failure.reason;
}

// Determines whether systemd knows the main process of a service. Without it, systemd does not notice a crash.

/**
 * Whether systemd tracks the main process of a unit.
 *
 * - `known`: systemd knows the process, or will at the next start.
 * - `after-reload`: the unit was started without the drop-in, so systemd needs a reload to find its main process.
 * - `unknown`: the unit stops only when its last process has exited.
 * - `never`: the unit's state does not follow its processes at all.
 */
export type MainProcess = "known" | "after-reload" | "unknown" | "never";

/** Returns the `systemctl show` command whose output `parseMainProcess` reads. */
const showMainProcessCommand = (unit: string): string[] => [
  systemctl,
  "show",
  "--property=Type,RemainAfterExit,GuessMainPID,PIDFile,MainPID,ActiveState",
  "--",
  fullUnitName(unit),
];

/**
 * Classifies a unit from the output of `showMainProcessCommand`.
 *
 * @param canBeTracked whether the service has a command with which systemd finds the process
 */
function parseMainProcess(showOutput: string, canBeTracked: boolean): MainProcess {
  const lines = new Set(showOutput.split("\n"));
  if (lines.has("Type=oneshot")) return "never";
  if (!lines.has("Type=forking")) return "known";
  const isActiveWithoutMainPid = lines.has("ActiveState=active") && lines.has("MainPID=0");
  if (canBeTracked) return isActiveWithoutMainPid ? "after-reload" : "known";
  const cannotFindMainPid = lines.has("GuessMainPID=no") && !/^PIDFile=./m.test(showOutput);
  if (cannotFindMainPid && lines.has("RemainAfterExit=yes")) return "never";
  return cannotFindMainPid || isActiveWithoutMainPid ? "unknown" : "known";
}
