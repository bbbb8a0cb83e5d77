/** The clock of the unit tests. It jumps to the next timer whenever the process has nothing else to do. */
import { install } from "@sinonjs/fake-timers";

/** Whether a child process, a file request or a socket is active. Time stands still for them, so none times out. */
function isWaitingForSystem(): boolean {
  return process.getActiveResourcesInfo().some((name) => /^(ProcessWrap|FSReq|CloseReq|TCPSocketWrap)/.test(name));
}

/** Replaces the timers, `Date` and `performance`. Returns the function that restores them and drops the pending timers. */
export function startFakeClock(): () => void {
  const realTimeout = setTimeout;
  const clock = install({
    now: Date.now(),
    toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date", "performance"],
  });
  let isRunning = true;
  function advance(): void {
    if (!isRunning) return;
    if (isWaitingForSystem() || clock.countTimers() === 0) realTimeout(advance, 1);
    else {
      if (!process.getActiveResourcesInfo().includes("Immediate")) clock.next();
      setImmediate(advance);
    }
  }
  advance();
  return () => {
    isRunning = false;
    clock.uninstall();
  };
}
