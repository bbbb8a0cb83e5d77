/** Expands references to Postfix parameters, such as `$myhostname`, in the values that a program declares. */

const referencePattern = /\$(?:(\w+)|\{(\w+)\}|\((\w+)\)|(\$))?/g;

/**
 * Replaces `$name`, `${name}` and `$(name)` with their values, recursively. Returns undefined if only postconf on a
 * node can compute the result: a parameter is missing from `values` or refers to itself, or the text has a condition
 * such as `${name?value}`.
 *
 * @param expanding The parameters that are being expanded, to detect cycles.
 */
export function expandReferences(
  text: string,
  values: ReadonlyMap<string, string>,
  expanding: readonly string[] = [],
): string | undefined {
  let result = "";
  let end = 0;
  for (const match of text.matchAll(referencePattern)) {
    const [whole, bare, braced, bracketed, dollar] = match;
    const name = bare ?? braced ?? bracketed ?? "";
    const value = expanding.includes(name) ? undefined : values.get(name);
    const expanded = dollar ?? (value && expandReferences(value, values, [...expanding, name]));
    if (expanded === undefined) return undefined;
    result += text.slice(end, match.index) + expanded;
    end = match.index + whole.length;
  }
  return result + text.slice(end);
}

/**
 * Returns the arguments that make postconf print `text` with its references expanded. postconf only expands the values
 * of known parameters, so the text is passed as the value of a parameter that is unrelated to the node's addresses.
 */
export function expansionArguments(text: string): string[] {
  return ["-o", `${carrierParameter}=${text}`, "-h", "-x", carrierParameter];
}

const carrierParameter = "always_bcc";
