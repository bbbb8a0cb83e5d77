/** Pulumi's `check`: validates the inputs, records what they say about the program, and runs the preflight check. */
import { isDeepStrictEqual } from "node:util";
import { expectChange } from "../../pacemaker/transaction/batchWindow";
import { pendingMembership } from "../../common/connection";
import type { PacemakerError } from "../../common/errors";
import { resourceInfoOf } from "../manifest/codec";
import { isProperties, type Inputs, type Properties } from "../manifest/inputs";
import { readLintSettings } from "../preview/lintFindings";
import type { ClusterSession } from "../session/clusterSession";
import { messageOf, toCheckFailure, withoutHiddenInputs } from "../lifecycle/boundary";
import { changedInputs, touchesCluster } from "../lifecycle/changedInputs";
import { asInputs, changeKey, sessionIfKnown, type HandlerContext } from "../lifecycle/context";
import { findEarlyAddressRefusal } from "../lifecycle/floatingAddress";
import { pickKeptField } from "../lifecycle/keptResources";
import { jumpHostRefusal } from "../lifecycle/jumpHosts";
import { findDeclaredGateRefusal, preflightGateChange } from "./gate";
import { withEarlierChanges, runPreflight, runReview } from "./preflight";
import { markChecked } from "../lifecycle/renames";
import { recordReplaceOnChanges } from "../lifecycle/replacements";
import { objectKey, type ResourceType } from "../lifecycle/resourceType";
import { schemaFailures, holdsUnknown, unknownValue, type CheckFailure } from "../lifecycle/schema";
import { findProgramConflict, warnOfUndeclaredGroup, warnOfUnlistedMembers } from "../lifecycle/validate";
import { maskSecrets } from "../../common/secretSet";
import { declaredSecrets } from "../lifecycle/stateSecrets";
import { openState } from "../lifecycle/stateFormat";
import { xmlFailures } from "./cibText";

export async function check(
  context: HandlerContext,
  olds: Properties,
  news: Properties,
): Promise<{ inputs: Properties; failures: CheckFailure[] }> {
  const { deployment, type } = context;
  const info = resourceInfoOf(news);
  // The count is sent only in a preview, which runs many read-only commands and no others.
  if (info.resourceCount !== undefined) deployment.transport.readInSessions();
  const tooManyJumpHosts = jumpHostRefusal(news.connection);
  if (tooManyJumpHosts) return tooManyJumpHosts;

  const inputs = normalizedInputs(type, news);
  const previous = openState(type, withoutHiddenInputs(olds), inputs);
  delete previous.__kept;
  const { secretPaths = [] } = info;
  if (secretPaths.length > 0) deployment.secretPaths.set(changeKey(type, inputs), secretPaths);
  const result = (failures: CheckFailure[]) => ({
    inputs: { ...inputs, ...pickKeptField(news) },
    failures: failures.map((one) => ({ ...one, reason: maskSecrets(one.reason, declaredSecrets(news, secretPaths)) })),
  });
  const refused = (error: PacemakerError) =>
    result([{ property: "", reason: messageOf(withEarlierChanges(error, deployment.changedResources.list())) }]);

  // Stored inputs have passed the schema of their release, and stay valid as long as they do not change.
  const isUnchanged = isDeepStrictEqual(inputs, previous);
  const failures = isUnchanged ? [] : schemaFailures(type.schema, inputs);
  if (!isUnchanged && failures.length === 0) failures.push(...xmlFailures(type, inputs));
  if (failures.length > 0) return result(failures.map(toCheckFailure));

  const session = sessionIfKnown(deployment, inputs);
  if (session) await recordResource(context, session, news, inputs, previous);
  const conflict = await findProgramConflict(type, info.displayName, { deployment, session, inputs, previous });
  if (conflict) return refused(conflict);
  const gateRefusal = findDeclaredGateRefusal(context, session, news);
  if (gateRefusal) return refused(gateRefusal);
  const addressRefusal = await findEarlyAddressRefusal(session, type, inputs, previous);
  if (addressRefusal) return refused(addressRefusal);

  if (type.reviewChange) {
    // An existing resource is reviewed in `diff`, which has its stored outputs.
    const isNew = Object.keys(previous).length === 0;
    const refusal = session && isNew && (await runReview(context, session, inputs));
    return refusal ? refused(refusal) : result([]);
  }

  const needsPreflight = !holdsUnknown(inputs) && touchesCluster(changedInputs(type, previous, inputs));
  if (isUnchanged || !session || !needsPreflight) return result([]);
  const refusal = await runPreflight(session, type, inputs, previous, () => preflightGateChange(context, session));
  if (refusal) return refused(refusal);
  expectChange(session, changeKey(type, inputs));
  return result([]);
}

/** Returns the inputs as they are stored: without hidden inputs and nulls, and with defaults. */
function normalizedInputs(type: ResourceType, news: Properties): Inputs {
  const inputs = withoutNulls(Object.fromEntries(Object.entries(news).filter(([name]) => !name.startsWith("__"))));
  if (isProperties(inputs.connection)) {
    const connection = withoutNulls(inputs.connection);
    if (connection.membershipId === pendingMembership && !type.ownsConnection) connection.membershipId = unknownValue;
    inputs.connection = connection;
  }
  return asInputs(type.normalize(inputs));
}

/** Pulumi omits undefined inputs, but a secret that resolves to undefined arrives as null. */
const withoutNulls = (properties: Properties): Properties =>
  Object.fromEntries(Object.entries(properties).filter(([, value]) => value !== null));

/**
 * Records the resource and its hidden inputs, for later handler calls in this run.
 *
 * @param news the properties as Pulumi passed them, with the hidden inputs
 */
async function recordResource(
  context: HandlerContext,
  session: ClusterSession,
  news: Properties,
  inputs: Inputs,
  previous: Properties,
): Promise<void> {
  const { deployment, type, urn } = context;
  const { program, journal, pulumi } = session;
  const info = resourceInfoOf(news);
  const manifest = deployment.manifestDecoder.decode(holdsUnknown(news.__manifest) ? undefined : news.__manifest);
  const isNew = Object.keys(previous).length === 0;

  deployment.recordCheckedSession(session);
  program.merge(manifest);
  readLintSettings(session, manifest);
  // With `--target` or `--exclude` the count is never reached, so each resource keeps its own preview.
  if (info.resourceCount !== undefined && pulumi.checksAllResources()) session.previewsWholeProgram = true;
  markChecked(context, inputs);
  if (info.replaceOnChanges) recordReplaceOnChanges(session, objectKey(type, inputs.resourceId), info.replaceOnChanges);

  if (!holdsUnknown(inputs)) {
    program.add(type, inputs);
    warnOfUnlistedMembers(session, inputs.resourceId);
  }
  // Deletes in this run use the connection in their state, so that session must know the id too.
  if (!isNew && !holdsUnknown(inputs.resourceId))
    sessionIfKnown(deployment, previous)?.program.recordDeclared(inputs.resourceId);
  if (manifest.groups && !holdsUnknown(inputs))
    await warnOfUndeclaredGroup(session, inputs.resourceId, manifest.groups);
  if (manifest.memberOrder && !holdsUnknown(inputs.group))
    program.recordMemberOrder(String(inputs.group), manifest.memberOrder);

  if (!isNew) return;
  if (pulumi.replaces(type.name, urn)) journal.replacements.record(inputs, inputs);
  else journal.replacements.expectCreate(inputs);
}
