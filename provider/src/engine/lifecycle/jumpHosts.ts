/** Rejects a connection with too many jump hosts before `check` processes its inputs. */
import { hasTooManyJumpHosts, tooManyJumpHosts } from "../../common/connection";
import { toCheckFailure } from "./boundary";
import type { CheckFailure } from "./schema";

/**
 * Returns the result of `check` for a connection with too many jump hosts, or undefined if it is within the limit. The
 * result has no inputs, because Pulumi would walk them recursively.
 *
 * @param unwrap returns the value inside a Pulumi secret
 */
export function jumpHostRefusal(
  connection: unknown,
  unwrap?: (value: unknown) => unknown,
): { inputs: Record<string, never>; failures: CheckFailure[] } | undefined {
  if (!hasTooManyJumpHosts(connection, unwrap)) return undefined;
  const property = "connection.proxy";
  const failure = { property, reason: `${property} ${tooManyJumpHosts}` };
  return { inputs: {}, failures: [toCheckFailure(failure)] };
}
