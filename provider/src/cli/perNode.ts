/** Finds the differences between the nodes' Postfix that the stack declares: `perNode` values, and `verifySync: false`. */
import { postfixConfigFolder, postfixInstanceOfUnit, defaultPostfixInstance } from "../mail/model/instance";
import type { MainChanges } from "../mail/configuration/model/mainCf";
import type { DeclaredDifferences, PerNodeValues } from "../mail/comparison/model/sync";
import { mainParametersForNode, type MainValue } from "../mail/configuration/model/desiredFiles";
import type { StackResource } from "./status/drift";
import type { StackChoice } from "../engine/pulumi/cli";
import { exportClusterResources } from "./stackState";
import type { ClusterSession } from "../engine/session/clusterSession";

/** The result is empty if the connection is not a stack's, or the state cannot be read. */
export async function readDeclaredDifferences(
  stack: StackChoice | undefined,
  session: ClusterSession,
): Promise<DeclaredDifferences> {
  return collectDeclaredDifferences(stack ? (await exportClusterResources(stack, session)).found : []);
}

export function collectDeclaredDifferences(resources: readonly StackResource[]): DeclaredDifferences {
  const accepting = resources.filter(({ kind, state }) => kind === "systemdResource" && state.verifySync === false);
  return {
    perNode: collectPerNodeValues(resources),
    acceptingServices: accepting.map(({ state }) => String(state.resourceId)),
  };
}

/**
 * Returns the per-node main.cf values by the configuration folder of their Postfix instance. Several resources may
 * configure one instance.
 */
export function collectPerNodeValues(resources: readonly StackResource[]): Map<string, PerNodeValues> {
  const byFolder = new Map<string, Map<string, MainChanges>>();
  for (const { name: resource, kind, state } of resources) {
    if (kind !== "postfixConfiguration") continue;
    const { unit = "postfix", main = {} } = state as { unit?: string; main?: Record<string, MainValue> };
    const folder = postfixConfigFolder(postfixInstanceOfUnit(unit) ?? defaultPostfixInstance);
    const byNode = byFolder.get(folder) ?? new Map<string, MainChanges>();
    byFolder.set(folder, byNode);
    for (const [name, value] of Object.entries(main))
      for (const node of nodesWithOwnValue(value))
        byNode.set(node, {
          ...byNode.get(node),
          ...mainParametersForNode(resource, { folder, main: { [name]: value } }, node),
        });
  }
  return byFolder;
}

function nodesWithOwnValue(value: MainValue): string[] {
  return typeof value === "object" && value !== null && "perNode" in value ? Object.keys(value.perNode) : [];
}
