/** Compares, installs and removes the files of `reportCrashes` on every node. */
import { PacemakerError } from "../../common/errors";
import { fullUnitName } from "../../model/unit";
import { isFilesPlanEmpty, planFiles, type FilesPlan } from "../../plan/files";
import { postfixInstanceOfUnit } from "../../postfix/instance";
import { lookEverywhere, type FilesNode } from "../files/inspect";
import { inWords, rollOut } from "../files/rollout";
import { deleteFiles } from "../files/script";
import { systemctl } from "../systemd/inspect";
import { crashReportFiles, dropInFolder } from "./dropIn";
import {
  findMaster,
  mainProcessOf,
  showMainProcess,
  type MainProcess,
} from "./mainProcess";
import type { ClusterSession } from "../../session/clusterSession";

export interface CrashReportTarget {
  readonly session: ClusterSession;
  readonly resource: string;
  /** The unit that is to have the files, if any is. */
  readonly unit: string | undefined;
  /** The units that are to lose them. */
  readonly dropped: readonly string[];
  /** Whether Pacemaker has `unit` already. If not, the unit is stopped and started anyway, and needs no reload. */
  readonly isRegistered: boolean;
}

export interface NodePlan {
  readonly at: FilesNode;
  readonly files: FilesPlan;
  readonly mainProcess: MainProcess;
  /** Whether Postfix is reloaded on this node. */
  readonly reloads: boolean;
  /** The dropped units that have files on this node. */
  readonly dropped: readonly string[];
}

export interface CrashReportPlan extends CrashReportTarget {
  readonly nodes: readonly NodePlan[];
  readonly down: readonly string[];
}

const daemonReload = [systemctl, "daemon-reload"];

const pathsOf = (resource: string, unit: string): string[] =>
  crashReportFiles(resource, unit).map(({ path }) => path);

export const needsInstall = ({ files, reloads }: NodePlan): boolean =>
  !isFilesPlanEmpty(files) || reloads;

/** Runs one command on each node, which changes nothing. */
export async function planCrashReport(
  target: CrashReportTarget,
): Promise<CrashReportPlan> {
  const { session, resource, unit, dropped, isRegistered } = target;
  const wanted = unit === undefined ? [] : crashReportFiles(resource, unit);
  const units = [...(unit === undefined ? [] : [unit]), ...dropped];
  const { nodes, down } = await lookEverywhere(session, resource, resource, {
    paths: units.flatMap((one) => pathsOf(resource, one)),
    folders: units.map(dropInFolder),
    texts: [],
    owners: [],
    reports: unit === undefined ? [] : [showMainProcess(unit)],
  });
  const planNode = (at: FilesNode): NodePlan => {
    const { files, reports } = at.looked;
    const mainProcess = mainProcessOf(unit ?? "", reports[0]?.words ?? "");
    const seen = Object.entries(files).filter(([path]) =>
      wanted.some((file) => file.path === path),
    );
    return {
      at,
      files: planFiles({ files: wanted, builds: [] }, Object.fromEntries(seen)),
      mainProcess,
      reloads:
        mainProcess === "after-reload" &&
        isRegistered &&
        at.runs(resource).includes(at.node),
      dropped: dropped.filter((one) =>
        pathsOf(resource, one).some((path) => files[path]?.sha256),
      ),
    };
  };
  return { ...target, nodes: nodes.map(planNode), down };
}

/**
 * Returns the nodes that were lost at the end.
 *
 * @throws PacemakerError if it fails on a node. The files of all nodes are then as before.
 */
export async function installCrashReport(
  plan: CrashReportPlan,
): Promise<readonly string[]> {
  const { session, resource, unit, isRegistered } = plan;
  const open = plan.nodes.filter(needsInstall);
  if (unit === undefined || open.length === 0) return [];
  if (session.isShadow) {
    for (const { at, reloads } of open) {
      await at.who.host.exec(daemonReload);
      if (reloads)
        await at.who.host.exec([systemctl, "reload", fullUnitName(unit)]);
    }
    return [];
  }
  const instance = isRegistered ? postfixInstanceOfUnit(unit) : undefined;
  // Every node checks for itself whether it needs the reload, because Postfix may have moved since the plan was made.
  const argv = [
    daemonReload,
    ...(instance === undefined ? [] : [findMaster(unit, instance)]),
  ];
  return rollOut(
    {
      resource,
      folders: [dropInFolder(unit)],
      checks: [],
      activation: () => ({ argv }),
    },
    open.map(({ at, files }) => ({
      at,
      files: crashReportFiles(resource, unit),
      paths: files.paths,
      builds: [],
      all: pathsOf(resource, unit),
    })),
  );
}

/** Deletes the files of these units, and their folders if they are empty, on the nodes of the plan. */
export async function removeCrashReport(
  { session, resource, nodes }: CrashReportPlan,
  units: readonly string[],
): Promise<void> {
  if (units.length === 0) return;
  const removeFrom = async ({ at, dropped }: NodePlan): Promise<void> => {
    if (session.isShadow) {
      if (dropped.length > 0) await at.who.host.exec(daemonReload);
      return;
    }
    const failed = await deleteFiles(at.who, at.node, {
      files: [],
      paths: units.flatMap((unit) => pathsOf(resource, unit)),
      folders: units.map(dropInFolder),
      activate: [daemonReload],
    });
    if (failed.length > 0)
      throw new PacemakerError(
        "cluster",
        `${resource}: the drop-in of reportCrashes was deleted on ${at.node}, but systemd has not read that. ` +
          `Run "systemctl daemon-reload" there.\n${inWords(failed)}`,
        at.who.host.address,
      );
  };
  const outcomes = await Promise.allSettled(nodes.map(removeFrom));
  const failure = outcomes.find((one) => one.status === "rejected");
  if (failure) throw failure.reason;
}
