/** Warns if the program or the nodes show that `autoDrain` cannot deliver all the mail of a passive node. */
import type { CheckedResource } from "../lifecycle/checkedResources";
import { describeResource } from "../manifest/manifest";
import { floatingAddressesOf } from "../model/addresses";
import type { Primitive } from "../model/cib";
import { isNetworkOnly } from "../model/networkMembers";
import { isStackAgent, networkMembersIn } from "../model/stackAgents";
import { describeHandicaps, findBoundAddresses, handicapsAmong } from "../postfix/drainHandicaps";
import { findTiedIds } from "../postfix/drainTies";
import { postfixInstanceOfUnit } from "../postfix/instance";
import { defaultQueueDirectory, mountDirectoryOf } from "../postfix/spool/locate";
import type { ClusterSession } from "../session/clusterSession";
import { configures, readPlannedPostfix } from "./afterPostfix";
import { observeForLint } from "./lintFindings";

type Resource = Pick<Primitive, "id" | "agent" | "options">;

/** @param program all resources of the program in the session's cluster */
export async function warnOfDrainLimits(session: ClusterSession, program: readonly CheckedResource[]): Promise<void> {
  const declared = program.flatMap(toResource);
  const drains = declared.filter((one) => isStackAgent(one) && one.options.task === "drain");
  // An update without changes must not contact the cluster.
  const mayAsk = session.pulumi.isPreviewCommand() || program.some(({ outcome }) => outcome?.verb !== "same");
  const cib = drains.length > 0 && mayAsk ? (await observeForLint(session))?.cib : undefined;
  if (!cib) return;
  const resources = new Map<string, Resource>([...cib.primitives, ...declared.map((one) => [one.id, one] as const)]);
  const addresses = [
    ...floatingAddressesOf(cib),
    ...program.flatMap(({ type, inputs }) => type.networkAddress?.(inputs) ?? []),
  ];
  for (const { id, options } of drains) {
    const service = options.service ?? "";
    const instance = postfixInstanceOfUnit(resources.get(service)?.agent.replace(/^systemd:/, "") ?? "");
    if (instance === undefined) continue;
    const configurations = program.filter((one) => configures(one, instance));
    const { settings } = await readPlannedPostfix(session, service, instance, configurations);
    const queue = settings.main.queue_directory ?? defaultQueueDirectory(instance);
    const tied = [...findTiedIds(cib, service, declaredTies(program))]
      .sort()
      .flatMap((one) => resources.get(one) ?? []);
    const network = program.flatMap(({ inputs }) => (inputs.resourceId === id ? networkMembersIn(inputs.meta) : []));
    const handicaps = [
      ...handicapsAmong(tied, queue, network),
      ...findBoundAddresses(
        settings,
        addresses.map(({ ip }) => ip),
      ),
    ];
    const blocker = membersBefore(program, service)
      .flatMap((one) => resources.get(one) ?? [])
      .find((one) => !isNetworkOnly(one, network) && mountDirectoryOf(one) !== queue);
    if (!blocker && handicaps.length === 0) continue;
    const problem = blocker
      ? `delivers nothing, because the mail may need ${blocker.id}, which starts before Postfix and is not in "requires" ` +
        `(an agent that only configures the network needs the place "beforeAddress" or "afterAddress")`
      : `may not deliver all mail: ${describeHandicaps(handicaps)}`;
    session.reporter.warnOnce(
      id,
      `autoDrain ${problem}. Such mail stays queued on a passive node until Postfix runs there, and "explain --check" reports it.`,
    );
  }
}

function toResource({ type, inputs }: CheckedResource): Resource[] {
  const agent = typeof inputs.unit === "string" ? `systemd:${inputs.unit}` : inputs.agent;
  if (!type.traits.waitsForConstraints || typeof agent !== "string" || !agent.includes(":")) return [];
  const options = Object.entries(inputs.options ?? {}).map(([name, value]) => [name, String(value)] as const);
  return [{ id: String(inputs.resourceId), agent, options: Object.fromEntries(options) }];
}

function declaredTies(program: readonly CheckedResource[]): string[][] {
  const declarations = program
    .filter(({ inputs }) => !String(inputs.score).startsWith("-"))
    .map(({ type, inputs }) => describeResource(type, inputs));
  const named = new Set(declarations.flatMap(({ constrains }) => constrains));
  return declarations.flatMap(({ id, contents, constrains, tags }) =>
    id === undefined ? [] : [[id, ...contents, ...constrains, ...(named.has(id) ? tags : [])]],
  );
}

/** Returns the members that the program starts before the service, without those that it requires. */
function membersBefore(program: readonly CheckedResource[], service: string): string[] {
  return program.flatMap(({ type, inputs }) => {
    const { contents } = describeResource(type, inputs);
    const required: unknown[] = Array.isArray(inputs.requires) ? inputs.requires : [];
    return contents.slice(0, Math.max(0, contents.indexOf(service))).filter((id) => !required.includes(id));
  });
}
