/**
 * Implements the `reportCrashes` input of a SystemdResource: a systemd drop-in and a script on every node that report a
 * crash of the unit to Pacemaker at once.
 */
import type { CommonInputs } from "../../../engine/manifest/inputs";
import {
  crashReportFiles,
  dropInFolder,
  dropInPath,
  installCrashReport,
  needsInstall,
  planCrashReport,
  removeCrashReport,
  type CrashReportPlan,
  type CrashReportNodePlan,
} from "./nodes";
import { assertNoFileProblems } from "../../../engine/files/script";
import { asPacemakerError } from "../../../pacemaker/nodes/nodeSet";
import type { Warn } from "../../../common/reporter";
import { PacemakerError, refusedChange } from "../../../common/errors";
import { fullUnitName } from "../../../pacemaker/model/unit";
import { effectiveDisruptionLimit } from "../../../engine/preview/disruption/violations";
import { exceedsLimit } from "../../../engine/preview/effects";
import { limitRolloutDisruption } from "../../files/lifecycle";
import type { ClusterSession } from "../../../engine/session/clusterSession";

/** The state fields of `reportCrashes`. */
export interface CrashReportState {
  /**
   * The units that may have the drop-in on some node: the registered unit, and earlier units until their files have
   * been removed from every node.
   */
  crashReportUnits?: string[] | undefined;
  /** By node, and by path or unit: how the last refresh found it to differ from the declaration. */
  drift?: Record<string, Record<string, string>> | undefined;
}

export interface ServiceState extends CommonInputs, CrashReportState {
  readonly unit: string;
  readonly reportCrashes?: boolean | undefined;
  readonly crashReportIsOptional?: boolean | undefined;
  readonly maxDisruption?: unknown;
  readonly registeredUnit?: string | undefined;
  readonly pendingNodes?: readonly string[] | undefined;
}

/** The unit that Pacemaker will run, and whether the CIB already has the resource with this unit. */
export interface Registration {
  readonly unit: string;
  readonly isRegistered: boolean;
}

/**
 * Returns the units that may have the drop-in on some node. The state of a failed create has no outputs, so the inputs
 * are the fallback.
 */
function unitsWithFiles(state: ServiceState | undefined): string[] {
  if (state?.crashReportUnits) return state.crashReportUnits;
  return state?.reportCrashes ? [state.registeredUnit ?? state.unit] : [];
}

/** Whether the reports wait for the next start of the unit, because `maxDisruption` forbids a reload. */
function skipsReload({ crashReportIsOptional, maxDisruption }: ServiceState): boolean {
  const limit = crashReportIsOptional ? effectiveDisruptionLimit(maxDisruption) : undefined;
  return limit !== undefined && exceedsLimit({ what: "reloads" }, limit);
}

/** Whether `reportCrashes` is set, or files of an earlier run may remain. Otherwise no node needs to be queried. */
export function involvesCrashReport(inputs: ServiceState, previous: ServiceState | undefined): boolean {
  return inputs.reportCrashes === true || unitsWithFiles(previous).length > 0;
}

/**
 * Plans the changes to the drop-in on each node, and checks that they are possible. If `reportCrashes` is not set and
 * no files remain from an earlier run, it runs no command and returns undefined.
 *
 * @throws PacemakerError if the files cannot be written, would have no effect, or need a reload of the unit that
 *   `maxDisruption` does not allow.
 */
export async function checkCrashReport(
  session: ClusterSession,
  inputs: ServiceState,
  previous: ServiceState | undefined,
  { unit, isRegistered }: Registration,
  warn: Warn,
): Promise<CrashReportPlan | undefined> {
  if (!involvesCrashReport(inputs, previous)) return undefined;
  const { resourceId: resource } = inputs;
  const wantedUnit = inputs.reportCrashes ? unit : undefined;
  const plan = await planCrashReport({
    session,
    resource,
    unit: wantedUnit,
    dropped: unitsWithFiles(previous).filter((other) => other !== wantedUnit),
    isRegistered,
    skipsReload: skipsReload(inputs),
  }).catch((error: unknown) => {
    if (!(error instanceof PacemakerError) || error.kind !== "rights") throw error;
    // Rethrow as a conflict so that the preview fails. It would report a "rights" error only as a warning.
    throw new PacemakerError(
      "conflict",
      `${resource}: reportCrashes writes to /etc/systemd/system on every node, which needs root. Nothing was changed.\n${error.message}`,
      error.host,
    );
  });
  assertNoFileProblems(
    resource,
    plan.nodes.map(({ at }) => ({ ...at.inspection, node: at.node })),
  );
  const withoutMainProcess = formatNodesWhere(plan, (node) => node.mainProcess === "never");
  if (withoutMainProcess !== "" && inputs.crashReportIsOptional)
    warn(
      resource,
      `a crash of ${fullUnitName(unit)} is not reported at once on ${withoutMainProcess}, because the unit has no main process.`,
    );
  else if (withoutMainProcess !== "")
    throw refusedChange(
      `${resource}: reportCrashes cannot work for ${fullUnitName(unit)} on ${withoutMainProcess}: the unit has no main process, so systemd ` +
        `does not notice a crash. Set unit to the service that runs the daemon, or remove reportCrashes.`,
    );
  const withUnknownMainProcess = formatNodesWhere(plan, (node) => node.mainProcess === "unknown");
  if (withUnknownMainProcess !== "")
    warn(
      resource,
      `systemd does not know the main process of ${fullUnitName(unit)} on ${withUnknownMainProcess}, so a crash is reported only when all its ` +
        `processes have ended. Set PIDFile in the unit.`,
    );
  const notReloaded = formatNodesWhere(plan, (node) => node.mainProcess === "after-reload");
  if (plan.skipsReload && isRegistered && notReloaded !== "")
    warn(
      resource,
      `a crash on ${notReloaded} is reported at once only after the next start of ${fullUnitName(unit)}, because maxDisruption forbids a reload.`,
    );
  warnOfOtherOnFail(plan, warn);
  const assertAllowed = limitRolloutDisruption(resource, inputs.maxDisruption, resource);
  for (const { at, reloads } of plan.nodes) if (reloads) assertAllowed(at, { argv: [["systemctl", "reload", unit]] });
  return plan;
}

/** Warns if the nodes would not report a failure. They decide that at each failure, because `on-fail` can change. */
function warnOfOtherOnFail({ resource, nodes }: CrashReportPlan, warn: Warn): void {
  if (!nodes.some((node) => node.hasOtherOnFail)) return;
  warn(
    resource,
    `failures are not reported at once, because Pacemaker would apply the on-fail of the operation defaults and not that of the ` +
      `monitor. The next monitor finds a crash, and a health check only moves the address. To have failures reported, run ` +
      `"pcs resource op add ${resource} asyncmon interval=0s on-fail=restart", with the on-fail that you want.`,
  );
}

/** Returns the names of the nodes that pass the test, sorted and separated by commas. */
function formatNodesWhere({ nodes }: CrashReportPlan, test: (node: CrashReportNodePlan) => boolean): string {
  return nodes
    .filter(test)
    .map(({ at }) => at.node)
    .sort()
    .join(", ");
}

/** Reports in the preview which files the plan installs and removes, and on which nodes it reloads the unit. */
export function describeCrashReport(plan: CrashReportPlan | undefined): void {
  if (!plan) return;
  const { session, resource, unit = "" } = plan;
  const reportIfAny = (nodes: string, text: string): void => {
    if (nodes !== "") session.reporter.preview(resource, text);
  };
  for (const dropped of plan.dropped) {
    const nodes = formatNodesWhere(plan, (node) => node.dropped.includes(dropped));
    reportIfAny(nodes, `this change will remove ${dropInPath(resource, dropped)} and its script from ${nodes}.`);
  }
  const installs = formatNodesWhere(plan, ({ files }) => files.paths.length > 0);
  reportIfAny(
    installs,
    `this change will install ${dropInPath(resource, unit)} and its script on ${installs}, so that systemd reports a crash to Pacemaker.`,
  );
  const reloads = formatNodesWhere(plan, (node) => node.reloads);
  reportIfAny(
    reloads,
    `this change will reload ${fullUnitName(unit)} on ${reloads}, so that systemd finds its main process.`,
  );
}

/**
 * Runs `change`, which changes the CIB, and carries out the plan. For a unit that is new to Pacemaker, the files are
 * installed first, so that they apply to its first start. Otherwise they are installed last, so that a refused change
 * leaves the nodes untouched.
 */
export async function withCrashReport<Result>(
  session: ClusterSession,
  plan: CrashReportPlan | undefined,
  change: () => Promise<Result>,
): Promise<{ result: Result; pendingNodes: readonly string[]; state: CrashReportState }> {
  if (!plan) return { result: await change(), pendingNodes: [], state: {} };
  const { resource, unit, dropped, down, isRegistered } = plan;
  const wantedUnits = unit === undefined ? [] : [unit];
  let result: Result;
  let lostNodes: readonly string[] = [];
  try {
    if (!isRegistered) lostNodes = await installCrashReport(plan);
    result = await change();
    if (isRegistered) lostNodes = await installCrashReport(plan);
  } catch (error) {
    await undoInstall(session, plan);
    throw error;
  }
  await removeCrashReport(plan, dropped);
  if (down.length > 0)
    session.reporter.warn(
      resource,
      `the drop-in of reportCrashes could not be updated on ${down.join(", ")} (offline). Run "pulumi up" again when the node is back online.`,
    );
  const units = [...wantedUnits, ...(down.length > 0 ? dropped : [])];
  return { result, pendingNodes: [...down, ...lostNodes], state: units.length > 0 ? { crashReportUnits: units } : {} };
}

/**
 * Removes the files from the nodes that did not have them before. The state does not record the files of a failed
 * change, so no later run would remove them.
 */
async function undoInstall(session: ClusterSession, plan: CrashReportPlan): Promise<void> {
  const { resource, unit } = plan;
  if (unit === undefined) return;
  const nodes = plan.nodes.filter(({ at }) =>
    crashReportFiles(session, resource, unit).every(({ path }) => at.inspection.files[path]?.sha256 === undefined),
  );
  await removeCrashReport({ ...plan, nodes }, [unit]).catch(() =>
    warnAboutRemainingFiles(session, resource, [unit], formatNodesWhere(plan, needsInstall)),
  );
}

function warnAboutRemainingFiles(
  session: ClusterSession,
  resource: string,
  units: readonly string[],
  nodes: string,
): void {
  session.reporter.warn(
    resource,
    `the files of reportCrashes could not be removed from ${nodes}. Delete pulumi-pacemaker-${resource}.conf and its scripts in ` +
      `${units.map(dropInFolder).join(" and ")} there, and run "systemctl daemon-reload".`,
  );
}

/** Plans the removal of the files of a resource that is deleted or replaced. Returns undefined if it has none. */
export async function planCrashReportRemoval(
  session: ClusterSession,
  state: ServiceState,
  unitInCib: string | undefined,
): Promise<CrashReportPlan | undefined> {
  const units = unitsWithFiles(state);
  if (units.length === 0) return undefined;
  return planCrashReport({
    session,
    resource: state.resourceId,
    unit: undefined,
    dropped: [...new Set(unitInCib ? [...units, unitInCib] : units)],
    isRegistered: false,
  });
}

/** Removes the files in the plan, and warns about offline nodes, which keep theirs. */
export async function deleteCrashReport(session: ClusterSession, plan: CrashReportPlan | undefined): Promise<void> {
  if (!plan) return;
  await removeCrashReport(plan, plan.dropped);
  if (plan.down.length > 0) warnAboutRemainingFiles(session, plan.resource, plan.dropped, plan.down.join(", "));
}

/**
 * Returns the drift of the drop-in on each node, for a refresh. If the nodes cannot be queried, it warns and leaves the
 * state unchanged.
 */
export async function readCrashReport(session: ClusterSession, state: ServiceState): Promise<CrashReportState> {
  if (!state.reportCrashes) return {};
  const { resourceId: resource, pendingNodes = [] } = state;
  const [unit = state.unit] = unitsWithFiles(state);
  let plan: CrashReportPlan;
  try {
    plan = await planCrashReport({
      session,
      resource,
      unit,
      dropped: [],
      isRegistered: true,
      skipsReload: skipsReload(state),
    });
  } catch (error) {
    session.reporter.warn(
      resource,
      `the drop-in of reportCrashes could not be checked: ${asPacemakerError(error).message}`,
    );
    return {};
  }
  warnOfOtherOnFail(plan, session.reporter.warn);
  const drift: NonNullable<CrashReportState["drift"]> = {};
  for (const nodePlan of plan.nodes.filter(needsInstall)) {
    const { node } = nodePlan.at;
    if (pendingNodes.includes(node)) continue;
    drift[node] =
      nodePlan.files.paths.length > 0
        ? { ...nodePlan.files.differences }
        : { [dropInPath(resource, unit)]: "is not in effect yet" };
    const differences = Object.entries(drift[node]).map((pair) => pair.join(" "));
    session.reporter.warn(
      resource,
      `the drop-in of reportCrashes is not as declared on ${node}: ${differences.join("; ")}. "pulumi up" restores it.`,
    );
  }
  return { drift: Object.keys(drift).length > 0 ? drift : undefined };
}
