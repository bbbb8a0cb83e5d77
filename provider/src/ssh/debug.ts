/** Whether PACEMAKER_DEBUG asks for a line per remote command. */
export function debugging(): boolean {
  return process.env.PACEMAKER_DEBUG === "1";
}

/** Writes a line to stderr when PACEMAKER_DEBUG=1. Commands hold no secrets: those go to stdin, which is not shown. */
export function debug(text: () => string): void {
  if (debugging()) process.stderr.write(`pacemaker: ${text()}\n`);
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
