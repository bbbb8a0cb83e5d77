import { parseAgentActions, type AgentAction } from "../../model/metadata";
import type { Member } from "../nodes/nodeSet";

/** What agents advise of their operations, as a node describes them: nothing where it does not know the agent. */
export async function actionsOf(
  { host }: Member,
  agents: Iterable<string>,
): Promise<Map<string, readonly AgentAction[]>> {
  const asked = [...new Set(agents)].map(async (agent) => {
    const argv = ["/usr/sbin/crm_resource", "--show-metadata", agent];
    const { stdout } = await host.exec(argv, { reads: true });
    return [agent, parseAgentActions(stdout)] as const;
  });
  return new Map(await Promise.all(asked));
}
