/** Compares, installs and removes the files of `reportCrashes` on every node. */
import { PacemakerError } from "../../../common/errors";
import { fullUnitName } from "../../../pacemaker/model/unit";
import { onFailCommand } from "../../../pacemaker/pcs/onFail";
import { isFilesPlanEmpty, planFiles, type FilesPlan } from "../../../pacemaker/plan/files";
import { inspectFilesOnAllNodes, type FilesNode } from "../../../engine/files/inspect";
import { formatFailedCommands, rollOut } from "../../../engine/files/rollout";
import { deleteFiles } from "../../../engine/files/script";
import { systemctl } from "../../../pacemaker/systemd/inspect";
import { crashReportFiles, dropInFolder } from "./dropIn";
import { parseMainProcess, showMainProcessCommand, type MainProcess } from "./mainProcess";
import type { ClusterSession } from "../../../engine/session/clusterSession";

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
