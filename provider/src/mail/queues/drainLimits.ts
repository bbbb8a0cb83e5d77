/** Warns if the program or the nodes show that `autoDrain` cannot deliver all the mail of a passive node. */
import type { CheckedResource } from "../../engine/lifecycle/checkedResources";
import { describeResource } from "../../engine/manifest/manifest";
import { floatingAddressesOf } from "../../pacemaker/model/addresses";
import { isNetworkOnly } from "../../pacemaker/model/networkMembers";
import { networkMembersIn } from "../../pacemaker/model/stackAgents";
import { describeDrainLimits, findBoundAddresses, drainLimitsAmong } from "./model/drainLimits";
import { defaultQueueDirectory } from "../spool/model/locate";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { readPlannedPostfix } from "../agents/afterPostfix";
import { findDeclaredTasks } from "../agents/declaredTasks";
import { findTiedIds } from "../../pacemaker/model/ties";
import { declaredTies } from "../../engine/preview/earlyTakeover";
import { mountDirectoryOf } from "../../pacemaker/model/mounts";

/**
 * Warns for each stack with `autoDrain` whose passive nodes lack something that a delivery may need.
 *
 * @param program the resources that the Pulumi program declares for the cluster of `session`
 */
export async function warnOfDrainLimits(session: ClusterSession, program: readonly CheckedResource[]): Promise<void> {
  for (const task of await findDeclaredTasks(session, program, "drain")) {
    const { id, service, instance, configurations, resources } = task;
    const { cib } = task.observation;
    const addresses = [
      ...floatingAddressesOf(cib),
      ...program.flatMap(({ type, inputs }) => type.networkAddress?.(inputs) ?? []),
    ];
    const { settings } = await readPlannedPostfix(session, service, instance, configurations);
    const queue = settings.main.queue_directory ?? defaultQueueDirectory(instance);
    const tied = [...findTiedIds(cib, service, declaredTies(program))]
      .sort()
      .flatMap((one) => resources.get(one) ?? []);
    const network = program.flatMap(({ inputs }) => (inputs.resourceId === id ? networkMembersIn(inputs.meta) : []));
    const limits = [
      ...drainLimitsAmong(tied, queue, network),
      ...findBoundAddresses(
        settings,
        addresses.map(({ ip }) => ip),
      ),
    ];
    const blocker = membersBefore(program, service)
      .flatMap((one) => resources.get(one) ?? [])
      .find((one) => !isNetworkOnly(one, network) && mountDirectoryOf(one) !== queue);
    if (!blocker && limits.length === 0) continue;
    const problem = blocker
      ? `delivers nothing, because the mail may need ${blocker.id}, which starts before Postfix and is not in "requires" ` +
        `(an agent that only configures the network needs the place "beforeAddress" or "afterAddress")`
      : `may not deliver all mail: ${describeDrainLimits(limits)}`;
    session.reporter.warn(
      id,
      `autoDrain ${problem}. Such mail stays queued on a passive node until Postfix runs there, and "explain --check" reports it.`,
    );
  }
}

/** Returns the members that the program starts before the service, without those that it requires. */
function membersBefore(program: readonly CheckedResource[], service: string): string[] {
  return program.flatMap(({ type, inputs }) => {
    const { contents } = describeResource(type, inputs);
    const required: unknown[] = Array.isArray(inputs.requires) ? inputs.requires : [];
    return contents.slice(0, Math.max(0, contents.indexOf(service))).filter((id) => !required.includes(id));
  });
}
