/** Gives the package's agents one line in `explain` and `status` while they are well. */
import { hotStandbyCloneId } from "../../pacemaker/model/hotStandby";
import { terminalColumns } from "./wrap";

/** Whether a resource is one of the helpers, or the clone of one. */
export function isAmongHelpers(helpers: readonly string[], id: string): boolean {
  return helpers.some((helper) => id === helper || id === hotStandbyCloneId(helper));
}

/** Returns the line, or none if there are no helpers. It has their number if their ids do not fit. */
export function formatHelpers(helpers: readonly string[], prefix: string): string[] {
  const line = prefix + helpers.join(", ");
  return helpers.length === 0 ? [] : [line.length <= terminalColumns ? line : `${prefix}${helpers.length}`];
}
