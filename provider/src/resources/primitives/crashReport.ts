/** What the input `reportCrashes` adds to each step of a SystemdResource's life. */
import {
  crashReportFiles,
  dropInFolder,
  dropInPath,
} from "../../cluster/crashReport/dropIn";
import {
  installCrashReport,
  needsInstall,
  planCrashReport,
  removeCrashReport,
  type CrashReportPlan,
  type NodePlan,
} from "../../cluster/crashReport/nodes";
import { refuseProblems } from "../../cluster/files/script";
import { asPacemakerError } from "../../cluster/nodes/nodeSet";
import type { Warn } from "../../common/reporter";
import { PacemakerError } from "../../common/errors";
import { fullUnitName } from "../../model/unit";
import { permitUpTo } from "../files/lifecycle";
import type { CommonInputs } from "../../lifecycle/resourceType";
import type { ClusterSession } from "../../session/clusterSession";

/** What the state records. */
export interface CrashReportState {
  /** The units whose files may be on a node: the registered one, and earlier ones until every node has been reached. */
  crashReportUnits?: string[] | undefined;
  /** By node and path: what the last refresh found to be different. */
  drift?: Record<string, Record<string, string>> | undefined;
}

interface Service extends CommonInputs, CrashReportState {
  readonly unit: string;
  readonly reportCrashes?: boolean | undefined;
  readonly maxDisruption?: unknown;
  readonly registeredUnit?: string | undefined;
  readonly pendingNodes?: readonly string[] | undefined;
}

/** The unit that Pacemaker is to run, and whether the CIB has the resource with this unit already. */
export interface Registration {
  readonly unit: string;
  readonly isRegistered: boolean;
}

/** The state of a create that failed has no outputs. */
function unitsWithFiles(state: Service | undefined): string[] {
  if (state?.crashReportUnits) return state.crashReportUnits;
  return state?.reportCrashes ? [state.registeredUnit ?? state.unit] : [];
}

/** Whether the nodes have to be asked about the files at all. */
export function involvesCrashReport(
  inputs: Service,
  previous: Service | undefined,
): boolean {
  return inputs.reportCrashes === true || unitsWithFiles(previous).length > 0;
}

/**
 * Finds what has to be done on each node. Without the input, now and before, it runs no command and returns undefined.
 *
 * @throws PacemakerError if the files cannot be written, would have no effect, or need a reload that is not allowed.
 */
export async function checkCrashReport(
  session: ClusterSession,
  inputs: Service,
  previous: Service | undefined,
  { unit, isRegistered }: Registration,
  tell: Warn,
): Promise<CrashReportPlan | undefined> {
  if (!involvesCrashReport(inputs, previous)) return undefined;
  const { resourceId: resource } = inputs;
  const wanted = inputs.reportCrashes ? unit : undefined;
  const plan = await planCrashReport({
    session,
    resource,
    unit: wanted,
    dropped: unitsWithFiles(previous).filter((one) => one !== wanted),
    isRegistered,
  }).catch((error: unknown) => {
    if (!(error instanceof PacemakerError) || error.kind !== "rights")
      throw error;
    // A preview only warns of an error of the kind "rights".
    throw new PacemakerError(
      "conflict",
      `${resource}: reportCrashes writes to /etc/systemd/system on every node, which needs root. Nothing was changed.\n${error.message}`,
      error.host,
    );
  });
  refuseProblems(
    resource,
    plan.nodes.map(({ at }) => ({ ...at.looked, node: at.node })),
  );
  const never = nodesWhere(plan, (one) => one.mainProcess === "never");
  if (never !== "")
    throw new PacemakerError(
      "conflict",
      `${resource}: reportCrashes cannot work for ${fullUnitName(unit)} on ${never}: the unit has no main process, so systemd ` +
        `does not notice a crash. Set unit to the service that runs the daemon, or remove reportCrashes. Nothing was changed.`,
    );
  const unknown = nodesWhere(plan, (one) => one.mainProcess === "unknown");
  if (unknown !== "")
    tell(
      resource,
      `systemd does not know the main process of ${fullUnitName(unit)} on ${unknown}, so a crash is reported only when all its ` +
        `processes have ended. Set PIDFile in the unit.`,
    );
  const permit = permitUpTo(resource, inputs.maxDisruption, resource);
  for (const { at, reloads } of plan.nodes)
    if (reloads) permit(at, { argv: [["systemctl", "reload", unit]] });
  return plan;
}

function nodesWhere(
  { nodes }: CrashReportPlan,
  test: (node: NodePlan) => boolean,
): string {
  return nodes
    .filter(test)
    .map(({ at }) => at.node)
    .sort()
    .join(", ");
}

/** Says in the preview what is installed, reloaded and removed. */
export function describeCrashReport(plan: CrashReportPlan | undefined): void {
  if (!plan) return;
  const { session, resource, unit = "" } = plan;
  const say = (nodes: string, text: string): void => {
    if (nodes !== "") session.reporter.previewOnce(resource, text);
  };
  for (const dropped of plan.dropped) {
    const nodes = nodesWhere(plan, (one) => one.dropped.includes(dropped));
    say(
      nodes,
      `this change will remove ${dropInPath(resource, dropped)} and its script from ${nodes}.`,
    );
  }
  const installs = nodesWhere(plan, ({ files }) => files.paths.length > 0);
  say(
    installs,
    `this change will install ${dropInPath(resource, unit)} and its script on ${installs}, so that systemd reports a crash to Pacemaker.`,
  );
  const reloads = nodesWhere(plan, (one) => one.reloads);
  say(
    reloads,
    `this change will reload ${fullUnitName(unit)} on ${reloads}, so that systemd finds its main process.`,
  );
}

/**
 * Carries out the plan around the change of the CIB. A unit that is new to Pacemaker gets its files first, so that its first start
 * has them. Otherwise the files come last, so that a change that is refused leaves the nodes as they were.
 */
export async function withCrashReport<Result>(
  session: ClusterSession,
  plan: CrashReportPlan | undefined,
  change: () => Promise<Result>,
): Promise<{
  result: Result;
  pendingNodes: readonly string[];
  state: CrashReportState;
}> {
  if (!plan) return { result: await change(), pendingNodes: [], state: {} };
  const { resource, unit, dropped, down, isRegistered } = plan;
  const wanted = unit === undefined ? [] : [unit];
  let result: Result;
  let lost: readonly string[] = [];
  try {
    if (!isRegistered) lost = await installCrashReport(plan);
    result = await change();
    if (isRegistered) lost = await installCrashReport(plan);
  } catch (error) {
    await undoInstall(session, plan);
    throw error;
  }
  await removeCrashReport(plan, dropped);
  if (down.length > 0)
    session.reporter.warn(
      resource,
      `the drop-in of reportCrashes could not be brought up to date on ${down.join(", ")}: offline. Run "pulumi up" again when it is back.`,
    );
  const units = [...wanted, ...(down.length > 0 ? dropped : [])];
  return {
    result,
    pendingNodes: [...down, ...lost],
    state: units.length > 0 ? { crashReportUnits: units } : {},
  };
}

/** The state does not record the files of a change that failed, so nothing would remove them later. */
async function undoInstall(
  session: ClusterSession,
  plan: CrashReportPlan,
): Promise<void> {
  const { resource, unit } = plan;
  if (unit === undefined) return;
  const nodes = plan.nodes.filter(({ at }) =>
    crashReportFiles(resource, unit).every(
      ({ path }) => at.looked.files[path]?.sha256 === undefined,
    ),
  );
  await removeCrashReport({ ...plan, nodes }, [unit]).catch(() =>
    warnOfLeftFiles(session, resource, [unit], nodesWhere(plan, needsInstall)),
  );
}

function warnOfLeftFiles(
  session: ClusterSession,
  resource: string,
  units: readonly string[],
  nodes: string,
): void {
  session.reporter.warn(
    resource,
    `the files of reportCrashes could not be removed from ${nodes}. Delete pulumi-pacemaker-${resource}.conf and .sh in ` +
      `${units.map(dropInFolder).join(" and ")} there, and run "systemctl daemon-reload".`,
  );
}

/** Finds the files of a resource that is deleted or replaced. */
export async function planCrashReportRemoval(
  session: ClusterSession,
  state: Service,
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

export async function deleteCrashReport(
  session: ClusterSession,
  plan: CrashReportPlan | undefined,
): Promise<void> {
  if (!plan) return;
  await removeCrashReport(plan, plan.dropped);
  if (plan.down.length > 0)
    warnOfLeftFiles(session, plan.resource, plan.dropped, plan.down.join(", "));
}

/** Compares the nodes with the state, for a refresh. If they cannot be asked, the state stays as it is. */
export async function readCrashReport(
  session: ClusterSession,
  state: Service,
): Promise<CrashReportState> {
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
    });
  } catch (error) {
    session.reporter.warn(
      resource,
      `the drop-in of reportCrashes could not be checked: ${asPacemakerError(error).message}`,
    );
    return {};
  }
  const drift: NonNullable<CrashReportState["drift"]> = {};
  for (const one of plan.nodes.filter(needsInstall)) {
    const { node } = one.at;
    if (pendingNodes.includes(node)) continue;
    drift[node] =
      one.files.paths.length > 0
        ? { ...one.files.differences }
        : { [dropInPath(resource, unit)]: "is not in effect yet" };
    const found = Object.entries(drift[node]).map((pair) => pair.join(" "));
    session.reporter.warn(
      resource,
      `the drop-in of reportCrashes is not as declared on ${node}: ${found.join("; ")}. "pulumi up" restores it.`,
    );
  }
  return { drift: Object.keys(drift).length > 0 ? drift : undefined };
}
