/** Debug output and warnings of the ssh layer, which go to stderr. */

/** Whether PACEMAKER_DEBUG=1 is set, which logs one line per remote command. */
export function isSshDebugEnabled(): boolean {
  return process.env.PACEMAKER_DEBUG === "1";
}

/**
 * Writes a line to stderr if PACEMAKER_DEBUG=1. Logged commands contain no secrets, because secrets are passed on
 * stdin.
 */
export function logSshDebug(formatLine: () => string): void {
  if (isSshDebugEnabled()) process.stderr.write(`pacemaker: ${formatLine()}\n`);
}

/** Returns a function that writes a warning to stderr, unless it has already written the same text. */
export function createWarningLogger(): (text: string) => void {
  const written = new Set<string>();
  return (text) => {
    if (written.has(text)) return;
    written.add(text);
    process.stderr.write(`pacemaker: warning: ${text}\n`);
  };
}
