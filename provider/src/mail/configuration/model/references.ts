/** Expands references to Postfix parameters, such as `$myhostname`. */

const referencePattern = /\$(?:\w+|\{\w+\}|\(\w+\)|\$)?/g;

interface Expansion {
  readonly text: string;
  readonly isComplete: boolean;
}

/**
 * Replaces `$name`, `${name}` and `$(name)` with their values, recursively. It leaves what only postconf on a node can
 * compute: a parameter that is missing from `values` or refers to itself, and a condition such as `${name?value}`.
 *
 * @param expanding The parameters that are being expanded, to detect cycles.
 */
export function expandKnownReferences(
  text: string,
  values: ReadonlyMap<string, string>,
  expanding: readonly string[] = [],
): Expansion {
  let isComplete = true;
  const expanded = text.replace(referencePattern, (reference) => {
    if (reference === "$$") return "$";
    const name = reference.replace(/\W/g, "");
    const value = expanding.includes(name) ? undefined : values.get(name);
    const inner = value === undefined ? undefined : expandKnownReferences(value, values, [...expanding, name]);
    isComplete &&= inner?.isComplete === true;
    return inner?.text ?? reference;
  });
  return { text: expanded, isComplete };
}

/** Returns the text with all its references expanded, or undefined if that needs postconf. */
export function expandReferences(text: string, values: ReadonlyMap<string, string>): string | undefined {
  const expansion = expandKnownReferences(text, values);
  return expansion.isComplete ? expansion.text : undefined;
}

/**
 * Returns the arguments that make postconf print `text` with its references expanded. postconf only expands the values
 * of known parameters, so the text is passed as the value of a parameter that is unrelated to the node's addresses.
 */
export function expansionArguments(text: string): string[] {
  return ["-o", `${carrierParameter}=${text}`, "-h", "-x", carrierParameter];
}

const carrierParameter = "always_bcc";
