/** Pulumi's `diff`: decides whether the resource needs an update or a replacement, and previews that change. */
import type { Inputs, Properties } from "../manifest/inputs";
import { describeResource } from "../manifest/manifest";
import { reportLintFindings } from "../preview/lintFindings";
import { reportChangedInputs } from "../preview/secrets";
import type { ClusterSession } from "../session/clusterSession";
import { errorWithoutStack, messageOf, withoutHiddenInputs } from "../lifecycle/boundary";
import { changedInputs, hasAddedHosts, isUnfinished, touchesCluster } from "../lifecycle/changedInputs";
import { asInputs, sessionIfKnown, type HandlerContext } from "../lifecycle/context";
import { hasKeptChanged, warnOfUnrecordedKept } from "../lifecycle/keptResources";
import { hasDroppedConstraints } from "../changes/marks/startBlockers";
import { assertMayUpdate } from "../lifecycle/foreignObjects";
import { hasFormerStackName } from "../lifecycle/ownerMarks";
import { hasStaleActiveNode, needsReconcile } from "./pendingWork";
import { runPreflight, runReview } from "./preflight";
import { confirmOwner } from "../lifecycle/renames";
import { isReplacedOn } from "../lifecycle/replacements";
import { objectKey, type ResourceType } from "../lifecycle/resourceType";
import { holdsUnknown } from "../lifecycle/schema";
import { needsConnectionTrial, tryConnection } from "./changedConnection";
import { findPreflightError } from "../../inspect/preflight/preflight";
import { asPacemakerError } from "../../pacemaker/nodes/nodeSet";
import { assertLogin } from "../../pacemaker/nodes/access";
import { needsPackageFile } from "../lifecycle/providedFiles";

/** A change of one of these inputs makes it a different object in the CIB. */
const identityInputs: readonly string[] = ["resourceId", "agent"];

export async function diff(
  context: HandlerContext,
  olds: Properties,
  news: Properties,
): Promise<{ changes: boolean; replaces: string[]; deleteBeforeReplace: boolean }> {
  const { deployment, type, urn } = context;
  const previous = asInputs(withoutHiddenInputs(olds));
  const inputs = asInputs(withoutHiddenInputs(news));
  const session = sessionIfKnown(deployment, inputs);
  // Most steps need every input, and not only the connection.
  const known = holdsUnknown(news) ? undefined : session;

  const changed = changedInputs(type, olds, news);
  const key = objectKey(type, inputs.resourceId);
  const replaces = changed.filter(
    (name) =>
      (identityInputs.includes(name) || (session && isReplacedOn(session, olds, news, key, name))) &&
      !holdsUnknown(news[name]),
  );
  if (session && replaces.length > 0) session.journal.replacements.record(previous, news);
  // An interrupted rename can leave two URNs for one CIB object. With this URN as the owner, the pending delete of the
  // old one does nothing.
  else if (session && !holdsUnknown(inputs.resourceId))
    confirmOwner(context, changed.includes("connection") ? inputs : { ...previous, resourceId: inputs.resourceId });
  if (session && needsConnectionTrial(type, previous, inputs)) {
    // A replacement may be in another cluster, but its connection has to work before the old object is deleted.
    const trial = replaces.length > 0 ? assertLogin(session) : tryConnection(session, type, previous, inputs);
    // In a preview, a failed login is only a warning: another resource of the program may install the new key.
    const refusal = await (deployment.pulumi.engine?.isUpdating()
      ? trial.then(() => undefined, asPacemakerError)
      : findPreflightError(session, () => trial));
    if (refusal) throw errorWithoutStack(messageOf(refusal));
  }

  if (known && replaces.length === 0 && touchesCluster(changed) && !isRefresh(known)) {
    const refusal = await findPreflightError(known, () => assertMayUpdate(type, { session: known, inputs, previous }));
    if (refusal) throw errorWithoutStack(messageOf(refusal));
  }

  if (session && hasFormerStackName(session, olds))
    session.program.formerStacks.set(previous.resourceId, String(olds.__stack));

  const isOutdated =
    known !== undefined &&
    ((await hasDroppedConstraints(known, olds, news)) ||
      type.isRecordOutdated?.({ session: known, inputs, previous }) === true);
  if (deployment.pulumi.isForCliPreview()) reportChangedInputs(deployment.log, urn, changed, olds, news);
  await previewResource(context, known, { inputs, previous, changed, isReplacement: replaces.length > 0 });

  const changes =
    changed.length > 0 ||
    isOutdated ||
    // The plugin wrote this state. Pulumi needs `__provider` in it to delete the resource through the dynamic provider.
    (news.__provider !== undefined && olds.__provider === undefined) ||
    isUnfinished(type, olds) ||
    (known !== undefined && needsReconcile(known, type, inputs)) ||
    (session !== undefined && !isRefresh(session) && hasFormerStackName(session, olds)) ||
    hasKeptChanged(olds, news);
  if (!changes) reportOutdatedState(context, previous, inputs);
  if (known && type.blocksStart) trackUnchanged(known, type, inputs, changes ? undefined : previous);
  // Ids are unique in a CIB, so the old object must be deleted before the new one can be created.
  return { changes, replaces, deleteBeforeReplace: true };
}

interface Difference {
  readonly inputs: Inputs;
  readonly previous: Inputs;
  /** The names of the inputs that differ. */
  readonly changed: readonly string[];
  readonly isReplacement: boolean;
}

/**
 * Reports what the change will do, and any warnings and lint findings about the resource.
 *
 * @param session undefined while any input is unknown
 */
async function previewResource(
  context: HandlerContext,
  session: ClusterSession | undefined,
  { inputs, previous, changed, isReplacement }: Difference,
): Promise<void> {
  const { deployment, type } = context;
  const { pulumi } = deployment;
  if (pulumi.previewWasShown()) return;
  if (type.reviewChange) {
    const isChanged = changed.length > 0 || isUnfinished(type, previous);
    if (!session || isRefresh(session)) return;
    if (!isChanged) {
      if (pulumi.isForCliPreview()) return;
      const stored = deployment.session(previous.connection);
      return type.previewWarnings?.({ session: stored, state: previous, mayQueryNodes: pulumi.isPreviewCommand() });
    }
    const refusal = await runReview(context, session, inputs, previous);
    if (refusal) throw errorWithoutStack(messageOf(refusal));
    return;
  }
  const isShown = !pulumi.isForCliPreview();
  const hasWork = isUnfinished(type, previous) || hasAddedHosts(type, previous, inputs) || touchesCluster(changed);
  // `check` skips unchanged inputs, so an unfinished file rollout has had no preflight check yet.
  const resumesRollout = hasWork && !touchesCluster(changed) && type.traits.managesFiles;
  if (session && resumesRollout) {
    const refusal = await runPreflight(session, type, inputs, previous);
    if (refusal) throw errorWithoutStack(messageOf(refusal));
  }

  // Our command cannot simulate files, so it needs the provider's report on them.
  if (session && hasWork && (isShown || type.traits.managesFiles) && !isRefresh(session))
    await type.previewChange({ session, inputs, previous, isReplacement });

  if (!isShown || holdsUnknown(previous)) return;
  const current = sessionIfKnown(deployment, inputs) ?? deployment.session(previous.connection);
  // An update without changes makes no optional queries.
  const mayQueryNodes = hasWork || pulumi.isPreviewCommand();
  await type.previewWarnings?.({ session: current, state: previous, mayQueryNodes });
  if (mayQueryNodes) await reportLintFindings(current, previous.resourceId);
}

/** Whether this diff belongs to a refresh. A refresh diffs the state before Pulumi has checked any resource. */
function isRefresh(session: ClusterSession): boolean {
  return session.pulumi.engine !== undefined && !session.deployment.isCheckedSession(session);
}

/** Reports a state that is out of date in ways that must not count as a change. */
function reportOutdatedState({ deployment, type }: HandlerContext, previous: Inputs, inputs: Inputs): void {
  const session = deployment.session(previous.connection);
  // A stale activeNode is not a change: a failover after `preview --save-plan` would make Pulumi reject the plan.
  // A program cannot read the outputs of the package's own agents.
  const isStale = !needsPackageFile({ type, inputs }) && hasStaleActiveNode(session, type, previous);
  if (isStale && !isRefresh(deployment.session(inputs.connection)) && session.reporter.isFirst("stale activeNode"))
    session.reporter.note(
      previous.resourceId,
      `its output activeNode is out of date. "pulumi refresh" updates all outputs.`,
    );
  if (!session.pulumi.previewWasShown() && !session.pulumi.isForCliPreview())
    warnOfUnrecordedKept(session.reporter, previous, inputs);
}

/**
 * Records a group, a clone or a constraint that Pulumi will not update. See engine/changes/marks/reapplyDependents.ts.
 *
 * @param previous the state if the diff is empty, and otherwise undefined
 */
function trackUnchanged(
  session: ClusterSession,
  type: ResourceType,
  inputs: Inputs,
  previous: Inputs | undefined,
): void {
  const { updates } = session.journal;
  if (!previous) return updates.recordChanged(inputs.resourceId);
  const { contents, constrains } = describeResource(type, inputs);
  updates.recordUnchanged(inputs.resourceId, {
    referencedIds: [...contents, ...constrains],
    reapply: () => type.apply({ session, inputs, previous }),
  });
}
