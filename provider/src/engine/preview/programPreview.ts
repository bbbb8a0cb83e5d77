/**
 * Previews the whole program. `pulumi preview` checks and diffs the resources one by one. After the last resource, a
 * single dry run simulates all changes, reports the outcome for each resource, and refuses changes that exceed
 * `maxDisruption`.
 */
import { connectionOf, type Properties } from "../manifest/inputs";
import { findPreflightError, type PreflightTimeout } from "../../inspect/preflight/preflight";
import { groupByCluster } from "../session/sameCluster";
import type { Operation } from "./operation";
import { warmUpDryRun } from "./warmUp";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import { timeoutAdvice } from "../../common/timeoutFactor";
import { withoutHiddenInputs } from "../lifecycle/boundary";
import { disruptionError, findViolations, type DisruptionViolation } from "./disruption/violations";
import { holdsUnknown } from "../lifecycle/schema";
import { findUnsafeTakeover } from "./earlyTakeover";
import { reportAddressesInUse } from "./lintFindings";
import { hasWork, shadowEffects, dryRunEffects, effectsForDisplay, dryRun } from "./dryRun";
import { changesCluster, warnOfUnsurvivedLosses, reportDryRun } from "./messages";
import { asInputs, sessionIfKnown, type HandlerContext } from "../lifecycle/context";
import { resourceInfoOf } from "../manifest/codec";
import type { CheckedResource } from "../lifecycle/checkedResources";
import type { Deployment } from "../lifecycle/deployment";
import type { ClusterSession } from "../session/clusterSession";
import { describeResource } from "../manifest/manifest";
import { isUnannounced } from "../../pacemaker/model/addresses";
import { neededFile } from "../lifecycle/providedFiles";
import { outlineProgram } from "../../pacemaker/model/outline";
import { findDeclaredGateError } from "../changes/gate";

/**
 * The time limit for previewing the whole program. It is long because that takes several steps, each with its own
 * timeout.
 */
const programPreviewTimeout: PreflightTimeout = {
  milliseconds: 120_000,
  late: (seconds) =>
    new PacemakerError(
      "timeout",
      `the simulation of the whole program did not finish within ${seconds} s. Run "npx pulumi-pacemaker preview", which has no such limit. ${timeoutAdvice}`,
    ),
};

/**
 * Records a resource that Pulumi checks. If it is new and is the last resource, previews the whole program.
 *
 * @returns the error if that preview refuses the program
 */
export async function recordCheck(
  { deployment, type, urn }: HandlerContext,
  olds: Properties,
  given: Properties,
  inputs: Properties,
): Promise<PacemakerError | undefined> {
  const { resourceCount = 0, displayName } = resourceInfoOf(given);
  // With `ignoreChanges: ["*"]`, Pulumi sends the stored inputs, which have no name. Fall back to the URN, then to the id.
  const name = `${type.name} ${String(displayName ?? urn ?? inputs.resourceId)}`;
  const earlierCheck = deployment.checkedResources.find(name);
  // Pulumi checks a replaced resource twice.
  if (earlierCheck?.outcome) return undefined;
  const isNew = Object.keys(withoutHiddenInputs(olds)).length === 0;
  let outcome: CheckedResource["outcome"];
  if (isNew)
    outcome =
      earlierCheck || deployment.pulumi.replaces(type.name, urn)
        ? { verb: "replace", previous: earlierCheck?.inputs ?? inputs }
        : { verb: "create" };
  const checked: CheckedResource = { name, type, urn: urn ?? name, inputs, outcome };
  deployment.checkedResources.recordCheck(checked, resourceCount);
  return isNew ? previewOutcome(deployment, checked) : undefined;
}

/**
 * Records the diff of a resource that is in the state. If it is the last resource, previews the whole program, like
 * `recordCheck`.
 */
export async function recordDiff(
  { deployment, type }: HandlerContext,
  previous: Properties,
  inputs: Properties,
  { changes, replaces }: { changes: boolean; replaces: readonly string[] },
): Promise<PacemakerError | undefined> {
  const checked = deployment.checkedResources.recordDiff(type, inputs, {
    verb: replaces.length > 0 ? "replace" : changes ? "update" : "same",
    previous: withoutHiddenInputs(previous),
  });
  return checked && previewOutcome(deployment, checked);
}

/** Runs the previews that were waiting for the outcome of this resource. Returns the error if the program is refused. */
async function previewOutcome(deployment: Deployment, checked: CheckedResource): Promise<PacemakerError | undefined> {
  warmUpIfNeeded(deployment, checked);
  // Nothing may be awaited first, or several resources could each find the program complete.
  const [refusal] = await Promise.all([
    previewIfComplete(deployment),
    deployment.service.engine.previewResource(deployment, checked),
  ]);
  return refusal;
}

/** Starts preparing the dry run in the background if this resource will need one. */
function warmUpIfNeeded(deployment: Deployment, checked: CheckedResource): void {
  const connection = connectionOf(checked.inputs);
  const isWork = !checked.type.reviewChange && toOperations([checked]).some(changesCluster);
  if (
    deployment.checkedResources.isCountKnown() &&
    isWork &&
    connection &&
    !holdsUnknown(connection) &&
    !deployment.pulumi.isForCliPreview()
  )
    warmUpDryRun(deployment.session(connection));
}

/** Previews each cluster of the program, if every resource has been checked and diffed. Returns the first refusal. */
async function previewIfComplete(deployment: Deployment): Promise<PacemakerError | undefined> {
  const checked = deployment.checkedResources.wholeProgram();
  if (!checked || deployment.pulumi.isForCliPreview()) return undefined;
  const simulated = checked.filter(({ type, inputs }) => !type.reviewChange && !holdsUnknown(inputs.connection));
  const clusters = await groupByCluster(deployment, simulated, ({ inputs }) => asInputs(inputs));
  for (const here of clusters) {
    const unsafe = findUnsafeTakeover(here) ?? findUnsuitableGate(here);
    if (unsafe) return unsafe;
    // Resources with different connections to one cluster are simulated together, through the session of the last one.
    const session = sessionIfKnown(deployment, here.at(-1)!.inputs)!;
    const refused = await previewCluster(
      deployment,
      session,
      toOperations(here),
      clusters.length > 1 ? ` in the cluster of ${session.connection.hosts.join(", ")}` : "",
    ).catch((error: unknown) => {
      if (error instanceof PacemakerError) return error;
      throw error;
    });
    if (refused) return refused;
    await session.service.engine.previewProgram(session, here);
  }
  return undefined;
}

/** Converts checked resources to operations with their dependencies. A replacement becomes a delete and a create. */
function toOperations(checked: readonly CheckedResource[]): Operation[] {
  const urns = new Map(
    checked
      // An id that is not a CIB id may also be the id of another resource.
      .filter(({ type }) => type.hasCibId !== false)
      .map(({ inputs, urn }) => [inputs.resourceId, urn]),
  );
  const fileSuppliers = checked.filter(({ type }) => type.providedFiles);
  return checked.flatMap(({ name, type, urn, inputs, outcome }): Operation[] => {
    const { verb, previous } = outcome!;
    const after = describeResource(type, inputs).references.flatMap((id) => urns.get(id) ?? []);
    // Pulumi does not tell a provider the dependencies of a resource, so infer them from the files that it needs.
    for (const supplier of fileSuppliers)
      if (neededFile(supplier, { type, inputs }) !== undefined) after.push(supplier.urn);
    const common = { urn, name, type, inputs, after };
    if (verb !== "replace") return [{ ...common, verb, isReplacement: false, ...(previous ? { previous } : {}) }];
    return [
      { ...common, verb: "delete", inputs: previous!, after: [], isReplacement: true },
      { ...common, verb: "create", isReplacement: true },
    ];
  });
}

/**
 * Infers the deletes of groups, which Pulumi does not reveal to a provider during a preview. A group counts as deleted
 * if the program no longer declares it, and declares all its members as standalone or in other groups.
 */
async function inferGroupDeletes(
  deployment: Deployment,
  session: ClusterSession,
  operations: readonly Operation[],
): Promise<Operation[]> {
  const formerGroups = new Set(
    operations.flatMap(({ verb, previous, inputs }) =>
      verb === "update" && previous?.group !== inputs.group ? (previous?.group ?? []) : [],
    ),
  );
  if (formerGroups.size === 0) return [];
  const { connection } = session;
  const type = [...deployment.resourceTypes.values()].find(({ traits }) => traits.container === "group")!;
  const observation = await observeShared(session).catch(() => undefined);
  return [...formerGroups].flatMap((id): Operation[] => {
    const members = observation?.cib.groups.get(String(id))?.members ?? [];
    const named = [id, ...members].map((resourceId) =>
      operations.find(({ inputs }) => inputs.resourceId === resourceId),
    );
    const [group, ...moved] = named;
    const allMembersLeft = moved.every((operation) => operation && operation.inputs.group !== id);
    if (group || members.length === 0 || !allMembersLeft) return [];
    return [
      {
        urn: `group ${String(id)}`,
        name: String(id),
        type,
        verb: "delete",
        isReplacement: false,
        inputs: { connection, resourceId: id, members },
        after: [],
      },
    ];
  });
}

/**
 * Previews the operations on one cluster, and returns the error if they are refused. Skips the dry run if the CIB does
 * not change, no agent is installed, and there is no `survives` input to check.
 *
 * @param clusterSuffix names the cluster in messages if the program has several
 */
async function previewCluster(
  deployment: Deployment,
  session: ClusterSession,
  requested: readonly Operation[],
  clusterSuffix: string,
): Promise<PacemakerError | undefined> {
  const operations = [...requested, ...(await inferGroupDeletes(deployment, session, requested))];
  const changes = operations.filter(({ verb }) => verb !== "same");
  const checksSurvival = changes.length > 0 || session.pulumi.isPreviewCommand();
  const surviving = checksSurvival
    ? operations.filter(
        ({ verb, inputs: { survives, members } }) =>
          verb !== "delete" && survives !== undefined && !holdsUnknown([survives, members]),
      )
    : [];
  if (!changes.some(changesCluster) && !changes.some(installsAgents) && surviving.length === 0) return undefined;
  return findPreflightError(
    session,
    async () => {
      // Probing a free address has to wait for a timeout, so it runs in parallel with the dry run.
      const addressCheck = reportAddressesInUse(session, declaredAddresses(changes));
      const violations = await dryRunAndReport(session, operations, surviving, clusterSuffix).catch(
        (error: unknown) => {
          // A tool that fails on the copy of the CIB is only a warning. Other errors, such as unreachable nodes, are
          // handled by the caller.
          if (!(error instanceof PacemakerError) || error.kind !== "cluster") throw error;
          session.reporter.warn("preview", `the effects of the whole program cannot be predicted: ${error.message}`);
          return [];
        },
      );
      await addressCheck;
      if (violations.length > 0) throw disruptionError(violations);
    },
    programPreviewTimeout,
  );
}

/** Such a change of files can start a resource on a further node, and so move a stack that prefers that node. */
function installsAgents(operation: Operation): boolean {
  return hasWork(operation) && (operation.type.outsideCib?.installedAgents?.(operation.inputs) ?? []).length > 0;
}

/** Returns, by network address, the id of the created or changed resource that announces it. */
function declaredAddresses(changes: readonly Operation[]): Map<string, string> {
  return new Map(
    changes.flatMap(({ verb, type, inputs }) => {
      const address = verb === "delete" ? undefined : type.networkAddress?.(inputs);
      return !address || isUnannounced(address.nic) ? [] : [[address.ip, String(inputs.resourceId)]];
    }),
  );
}

/** Performs the dry run, reports its outcome, and returns the violations of `maxDisruption`. */
async function dryRunAndReport(
  session: ClusterSession,
  operations: readonly Operation[],
  surviving: readonly Operation[],
  clusterSuffix: string,
): Promise<readonly DisruptionViolation[]> {
  const run = await dryRun(session, operations, { isMuted: true });
  const effects = shadowEffects(run.shadow);
  if (operations.some(changesCluster) || effects.length > 0)
    await reportDryRun(session, run, await effectsForDisplay(run.shadow), clusterSuffix);
  const violations = await findViolations(operations, effects, (subset) => dryRunEffects(session, subset));
  // A program that is refused needs no simulation of node losses.
  if (violations.length === 0 && surviving.length > 0) await warnOfUnsurvivedLosses(session, run, surviving);
  return violations;
}

/**
 * The check of each resource does the same, but cannot judge one whose group or clone has an Output for its id.
 *
 * @param program the resources that the Pulumi program declares for one cluster
 */
function findUnsuitableGate(program: readonly CheckedResource[]): PacemakerError | undefined {
  if (program.some(({ type, inputs }) => !type.outsideCib && holdsUnknown(inputs))) return undefined;
  const declarations = program.map(({ type, inputs }) => describeResource(type, inputs));
  return findDeclaredGateError(outlineProgram(declarations, declarations));
}
