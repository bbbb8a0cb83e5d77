/** Conflict checks that the plans of several resource types share. */
import { refusedChange } from "../../common/errors";
import type { Cib } from "../model/cib";

/**
 * Checks the id of an object that is about to be created. An id must be unique in the whole CIB, across all element
 * types.
 *
 * @throws PacemakerError (conflict) if another element has the id
 */
export function assertIdUnused(cib: Cib, id: string): void {
  const elementName = cib.ids.get(id);
  if (elementName === undefined) return;
  throw refusedChange(
    `${id}: the cluster's configuration already uses this id for a <${elementName}>. Choose another resourceId.`,
  );
}

/**
 * Checks that an object which already exists in the CIB can be adopted, which requires that it matches the declaration.
 *
 * @param differences one line of text for each difference; empty if the object matches
 * @throws PacemakerError (conflict) that lists the differences, if there are any
 */
export function assertNoDifferences(id: string, differences: readonly string[], mayUpdate = true): void {
  if (differences.length === 0) return;
  throw refusedChange(
    `${id} exists in the cluster and differs from what is declared:\n` +
      differences.map((line) => `- ${line}`).join("\n") +
      `\nDeclare what the cluster has, ${mayUpdate ? `choose another resourceId, or set adopt to "update" to adopt and change it` : "or choose another resourceId"}.`,
  );
}

/** @throws PacemakerError (conflict) that lists the problems below the heading, if there are any */
export function assertNoProblems(heading: string, problems: readonly string[]): void {
  if (problems.length > 0) throw refusedChange(`${heading}:\n${problems.map((line) => `- ${line}\n`).join("")}`);
}
