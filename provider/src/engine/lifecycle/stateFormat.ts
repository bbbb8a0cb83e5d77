/**
 * The format of a stored state, and the upgrade of earlier formats. tests/cluster/life/golden has a state of each one.
 *
 * An upgrade is computed each time that a state is opened, and only a create or an update stores the number. So the number
 * alone causes no update, and no change in a refresh.
 *
 * Some fields of later formats cannot be computed, because only the nodes or the program have their values: `__cluster`,
 * `__stack`, `exactOptions`, `ownResources`, `hasSafeguards` and `addedSettings`. An update adds them.
 */
import { PacemakerError } from "../../common/errors";
import type { Properties } from "../manifest/inputs";
import type { ResourceType } from "./resourceType";
import { withMonitorsInOperations } from "./storedMonitors";

/** Raise it whenever an earlier release would misread a state, and record a state of the new format. */
export const currentFormat = 11;

/** Formats up to this one have no `__format`. Neither do stored inputs, so a type's steps must accept any later state. */
const lastUnnumberedFormat = 10;

/** Returns the state of a create or an update as it is stored. */
export const withFormat = (state: Properties): Properties => ({ ...state, __format: currentFormat });

/** @throws PacemakerError (configuration) if a later release has written the state. */
function formatOf({ __format: format = lastUnnumberedFormat, resourceId }: Properties): number {
  if (typeof format === "number" && format <= currentFormat) return format;
  throw new PacemakerError(
    "configuration",
    `${typeof resourceId === "string" ? resourceId : "a resource"}: its state has format ${JSON.stringify(format)}, and ` +
      `this release of pulumi-pacemaker reads formats up to ${currentFormat}. Install the release that last updated the ` +
      `stack, or a later one.`,
  );
}

/**
 * Returns a stored state, or stored inputs, in the form that the handlers take.
 *
 * @param news the inputs that the program declares now, if it runs
 * @throws PacemakerError (configuration) if a later release has written the state.
 */
export function openState(type: ResourceType, stored: Properties, news?: Properties): Properties {
  const format = formatOf(stored);
  // The plugin may have written the state of a resource that the dynamic provider takes over.
  const state = type.inputNames.includes("operations") ? withMonitorsInOperations(stored) : stored;
  return format < currentFormat && type.upgradeState ? type.upgradeState(state, format, news) : state;
}
