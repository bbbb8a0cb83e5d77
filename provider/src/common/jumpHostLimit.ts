/**
 * The maximum length of a `proxy` chain. Both this package and Pulumi traverse a connection recursively, so every entry
 * point checks this limit first. This file has no imports, because Pulumi programs load it.
 */
export const maxJumpHosts = 16;

/** The error text for a chain that is too long. Callers put the property name, `connection.proxy`, before it. */
export const tooManyJumpHosts =
  `is nested more than ${maxJumpHosts} deep: a connection can go through at most ${maxJumpHosts} jump hosts in a row. ` +
  `List alternative jump hosts in the \`hosts\` of one proxy`;

/**
 * Whether the `proxy` chain of an unvalidated connection is longer than `maxJumpHosts`. A circular chain counts as too
 * long.
 *
 * @param unwrap Returns the value inside a wrapper, such as a Pulumi secret.
 */
export function hasTooManyJumpHosts(
  connection: unknown,
  unwrap: (value: unknown) => unknown = (value) => value,
): boolean {
  let hop = unwrap(connection);
  for (let depth = 0; typeof hop === "object" && hop !== null; depth++) {
    if (depth > maxJumpHosts) return true;
    hop = unwrap((hop as { proxy?: unknown }).proxy);
  }
  return false;
}
