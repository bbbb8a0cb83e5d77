/**
 * The limit of a `proxy` chain. Our code and Pulumi's both walk a connection recursively, so each place where a
 * connection comes in checks the limit first. This file imports nothing, because programs load it.
 */
export const maxJumpHosts = 16;

/** The reason for a refusal. It follows the name of the property, `connection.proxy`. */
export const tooManyJumpHosts =
  `is nested more than ${maxJumpHosts} deep: a connection can go through at most ${maxJumpHosts} jump hosts in a row. ` +
  `List alternative jump hosts in the \`hosts\` of one proxy`;

/**
 * Whether an unchecked connection has a longer chain than the limit. A chain that contains itself has.
 *
 * @param unwrap gives the value inside a wrapper, such as a Pulumi secret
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
