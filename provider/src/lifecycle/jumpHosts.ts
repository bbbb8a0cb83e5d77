import { hasTooManyJumpHosts, tooManyJumpHosts } from "../common/jumpHostLimit";
import { toCheckFailure } from "./boundary";
import type { CheckFailure } from "./schema";

/**
 * The answer of `check` for a connection with too many jump hosts. It has no inputs: Pulumi would walk them recursively.
 *
 * @param unwrap gives the value inside a Pulumi secret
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
