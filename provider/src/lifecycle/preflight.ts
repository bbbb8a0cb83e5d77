/** Runs a resource type's preflight check with a time limit. */
import {
  preflightTimeoutOf,
  findPreflightError,
} from "../cluster/preflight/preflight";
import { trackMemberCheck } from "../cluster/transaction/changes";
import type { PacemakerError } from "../common/errors";
import type { ClusterSession } from "../session/clusterSession";
import { asInputs } from "./context";
import { allowPendingFiles } from "./providedFiles";
import { predecessorOf } from "./replacements";
import type { Inputs, Properties, ResourceType } from "./resourceType";

/**
 * Returns the reason why the cluster does not allow the change. If no node answers, it warns and returns undefined.
 *
 * @param stored the stored inputs. They are empty for a new resource, and in the second check of a replaced one.
 */
export function runPreflight(
  session: ClusterSession,
  type: ResourceType,
  inputs: Inputs,
  stored: Properties,
): Promise<PacemakerError | undefined> {
  const olds =
    Object.keys(stored).length > 0 ? stored : predecessorOf(session, inputs);
  const previous = olds && asInputs(olds);
  const refusal = findPreflightError(
    session,
    () =>
      allowPendingFiles(session, type, inputs, () =>
        type.preflight({ session, inputs, previous }),
      ),
    preflightTimeoutOf(type.preflightSeconds),
  );
  trackMemberCheck(session, inputs, refusal);
  return refusal;
}
