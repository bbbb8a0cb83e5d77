/**
 * The plugin stores a list of monitors in the property `monitors`, because its schema does not allow a list in `operations`. The
 * handlers expect the list in `operations.monitor`, so whatever reads a state of the plugin converts it here.
 */
import { noteUrn, urnOf } from "../pulumi/engine";
import type { Handlers, Properties } from "./boundary";

/** Returns the properties with `monitors` moved to `operations.monitor`. They must not contain wrapped secrets. */
export function withMonitorsInOperations(properties: Properties): Properties {
  if (properties.monitors === undefined) return properties;
  const { monitors, operations = {}, ...others } = properties;
  const isMap =
    typeof operations === "object" &&
    operations !== null &&
    !Array.isArray(operations);
  const converted = {
    ...others,
    // If `operations` is unknown, hidden or invalid as a whole, it stays so.
    operations: isMap ? { ...operations, monitor: monitors } : operations,
  };
  const urn = urnOf(properties);
  if (urn !== undefined) noteUrn(converted, urn);
  return converted;
}

/** Lets the dynamic provider take over a resource whose state the plugin wrote. The first update stores the handlers' form. */
export function acceptingStoredMonitors(handlers: Handlers): Handlers {
  return {
    ...handlers,
    check: (olds, news) =>
      handlers.check(withMonitorsInOperations(olds ?? {}), news),
    diff: (id, olds, news) =>
      handlers.diff(id, withMonitorsInOperations(olds), news),
    update: (id, olds, news) =>
      handlers.update(id, withMonitorsInOperations(olds), news),
  };
}
