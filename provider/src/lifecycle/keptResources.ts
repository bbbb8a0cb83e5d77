/**
 * The state of a group or a clone records, under `__kept`, which of its resources have the option `retainOnDelete` or `protect`. A
 * destroy does not run the program, so its delete could not learn that otherwise.
 */
import { isDeepStrictEqual } from "node:util";
import type { Reporter } from "../common/reporter";
import type { Kept } from "../sdk/collectManifest";
import type { Properties } from "./resourceType";

/** The record among some properties, to be spread into others. */
export const keptIn = ({ __kept }: Properties): Properties =>
  __kept === undefined ? {} : { __kept };

export const keptOf = (state: object): Kept =>
  (state as { __kept?: Kept }).__kept ?? { retained: [], protected: [] };

/** A state without the record gets it with its next update: an upgrade must not show changes. */
export const hasKeptChanged = (olds: Properties, news: Properties): boolean =>
  olds.__kept !== undefined &&
  news.__kept !== undefined &&
  !isDeepStrictEqual(olds.__kept, news.__kept);

/** Warns if a delete would stop retained resources, because the state has no record of them. */
export function warnOfUnrecordedKept(
  reporter: Reporter,
  olds: Properties,
  news: Properties,
): void {
  const { retained } = keptOf(news);
  if (olds.__kept === undefined && retained.length > 0)
    reporter.warn(
      String(news.resourceId),
      `its state does not record retainOnDelete on ${retained.join(", ")}, so deleting it would stop what is retained. Give it ` +
        `retainOnDelete as well, or update it once, for example with rollback: false.`,
    );
}
