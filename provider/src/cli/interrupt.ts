/** Lets a command clean up before it exits on a signal. */
const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Runs `work` with an AbortSignal that fires on SIGINT, SIGTERM or SIGHUP. The process keeps running until `work` has
 * undone its changes, even if further signals arrive.
 */
export async function withInterruptSignal<Result>(
  err: (text: string) => void,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const controller = new AbortController();
  const onSignal = () => {
    err("Ending: undoing the changes before exiting.\n");
    controller.abort();
  };
  for (const name of signals) process.on(name, onSignal);
  try {
    return await work(controller.signal);
  } finally {
    for (const name of signals) process.off(name, onSignal);
  }
}
