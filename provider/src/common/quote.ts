/** Quotes commands for the login shell of a node. */

/**
 * Matches a command name that needs no quotes. It excludes "=", which would make the first word a variable assignment.
 */
const SAFE_COMMAND_NAME = /^[A-Za-z0-9_/:@%+,.-]+$/;
/** Matches an argument that needs no quotes. */
const SAFE_ARGUMENT = /^[A-Za-z0-9_/:@%+,.=-]+$/;

/**
 * Matches the characters that must be escaped outside the single quotes: a quote, and a backslash that precedes a
 * backslash or a quote, including the closing one. Unlike POSIX shells, fish treats such a backslash as an escape even
 * inside single quotes.
 */
const NEEDS_ESCAPE = /'|\\(?=[\\']|$)/g;

/** Quotes an argv so that every POSIX shell, and fish, runs exactly these arguments. */
export function quoteArgv(argv: readonly string[]): string {
  if (argv.length === 0) {
    throw new TypeError("a command needs at least a program to run");
  }
  return argv
    .map((arg, index) => {
      if (arg.includes("\0")) {
        throw new TypeError("a command's argument cannot hold a NUL character");
      }
      const safePattern = index === 0 ? SAFE_COMMAND_NAME : SAFE_ARGUMENT;
      return safePattern.test(arg) ? arg : `'${arg.replace(NEEDS_ESCAPE, `'\\$&'`)}'`;
    })
    .join(" ");
}
