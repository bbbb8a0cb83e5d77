/**
 * The plugin stores a list of monitors in the property `monitors`, because its schema does not allow a list in
 * `operations`. The handlers expect the list in `operations.monitor`, so code that reads a state of the plugin converts
 * it here.
 */
import type { Properties } from "../manifest/inputs";

/** Returns the properties with `monitors` moved to `operations.monitor`. They must not contain wrapped secrets. */
export function withMonitorsInOperations(properties: Properties): Properties {
  if (properties.monitors === undefined) return properties;
  const { monitors, operations = {}, ...others } = properties;
  const isMap = typeof operations === "object" && operations !== null && !Array.isArray(operations);
  return {
    ...others,
    // If `operations` as a whole is unknown, a secret placeholder or invalid, it is left unchanged.
    operations: isMap ? { ...operations, monitor: monitors } : operations,
  };
}
