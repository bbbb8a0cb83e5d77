/** The advice for tables that cron or a list manager rewrites. A program must not declare them: it would undo that. */
import type { SetupDifference } from "../../comparison/model/setupDifferences";
import { maintainedTablesSection, maintainedTableHint } from "../../../pacemaker/model/files";

/** Whether a program probably writes the file, judging by its folder. */
export const isVariableData = (path: string): boolean => /^\/(var|run)\//.test(path);

/**
 * Returns the advice for nodes that differ, without a full stop.
 *
 * @param usual the advice for what a program can declare
 */
export function adviseOnDifferences(differences: readonly Pick<SetupDifference, "subject">[], usual: string): string {
  const subjects = differences.map(({ subject }) => subject);
  if (subjects.every(isVariableData))
    return `Give every node the newest copy, as in ${maintainedTablesSection}, or accept the difference with "verifySync: false"`;
  return subjects.some((subject) => subject.startsWith("/")) ? `${usual}. ${maintainedTableHint}` : usual;
}
