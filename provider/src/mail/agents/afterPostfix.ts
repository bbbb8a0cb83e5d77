/**
 * Applies the lint rule "after-postfix" to what the program declares, so that the preview also reports a member or a
 * setting that the cluster does not have yet.
 */
import { sessionIfKnown } from "../../engine/lifecycle/context";
import { holdsUnknown } from "../../engine/lifecycle/schema";
import { inspectPostfix, findServerUses } from "../../inspect/lint/collect/collect";
import type { PostfixSnapshot } from "../../inspect/lint/evidence";
import { afterPostfixRule, findFollowedPostfixes, findLateServers } from "../lint/afterPostfix";
import type { GroupMember } from "../lint/owners";
import { mainParametersForNode, type DeclaredPostfix } from "../configuration/model/desiredFiles";
import { postfixConfigFolder } from "../model/instance";
import { joinServiceFields } from "../configuration/model/masterCf";
import type { CheckedResource } from "../../engine/lifecycle/checkedResources";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Deployment } from "../../engine/lifecycle/deployment";
import { observeForLint } from "../../engine/preview/lintFindings";
import type { PostfixTexts } from "../lint/uses";

const isGroup = ({ type }: CheckedResource): boolean => type.traits.container === "group";
const isConfiguration = ({ type }: CheckedResource): boolean => type.configuredPostfix !== undefined;

/**
 * Reports the members that start after a Postfix that uses them. Pulumi checks a group after its members, and a
 * configuration before or after the group, so both cause this check. Never throws.
 *
 * @param checked the resource whose outcome has just become known
 */
export async function reportMembersAfterPostfix(deployment: Deployment, checked: CheckedResource): Promise<void> {
  const { pulumi, checkedResources } = deployment;
  if (!isGroup(checked) && !isConfiguration(checked)) return;
  const session = sessionIfKnown(deployment, checked.inputs);
  if (!session || session.program.ignoredLintRules().includes(afterPostfixRule)) return;
  if (pulumi.previewWasShown() || pulumi.isForCliPreview()) return;
  const inCluster = (matches: (resource: CheckedResource) => boolean): CheckedResource[] =>
    checkedResources.filter(
      (resource) => matches(resource) && sessionIfKnown(deployment, resource.inputs)?.nodes.key === session.nodes.key,
    );
  for (const group of isGroup(checked) ? [checked] : inCluster(isGroup)) {
    const ids: unknown[] = Array.isArray(group.inputs.members) ? group.inputs.members : [];
    const parts = inCluster(({ type, inputs }) => type.hasCibId !== false && ids.includes(inputs.resourceId));
    const members = ids.flatMap((id) => parts.find(({ inputs }) => inputs.resourceId === id) ?? []).map(toMember);
    for (const { id, instance } of findFollowedPostfixes(members)) {
      const configurations = inCluster((resource) => configures(resource, instance));
      // An update without changes must not contact the cluster.
      const hasChanges = [group, ...parts, ...configurations].some(({ outcome }) => outcome && outcome.verb !== "same");
      if (!hasChanges && !pulumi.isPreviewCommand()) continue;
      const { node, settings, listeners } = await readPlannedPostfix(session, id, instance, configurations);
      const uses = node === "" ? [] : await findServerUses(session, node, settings).catch(() => []);
      for (const problem of findLateServers(members, id, uses, listeners))
        if (session.reporter.isFirst("finding", afterPostfixRule, problem.object))
          session.reporter.finding({ name: afterPostfixRule, ...problem });
    }
  }
}

function toMember({ type, inputs }: CheckedResource): GroupMember {
  const unit = inputs.unit ?? /^(?:systemd|service|lsb):(.+)$/.exec(String(inputs.agent))?.[1];
  return {
    id: String(inputs.resourceId),
    unit: typeof unit === "string" ? unit : undefined,
    ip: type.networkAddress?.(inputs)?.ip,
  };
}

export function configures({ type, inputs }: CheckedResource, instance: string): boolean {
  const configured = type.configuredPostfix?.(inputs);
  return configured !== undefined && postfixConfigFolder(configured) === postfixConfigFolder(instance);
}

/** Reads Postfix on its node, or on any, and adds what is declared. Other checks report a node that cannot be read. */
export async function readPlannedPostfix(
  session: ClusterSession,
  service: string,
  instance: string,
  configurations: readonly CheckedResource[],
): Promise<{ node: string; settings: PostfixTexts; listeners: PostfixSnapshot["listeners"] }> {
  const observation = await observeForLint(session);
  const node = observation?.status.resources.get(service)?.nodes[0] ?? observation?.clusterNode.node ?? "";
  const snapshot = observation && (await inspectPostfix(session, node, instance).catch(() => undefined));
  const present: PostfixTexts = snapshot?.setup ?? { main: {}, master: {} };
  const settings = configurations.reduce((current, one) => withDeclared(current, one, node), present);
  return { node, settings, listeners: snapshot?.listeners };
}

/** Returns a node's settings as they are after the rollout. A value that is not known for the node counts as unset. */
function withDeclared(current: PostfixTexts, { name, inputs }: CheckedResource, node: string): PostfixTexts {
  const { main = {}, master = {} } = inputs as Partial<DeclaredPostfix>;
  return {
    main: overlay(current.main, main, (value) =>
      typeof value === "object" && "perNode" in value && !(node in value.perNode)
        ? undefined
        : mainParametersForNode(name, { folder: "", main: { value } }, node).value,
    ),
    master: overlay(current.master, master, joinServiceFields),
  };
}

function overlay<Value>(
  current: Readonly<Record<string, string>>,
  declared: Readonly<Record<string, Value | null>>,
  format: (value: Value) => string | null | undefined,
): Record<string, string> {
  // The whole input is unknown, and may replace any value.
  if (typeof declared !== "object") return {};
  const result = new Map(Object.entries(current));
  for (const [key, value] of Object.entries(declared)) {
    const text = value === null || holdsUnknown(value) ? undefined : format(value);
    if (typeof text === "string") result.set(key, text);
    else result.delete(key);
  }
  return Object.fromEntries(result);
}
