/** Finds the arguments of a command line that may be a password, because only their position says what they are. */

/** The forms that show a word to be something else. Other rules judge URLs and assignments. */
const harmlessForms: readonly RegExp[] = [
  // Nothing, an operator of the shell, or a redirection
  /^([\\|&;]*$|\d?[<>])/,
  // A variable of Postfix, the shell or a format
  /^(\$[{(]?\w|%[a-z]$)/i,
  // A path. A key in base64 may start with "/".
  /^(~|\.{1,2})\/|^\/([a-z][a-z\d._-]*(\/|$)|$)/,
  // A port or a size, and an IP address with or without a port
  /^\d{1,5}[a-z]?$|^(\d{1,3}(\.\d{1,3}){3}|\[?[\da-f]*::[\da-f:]*\]?|localhost|\d{1,5})(:\d{1,5}){0,2}(\/\w{1,3})?$/,
  // A host name or a mail address
  /^([a-z\d._+-]+@)?([a-z\d-]+\.)+[a-z]{2,}(:\d{1,5})?$/,
  /^[a-z]+:\/\/|^[\w.-]+=/i,
];

const isHarmless = (word: string): boolean => harmlessForms.some((form) => form.test(word));

/** Whether the next word is the name of a program. */
const precedesProgram = (word: string): boolean => /^([|&;]+|(\S*\/)?(env|exec|nice|nohup|sudo))$/.test(word);

/** A long option says what its value is, and other rules judge that. An option such as "-x" says nothing. */
const namesItsValue = (word: string): boolean => /^(--[\w-]+|-[a-z-]{4,})$/i.test(word);

/** @param hasProgram whether the line starts with the name of the program, and not with its first argument */
export function hasUnexplainedArgument(line: string, hasProgram: boolean): boolean {
  const words = line.match(/\S+/g)?.map((word) => word.replace(/^["'({]+|["')},]+$/g, "")) ?? [];
  let expectsProgram = hasProgram;
  return words.some((word, index) => {
    const isAssignment = /^\w+=/.test(word) && (expectsProgram || index === 0);
    const isProgram = expectsProgram && !word.startsWith("-");
    expectsProgram = isAssignment || precedesProgram(word);
    if (isProgram || expectsProgram || isHarmless(word)) return false;
    // Letters after "-" are flags. Anything else is a value that is attached to the first of them.
    if (word.startsWith("-")) return !/^(--.*|-[a-z-]*|-\d)$/i.test(word) && !isHarmless(word.slice(2));
    return !namesItsValue(words[index - 1] ?? "");
  });
}
