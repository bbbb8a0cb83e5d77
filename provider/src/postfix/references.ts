/** References to parameters in the values that a program declares. */

const reference = /\$(?:(\w+)|\{(\w+)\}|\((\w+)\)|(\$))?/g;

/**
 * Replaces `$name`, `${name}` and `$(name)` by their values, recursively. Undefined if only a node's postconf can tell the result:
 * a parameter is not among the values or refers to itself, or the text has a condition such as `${name?value}`.
 *
 * @param path the parameters that are being expanded
 */
export function expandReferences(
  text: string,
  values: ReadonlyMap<string, string>,
  path: readonly string[] = [],
): string | undefined {
  let result = "";
  let end = 0;
  for (const match of text.matchAll(reference)) {
    const [whole, bare, braced, bracketed, dollar] = match;
    const name = bare ?? braced ?? bracketed ?? "";
    const value = path.includes(name) ? undefined : values.get(name);
    const expanded =
      dollar ?? (value && expandReferences(value, values, [...path, name]));
    if (expanded === undefined) return undefined;
    result += text.slice(end, match.index) + expanded;
    end = match.index + whole.length;
  }
  return result + text.slice(end);
}

/**
 * The arguments that make postconf print a text with its references expanded. postconf only expands the values of parameters that
 * it knows, so the text is given as the value of one that has nothing to do with addresses of the node.
 */
export function expansionArguments(text: string): string[] {
  return ["-o", `${carrier}=${text}`, "-h", "-x", carrier];
}

const carrier = "always_bcc";
