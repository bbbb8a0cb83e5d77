/** Runs a resource type's preflight check with a time limit. */
import type { Inputs, Properties } from "../manifest/inputs";
import { preflightTimeoutOf, findPreflightError } from "../../inspect/preflight/preflight";
import { asPacemakerError } from "../../pacemaker/nodes/nodeSet";
import { trackMemberCheck } from "../../pacemaker/transaction/changes";
import { warmUpPcsRunner } from "../../pacemaker/transaction/stageOnNode";
import { PacemakerError } from "../../common/errors";
import type { ClusterSession } from "../session/clusterSession";
import { asInputs, type HandlerContext } from "../lifecycle/context";
import { preflightAsOwner } from "../lifecycle/foreignObjects";
import { assertAddressMayFloat } from "../lifecycle/floatingAddress";
import { allowPendingFiles } from "../lifecycle/providedFiles";
import { predecessorOf } from "../lifecycle/replacements";
import type { ResourceType } from "../lifecycle/resourceType";
import { holdsUnknown } from "../lifecycle/schema";
import { assertTextsSurvive } from "./cibText";
import { DisruptionError } from "../preview/disruption/violations";
import type { ResourceChangeRecord } from "../lifecycle/changedResources";

/**
 * Returns the reason why the cluster does not allow the change. If no node answers, it warns and returns undefined.
 *
 * @param stored the stored inputs. They are empty for a new resource, and in the second check of a replaced one.
 * @param checkProgram a further check, which comes first
 */
export function runPreflight(
  session: ClusterSession,
  type: ResourceType,
  inputs: Inputs,
  stored: Properties,
  checkProgram?: () => Promise<void>,
): Promise<PacemakerError | undefined> {
  const hasStoredInputs = Object.keys(stored).length > 0;
  const olds = hasStoredInputs ? stored : predecessorOf(session, inputs);
  const previous = olds && asInputs(olds);
  const refusal = findPreflightError(
    session,
    async () => {
      await checkProgram?.();
      await assertTextsSurvive(session, type, inputs);
      await assertAddressMayFloat(session, type, inputs);
      const request = { session, inputs, previous };
      // The owner of an existing resource is checked in `diff`, which has its state.
      await allowPendingFiles(session, type, inputs, () =>
        hasStoredInputs ? type.preflight(request) : preflightAsOwner(type, request),
      );
    },
    preflightTimeoutOf(type.preflightSeconds),
  );
  // In an update the change follows its check, so pcs is loaded on the node while the check runs.
  if (session.pulumi.engine?.isUpdating() && !type.traits.managesFiles) void warmUpPcsRunner(session);
  trackMemberCheck(session, inputs, refusal);
  return refusal;
}

/**
 * Runs the type's `reviewChange`, and returns its refusal. An update skips it, because `apply` starts with the same checks.
 *
 * @param previous the state, or undefined for a new resource
 */
export async function runReview(
  { type, urn }: HandlerContext,
  session: ClusterSession,
  inputs: Inputs,
  previous?: Inputs,
): Promise<PacemakerError | undefined> {
  if (holdsUnknown(inputs) || session.pulumi.engine?.isUpdating()) return undefined;
  return type.reviewChange?.({ session, inputs, previous, urn }).then(() => undefined, asPacemakerError);
}

// Pulumi shows a provider one resource at a time. Without a preview, or if the cluster has changed since, a step can
// therefore be refused after others were changed. Such a refusal names those changes.

/** How many ids are named for each outcome. Pulumi's own summary has all of them. */
const maxIds = 20;

/** Returns the lines to append to a refusal. */
function describeEarlierChanges(changes: readonly ResourceChangeRecord[]): string {
  const lines = [...new Set(changes.map(({ outcome }) => outcome))].map((outcome) => {
    const ids = [...new Set(changes.filter((change) => change.outcome === outcome).map(({ id }) => id))];
    const rest = ids.length > maxIds ? `, and ${ids.length - maxIds} more` : "";
    return `\n    ${outcome}: ${ids.slice(0, maxIds).join(", ")}${rest}`;
  });
  return `\nThis applies only to the refused step. The other steps of this run are not undone:${lines.join("")}`;
}

/** Returns a refusal with the changes that the run has made. Any other error is returned as it is. */
export function withEarlierChanges(error: unknown, changes: readonly ResourceChangeRecord[]): unknown {
  const isRefusal = error instanceof PacemakerError && ["conflict", "validation"].includes(error.kind);
  if (!isRefusal || changes.length === 0) return error;
  const { message } =
    error instanceof DisruptionError ? new DisruptionError(error.violations, "This step was refused") : error;
  return new PacemakerError(error.kind, message + describeEarlierChanges(changes), error.host);
}
