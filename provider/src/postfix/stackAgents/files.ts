/** The files of the agents behind `gracePeriod` and `autoDrain`, as they are installed on the nodes. */
import { readNodeScript } from "../../common/nodeScripts";
import { networkAgents } from "../../model/networkMembers";
import { stackAgentId } from "../../model/stackAgents";
import { agentFiles, libraryFolderOf, type AgentFiles } from "../agent/files";
import { deliveryModules } from "../delivery";
import { startAutomaticDrainScript } from "../drain";
import { filelessAgents } from "../drainHandicaps";
import { drainUnit } from "../instance";
import { limitsModule, readModules, type PythonModule } from "../trial/modules";

const withMain = (...names: string[]): PythonModule[] => [
  limitsModule(),
  ...deliveryModules("queued"),
  ...readModules(__dirname, [...names, "__main__"]),
];

/** Returns the files of the tasks "grace" and "noreset" for the Postfix resource with the id `service`. */
export function graceFiles(service: string): AgentFiles {
  return agentFiles([stackAgentId(service, "grace"), stackAgentId(service, "noreset")], {
    modules: [...deliveryModules("pauses"), ...withMain("rules", "pause", "stack", "sockets", "grace", "noreset")],
    others: { "check.sh": readNodeScript(__dirname, "check.sh") },
  });
}

/** Returns the command that fails, and says why, on a node that cannot pause connections. It changes nothing. */
export function graceCheckCommand(service: string): string[] {
  return ["/bin/sh", `{${libraryFolderOf(stackAgentId(service, "grace"))}/check.sh}`];
}

export interface AutoDrainPlan {
  readonly service: string;
  readonly instance: string;
  /** The ids of the resources of whose units a drain runs a copy, in start order. */
  readonly services: readonly string[];
  /** The ids of all resources that the stack itself starts before Postfix. */
  readonly known: readonly string[];
}

/** Returns the files of the task "drain". */
export function autoDrainFiles({ service, instance, services, known }: AutoDrainPlan): AgentFiles {
  const id = stackAgentId(service, "drain");
  const supervisor = `pulumi-pacemaker-${id}-deliver.service`;
  const settings = {
    supervisor,
    drain: `${drainUnit(instance)}.service`,
    instance,
    services,
    known,
    fileless: filelessAgents.source,
    network: networkAgents.source,
  };
  return agentFiles([id], {
    modules: withMain("ties", "drain"),
    others: {
      "start.sh": startAutomaticDrainScript(instance, supervisor),
      "settings.json": `${JSON.stringify(settings)}\n`,
    },
  });
}
