/** Recognizes the tables that a program maintains. A declared copy would become outdated, and replace the newer one. */
import { isVariableData } from "../../../mail/configuration/model/maintainedTables";
import type { NamedFile } from "./namedFiles";
import { note, type Note } from "./note";
import { maintainedTablesSection } from "../../../pacemaker/model/files";

/** Returns the note for a file that stays out of the program for that reason. */
export function explainMaintained({ path, jobs = [] }: Pick<NamedFile, "path" | "jobs">): Note | undefined {
  const writers = jobs.filter(({ isWriter }) => isWriter).map(({ job }) => job);
  if (writers.length === 0 && !isVariableData(path)) return undefined;
  return note(
    "missing",
    path,
    `${writers.join(", ") || "A program"} probably maintains it, so a copy would become outdated. ` +
      `Provide it on each node, as in ${maintainedTablesSection}.`,
  );
}

/** Returns the notes for a file that goes into the program, although a job names it. */
export function describeJobs({ path, jobs = [] }: NamedFile): Note[] {
  const advice = `If that job rewrites it, remove it from the module, and see ${maintainedTablesSection}.`;
  return jobs.length === 0 ? [] : [note("check", path, `${jobs.map(({ job }) => job).join(", ")} names it. ${advice}`)];
}
