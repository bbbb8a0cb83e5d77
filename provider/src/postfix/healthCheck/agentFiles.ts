/** The files of a health check's OCF agent, as they are installed on the nodes. */
import { onFailShellFunction } from "../../pcs/onFail";
import { agentFiles, type AgentFiles } from "../agent/files";
import { stallModules } from "../delivery";
import { intakeModules } from "../intake";
import { networkModules } from "../network";
import { readModules } from "../trial/modules";

const watcherModules = ["brief", "bans", "repairs", "watcher", "watching"];
const agentModules = [...watcherModules, "memory", "recovery", "probe", "comparison", "unblock", "monitor", "__main__"];

/** Returns the directories and files of the resource agent for the health check with the id `checkId`. */
export function healthCheckAgentFiles(checkId: string): AgentFiles {
  return agentFiles([checkId], {
    modules: [...intakeModules(), ...stallModules(), ...networkModules(), ...readModules(__dirname, agentModules)],
    others: { "onFail.sh": onFailShellFunction() },
  });
}
