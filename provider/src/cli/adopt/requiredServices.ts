/** Converts the systemd services that start directly before Postfix to the `requires` input of an SmtpStack. */
import { quorumOnly } from "../../pacemaker/model/earlyTakeover";
import { requiredServiceSuffix } from "../../pacemaker/model/requiredServiceId";
import { hotStandbyMeta } from "../../mail/model/listening";
import { defaultMonitorInterval } from "../../resources/commonSchema";
import type { Declaration, Inputs } from "./declaration";

/**
 * Returns the systemd services at the end of a list of members. An earlier one cannot be in `requires`, because that
 * would change the order of the group.
 */
export function trailingServices(members: readonly (Declaration | undefined)[]): Declaration[] {
  return members.slice(members.findLastIndex((member) => member?.kind !== "systemdResource") + 1) as Declaration[];
}

/**
 * Returns the entry of `requires` that declares a service: its unit, and the settings that are not the stack's defaults.
 *
 * @param name the name of the stack
 * @param stack the other inputs of the stack
 */
export function toRequiresEntry({ id, inputs }: Declaration, name: string, stack: Inputs): string | Inputs {
  const unit = String(inputs.unit);
  const { monitorInterval = defaultMonitorInterval, timeouts, meta = {}, reportCrashes = false } = inputs;
  const defaultMeta = {
    ...(stack.standby === "hot" && hotStandbyMeta),
    ...(stack.waitForFencing === false && quorumOnly),
  };
  const ownMeta = differingFrom(defaultMeta, meta as Inputs);
  const defaults = {
    everyNode: false,
    resourceId: name + requiredServiceSuffix(unit),
    monitorInterval: stack.monitorInterval ?? defaultMonitorInterval,
    reportCrashes: stack.healthCheck !== false,
  };
  const everyNode = inputs.standby === "hot" && stack.standby !== "hot";
  const settings = differingFrom(defaults, {
    everyNode,
    resourceId: id,
    monitorInterval,
    timeouts,
    meta: ownMeta,
    reportCrashes,
  });
  return settings ? { unit, ...settings } : unit;
}

/** Returns the values that are not the defaults, or undefined if there are none. */
function differingFrom(defaults: Inputs, values: Inputs): Inputs | undefined {
  const entries = Object.entries(values).filter(([name, value]) => value !== defaults[name]);
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}
