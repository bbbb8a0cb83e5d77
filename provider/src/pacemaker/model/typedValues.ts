/** Converts CIB values, which are all strings, to the booleans and numbers that a user would write in a program. */

type Value = string | number | boolean;

/** Converts "true", "false" and integers such as "10". Other text stays a string, including "010" and "yes". */
export function toTypedValue(text: string): Value {
  if (text === "true" || text === "false") return text === "true";
  const number = Number(text);
  return Number.isSafeInteger(number) && String(number) === text ? number : text;
}

export function toTypedValues(values: Readonly<Record<string, string>>): Record<string, Value> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, toTypedValue(value)]));
}
