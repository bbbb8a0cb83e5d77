/** Waits for cloud-init, which still sets up package sources and runs the user's commands when sshd already answers. */
import { PacemakerError } from "../../common/errors";
import { poll, pollNeverEnds } from "../../common/poll";
import type { Reporter } from "../../common/reporter";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import type { Host } from "../../ssh/exec";
import { isDownError } from "../../pacemaker/nodes/reach";
import { execScript, outputOf } from "./scripts";

/**
 * Returns whether cloud-init has ended without an error. A cloud-init that is disabled counts as such.
 *
 * @param waitSeconds how long to wait, before `timeoutFactor` is applied. With 0 it is asked once.
 * @throws PacemakerError (timeout) if it still runs then.
 */
export async function waitForCloudInit(reporter: Reporter, host: Host, waitSeconds: number): Promise<boolean> {
  const limitSeconds = scaleLimit(host, waitSeconds);
  for await (const round of poll({ intervalMs: 2000 })) {
    const state = await readState(host).catch((error: unknown) => {
      // cloud-init may reboot the machine after it has upgraded packages.
      if (limitSeconds > 0 && isDownError(error)) return error;
      throw error;
    });
    if (state === "finished" || state === "failed") return state === "finished";
    if (limitSeconds === 0)
      throw new PacemakerError(
        "timeout",
        `${host.label}: cloud-init is still setting the machine up. "pulumi up" waits for it.`,
        host.address,
      );
    const detail = state instanceof PacemakerError ? state.message : "It is still setting the machine up.";
    if (round.isPast(limitSeconds))
      throw new PacemakerError(
        "timeout",
        `${host.label}: cloud-init did not finish within ${limitSeconds} s, so the package sources may not be ready. See ` +
          `"cloud-init status --long" and "systemctl list-jobs" there, and run this again when it has finished. ${timeoutAdvice}\n${detail}`,
        host.address,
      );
    if (round.isProgressDue())
      reporter.progress(`cloud-init on ${host.address}`, round.elapsedMs() / 1000, limitSeconds, detail);
  }
  return pollNeverEnds();
}

async function readState(host: Host): Promise<string> {
  const result = await execScript(host, "cloudInit.sh", [], { reads: true, timeoutSeconds: 60 });
  return outputOf(host, "ask cloud-init", result).trim();
}
