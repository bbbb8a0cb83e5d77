/** The first signal ends the test files and lets the run clean up. The second ends the run at once. */
export function abortOnSignals(): AbortSignal {
  const controller = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"])
    process.on(name, () => {
      if (controller.signal.aborted) process.exit(130);
      console.log(`${name}: ending the tests. Send it again to exit at once.`);
      controller.abort();
    });
  return controller.signal;
}
