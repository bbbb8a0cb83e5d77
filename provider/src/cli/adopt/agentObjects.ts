/** Finds the CIB objects of one of our agents. */
import { isDeepStrictEqual } from "node:util";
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
  const parts = lookUpById(Object.keys(expected)).filter(({ id, inputs }) => isDeepStrictEqual(inputs, expected[id]));
  return parts.length === Object.keys(expected).length ? parts : undefined;
}
