/** Runs the actions of watchdog.sh on a machine. */
import { readNodeScript } from "../../common/nodeScripts";
import { findPythonForSudo } from "../../common/python";
import {
  fencingWaitSeconds,
  parseWatchdogDevice,
  type Watchdog,
  type WatchdogDevice,
} from "../../pacemaker/model/watchdog";
import { execScript, outputOf, type Machine } from "./scripts";

async function run({ host }: Machine, [action, ...args]: readonly [string, ...string[]], stdin = ""): Promise<string> {
  const options = { reads: action === "inspect", timeoutSeconds: 60, stdin };
  return outputOf(host, `${action} watchdog`, await execScript(host, "watchdog.sh", [action, ...args], options));
}

export const inspectWatchdog = async (machine: Machine, device: string): Promise<WatchdogDevice> =>
  parseWatchdogDevice(await run(machine, ["inspect", device]));

/** Keeps the installation of sbd from enabling it. */
export async function holdSbd(machine: Machine): Promise<void> {
  await run(machine, ["hold"]);
}

export async function installRejoinWait(machine: Machine, watchdog: Watchdog): Promise<void> {
  await run(
    machine,
    ["rejoin", String(fencingWaitSeconds(watchdog)), findPythonForSudo],
    readNodeScript(__dirname, "rejoin.py"),
  );
}

/** Takes effect when corosync next starts. Undefined disables sbd. */
export async function configureSbd(machine: Machine, watchdog: Watchdog | undefined): Promise<void> {
  await run(
    machine,
    watchdog ? ["enable", watchdog.device, String(watchdog.timeoutSeconds), String(watchdog.softdog)] : ["disable"],
  );
}
