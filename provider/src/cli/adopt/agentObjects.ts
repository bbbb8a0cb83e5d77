/** Finds the CIB objects of one of our agents, as this release or an earlier one has declared them. */
import { isDeepStrictEqual } from "node:util";
import { earlierAgentOperations, type AgentOperations } from "../../pacemaker/model/agentOperations";
import type { Lookup } from "../../pacemaker/model/lookup";
import type { Declaration } from "./declaration";

/**
 * Returns the declarations, or undefined if one of them is missing or has other inputs.
 *
 * @param expected the inputs by id
 */
export function findAgentObjects(
  expected: Readonly<Record<string, object>>,
  lookUpById: Lookup<Declaration>,
): Declaration[] | undefined {
  const parts = lookUpById(Object.keys(expected)).filter(({ id, inputs }) =>
    [expected[id], withEarlierOperations(expected[id]!)].some((form) => isDeepStrictEqual(inputs, form)),
  );
  return parts.length === Object.keys(expected).length ? parts : undefined;
}

function withEarlierOperations(inputs: { readonly operations?: AgentOperations }): object {
  return inputs.operations ? { ...inputs, operations: earlierAgentOperations(inputs.operations) } : inputs;
}
