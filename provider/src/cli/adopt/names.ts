/** Chooses the variable names and configuration keys of an adopted program. */

/** JavaScript's reserved words, and identifiers that the generated program or its runtime already uses. */
const reservedNames = new Set(
  (
    "arguments await break case catch class config const continue debugger default delete do else enum eval export extends " +
    "false finally for function if implements import in instanceof interface let new null package pacemaker private " +
    "protected public pulumi require return static super switch this throw true try typeof undefined var void while with " +
    "yield exports module process global console Object Promise"
  ).split(" "),
);

/**
 * Joins words into an identifier: "mail_ip" becomes "mailIp". Prepends "_" if the result does not start with a letter.
 */
export function camelCase(...words: readonly string[]): string {
  const parts = words.flatMap((word) => word.split(/[^A-Za-z0-9]+/));
  const name = parts
    .filter((part) => part !== "")
    .map((part, index) =>
      index === 0 ? part.charAt(0).toLowerCase() + part.slice(1) : part.charAt(0).toUpperCase() + part.slice(1),
    )
    .join("");
  return /^[A-Za-z]/.test(name) ? name : `_${name}`;
}

/**
 * Returns a function that allocates unique names. It picks the first unused candidate, or appends a number to the first
 * candidate if all are in use.
 */
export function createNameAllocator(): (...candidates: readonly string[]) => string {
  const usedNames = new Set(reservedNames);
  return (...candidates) => {
    let name = candidates.find((candidate) => !usedNames.has(candidate));
    for (let count = 2; name === undefined; count += 1) {
      const numbered = `${candidates[0]}${count}`;
      if (!usedNames.has(numbered)) name = numbered;
    }
    usedNames.add(name);
    return name;
  };
}
