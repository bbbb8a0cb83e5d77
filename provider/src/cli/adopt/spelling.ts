/** Converts CIB values, which are all strings, to the form in which a user would write them in a program. */
import { isPcsDuration, parseDuration } from "../../pacemaker/model/duration";

/**
 * Returns a duration in a form that pcs accepts, with a unit: "30" becomes "30s". Unparsable text is returned as is.
 */
export function durationWithUnit(text: string): string {
  if (/^\d+$/.test(text)) return `${text}s`;
  const milliseconds = parseDuration(text);
  if (isPcsDuration(text) || milliseconds === undefined) return text;
  return milliseconds % 1000 === 0 ? `${milliseconds / 1000}s` : `${milliseconds}ms`;
}

/** Returns a copy of `values` without the given keys. */
export function omit<Value>(
  values: Readonly<Record<string, Value>>,
  ...names: readonly string[]
): Record<string, Value> {
  return Object.fromEntries(Object.entries(values).filter(([name]) => !names.includes(name)));
}
