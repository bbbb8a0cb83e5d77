/** Keeps a reload from hanging if it removes a service of master.cf. node/pulumi_pacemaker/postfix/reload.py says why. */
import { pythonCommand } from "../../../common/python";
import type { TimeoutScale } from "../../../common/timeoutFactor";
import { programOf } from "../../../node/program";

/** Returns the command that must follow a reload at once. It does nothing if the master can end its own processes. */
export function endRemovedServicesCommand(folder: string, scale: TimeoutScale): string[] {
  return pythonCommand("-c", programOf("postfix.reload", scale), folder);
}

/** Returns the command that prints the services for which the staged files will need that. */
export function listRemovedServicesCommand(folder: string, scale: TimeoutScale): string[] {
  return [...endRemovedServicesCommand(folder, scale), `{${folder}}`];
}

export function describeRemovedServices(node: string, output: string): string | undefined {
  const services = output.split(/\s+/).filter(Boolean);
  if (services.length === 0) return undefined;
  return (
    `on ${node}, a plain reload would hang while ${services.join(" or ")} has a process, because Postfix's unit lacks ` +
    `CAP_KILL. The update ends these processes itself, which breaks only the sessions of a removed service.`
  );
}
