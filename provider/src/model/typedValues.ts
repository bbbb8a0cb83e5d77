/** Converts CIB values, which are all strings, to the booleans and numbers that a user would write in a program. */

type Value = string | number | boolean;

/** Converts the text to a boolean or an integer if that converts back to exactly the same text. Otherwise keeps it. */
export function toTypedValue(text: string): Value {
  if (text === "true" || text === "false") return text === "true";
  const number = Number(text);
  return Number.isSafeInteger(number) && String(number) === text
    ? number
    : text;
}

export function toTypedValues(
  values: Readonly<Record<string, string>>,
): Record<string, Value> {
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, toTypedValue(value)]),
  );
}
