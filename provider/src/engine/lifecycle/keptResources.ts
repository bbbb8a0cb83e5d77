/**
 * The state of a group or a clone records, under `__kept`, which of its resources have the option `retainOnDelete` or
 * `protect`. A destroy does not run the program, so the delete handler has no other source for these options.
 */
import { isDeepStrictEqual } from "node:util";
import type { Reporter } from "../../common/reporter";
import type { Properties } from "../manifest/inputs";
import type { Kept } from "../sdk/collectManifest";

/** Returns an object with only the `__kept` field, or an empty object, for spreading into other properties. */
export const pickKeptField = ({ __kept }: Properties): Properties => (__kept === undefined ? {} : { __kept });

/** Returns the retained and protected resources that a state records. Both lists are empty if it has no record. */
export const keptResourcesOf = (state: object): Kept =>
  (state as { __kept?: Kept }).__kept ?? { retained: [], protected: [] };

/**
 * Whether the `__kept` record has changed. A missing record is no change, because upgrading the package must not cause
 * a diff; the next update adds it.
 */
export const hasKeptChanged = (olds: Properties, news: Properties): boolean =>
  olds.__kept !== undefined && news.__kept !== undefined && !isDeepStrictEqual(olds.__kept, news.__kept);

/** Warns if a delete would stop retained resources, because the state has no record of them. */
export function warnOfUnrecordedKept(reporter: Reporter, olds: Properties, news: Properties): void {
  const { retained } = keptResourcesOf(news);
  if (olds.__kept === undefined && retained.length > 0)
    reporter.warn(
      String(news.resourceId),
      `its state does not record retainOnDelete on ${retained.join(", ")}, so deleting it would stop the retained resources. Set ` +
        `retainOnDelete on it as well, or update it once, for example with rollback: false.`,
    );
}
