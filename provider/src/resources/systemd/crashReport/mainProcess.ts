/** Determines whether systemd knows the main process of a service. Without it, systemd does not notice a crash. */
import { fullUnitName } from "../../../pacemaker/model/unit";
import { systemctl } from "../../../pacemaker/systemd/inspect";

/**
 * Whether systemd tracks the main process of a unit.
 *
 * - `known`: systemd knows the process, or will at the next start.
 * - `after-reload`: the unit was started without the drop-in, so systemd needs a reload to find its main process.
 * - `unknown`: the unit stops only when its last process has exited.
 * - `never`: the unit's state does not follow its processes at all.
 */
export type MainProcess = "known" | "after-reload" | "unknown" | "never";

/** Returns the `systemctl show` command whose output `parseMainProcess` reads. */
export const showMainProcessCommand = (unit: string): string[] => [
  systemctl,
  "show",
  "--property=Type,RemainAfterExit,GuessMainPID,PIDFile,MainPID,ActiveState",
  "--",
  fullUnitName(unit),
];

/**
 * Classifies a unit from the output of `showMainProcessCommand`.
 *
 * @param canBeTracked whether the service has a command with which systemd finds the process
 */
export function parseMainProcess(showOutput: string, canBeTracked: boolean): MainProcess {
  const lines = new Set(showOutput.split("\n"));
  if (lines.has("Type=oneshot")) return "never";
  if (!lines.has("Type=forking")) return "known";
  const isActiveWithoutMainPid = lines.has("ActiveState=active") && lines.has("MainPID=0");
  if (canBeTracked) return isActiveWithoutMainPid ? "after-reload" : "known";
  const cannotFindMainPid = lines.has("GuessMainPID=no") && !/^PIDFile=./m.test(showOutput);
  if (cannotFindMainPid && lines.has("RemainAfterExit=yes")) return "never";
  return cannotFindMainPid || isActiveWithoutMainPid ? "unknown" : "known";
}
